package remotelink

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"sync"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/holdfast-ha/holdfast/internal/ipc"
	"github.com/holdfast-ha/holdfast/internal/pki"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// issue makes the identity of a cluster node if its name begins with n, and otherwise that of a remote node.
func issue(t *testing.T, ca *pki.Authority, name string) *pki.Identity {
	t.Helper()
	dir := t.TempDir()
	request, key, err := pki.Request(name)
	if err == nil && name[0] == 'n' {
		err = pki.Write(dir, ca.CertPEM, nil, must(ca.Sign(name, request)), key)
	} else if err == nil {
		err = pki.WriteRemote(dir, time.Now(), name, must(ca.SignRemote(time.Now(), name, request)), key)
	}
	if err != nil {
		t.Fatal(err)
	}
	return must(pki.Load(dir))
}

// listen runs the remote node's end. It answers each call with what it gets by calling back.
func listen(t *testing.T, self *pki.Identity, draining bool) string {
	l := must(net.Listen("tcp", "127.0.0.1:0"))
	var tasks sync.WaitGroup
	t.Cleanup(func() { l.Close(); tasks.Wait() })
	tasks.Go(func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			if link, _ := Accept(t.Context(), conn, self, draining); link != nil {
				link.Serve(t.Context(), http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
					var answer string
					_ = link.Client.Call(r.Context(), http.MethodGet, "/", nil, &answer) // the test sees ""
					ipc.Reply(w, answer+" through "+link.Peer.Subject.CommonName)
				}), slog.New(slog.DiscardHandler))
			}
		}
	})
	return l.Addr().String()
}

func TestLink_CarriesCallsInBothDirections(t *testing.T) {
	ca := must(pki.NewAuthority("c"))
	link := must(Dial(t.Context(), issue(t, ca, "n1"), "r1", at(listen(t, issue(t, ca, "r1"), true)), time.Minute))
	var served sync.WaitGroup
	defer served.Wait()
	defer link.Close()
	served.Go(func() {
		link.Serve(t.Context(), http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { ipc.Reply(w, "back") }),
			slog.New(slog.DiscardHandler))
	})
	var answer string
	err := errors.Join(link.Ping(), link.Client.Call(t.Context(), http.MethodGet, "/", nil, &answer))
	if err != nil || answer != "back through n1" {
		t.Errorf("the answer is %q, %v", answer, err)
	}
}

func TestProbe_TellsWhyANodeIsNotReached(t *testing.T) {
	ca, foreign := must(pki.NewAuthority("c")), must(pki.NewAuthority("other"))
	n1, r1 := issue(t, ca, "n1"), issue(t, ca, "r1")
	for name, c := range map[string]struct {
		client, server *pki.Identity
		draining       bool
		want           string
	}{
		"reachable":                   {n1, r1, false, ""},
		"draining":                    {n1, r1, true, "shutting down"},
		"another remote node":         {n1, issue(t, ca, "r2"), false, `is for "remote node r2"`},
		"a cluster node":              {n1, issue(t, ca, "n2"), false, `is for "n2"`},
		"another cluster's node":      {n1, issue(t, foreign, "r1"), false, "another cluster"},
		"a remote node as the client": {issue(t, ca, "r2"), r1, false, "TLS handshake refused"},
	} {
		err := Probe(t.Context(), c.client, "r1", at(listen(t, c.server, c.draining)), time.Minute)
		if (c.want == "") != (err == nil) || err != nil &&
			(!errors.Is(err, ErrRefused) || !strings.Contains(err.Error(), c.want)) {
			t.Errorf("%s: got %v, want %q", name, err, c.want)
		}
	}

	stalled := must(net.Listen("tcp", "127.0.0.1:0"))
	defer stalled.Close()
	ctx, cancel := context.WithCancel(t.Context())
	go func() {
		conn := must(stalled.Accept())
		defer conn.Close()
		_, _ = conn.Read(make([]byte, 1)) // the handshake has begun
		cancel()
		<-t.Context().Done()
	}()
	if err := Probe(ctx, n1, "r1", at(stalled.Addr().String()), time.Minute); !errors.Is(err, ErrStalled) {
		t.Errorf("a daemon that does not answer: %v", err)
	}
}

func at(address string) Endpoint {
	return Endpoint{address, []netip.Addr{netip.MustParseAddrPort(address).Addr()}}
}

func TestConnect_TriesEveryAddressOfAName(t *testing.T) {
	listener := must(net.Listen("tcp", "127.0.0.1:0"))
	defer listener.Close()
	to := at(listener.Addr().String())
	to.IPs = append([]netip.Addr{netip.MustParseAddr("127.0.0.2")}, to.IPs...)
	must(connect(t.Context(), to, time.Minute)).Close()
}
