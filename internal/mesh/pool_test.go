package mesh

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/internal/ipc"
	"github.com/holdfast-ha/holdfast/internal/pki"
	"github.com/holdfast-ha/holdfast/internal/testport"
)

const echoProto = "echo/1"

// daemon serves HTTP and an echo, and dials the others of its network.
type daemon struct {
	*Dialer
	links *Links
	// handshakes counts those in which this daemon was the server.
	handshakes atomic.Int32
	id         *pki.Identity
	hanging    chan context.Context // of each request to /hang
	stop       func()
}

type network struct {
	t     *testing.T
	ca    *pki.Authority
	addrs sync.Map
}

func newNetwork(t *testing.T) *network { return &network{t: t, ca: authority(t, "shop")} }

func (n *network) resolve(node string) []string {
	addr, _ := n.addrs.Load(node)
	text, _ := addr.(string)
	return []string{text}
}

// countingCredentials notices the handshakes of a listener, which reads its identity for each connection.
type countingCredentials struct{ *daemon }

func (c countingCredentials) Identity() *pki.Identity {
	id := *c.id
	id.Clock = sync.OnceValue(func() time.Time { c.handshakes.Add(1); return time.Now() })
	return &id
}

func (n *network) start(name string, shares bool) *daemon {
	log := slog.New(slog.DiscardHandler)
	d := &daemon{links: &Links{}, id: identity(n.t, n.ca, name), hanging: make(chan context.Context, 1)}
	l, err := Listen("127.0.0.1:0", countingCredentials{d}, d.links, log, HTTP, echoProto, Join)
	if err != nil {
		n.t.Fatal(err)
	}
	n.addrs.Store(name, l.Addr().String())
	d.Dialer = NewDialer(d.id, n.resolve, d.links)
	closePool := func() {}
	if shares {
		closePool = Share(l, d.Dialer).Close
	}
	mux := http.NewServeMux()
	mux.HandleFunc("GET /who", func(w http.ResponseWriter, r *http.Request) { ipc.Reply(w, Peer(r.Context())) })
	mux.HandleFunc("GET /hang", func(_ http.ResponseWriter, r *http.Request) {
		d.hanging <- r.Context()
		<-r.Context().Done()
	})
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { _ = l.Run(ctx) })
	running.Go(func() { _ = ipc.ServeConn(ctx, l.Proto(HTTP), mux, log, ConnContext) })
	running.Go(func() { serveEcho(l.Proto(echoProto)) })
	d.stop = func() {
		cancel()
		l.Proto(echoProto).Close()
		running.Wait()
		closePool()
	}
	n.t.Cleanup(d.stop)
	return d
}

func serveEcho(l net.Listener) {
	for c, err := l.Accept(); err == nil; c, err = l.Accept() {
		go func() {
			_, _ = io.Copy(c, c) // until either end closes
			c.Close()
		}()
	}
}

// call uses a new stream or connection.
func (d *daemon) call(t *testing.T, node string) {
	t.Helper()
	c := d.Client(node)
	defer c.Close()
	var who string
	if err := c.Call(t.Context(), "GET", "/who", nil, &who); err != nil || who != d.id.Name {
		t.Errorf("%s saw %q, not %s: %v", node, who, d.id.Name, err)
	}
}

func (d *daemon) dialEcho(t *testing.T, node string) net.Conn {
	t.Helper()
	c, err := d.Dial(t.Context(), node, "echo/2", echoProto)
	if err != nil || ReadProtocol(c) != echoProto {
		t.Fatalf("cannot agree on %s: %v", echoProto, err)
	}
	t.Cleanup(func() { c.Close() })
	return c
}

func checkEcho(t *testing.T, c net.Conn, text string) {
	t.Helper()
	go func() { _, _ = io.WriteString(c, text) }() // the read shows a failure
	got := make([]byte, len(text))
	if _, err := io.ReadFull(c, got); err != nil || string(got) != text {
		t.Errorf("the echo of %d bytes differs: %v", len(text), err)
	}
}

func TestShare_TwoDaemonsNeedOneHandshake(t *testing.T) {
	n := newNetwork(t)
	n1, n2 := n.start("n1", true), n.start("n2", true)
	for _, from := range []struct {
		*daemon
		to string
	}{{n1, "n2"}, {n2, "n1"}} {
		var calls sync.WaitGroup
		for range 50 {
			calls.Go(func() { from.call(t, from.to) })
		}
		calls.Wait()
		echo := from.dialEcho(t, from.to)
		for _, text := range []string{"\x00\x00\x00\x00\x00\x00\x00\x01\x00\x00\x00\x01", strings.Repeat("x", 1<<20)} {
			checkEcho(t, echo, text) // the first one looks like the header of a frame
		}
	}
	if got := n1.handshakes.Load() + n2.handshakes.Load(); got != 1 {
		t.Errorf("%d handshakes", got)
	}
}

func TestShare_WorksWithAnOlderVersion(t *testing.T) {
	n := newNetwork(t)
	n1, older := n.start("n1", true), n.start("n2", false)
	n1.call(t, "n2")
	older.call(t, "n1")
	checkEcho(t, n1.dialEcho(t, "n2"), "to the older one")
	checkEcho(t, older.dialEcho(t, "n1"), "from the older one")
}

func TestShare_RefusesAStreamForJoining(t *testing.T) {
	n := newNetwork(t)
	n1, _ := n.start("n1", true), n.start("n2", true)
	if _, err := n1.Dial(t.Context(), "n2", Join); err == nil {
		t.Error("it is accepted")
	}
}

func TestShare_ReconnectsAfterARestart(t *testing.T) {
	n := newNetwork(t)
	n1, n2 := n.start("n1", true), n.start("n2", true)
	echo := n1.dialEcho(t, "n2")
	n2.stop()
	if _, err := echo.Read(make([]byte, 1)); err == nil {
		t.Error("a stream has outlasted its daemon")
	}
	if _, err := n1.Dial(t.Context(), "n2", HTTP); !errors.Is(err, unix.ECONNREFUSED) {
		t.Errorf("a stopped daemon: %v", err)
	}
	n.start("n2", true)
	n1.call(t, "n2")
}

func TestShare_AReplacedMachineGetsNoCalls(t *testing.T) {
	n := newNetwork(t)
	n1, replaced := n.start("n1", true), n.start("n2", true)
	n1.call(t, "n2")
	// The old machine does not know the new address, so it does not bind to it.
	replaced.resolve = func(string) []string { return n.resolve("n1") }
	n.addrs.Store("n2", fmt.Sprintf("127.0.0.2:%d", testport.Reserve(t))) // its successor is still down
	for _, when := range []string{"on the old connection", "on one that the old machine has made"} {
		if _, err := n1.Dial(t.Context(), "n2", HTTP); !errors.Is(err, unix.ECONNREFUSED) {
			t.Errorf("%s: %v", when, err)
		}
		replaced.pool.find("n1").wire.Close()
		replaced.call(t, "n1")
	}
}

// With this many blocked streams, a shutdown in which they spin would not end either.
func TestShare_DisconnectsAPeerWithTooManyStreams(t *testing.T) {
	n := newNetwork(t)
	n1, _ := n.start("n1", true), n.start("n2", true)
	first := n1.dialEcho(t, "n2")
	for range maxStreams {
		n1.dialEcho(t, "n2")
	}
	if _, err := first.Read(make([]byte, 1)); err == nil {
		t.Error("its streams are still open")
	}
}

func TestShare_AStreamDoesNotHoldUpTheOthers(t *testing.T) {
	n := newNetwork(t)
	n1, n2 := n.start("n1", true), n.start("n2", true)
	unread, written := n1.dialEcho(t, "n2"), make(chan error)
	go func() {
		_, err := unread.Write(make([]byte, 16<<20))
		written <- err
	}()
	ctx, cancel := context.WithCancel(t.Context())
	go func() { _ = n1.Client("n2").Call(ctx, "GET", "/hang", nil, nil) }() // it is cancelled
	request := <-n2.hanging
	n1.call(t, "n2")
	cancel()
	<-request.Done()
	if unread.Close(); <-written == nil {
		t.Error("the write has completed although nothing was read")
	}
	n1.call(t, "n2")
}

// A machine that has lost power or a firewall answers nothing, and TCP retransmits with a growing backoff.
func TestShare_ReplacesAConnectionThatRetransmits(t *testing.T) {
	n := newNetwork(t)
	n1, n2 := n.start("n1", true), n.start("n2", true)
	checkEcho(t, n1.dialEcho(t, "n2"), "before")
	raw, err := n2.pool.find("n1").tcp.SyscallConn()
	if err != nil {
		t.Fatal(err)
	}
	dropAll := unix.SockFprog{Len: 1, Filter: &unix.SockFilter{Code: unix.BPF_RET | unix.BPF_K}}
	control := raw.Control(func(fd uintptr) {
		err = unix.SetsockoptSockFprog(int(fd), unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, &dropAll)
	})
	if err = errors.Join(control, err); err != nil {
		t.Fatal(err)
	}
	n1.call(t, "n2")
	n2.call(t, "n1")
	if got := n1.handshakes.Load() + n2.handshakes.Load(); got != 2 {
		t.Errorf("%d handshakes", got)
	}
}
