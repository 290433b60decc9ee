// Package mesh connects the nodes of a cluster over TCP. It uses mutual TLS under the cluster's CA, and several protocols
// on one port. One of them is HTTP with JSON.
package mesh

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/internal/pki"
	"github.com/holdfast-ha/holdfast/internal/rawio"
)

// HTTP is the protocol (ALPN) of HTTP with JSON between members.
const HTTP = "holdfast-http/1"

// Join is the protocol for a machine that has no certificate yet: HTTP without authentication of the client.
const Join = "holdfast-join/1"

// handshakeTimeout bounds a TLS handshake, so that a client that sends nothing does not occupy a goroutine for ever.
const handshakeTimeout = 5 * time.Second

// Credentials are what this node shows and trusts. They are asked for with every new connection: a *pki.Keeper renews them, a
// *pki.Identity stays as it is.
type Credentials interface{ Identity() *pki.Identity }

// Listener accepts TLS connections on one port and passes each one to the listener of its protocol.
type Listener struct {
	tcp    net.Listener
	self   Credentials
	links  *Links
	names  []string
	log    *slog.Logger
	protos map[string]*protoListener
	pool   *Pool
}

// Listen opens addr for the given protocols. For all protocols except Join, clients need a certificate of the cluster's CA.
func Listen(addr string, self Credentials, links *Links, log *slog.Logger, protos ...string) (*Listener, error) {
	tcp, err := (&net.ListenConfig{Control: limitSilence}).Listen(context.Background(), "tcp", addr)
	if err != nil {
		return nil, fmt.Errorf("cannot listen for peers: %w", err)
	}
	links.addListener(tcp.(*net.TCPListener))
	return NewListener(tcp, self, links, log, protos...), nil
}

// NewListener is Listen for a TCP socket that is open already, such as one that systemd has passed.
func NewListener(tcp net.Listener, self Credentials, links *Links, log *slog.Logger, protos ...string) *Listener {
	l := &Listener{tcp: tcp, self: self, links: links, names: protos, log: log, protos: make(map[string]*protoListener)}
	for _, p := range protos {
		l.protos[p] = &protoListener{addr: tcp.Addr(), conns: make(chan net.Conn), closed: make(chan struct{})}
	}
	return l
}

// unacknowledged is for how long a node's kernel may leave data unacknowledged. Without it, a DC would send for a quarter of an hour to a
// member whose firewall lets only heartbeats through.
const unacknowledged = 15 * time.Second

// limitSilence sets that limit on a listening socket, from which connections inherit it.
func limitSilence(_, _ string, c syscall.RawConn) error {
	return setTCPOption(c, unix.TCP_USER_TIMEOUT, int(unacknowledged.Milliseconds()))
}

func (l *Listener) config() *tls.Config {
	id := l.self.Identity()
	return &tls.Config{
		Certificates: []tls.Certificate{id.Cert}, ClientCAs: id.Pool, Time: id.VerifyTime, MinVersion: tls.VersionTLS13,
		ClientAuth: tls.VerifyClientCertIfGiven, NextProtos: l.pool.offer(l.names),
		VerifyConnection: func(s tls.ConnectionState) error {
			if s.NegotiatedProtocol != Join && len(s.VerifiedChains) == 0 {
				return errors.New("the client presented no certificate of this cluster")
			}
			return nil
		},
	}
}

// Addr is the address on which the listener listens.
func (l *Listener) Addr() net.Addr { return l.tcp.Addr() }

// Proto returns the listener of one protocol. The handshake of its connections is complete.
func (l *Listener) Proto(name string) net.Listener { return l.protos[name] }

// Merge has the listener of a protocol also accept another one. It must be called before Run.
func (l *Listener) Merge(name, other string) { l.protos[other] = l.protos[name] }

// ReadProtocol returns the protocol of an accepted or dialed connection: the listener's first that the dialer offered.
func ReadProtocol(c net.Conn) string {
	if c, ok := c.(*conn); ok {
		return c.proto
	}
	return c.(*tls.Conn).ConnectionState().NegotiatedProtocol
}

// Run accepts connections until ctx ends. It returns when the port is closed and all its goroutines have ended.
func (l *Listener) Run(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	var wg sync.WaitGroup
	defer wg.Wait()
	defer cancel()
	wg.Go(func() {
		<-ctx.Done()
		l.tcp.Close() // Accept can return before the port is closed
	})
	var waiting pending
	for {
		c, err := l.accept(ctx)
		if err != nil && ctx.Err() != nil {
			return nil
		}
		if err != nil {
			return fmt.Errorf("cannot accept peers: %w", err)
		}
		waiting.add(c)
		wg.Go(func() {
			defer waiting.remove(c)
			l.handshake(ctx, c)
		})
	}
}

// accept waits for a connection. Without files or memory for one it tries again: a daemon must not end because of that.
func (l *Listener) accept(ctx context.Context) (net.Conn, error) {
	for {
		c, err := l.tcp.Accept()
		if err == nil || errors.Is(err, net.ErrClosed) {
			return c, err
		}
		l.log.Error("cannot accept connections from other nodes", "err", err)
		select {
		case <-time.After(100 * time.Millisecond):
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

func (l *Listener) handshake(ctx context.Context, c net.Conn) {
	hctx, cancel := context.WithTimeout(ctx, handshakeTimeout)
	defer cancel()
	c = l.links.track(c.(*net.TCPConn), rawio.Conn(c))
	t := tls.Server(c, l.config())
	if err := t.HandshakeContext(hctx); err != nil {
		// A connection that was closed to make room, or a port check that said nothing, would only fill the log.
		if !errors.Is(err, net.ErrClosed) && !errors.Is(err, io.EOF) {
			l.log.Warn("refused a connection", "from", c.RemoteAddr(), "err", Explain(err, "that node"))
		}
		c.Close()
		return
	}
	if proto := t.ConnectionState().NegotiatedProtocol; proto == sharedProto {
		l.pool.add(newSession(t, t, peerName(t), c.RemoteAddr().String(), false))
	} else {
		l.deliver(ctx, &conn{Conn: t, tls: t, peer: peerName(t), proto: proto})
	}
}

// deliver passes a connection to the listener of its protocol, or closes it.
func (l *Listener) deliver(ctx context.Context, c *conn) {
	p := l.protos[c.proto]
	if p == nil {
		c.Close()
		return
	}
	select {
	case p.conns <- c:
	case <-p.closed:
		c.Close()
	case <-ctx.Done():
		c.Close()
	}
}

// protoListener is a net.Listener that gets its connections from the Listener.
type protoListener struct {
	addr   net.Addr
	conns  chan net.Conn
	once   sync.Once
	closed chan struct{}
}

func (p *protoListener) Accept() (net.Conn, error) {
	select {
	case c := <-p.conns:
		return c, nil
	case <-p.closed:
		return nil, net.ErrClosed
	}
}

func (p *protoListener) Close() error {
	p.once.Do(func() { close(p.closed) })
	return nil
}

func (p *protoListener) Addr() net.Addr { return p.addr }

// conn is a connection after its handshake, or a stream. It hides the type *tls.Conn, because net/http closes TLS
// connections whose protocol it does not know.
type conn struct {
	net.Conn
	tls   *tls.Conn
	peer  string
	proto string
}

// PeerName is the node name in the certificate of a connection's other end, "" when it showed none.
func PeerName(c net.Conn) string {
	if c, ok := c.(*conn); ok {
		return c.peer
	}
	return ""
}

func peerName(t *tls.Conn) string {
	certs := t.ConnectionState().PeerCertificates
	if len(certs) == 0 {
		return ""
	}
	return certs[0].Subject.CommonName
}
