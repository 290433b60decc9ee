// Package remotelink is the connection between a cluster node and holdfast-remote: mutual TLS, on which yamux carries
// heartbeats and HTTP calls in both directions. The cluster node always dials, so a remote node's certificate opens no
// port of the cluster.
package remotelink

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"os"
	"slices"
	"syscall"
	"time"

	"github.com/hashicorp/yamux"

	"github.com/holdfast-ha/holdfast/internal/ipc"
	"github.com/holdfast-ha/holdfast/internal/pki"
)

// The protocols (ALPN). A probe ends after the greeting.
const (
	protoLink  = "holdfast-remote/1"
	protoProbe = "holdfast-remote-probe/1"
)

// The server's first byte. TLS 1.3 alone would not tell the client that its certificate was accepted.
const (
	greetingReady    = 'R'
	greetingDraining = 'D'
)

// Calls of the cluster node. The remote node calls PathUpdates, and the routes of crmd's socket.
const (
	PathJoin        = "/remote/v1/join"        // POST api.Enlist -> api.Enlisted
	PathActions     = "/remote/v1/actions"     // POST api.Orders
	PathDisconnect  = "/remote/v1/disconnect"  // POST: the connection is being stopped
	PathCertificate = "/remote/v1/certificate" // GET -> a certificate request; PUT pki.Signed
	PathUpdates     = "/remote/v1/updates"     // POST api.RemoteUpdates
	PathElsewhere   = "/remote/v1/elsewhere"   // GET -> the set of resources that are active on other nodes
)

// The errors of Dial and Probe that prove that the machine is alive.
var (
	ErrRefused = errors.New("refused")
	ErrStalled = errors.New("the machine accepts connections, but holdfast-remote does not answer")
)

// Link is one end of a connection.
type Link struct {
	// Peer is the certificate of the other end.
	Peer *x509.Certificate
	// Transport and Client call the other end.
	Transport *http.Transport
	Client    *ipc.Client

	session *yamux.Session
}

func newLink(conn *tls.Conn, isServer bool, peer string) (*Link, error) {
	cfg := yamux.DefaultConfig()
	// The cluster node sends its own heartbeats. The server's only find links whose other end is gone.
	cfg.LogOutput, cfg.EnableKeepAlive, cfg.KeepAliveInterval, cfg.AcceptBacklog = io.Discard, isServer,
		5*time.Second, 64
	open := yamux.Client
	if isServer {
		open = yamux.Server
	}
	session, err := open(conn, cfg)
	if err != nil {
		conn.Close()
		return nil, err
	}
	l := &Link{Peer: conn.ConnectionState().PeerCertificates[0], session: session}
	l.Transport = &http.Transport{DisableCompression: true, MaxIdleConnsPerHost: 1, IdleConnTimeout: 10 * time.Second,
		DialContext: func(context.Context, string, string) (net.Conn, error) { return session.Open() }}
	l.Client = ipc.NewClientOn(peer, l.Transport)
	return l, nil
}

// Serve answers the other end until the link is closed or ctx ends, and then closes the link.
func (l *Link) Serve(ctx context.Context, h http.Handler, log *slog.Logger) {
	defer l.Close()
	// The error only says that the link has ended.
	_ = ipc.ServeConn(ctx, l.session, h, log, func(ctx context.Context, _ net.Conn) context.Context { return ctx })
}

// Ping sends a heartbeat, and waits for its answer or the end of the link.
func (l *Link) Ping() error {
	_, err := l.session.Ping()
	return err
}

// Closed is closed when the link has ended.
func (l *Link) Closed() <-chan struct{} { return l.session.CloseChan() }

// Close ends the link, and all calls on it.
func (l *Link) Close() {
	_ = l.session.Close() // nothing is left to lose
	l.Transport.CloseIdleConnections()
}

// Endpoint is the address of a remote node.
type Endpoint struct {
	Address string       // host:port
	IPs     []netip.Addr // of the host
}

// Dial connects to a remote node. A new TCP connection is tried every retry, so a lost packet costs no more than that.
func Dial(ctx context.Context, self *pki.Identity, node string, to Endpoint, retry time.Duration) (*Link, error) {
	conn, _, err := greet(ctx, self, node, to, protoLink, retry)
	if err != nil {
		return nil, err
	}
	return newLink(conn, false, "holdfast-remote on "+node)
}

// Probe finds out whether a remote node would accept a new connection.
func Probe(ctx context.Context, self *pki.Identity, node string, to Endpoint, retry time.Duration) error {
	conn, greeting, err := greet(ctx, self, node, to, protoProbe, retry)
	if err != nil {
		return err
	}
	conn.Close()
	if greeting != greetingReady {
		return fmt.Errorf("%s: %w: holdfast-remote is shutting down", to.Address, ErrRefused)
	}
	return nil
}

func greet(ctx context.Context, self *pki.Identity, node string, to Endpoint, proto string,
	retry time.Duration) (*tls.Conn, byte, error) {
	raw, err := connect(ctx, to, retry)
	switch {
	case errors.Is(err, syscall.ECONNREFUSED):
		return nil, 0, fmt.Errorf("%s: connection %w; is holdfast-remote running there?", to.Address, ErrRefused)
	case err != nil:
		return nil, 0, err
	}
	conn := tls.Client(raw, &tls.Config{Certificates: []tls.Certificate{self.Cert}, MinVersion: tls.VersionTLS13,
		NextProtos:         []string{proto},
		InsecureSkipVerify: true, // the certificate has no DNS name
		VerifyConnection: func(s tls.ConnectionState) error {
			return pki.VerifyRemote(s.PeerCertificates[0], self.Pool, self.VerifyTime(), node)
		}})
	stop := context.AfterFunc(ctx, func() { raw.Close() })
	var greeting [1]byte
	_, err = io.ReadFull(conn, greeting[:])
	switch {
	case !stop():
		return nil, 0, fmt.Errorf("%s: %w", to.Address, ErrStalled)
	case err != nil:
		raw.Close()
		return nil, 0, fmt.Errorf("%s: TLS handshake %w: %w. To set the node up, run `hcs cluster token --remote %s`",
			to.Address, ErrRefused, err, node)
	}
	return conn, greeting[0], nil
}

// maxAttempts bounds the TCP handshakes that are in progress for one connection.
const maxAttempts = 5

// connect returns the first of several overlapping attempts that succeeds, or fails when each IP address has failed.
func connect(ctx context.Context, to Endpoint, retry time.Duration) (net.Conn, error) {
	type attempt struct {
		ip   netip.Addr
		conn net.Conn
		err  error
	}
	_, port, _ := net.SplitHostPort(to.Address) // without a port, each attempt fails
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	ended := make(chan attempt)
	dial := func(ip netip.Addr) {
		conn, err := new(net.Dialer).DialContext(ctx, "tcp", net.JoinHostPort(ip.Unmap().String(), port))
		select {
		case ended <- attempt{ip, conn, err}:
		case <-ctx.Done():
			if err == nil {
				conn.Close()
			}
		}
	}
	tick := time.NewTimer(0)
	defer tick.Stop()
	failure, left := fmt.Errorf("%s does not answer", to.Address), slices.Clone(to.IPs)
	for n := 0; len(left) > 0; {
		select {
		case <-tick.C:
			for _, ip := range left {
				go dial(ip)
			}
			if n++; n < maxAttempts {
				tick.Reset(retry)
			}
		case a := <-ended:
			if a.err == nil {
				return a.conn, nil
			}
			// A refusal is the most telling failure, because it shows that the machine is alive.
			if !os.IsTimeout(a.err) && !errors.Is(failure, syscall.ECONNREFUSED) {
				failure = a.err
			}
			left = slices.DeleteFunc(left, func(ip netip.Addr) bool { return ip == a.ip })
		case <-ctx.Done():
			return nil, failure
		}
	}
	return nil, failure
}

// handshakeTimeout bounds the time for which a client without a certificate holds a connection.
const handshakeTimeout = 10 * time.Second

// Accept greets a cluster node. It returns no link for a probe, which a draining daemon answers with no.
func Accept(ctx context.Context, raw net.Conn, self *pki.Identity, draining bool) (*Link, error) {
	conn := tls.Server(raw, &tls.Config{Certificates: []tls.Certificate{self.Cert}, MinVersion: tls.VersionTLS13,
		NextProtos: []string{protoLink, protoProbe}, SessionTicketsDisabled: true, Time: self.VerifyTime,
		// Only the certificates of cluster nodes are valid for clients.
		ClientAuth: tls.RequireAndVerifyClientCert, ClientCAs: self.Pool})
	ctx, cancel := context.WithTimeout(ctx, handshakeTimeout)
	defer cancel()
	greeting := []byte{greetingReady}
	if draining {
		greeting[0] = greetingDraining
	}
	err := conn.HandshakeContext(ctx)
	if err == nil {
		_, err = conn.Write(greeting)
	}
	if err != nil || conn.ConnectionState().NegotiatedProtocol != protoLink {
		conn.Close()
		return nil, err
	}
	return newLink(conn, true, "crmd on "+conn.ConnectionState().PeerCertificates[0].Subject.CommonName)
}
