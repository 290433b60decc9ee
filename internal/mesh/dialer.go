package mesh

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/internal/dial"
	"github.com/holdfast-ha/holdfast/internal/ipc"
	"github.com/holdfast-ha/holdfast/internal/rawio"
)

// Resolve returns the addresses (host:port) of a node's daemon, one for each link, best first.
type Resolve func(node string) []string

const (
	// connectTimeout bounds what the kernels do between them, which takes no time on a LAN, however busy the nodes are.
	connectTimeout = time.Second
	// slowConnectTimeout replaces it after it has expired on a link that still carries heartbeats.
	slowConnectTimeout = 3500 * time.Millisecond
)

// keepAlive ends a connection within half a minute whose link or machine has died while an answer is awaited. Nothing else would be sent on it.
var keepAlive = net.KeepAliveConfig{Enable: true, Idle: 10 * time.Second, Interval: 2 * time.Second, Count: 10}

// Dialer connects to other nodes by name.
type Dialer struct {
	self    Credentials
	resolve Resolve
	links   *Links
	pool    *Pool
	// clockProblems has a text for each node, see ClockProblem.
	clockProblems sync.Map
	// slowAddresses are those whose last connection attempt has exceeded connectTimeout.
	slowAddresses sync.Map
}

// NewDialer makes a dialer that identifies itself by the certificate of self.
func NewDialer(self Credentials, resolve Resolve, links *Links) *Dialer {
	return &Dialer{self: self, resolve: resolve, links: links}
}

// Dial connects to a node with the given protocol, over the first link that answers. The node must have a certificate with
// that name. After Share, the connection can be a stream of a session.
func (d *Dialer) Dial(ctx context.Context, node string, protos ...string) (net.Conn, error) {
	addrs := d.links.order(d.resolve(node))
	if len(addrs) == 0 {
		return nil, fmt.Errorf("cannot connect to %s: its address is not known", node)
	}
	id := d.self.Identity()
	if err := id.CheckClock(); err != nil { // the other node would close the connection without a word that helps
		return nil, fmt.Errorf("cannot connect to %s: %w: correct the clock, or if it is right, run `hcs cluster renew`",
			node, err)
	}
	ctx, cancel := context.WithTimeout(ctx, handshakeTimeout)
	defer cancel()
	if c := d.pool.openStream(ctx, node, protos); c != nil {
		return c, nil
	}
	config := &tls.Config{
		Certificates: []tls.Certificate{id.Cert}, RootCAs: id.Pool, Time: id.VerifyTime, ServerName: node,
		MinVersion: tls.VersionTLS13, NextProtos: d.pool.offer(protos),
	}
	c, err := dial.Race(ctx, addrs, func(ctx context.Context, addr string) (net.Conn, error) {
		c, s, err := d.connect(ctx, addr, config)
		if s != nil {
			c, err = s.openStream(ctx, protos)
		}
		return c, Explain(err, node)
	})
	if err != nil {
		return nil, fmt.Errorf("cannot connect to %s: %w", node, d.noteClock(node, err))
	}
	return c, nil
}

// connect returns either a connection of its own, or a session.
func (d *Dialer) connect(ctx context.Context, addr string, config *tls.Config) (net.Conn, *session, error) {
	node := config.ServerName
	// Not by a tls.Dialer, whose timeout is for the handshake too.
	raw, err := d.dialTCP(ctx, node, addr)
	if err != nil {
		return nil, nil, err
	}
	raw = d.links.track(raw.(*net.TCPConn), rawio.Conn(raw))
	// Only now, so that no dial waits for an earlier one to a machine that was still down.
	unlock, err := d.pool.lockHandshake(ctx, addr)
	if err != nil {
		raw.Close()
		return nil, nil, err
	}
	defer unlock()
	if s := d.pool.find(node); s != nil {
		raw.Close()
		return nil, s, nil
	}
	c := tls.Client(raw, config)
	if err := c.HandshakeContext(ctx); err != nil {
		raw.Close()
		return nil, nil, err
	}
	if c.ConnectionState().NegotiatedProtocol != sharedProto {
		return c, nil, nil
	}
	s := newSession(c, clockConn{c, d, node}, node, addr, true)
	d.pool.add(s)
	return nil, s, nil
}

// dialTCP gives up quickly on a dead machine, but not on a slow or lossy link.
func (d *Dialer) dialTCP(ctx context.Context, node, addr string) (net.Conn, error) {
	dialer := d.links.dialer(addr, d.ownAddress(node, addr))
	if _, isSlow := d.slowAddresses.Load(addr); isSlow && d.links.lookUp(addr).Up {
		dialer.Timeout = slowConnectTimeout
	}
	began := time.Now()
	c, err := dialer.DialContext(ctx, "tcp", addr)
	if time.Since(began) >= connectTimeout && d.links.lookUp(addr).Up {
		d.slowAddresses.Store(addr, true)
	} else if ctx.Err() == nil {
		d.slowAddresses.Delete(addr)
	}
	return c, err
}

// Explain says what to do when a connection has failed because the certificate of that node has ended.
func Explain(err error, node string) error {
	var invalid x509.CertificateInvalidError
	if errors.As(err, &invalid) && invalid.Reason == x509.Expired {
		return fmt.Errorf("%w; if the clocks are right, renew its certificate with `hcs cluster renew` on %s", err, node)
	}
	return err
}

// Client makes a JSON client for a node's daemon. It keeps connections open between calls.
func (d *Dialer) Client(node string) *ipc.Client {
	return ipc.NewClientOn("the daemon on "+node, &http.Transport{
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			c, err := d.Dial(ctx, node, HTTP)
			if err != nil {
				return nil, err
			}
			return clockConn{c, d, node}, nil
		},
		MaxIdleConnsPerHost: 8,
		IdleConnTimeout:     time.Minute,
		DisableCompression:  true,
	})
}

// connKey is the context key for the connection of a request.
type connKey struct{}

// ConnContext is the http.Server.ConnContext for the listener of a protocol. With it, handlers get the name of the client's
// node from Peer.
func ConnContext(ctx context.Context, c net.Conn) context.Context {
	return context.WithValue(ctx, connKey{}, c)
}

// Peer is the name of the node that made the request, from its certificate.
func Peer(ctx context.Context) string {
	c, _ := ctx.Value(connKey{}).(net.Conn)
	return PeerName(c)
}

// RequestBinding is the Binding of the connection over which the request came.
func RequestBinding(ctx context.Context) ([]byte, error) {
	c, ok := ctx.Value(connKey{}).(*conn)
	if !ok {
		return nil, errors.New("the request did not come over TLS")
	}
	return Binding(c.tls)
}

// bindingSize is the size of a binding in bytes.
const bindingSize = 32

// Binding returns a value that only the two ends of this TLS session know. A machine in the middle has a different session
// with each end. So a proof that contains this value is useless to it.
func Binding(c *tls.Conn) ([]byte, error) {
	state := c.ConnectionState()
	return state.ExportKeyingMaterial("EXPORTER-holdfast", nil, bindingSize)
}

// HostPort joins a host and a port, with brackets around IPv6.
func HostPort(host string, port int) string {
	return net.JoinHostPort(strings.Trim(host, "[]"), fmt.Sprint(port))
}
