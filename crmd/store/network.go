package store

import (
	"context"
	"fmt"
	"net"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// streams is the network of one raft instance (raft.StreamLayer). It ends with the instance, so that stopping does not have
// to wait for answers from dead nodes.
type streams struct {
	node   string
	dial   func(ctx context.Context, node string) (net.Conn, error)
	ctx    context.Context // ends with the instance
	cancel context.CancelFunc
	in     chan net.Conn
	gate   *gate
	ready  chan struct{} // closed when the instance has its raft, which the gate needs

	mu    sync.Mutex
	conns map[*stream]struct{} // nil when closed
}

func newStreams(cfg *Config, g *gate) *streams {
	ctx, cancel := context.WithCancel(context.Background())
	return &streams{
		node: cfg.Node, dial: cfg.Network.Dial, ctx: ctx, cancel: cancel, gate: g, ready: make(chan struct{}),
		in: make(chan net.Conn), conns: make(map[*stream]struct{}),
	}
}

// deliver passes a connection from another node to raft after the handshake, or closes it.
func (s *streams) deliver(c net.Conn) {
	ctx, cancel := context.WithTimeout(s.ctx, handshakeTimeout)
	defer cancel()
	t, err := s.shakeHands(ctx, c, s.gate.answer)
	if err != nil {
		return
	}
	select {
	case s.in <- t:
	case <-s.ctx.Done():
	}
}

// shakeHands makes a connection one of this instance. It closes it after an error.
func (s *streams) shakeHands(ctx context.Context, c net.Conn, shake func(net.Conn) (*hello, error)) (*stream, error) {
	t, ok := s.track(c)
	if !ok {
		c.Close()
		return nil, net.ErrClosed
	}
	if _, isLegacy := c.(LegacyConn); isLegacy {
		return t, nil
	}
	disarm := context.AfterFunc(ctx, func() { c.Close() })
	peer, err := shake(c)
	if !disarm() {
		err = ctx.Err()
	}
	if err != nil {
		t.Close()
		return nil, fmt.Errorf("handshake: %w", err)
	}
	t.peer = peer
	return t, nil
}

func (s *streams) connect(ctx context.Context, node string, own hello) (*stream, error) {
	c, err := s.dial(ctx, node)
	if err != nil {
		return nil, err
	}
	return s.shakeHands(ctx, c, func(c net.Conn) (*hello, error) { return s.gate.greet(c, own) })
}

// greet connects to a node only to exchange hellos. A version without a handshake has none.
func (s *streams) greet(ctx context.Context, node string, own hello) (*hello, error) {
	ctx, cancel := context.WithTimeout(ctx, handshakeTimeout)
	defer cancel()
	t, err := s.connect(ctx, node, own)
	if err != nil {
		return nil, err
	}
	t.Close()
	return t.peer, nil
}

// Accept, which raft calls, returns the next connection from another node.
func (s *streams) Accept() (net.Conn, error) {
	select {
	case c := <-s.in:
		return c, nil
	case <-s.ctx.Done():
		return nil, net.ErrClosed
	}
}

// Dial, which raft calls, connects to a node. The addresses are node names.
func (s *streams) Dial(node raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(s.ctx, timeout)
	defer cancel()
	<-s.ready
	t, err := s.connect(ctx, string(node), s.gate.makeHello())
	if err != nil {
		return nil, &dialError{err}
	}
	t.dialed = true
	if err := t.admit(); err != nil {
		t.Close()
		return nil, &dialError{err}
	}
	return t, nil
}

// Close ends all connections and every call that waits for one.
func (s *streams) Close() error {
	s.cancel()
	s.mu.Lock()
	conns := s.conns
	s.conns = nil
	s.mu.Unlock()
	for c := range conns {
		c.Conn.Close()
	}
	return nil
}

// Addr is this node's address as raft knows it: its name.
func (s *streams) Addr() net.Addr { return nodeAddr(s.node) }

func (s *streams) track(c net.Conn) (*stream, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.conns == nil {
		return nil, false
	}
	t := &stream{Conn: c, of: s}
	s.conns[t] = struct{}{}
	return t, true
}

// stream is a connection of an instance.
type stream struct {
	net.Conn
	of       *streams
	peer     *hello // nil for a LegacyConn
	dialed   bool   // by this node
	verified bool   // this node has found, as the leader, that the peer's log is a part of its own
}

func (t *stream) admit() error {
	if t.peer == nil {
		return nil
	}
	return t.of.gate.admit(t)
}

func (t *stream) Read(b []byte) (int, error) {
	n, err := t.Conn.Read(b)
	if n > 0 {
		if err := t.admit(); err != nil {
			return 0, err
		}
	}
	return n, err
}

func (t *stream) Write(b []byte) (int, error) {
	if err := t.admit(); err != nil {
		return 0, err
	}
	return t.Conn.Write(b)
}

func (t *stream) Close() error {
	t.of.mu.Lock()
	delete(t.of.conns, t)
	t.of.mu.Unlock()
	return t.Conn.Close()
}

type nodeAddr string

func (a nodeAddr) Network() string { return "raft" }
func (a nodeAddr) String() string  { return string(a) }

// dialError distinguishes a node that cannot be reached from a connection that broke.
type dialError struct{ err error }

func (e *dialError) Error() string { return fmt.Sprintf("connect: %v", e.err) }
func (e *dialError) Unwrap() error { return e.err }
