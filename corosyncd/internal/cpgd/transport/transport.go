// Package transport keeps one connection to the cpgd of each member of the view, and carries vsync's messages.
package transport

import (
	"context"
	"log/slog"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/corosyncd/internal/vsync"
	"github.com/holdfast-ha/holdfast/internal/mesh"
)

// The backoff between connection attempts. A flush waits for the connection, so it stays short.
const minRedial, maxRedial = 10 * time.Millisecond, 250 * time.Millisecond

// Config is what a transport is made with.
type Config struct {
	Self     api.NodeID
	Listener net.Listener // of vsync.Protocol
	Dialer   *mesh.Dialer
	// Input gets vsync.Connected, Received and Disconnected. The inputs of two connections to one peer never overlap.
	Input func(vsync.Input)
	Log   *slog.Logger
}

// Transport connects to the members with higher ids, and accepts those with lower ids.
type Transport struct {
	cfg   Config
	tasks sync.WaitGroup

	mu    sync.Mutex
	peers map[api.NodeID]*peer
	// inputs has a mutex for each node, which the connection that is being served holds.
	inputs map[api.NodeID]*sync.Mutex
}

type peer struct {
	id     api.NodeID
	name   string
	ctx    context.Context // ends when the node leaves the view
	cancel context.CancelFunc
	input  *sync.Mutex
	newest net.Conn
	stream *stream // nil while there is no connection
}

// New returns a transport without peers.
func New(cfg Config) *Transport {
	return &Transport{cfg: cfg, peers: map[api.NodeID]*peer{}, inputs: map[api.NodeID]*sync.Mutex{}}
}

// SetMembers connects to new members, and disconnects from former ones. ctx is that of Run.
func (t *Transport) SetMembers(ctx context.Context, members []api.Member) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for id, p := range t.peers {
		if !slices.ContainsFunc(members, func(m api.Member) bool { return m.ID == id && m.Name == p.name }) {
			p.cancel()
			delete(t.peers, id)
		}
	}
	for _, m := range members {
		if m.ID == t.cfg.Self || t.peers[m.ID] != nil || ctx.Err() != nil {
			continue
		}
		if t.inputs[m.ID] == nil {
			t.inputs[m.ID] = &sync.Mutex{}
		}
		p := &peer{id: m.ID, name: m.Name, input: t.inputs[m.ID]}
		p.ctx, p.cancel = context.WithCancel(ctx)
		if t.peers[m.ID] = p; m.ID > t.cfg.Self {
			t.tasks.Go(func() { t.redial(p) })
		}
	}
}

// Send queues a message, or drops it if there is no connection. vsync's windows bound the queue.
func (t *Transport) Send(to api.NodeID, m vsync.Message) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if p := t.peers[to]; p != nil && p.stream != nil {
		p.stream.enqueue(m)
	}
}

// Run accepts connections until ctx ends.
func (t *Transport) Run(ctx context.Context) {
	defer t.tasks.Wait()
	defer t.SetMembers(ctx, nil)
	defer context.AfterFunc(ctx, func() { t.cfg.Listener.Close() })()
	for {
		conn, err := t.cfg.Listener.Accept()
		if err != nil {
			return
		}
		if p := t.findPeer(mesh.PeerName(conn)); p != nil && p.id < t.cfg.Self {
			t.tasks.Go(func() { t.serve(p, conn) })
		} else {
			conn.Close() // it retries until it is in this node's view
		}
	}
}

func (t *Transport) findPeer(name string) *peer {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, p := range t.peers {
		if p.name == name {
			return p
		}
	}
	return nil
}

func (t *Transport) redial(p *peer) {
	var lastError string
	for delay := minRedial; ; delay = min(2*delay, maxRedial) {
		if conn, err := t.cfg.Dialer.Dial(p.ctx, p.name, vsync.Protocol); err == nil {
			if t.serve(p, conn) {
				delay, lastError = minRedial, ""
			}
		} else if lastError == "" && delay == maxRedial && p.ctx.Err() == nil {
			lastError = err.Error()
			t.cfg.Log.Warn("cannot connect to the cpgd of a member; retrying", "node", p.name, "err", err)
		}
		select {
		case <-time.After(delay):
		case <-p.ctx.Done():
			return
		}
	}
}

// serve replaces the peer's connection and runs the new one until it ends. It reports whether a message has arrived.
func (t *Transport) serve(p *peer, conn net.Conn) (heard bool) {
	s := newStream(conn)
	defer context.AfterFunc(p.ctx, func() { abort(conn) })()
	t.mu.Lock()
	if p.newest != nil {
		abort(p.newest)
	}
	p.newest = conn
	t.mu.Unlock()

	p.input.Lock()
	defer p.input.Unlock()
	t.setStream(p, s)
	t.cfg.Input(vsync.Connected{Peer: p.id})
	err := s.run(func(m vsync.Message) {
		heard = true
		t.cfg.Input(vsync.Received{From: p.id, Message: m})
	})
	t.setStream(p, nil)
	t.cfg.Input(vsync.Disconnected{Peer: p.id})
	t.tasks.Go(func() { conn.Close() }) // TLS may wait for its closing alert
	if heard && p.ctx.Err() == nil {
		t.cfg.Log.Info("lost the connection to the cpgd of a member", "node", p.name, "err", err)
	}
	return heard
}

func (t *Transport) setStream(p *peer, s *stream) {
	t.mu.Lock()
	defer t.mu.Unlock()
	p.stream = s
}
