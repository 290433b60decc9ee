package mesh

import (
	"context"
	"net"
	"slices"
	"sync"
	"time"
)

// sharedProto (ALPN) is a session, which carries all other protocols between two daemons in both directions. A new
// leader would otherwise need about six TLS handshakes with each member before it could plan.
const sharedProto = "holdfast-shared/1"

const (
	// drainInterval is how often a replaced session is checked for its last stream.
	drainInterval = time.Minute
	// maxStreams bounds the memory that a peer can take. The servers' own limits keep a working one far below it.
	maxStreams = 2048
)

// Pool has the sessions of a daemon. The nil Pool has none.
type Pool struct {
	listener *Listener
	resolve  Resolve
	ctx      context.Context // ends with Close
	cancel   context.CancelFunc
	running  sync.WaitGroup

	mu      sync.Mutex
	current map[string]*session // by node
	// handshakes admits one handshake at a time to each address, so that concurrent dials share its session.
	handshakes map[string]chan struct{}
}

// Share has a daemon use one connection to each peer that supports it. It must be called before the listener runs and
// the dialer is used. The connections outlast the listener, so that its servers can finish, until Close.
func Share(l *Listener, d *Dialer) *Pool {
	p := &Pool{listener: l, resolve: d.resolve, current: map[string]*session{},
		handshakes: map[string]chan struct{}{}}
	p.ctx, p.cancel = context.WithCancel(context.Background())
	l.pool, d.pool = p, p
	return p
}

// Close ends all sessions. Later dials get connections of their own.
func (p *Pool) Close() {
	p.mu.Lock()
	p.cancel()
	p.mu.Unlock()
	p.running.Wait()
}

// offer adds sharedProto to a list for ALPN, as the preferred one.
func (p *Pool) offer(protos []string) []string {
	if p == nil || p.ctx.Err() != nil {
		return protos
	}
	return append([]string{sharedProto}, protos...)
}

// find returns the session with a node, nil if there is none that works.
func (p *Pool) find(node string) *session {
	if p == nil {
		return nil
	}
	p.mu.Lock()
	s := p.current[node]
	p.mu.Unlock()
	if s == nil || s.mux.IsClosed() || s.wire.readErr.Load() != nil || s.isRetransmitting() || !p.isAtAddress(s) {
		return nil
	}
	return s
}

// isAtAddress reports whether a session leads to where its peer is configured. A machine that was replaced still has a
// valid certificate, and must not get the calls for its successor.
func (p *Pool) isAtAddress(s *session) bool {
	return slices.ContainsFunc(p.resolve(s.peer), func(addr string) bool { return normalizeHost(addr) == s.host })
}

// lockHandshake waits until no other handshake with an address is in progress.
func (p *Pool) lockHandshake(ctx context.Context, addr string) (unlock func(), err error) {
	if p == nil {
		return func() {}, nil
	}
	p.mu.Lock()
	if p.handshakes[addr] == nil {
		p.handshakes[addr] = make(chan struct{}, 1)
	}
	slot := p.handshakes[addr]
	p.mu.Unlock()
	select {
	case slot <- struct{}{}:
		return func() { <-slot }, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// add serves a session, and makes it the current one with its peer. The one that it replaces keeps its streams.
func (p *Pool) add(s *session) {
	isUsable := p.isAtAddress(s)
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.ctx.Err() != nil {
		s.wire.Close()
		return
	}
	p.running.Go(func() { p.serve(s) })
	spare := s
	if isUsable {
		spare, p.current[s.peer] = p.current[s.peer], s
	}
	if spare != nil {
		p.running.Go(func() { closeWhenDrained(spare) })
	}
}

func closeWhenDrained(s *session) {
	check := time.NewTicker(drainInterval)
	defer check.Stop()
	for {
		select {
		case <-check.C:
			if s.mux.NumStreams() == 0 {
				s.wire.Close()
			}
		case <-s.mux.CloseChan():
			return
		}
	}
}

// serve passes the peer's streams to the listeners of their protocols, until the session ends.
func (p *Pool) serve(s *session) {
	for {
		opened, err := s.mux.AcceptStreamWithContext(p.ctx)
		if err != nil || s.mux.NumStreams() > maxStreams {
			break
		}
		p.running.Go(func() {
			if c, err := s.answer(opened, p.chooseProtocol); err == nil {
				p.listener.deliver(p.ctx, c)
			}
		})
	}
	s.wire.Close()
	<-s.mux.CloseChan()
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.current[s.peer] == s {
		delete(p.current, s.peer)
	}
}

// chooseProtocol follows the listener's order, as ALPN does.
func (p *Pool) chooseProtocol(offered []string) string {
	for _, name := range p.listener.names {
		if name != Join && slices.Contains(offered, name) {
			return name
		}
	}
	return ""
}

// openStream returns a stream of the present session with a node, nil if a new connection is needed.
func (p *Pool) openStream(ctx context.Context, node string, protos []string) net.Conn {
	if s := p.find(node); s != nil {
		if c, err := s.openStream(ctx, protos); err == nil {
			return c
		}
	}
	return nil
}
