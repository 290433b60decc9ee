package mesh

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"net/netip"
	"strings"
	"time"

	"github.com/hashicorp/yamux"
	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/internal/dial"
)

// session is one TLS connection on which both ends open streams. A stream begins with the protocols that the opener
// offers, and the one that the other end has chosen.
type session struct {
	mux  *yamux.Session
	wire *wire
	tcp  *net.TCPConn
	peer string
	// host is the name or address that was dialed, or the address that the connection came from.
	host string
}

// newSession takes over a connection with the host:port addr. carrier reads and writes t.
func newSession(t *tls.Conn, carrier net.Conn, peer, addr string, isClient bool) *session {
	s := &session{wire: &wire{Conn: carrier, tls: t}, tcp: t.NetConn().(*trackedConn).tcp, peer: peer,
		host: normalizeHost(addr)}
	if raw, err := s.tcp.SyscallConn(); err == nil {
		_ = limitSilence("", "", raw) // it fails only for a closed connection
	}
	cfg := yamux.DefaultConfig()
	// TCP's keepalive and user timeout find a dead peer, without waking a process or giving up on a paused one.
	cfg.EnableKeepAlive, cfg.ConnectionWriteTimeout, cfg.StreamOpenTimeout = false, 2*unacknowledged, 0
	cfg.StreamCloseTimeout, cfg.LogOutput = unacknowledged, io.Discard
	start := yamux.Server
	if isClient {
		start = yamux.Client
	}
	s.mux, _ = start(s.wire, cfg) // only an invalid configuration fails
	return s
}

func normalizeHost(addr string) string {
	if parsed, err := netip.ParseAddrPort(addr); err == nil {
		return parsed.Addr().Unmap().WithZone("").String()
	}
	host, _, _ := net.SplitHostPort(addr) // "" matches no address
	return host
}

// isRetransmitting reports whether the peer's kernel has stopped acknowledging. A busy or paused daemon's has not.
func (s *session) isRetransmitting() (is bool) {
	if raw, err := s.tcp.SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) {
			info, err := unix.GetsockoptTCPInfo(int(fd), unix.IPPROTO_TCP, unix.TCP_INFO)
			is = err == nil && (info.Retransmits > 0 || info.Probes > 0 || info.Backoff > 0)
		})
	}
	return is
}

// errRetransmitting makes a dialer try a new connection, because TCP's backoff can outlast a network fault by seconds.
var errRetransmitting = errors.New("the connection is retransmitting")

// openStream returns a stream that the peer has accepted.
func (s *session) openStream(ctx context.Context, protos []string) (net.Conn, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	type result struct {
		conn net.Conn
		err  error
	}
	results := make(chan result)
	go func() { // yamux's writes obey no deadline while the socket is full
		c, err := s.negotiate(ctx, protos)
		select {
		case results <- result{c, err}:
		case <-ctx.Done():
			if err == nil {
				c.Close()
			}
		}
	}()
	slow := time.NewTicker(dial.FallbackDelay)
	defer slow.Stop()
	for {
		select {
		case r := <-results:
			if cause := s.wire.readErr.Load(); r.err != nil && cause != nil {
				return nil, *cause
			}
			return r.conn, r.err
		case <-slow.C:
			if s.isRetransmitting() {
				return nil, errRetransmitting
			}
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

func (s *session) negotiate(ctx context.Context, protos []string) (net.Conn, error) {
	opened, err := s.mux.OpenStream()
	if err != nil {
		return nil, err
	}
	c := &conn{Conn: s.wire.track(opened), tls: s.wire.tls, peer: s.peer}
	disarm := context.AfterFunc(ctx, func() { c.Close() })
	if err = writeProtocols(c, protos...); err == nil {
		protos, err = readProtocols(c)
	}
	if !disarm() {
		err = ctx.Err()
	}
	if err != nil {
		c.Close()
		return nil, err
	}
	c.proto = protos[0]
	return c, nil
}

// answer completes the negotiation of a stream that the peer has opened. choose returns "" to refuse it.
func (s *session) answer(opened *yamux.Stream, choose func(offered []string) string) (*conn, error) {
	c := &conn{Conn: s.wire.track(opened), tls: s.wire.tls, peer: s.peer}
	_ = c.SetReadDeadline(time.Now().Add(handshakeTimeout)) // a stream's deadlines cannot fail
	offered, err := readProtocols(c)
	_ = c.SetReadDeadline(time.Time{})
	if c.proto = choose(offered); err == nil && c.proto == "" {
		err = errors.New("no protocol in common")
	}
	if err == nil {
		err = writeProtocols(c, c.proto)
	}
	if err != nil {
		c.Close()
		return nil, err
	}
	return c, nil
}

func writeProtocols(w io.Writer, protos ...string) error {
	text := strings.Join(protos, " ")
	_, err := w.Write(append([]byte{byte(len(text))}, text...))
	return err
}

func readProtocols(r io.Reader) ([]string, error) {
	var size [1]byte
	if _, err := io.ReadFull(r, size[:]); err != nil {
		return nil, err
	}
	text := make([]byte, size[0])
	_, err := io.ReadFull(r, text)
	return strings.Split(string(text), " "), err
}
