package mesh

import (
	"context"
	"crypto/tls"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/internal/dial"
	"github.com/holdfast-ha/holdfast/internal/ipc"
	"github.com/holdfast-ha/holdfast/internal/pki"
)

func identity(t *testing.T, ca *pki.Authority, node string) *pki.Identity {
	t.Helper()
	_, id := directory(t, ca, node)
	return id
}

func directory(t *testing.T, ca *pki.Authority, node string) (string, *pki.Identity) {
	t.Helper()
	csr, key, err := pki.Request(node)
	if err != nil {
		t.Fatal(err)
	}
	cert, err := ca.Sign(node, csr)
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	if err := pki.Write(dir, ca.CertPEM, ca.KeyPEM, cert, key); err != nil {
		t.Fatal(err)
	}
	id, err := pki.Load(dir)
	if err != nil {
		t.Fatal(err)
	}
	return dir, id
}

func authority(t *testing.T, name string) *pki.Authority {
	t.Helper()
	ca, err := pki.NewAuthority(name)
	if err != nil {
		t.Fatal(err)
	}
	return ca
}

// start runs a node that answers with the name of who asked.
func start(t *testing.T, self Credentials) Resolve {
	t.Helper()
	log := slog.New(slog.NewTextHandler(io.Discard, nil))
	l, err := Listen("127.0.0.1:0", self, &Links{}, log, HTTP, Join)
	if err != nil {
		t.Fatal(err)
	}
	mux := http.NewServeMux()
	mux.HandleFunc("GET /who", func(w http.ResponseWriter, r *http.Request) { ipc.Reply(w, Peer(r.Context())) })
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error, 2)
	go func() { done <- l.Run(ctx) }()
	go func() { done <- ipc.ServeConn(ctx, l.Proto(HTTP), mux, log, ConnContext) }()
	t.Cleanup(func() {
		cancel()
		for range 2 {
			if err := <-done; err != nil {
				t.Error(err)
			}
		}
	})
	return func(string) []string { return []string{l.Addr().String()} }
}

func TestClient_NodesKnowEachOtherByCertificate(t *testing.T) {
	ca := authority(t, "shop")
	resolve := start(t, identity(t, ca, "n1"))
	c := NewDialer(identity(t, ca, "n2"), resolve, &Links{}).Client("n1")
	defer c.Close()
	var who string
	if err := c.Call(t.Context(), "GET", "/who", nil, &who); err != nil || who != "n2" {
		t.Errorf("n1 saw %q, %v", who, err)
	}
}

// A client that takes any server for good gets no answer without a certificate of this cluster.
func TestListener_AnswersOnlyToItsOwnCA(t *testing.T) {
	ca := authority(t, "shop")
	addr := start(t, identity(t, ca, "n1"))("n1")[0]
	for name, c := range map[string]struct {
		shown   tls.Certificate
		answers bool
	}{
		"no certificate":          {tls.Certificate{}, false},
		"a CA with the same name": {identity(t, authority(t, "shop"), "n2").Cert, false},
		"a node":                  {identity(t, ca, "n2").Cert, true},
	} {
		conn, err := tls.Dial("tcp", addr, &tls.Config{InsecureSkipVerify: true, NextProtos: []string{HTTP},
			GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &c.shown, nil }})
		var answer []byte
		if err == nil {
			_, _ = io.WriteString(conn, "GET /who HTTP/1.0\r\n\r\n") // it may be closed already
			answer, _ = io.ReadAll(conn)
			conn.Close()
		}
		if (len(answer) > 0) != c.answers {
			t.Errorf("%s: %q (%v)", name, answer, err)
		}
	}
}

// A host without a certificate opened connections and said nothing. No node got in until they had timed out, and then there were new ones.
func TestListener_SilentConnectionsKeepNoNodeOut(t *testing.T) {
	ca := authority(t, "shop")
	resolve := start(t, identity(t, ca, "n1"))
	stranger := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.IPv4(127, 0, 0, 2)}}
	for range 3 * maxPending {
		c, err := stranger.DialContext(t.Context(), "tcp", resolve("n1")[0])
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
	}
	c := NewDialer(identity(t, ca, "n2"), resolve, &Links{}).Client("n1")
	defer c.Close()
	var who string
	if err := c.Call(t.Context(), "GET", "/who", nil, &who); err != nil || who != "n2" {
		t.Errorf("n1 saw %q, %v", who, err)
	}
}

// from is a connection of which only the host is known, and whether it was closed.
type from struct {
	net.Conn
	host   byte
	closed bool
}

func (c *from) RemoteAddr() net.Addr { return &net.TCPAddr{IP: net.IPv4(127, 0, 0, c.host)} }
func (c *from) Close() error         { c.closed = true; return nil }

func TestPending_TheHostWithTheMostMakesRoom(t *testing.T) {
	var p pending
	node, first := &from{host: 1}, &from{host: 2}
	p.add(node)
	p.add(first)
	for i := range 2 * maxPending {
		p.add(&from{host: byte(2 + i%3)})
	}
	if node.closed || !first.closed || len(p.conns) != maxPending {
		t.Errorf("the slow node is closed: %v, the flood's oldest: %v; %d are kept", node.closed, first.closed, len(p.conns))
	}
}

// late is an address at which the node behind another one answers only after a while, 0 for never.
func late(t *testing.T, behind string, after time.Duration) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var wg sync.WaitGroup
	ctx, cancel := context.WithCancel(t.Context())
	t.Cleanup(func() { cancel(); l.Close(); wg.Wait() })
	wg.Go(func() {
		for {
			from, err := l.Accept()
			if err != nil {
				return
			}
			wg.Go(func() {
				defer from.Close()
				if after == 0 {
					<-ctx.Done()
					return
				}
				time.Sleep(after)
				to, err := net.Dial("tcp", behind)
				if err != nil {
					return
				}
				defer to.Close()
				defer context.AfterFunc(ctx, func() { to.Close(); from.Close() })()
				wg.Go(func() { _, _ = io.Copy(to, from) })
				_, _ = io.Copy(from, to)
			})
		}
	})
	return l.Addr().String()
}

// A node that is busy takes its time for a handshake, and a link can be dead while another one works.
func TestDial_WaitsForASlowNodeButNotForADeadLink(t *testing.T) {
	ca := authority(t, "shop")
	direct := start(t, identity(t, ca, "n1"))("n1")[0]
	for name, addrs := range map[string][]string{
		"slow":           {late(t, direct, 3*dial.FallbackDelay)},
		"silent link":    {late(t, direct, 0), direct},
		"refusing link":  {"127.0.0.1:1", direct},
		"slow, then not": {late(t, direct, 3*dial.FallbackDelay), direct},
	} {
		c := NewDialer(identity(t, ca, "n2"), func(string) []string { return addrs }, &Links{}).Client("n1")
		var who string
		if err := c.Call(t.Context(), "GET", "/who", nil, &who); err != nil || who != "n2" {
			t.Errorf("%s: n1 saw %q, %v", name, who, err)
		}
		c.Close()
	}
}

func TestDial_RefusesOtherClustersAndOtherNames(t *testing.T) {
	ca := authority(t, "shop")
	resolve := start(t, identity(t, ca, "n1"))
	stranger := NewDialer(identity(t, authority(t, "other"), "n2"), resolve, &Links{}).Client("n1")
	defer stranger.Close()
	if err := stranger.Call(t.Context(), "GET", "/who", nil, nil); err == nil {
		t.Error("a node of another cluster got in")
	}
	wrong := NewDialer(identity(t, ca, "n2"), resolve, &Links{}).Client("n3")
	defer wrong.Close()
	err := wrong.Call(t.Context(), "GET", "/who", nil, nil)
	if err == nil || !strings.Contains(err.Error(), "n3") {
		t.Errorf("n1 was taken for n3: %v", err)
	}
}

// A connection outlives the certificates with which it was made, and new ones use new certificates, without a restart.
func TestKeeper_GoesOnPastTheEndOfCertificates(t *testing.T) {
	const year = 365 * 24 * time.Hour
	ca := authority(t, "shop")
	var ahead atomic.Int64
	clock := func() time.Time { return time.Now().Add(time.Duration(ahead.Load())) }
	keep := func(node string) (string, *pki.Keeper) {
		dir, id := directory(t, ca, node)
		id.Clock = clock
		return dir, pki.Keep(dir, id)
	}
	dir1, k1 := keep("n1")
	dir2, k2 := keep("n2")
	d := NewDialer(k2, start(t, k1), &Links{})
	old := d.Client("n1")
	defer old.Close()
	call := func(c *ipc.Client) error { return c.Call(t.Context(), "GET", "/who", nil, nil) }
	if err := call(old); err != nil {
		t.Fatal(err)
	}
	ahead.Store(int64(6 * year))
	if err := call(old); err != nil {
		t.Errorf("a connection was lost with the certificate: %v", err)
	}
	renew := func(dir string, k *pki.Keeper) {
		t.Helper()
		if err := pki.Renew(t.Context(), dir, clock(), nil); err != nil {
			t.Fatal(err)
		}
		if changed, err := k.Look(); !changed || err != nil {
			t.Errorf("the new certificate is not seen: %v", err)
		}
	}
	fresh := func(wants ...string) {
		t.Helper()
		c := d.Client("n1")
		defer c.Close()
		err := call(c)
		if len(wants) == 0 && err != nil {
			t.Error(err)
		}
		for _, want := range wants {
			if err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("got %v, want %s", err, want)
			}
		}
	}
	fresh("the certificate of this node, n2, expired", "`hcs cluster renew`")
	renew(dir2, k2)
	fresh("`hcs cluster renew` on n1")
	renew(dir1, k1)
	fresh()
}

// full is a listener that has no file left for the first connections.
type full struct {
	net.Listener
	times int
}

func (f *full) Accept() (net.Conn, error) {
	if f.times--; f.times >= 0 {
		return nil, os.NewSyscallError("accept4", syscall.EMFILE)
	}
	return f.Listener.Accept()
}

func TestListener_OutlivesALackOfFiles(t *testing.T) {
	ca := authority(t, "shop")
	l, err := Listen("127.0.0.1:0", identity(t, ca, "n1"), &Links{}, slog.New(slog.DiscardHandler), HTTP)
	if err != nil {
		t.Fatal(err)
	}
	l.tcp = &full{l.tcp, 2}
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error)
	go func() { done <- l.Run(ctx) }()
	c, err := NewDialer(identity(t, ca, "n2"), func(string) []string { return []string{l.Addr().String()} }, &Links{}).Dial(t.Context(), "n1", HTTP)
	if err != nil {
		t.Error(err)
	} else {
		c.Close()
	}
	cancel()
	if err := <-done; err != nil {
		t.Error(err)
	}
}
