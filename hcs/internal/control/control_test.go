package control

import (
	"context"
	"crypto/tls"
	"io"
	"log/slog"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/clusterfile"
	"github.com/holdfast-ha/holdfast/internal/atomicfile"
	"github.com/holdfast-ha/holdfast/internal/ipc"
	"github.com/holdfast-ha/holdfast/internal/mesh"
	"github.com/holdfast-ha/holdfast/internal/paths"
	"github.com/holdfast-ha/holdfast/internal/pki"
)

const clusterText = `[cluster]
name = "shop"
[[node]]
name = "n1"
id = 1
links = ["127.0.0.1"]
[[node]]
name = "n2"
id = 2
links = ["127.0.0.2"]
`

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// newNode writes the files of a node whose certificate the CA has signed.
func newNode(t *testing.T, ca *pki.Authority, name string) (paths.Dirs, *pki.Identity) {
	t.Helper()
	dirs := paths.Dirs{Etc: t.TempDir()}
	csr, key, err := pki.Request(name)
	if err == nil {
		err = pki.Write(dirs.PKI(), ca.CertPEM, ca.KeyPEM, must(ca.Sign(name, csr)), key)
	}
	if err == nil {
		err = atomicfile.Write(dirs.ClusterFile(), []byte(clusterText), 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	return dirs, must(pki.Load(dirs.PKI()))
}

// fixture is a server for n1 on loopback that records what it performs.
type fixture struct {
	ca      *pki.Authority
	node    *clusterfile.Node
	address *net.TCPAddr

	mu        sync.Mutex
	performed []Action
}

func startServer(t *testing.T) *fixture {
	t.Helper()
	f := &fixture{ca: must(pki.NewAuthority("shop"))}
	dirs, _ := newNode(t, f.ca, "n1")
	tcp := must(net.Listen("tcp", "127.0.0.1:0"))
	f.node, f.address = must(ReadClusterFile(dirs)).Node("n1"), tcp.Addr().(*net.TCPAddr)
	server := &Server{Dirs: dirs, IdleTimeout: time.Hour, Log: slog.New(slog.DiscardHandler), Perform: f.perform}
	done := make(chan error)
	go func() { done <- server.Run(t.Context(), tcp) }()
	t.Cleanup(func() {
		if err := <-done; err != nil {
			t.Error(err)
		}
	})
	return f
}

func (f *fixture) perform(_ context.Context, action Action, request Request) (Reply, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.performed = append(f.performed, action)
	if request.LimitMs == 1 {
		return Reply{}, ipc.Errorf(api.CodeTimeout, "too slow")
	}
	return Reply{Changed: true}, nil
}

func (f *fixture) wantPerformed(t *testing.T, want ...Action) {
	t.Helper()
	f.mu.Lock()
	defer f.mu.Unlock()
	if !slices.Equal(f.performed, want) {
		t.Errorf("performed %q, want %q", f.performed, want)
	}
}

func TestCall_PerformsTheFourActionsAndNoOther(t *testing.T) {
	f := startServer(t)
	_, n2 := newNode(t, f.ca, "n2")
	for _, action := range []Action{Start, Stop, Enable, Disable} {
		reply, err := Call(t.Context(), n2, f.node, f.address.Port, action, Request{})
		if err != nil || !reply.Changed {
			t.Errorf("%s: %+v, %v", action, reply, err)
		}
	}
	if _, err := Call(t.Context(), n2, f.node, f.address.Port, "destroy", Request{}); !ipc.IsUnknownRoute(err) {
		t.Errorf("destroy: %v", err)
	}
	f.wantPerformed(t, Start, Stop, Enable, Disable)
	_, err := Call(t.Context(), n2, f.node, f.address.Port, Start, Request{LimitMs: 1})
	if e, ok := err.(*ipc.Error); !ok || e.Code != api.CodeTimeout {
		t.Errorf("the node's error arrived as %v", err)
	}
}

func TestServer_RefusesARemovedNode(t *testing.T) {
	f := startServer(t)
	_, n3 := newNode(t, f.ca, "n3")
	_, err := Call(t.Context(), n3, f.node, f.address.Port, Stop, Request{})
	if err == nil || !strings.Contains(err.Error(), `"n3" is not a node of the cluster shop`) {
		t.Errorf("got %v", err)
	}
	f.wantPerformed(t)
}

func TestServer_RefusesClientsWithoutAClusterCertificate(t *testing.T) {
	f := startServer(t)
	_, foreign := newNode(t, must(pki.NewAuthority("shop")), "n2")
	for name, client := range map[string]struct {
		cert  tls.Certificate
		proto string
	}{
		"no certificate":    {tls.Certificate{}, mesh.HTTP},
		"the join protocol": {tls.Certificate{}, mesh.Join},
		"another CA":        {foreign.Cert, mesh.HTTP},
	} {
		conn, err := tls.Dial("tcp", f.address.String(), &tls.Config{
			InsecureSkipVerify: true, NextProtos: []string{client.proto},
			GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
				return &client.cert, nil
			},
		})
		if err != nil {
			continue
		}
		_, _ = io.WriteString(conn, "POST "+Stop.path()+" HTTP/1.0\r\nContent-Length: 2\r\n\r\n{}") // it may be closed
		if answer, _ := io.ReadAll(conn); len(answer) > 0 {
			t.Errorf("%s got the answer %q", name, answer)
		}
		conn.Close()
	}
	f.wantPerformed(t)
}

func TestServer_ExitsWhenIdle(t *testing.T) {
	dirs, _ := newNode(t, must(pki.NewAuthority("shop")), "n1")
	server := &Server{Dirs: dirs, IdleTimeout: time.Millisecond, Log: slog.New(slog.DiscardHandler)}
	if err := server.Run(t.Context(), must(net.Listen("tcp", "127.0.0.1:0"))); err != nil {
		t.Error(err)
	}
}
