package mesh

import (
	"context"
	"crypto/tls"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"strings"
	"sync/atomic"
	"time"

	"github.com/hashicorp/yamux"
	"golang.org/x/sys/unix"
)

// session is one TLS connection on which both ends open streams. A stream begins with the protocols that the opener
// offers, and the one that the other end has chosen.
type session struct {
	mux  *yamux.Session
	wire *wire
	tcp  *net.TCPConn
	peer string
}

// newSession takes over a connection. carrier reads and writes t.
func newSession(t *tls.Conn, carrier net.Conn, peer string, isClient bool) *session {
	s := &session{wire: &wire{Conn: carrier, tls: t}, tcp: t.NetConn().(*trackedConn).tcp, peer: peer}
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

// isRetransmitting reports whether the peer's kernel has stopped acknowledging. That of a busy or paused daemon has not.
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
	slow := time.NewTicker(patience)
	defer slow.Stop()
	for {
		select {
		case r := <-results:
			if cause := s.wire.readErr.Load(); r.err != nil && cause != nil {
				return nil, *cause // such as the TLS alert for a refused certificate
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
	c := &conn{Conn: stream{opened}, tls: s.wire.tls, peer: s.peer}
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
	c := &conn{Conn: stream{opened}, tls: s.wire.tls, peer: s.peer}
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

// stream closes like a socket: at once, and in both directions. yamux's own Close only ends the writes, and can block.
type stream struct{ net.Conn }

func (s stream) Close() error {
	go s.Conn.Close()
	return s.SetDeadline(time.Unix(1, 0))
}

// wire is the connection as yamux sees it. yamux has one reading and one writing goroutine.
type wire struct {
	net.Conn
	tls     *tls.Conn
	readErr atomic.Pointer[error]
	pending []byte // the header of a data frame
}

func (w *wire) Read(p []byte) (int, error) {
	n, err := w.Conn.Read(p)
	if err != nil {
		w.readErr.CompareAndSwap(nil, &err)
	}
	return n, err
}

// The layout of a frame's header in yamux's specification.
const (
	frameHeaderSize   = 12
	frameTypeOffset   = 1
	frameLengthOffset = 8
	frameTypeData     = 0
)

// Write sends a frame's header with its body. Separately, each message would cost two packets and wake the peer twice.
func (w *wire) Write(p []byte) (int, error) {
	if len(w.pending) > 0 {
		frame := append(w.pending, p...)
		w.pending = w.pending[:0]
		_, err := w.Conn.Write(frame)
		return len(p), err
	}
	if len(p) == frameHeaderSize && p[frameTypeOffset] == frameTypeData &&
		binary.BigEndian.Uint32(p[frameLengthOffset:]) > 0 {
		w.pending = append(w.pending, p...)
		return len(p), nil
	}
	return w.Conn.Write(p)
}

// Close skips TLS's closing alert, which would wait for a full socket.
func (w *wire) Close() error { return w.tls.NetConn().Close() }
