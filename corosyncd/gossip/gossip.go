// Package gossip spreads what is not a heartbeat: hashicorp/memberlist over the nodes' links.
//
// It carries the members' metadata, goodbyes as a second way, and commands that an administrator gives to all
// members. Its indirect probes tell a broken path from a dead node. They are evidence only: the heartbeats decide who
// is a member.
package gossip

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/memberlist"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/internal/wakeup"
)

// Node is a configured node.
type Node struct {
	ID   api.NodeID
	Name string
	// Addrs are its addresses by link; one that is not valid means that it is not on that link.
	Addrs []netip.Addr
}

// Sender seals a packet and sends it, without waiting.
type Sender interface {
	SendGossip(to api.NodeID, link int, addr netip.Addr, payload []byte) error
}

// Streams are connections between link addresses.
type Streams interface {
	ListenStream(at netip.AddrPort) (net.Listener, error)
	DialStream(from netip.Addr, to netip.AddrPort, timeout time.Duration) (net.Conn, error)
}

// Config is what a Gossip is made from.
type Config struct {
	Self    string // this node's name
	Cluster string
	Nodes   []Node
	Port    int
	// Keys encrypt; 32 bytes each. All are opened, the first one seals.
	Keys [][]byte
	// MTU is the longest payload that Sender should be given.
	MTU    int
	Sender Sender
	// Links are the links to use for the next packet to a node, nil for all. nil is always all.
	Links   func(api.NodeID) []int
	Streams Streams
	// Meta is what the other members are told about this node.
	Meta Meta
	// Token is the heartbeat timeout, from which memberlist's probe and suspicion times are derived; 0 means 1 s.
	Token time.Duration
	// Reached is called when a node has answered an indirect probe, but not the node that asked for it. It may be nil.
	Reached func(Reach)
	Log     *slog.Logger
}

// Meta is what a node says about itself.
type Meta struct {
	ID      api.NodeID `json:"i"`
	Version string     `json:"v"`
	// Format is the newest packet format that the node understands.
	Format int `json:"f"`
	// Public is the key with which secrets can be sent to the node.
	Public []byte `json:"p,omitempty"`
}

// Command is what one member tells another. The four numbers of sender and receiver make a recorded command
// worthless.
type Command struct {
	From            api.NodeID      `json:"from"`
	FromIncarnation api.Incarnation `json:"from_incarnation"`
	To              api.NodeID      `json:"to"`
	ToIncarnation   api.Incarnation `json:"to_incarnation"`
	Seq             uint64          `json:"seq"`
	// Do is reload, expected, votes, cancel-wait, leave, credentials, want-credentials, or a step of a change of keys.
	Do    string     `json:"do"`
	Node  api.NodeID `json:"node,omitempty"`
	Votes int        `json:"votes,omitempty"`
	// Key names a cluster key, Secret is one in an envelope for the receiver.
	Key    uint32 `json:"key,omitempty"`
	Secret []byte `json:"secret,omitempty"`
	// Data are certificates for the quorum device server.
	Data []byte `json:"data,omitempty"`
}

// Timeouts. Nothing waits for gossip, so they are generous.
const (
	streamTimeout = 3 * time.Second
	rejoinEvery   = time.Second
	leaveTimeout  = 300 * time.Millisecond
)

// maxCommands bounds the commands that wait for the daemon, maxPackets the packets that wait for memberlist;
// maxCommand is the length of a command.
const (
	maxCommands = 64
	maxPackets  = 256
	maxCommand  = 16384
)

// Gossip is a node's part in the gossip. Run must be called.
type Gossip struct {
	cfg       Config
	transport atomic.Pointer[transport]
	commands  chan Command
	present   chan struct{} // has a value when members changed
	moved     chan struct{} // has a value when this node's addresses or the token changed
	probes    chan probe
	token     atomic.Int64 // a time.Duration
	mu        sync.Mutex
	list      *memberlist.Memberlist // nil while Run does not run
	nodes     []Node
	members   []string // in the view, without this node
	keys      *memberlist.Keyring
}

// New makes a Gossip and opens its TCP sockets.
func New(cfg Config) (*Gossip, error) {
	keys, err := memberlist.NewKeyring(cfg.Keys, cfg.Keys[0])
	if err != nil {
		return nil, fmt.Errorf("gossip: %w", err)
	}
	g := &Gossip{cfg: cfg, keys: keys, nodes: cfg.Nodes, commands: make(chan Command, maxCommands), present: make(chan struct{}, 1),
		moved: make(chan struct{}, 1), probes: make(chan probe, maxProbes)}
	g.token.Store(int64(cmp.Or(cfg.Token, time.Second)))
	t, err := newTransport(g)
	if err != nil {
		return nil, err
	}
	g.transport.Store(t)
	return g, nil
}

// Close gives back the sockets of a Gossip that is not run.
func (g *Gossip) Close() { g.transport.Load().Shutdown() }

// Deliver takes a packet that a link received. It does not wait, and is false when too many wait already.
func (g *Gossip) Deliver(from netip.Addr, payload []byte) bool {
	p := &memberlist.Packet{Buf: payload, From: net.UDPAddrFromAddrPort(netip.AddrPortFrom(from, uint16(g.cfg.Port))), Timestamp: time.Now()}
	select {
	case g.transport.Load().packets <- p:
		return true
	default:
		return false
	}
}

// Commands are what other members say.
func (g *Gossip) Commands() <-chan Command { return g.commands }

// Run takes part until ctx ends, and says goodbye then. It joins what it started; memberlist's own goroutines
// end within streamTimeout.
func (g *Gossip) Run(ctx context.Context) error {
	probing, cancel := context.WithCancel(ctx)
	var wg sync.WaitGroup
	defer wg.Wait()
	defer cancel()
	wg.Go(func() { g.serveProbes(probing) })
	for {
		if err := g.takePart(ctx); err != nil || ctx.Err() != nil {
			return err
		}
		// This node's addresses have changed: it comes back at the new ones.
		for {
			t, err := newTransport(g)
			if err == nil {
				g.transport.Store(t)
				break
			}
			g.cfg.Log.Warn("gossip cannot use this node's new addresses yet", "err", err)
			select {
			case <-time.After(rejoinEvery):
			case <-ctx.Done():
				return nil
			}
		}
	}
}

// takePart is one membership: until ctx ends or this node's addresses change.
func (g *Gossip) takePart(ctx context.Context) error {
	var wg sync.WaitGroup
	defer wg.Wait()
	transport := g.transport.Load()
	transport.start(&wg)
	defer transport.Shutdown()
	for {
		// memberlist cannot change its times while it runs, so another token needs another instance. The sockets stay
		// open and there is no leave message, so that the other nodes notice nothing.
		token := g.currentToken()
		list, err := memberlist.Create(g.config(sharedTransport{transport}, token))
		if err != nil {
			return fmt.Errorf("gossip: %w", err)
		}
		g.setList(list)
		if g.rejoin(ctx, list, token) {
			_ = list.Shutdown() // always nil
			continue
		}
		g.setList(nil)
		// The heartbeats have said goodbye already; this tells whoever missed them.
		if err := list.Leave(leaveTimeout); err != nil {
			g.cfg.Log.Debug("cannot send the gossip leave message", "err", err)
		}
		return list.Shutdown()
	}
}

func (g *Gossip) setList(list *memberlist.Memberlist) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.list = list
}

// rejoin joins members of the view that memberlist does not know. memberlist never looks again for a node
// that it has given up. It returns true when the token has changed, and false when this membership ends.
func (g *Gossip) rejoin(ctx context.Context, list *memberlist.Memberlist, token time.Duration) bool {
	t := wakeup.NewTicker(rejoinEvery)
	defer t.Stop()
	for {
		select {
		case <-ctx.Done():
			return false
		case <-g.moved:
			if !slices.Equal(g.own(), g.transport.Load().addrs) {
				return false
			}
			if g.currentToken() != token {
				g.wake(g.present) // the next instance joins at once
				return true
			}
		case <-t.C:
		case <-g.present:
		}
		// A join brings all nodes that the other one knows.
		tried := map[string]bool{}
		for name, addr := g.findMissing(list, tried); name != ""; name, addr = g.findMissing(list, tried) {
			if tried[name] = true; ctx.Err() != nil {
				return false
			}
			if _, err := list.Join([]string{name + "/" + addr.String()}); err != nil {
				g.cfg.Log.Debug("cannot join gossip", "node", name, "err", err)
			}
		}
	}
}

// findMissing returns a member of the view that memberlist does not know and that was not tried, "" for none.
func (g *Gossip) findMissing(list *memberlist.Memberlist, tried map[string]bool) (string, netip.AddrPort) {
	known := maps.Clone(tried)
	for _, n := range list.Members() {
		known[n.Name] = true
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, n := range g.nodes {
		if !known[n.Name] && slices.Contains(g.members, n.Name) {
			return n.Name, netip.AddrPortFrom(n.Addrs[0], uint16(g.cfg.Port))
		}
	}
	return "", netip.AddrPort{}
}

// SetMembers tells which nodes are in the view.
func (g *Gossip) SetMembers(names []string) {
	g.mu.Lock()
	g.members = slices.DeleteFunc(slices.Clone(names), func(n string) bool { return n == g.cfg.Self })
	g.mu.Unlock()
	g.wake(g.present)
}

func (g *Gossip) wake(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// SetKeys changes the keys. It may be called at any time.
func (g *Gossip) SetKeys(keys [][]byte) error {
	for _, k := range keys {
		if err := g.keys.AddKey(k); err != nil {
			return fmt.Errorf("gossip: cannot add a key: %w", err)
		}
	}
	if err := g.keys.UseKey(keys[0]); err != nil {
		return fmt.Errorf("gossip: cannot activate a key: %w", err)
	}
	for _, k := range g.keys.GetKeys() {
		if !slices.ContainsFunc(keys, func(want []byte) bool { return bytes.Equal(want, k) }) {
			if err := g.keys.RemoveKey(k); err != nil {
				return fmt.Errorf("gossip: cannot remove a key: %w", err)
			}
		}
	}
	return nil
}

// SetNodes changes the configured nodes.
func (g *Gossip) SetNodes(nodes []Node) {
	g.mu.Lock()
	g.nodes = nodes
	g.mu.Unlock()
	g.wake(g.moved)
}

// own are this node's addresses, each once.
func (g *Gossip) own() []netip.Addr {
	self, _ := g.node(func(n *Node) bool { return n.Name == g.cfg.Self })
	var list []netip.Addr
	for _, a := range self.Addrs {
		if a.IsValid() && !slices.Contains(list, a) {
			list = append(list, a)
		}
	}
	return list
}

func (g *Gossip) node(match func(*Node) bool) (Node, bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for i := range g.nodes {
		if match(&g.nodes[i]) {
			return g.nodes[i], true
		}
	}
	return Node{}, false
}

// Tell gives a member a command. It waits until the member has it, or for streamTimeout.
func (g *Gossip) Tell(name string, c Command) error {
	raw, err := json.Marshal(c)
	if err != nil {
		return fmt.Errorf("cannot ask %s to %s: %w", name, c.Do, err)
	}
	g.mu.Lock()
	list := g.list
	g.mu.Unlock()
	if list == nil {
		return fmt.Errorf("cannot ask %s to %s: gossip is not running", name, c.Do)
	}
	n, ok := g.node(func(n *Node) bool { return n.Name == name })
	if !ok {
		return fmt.Errorf("cannot ask %s to %s: there is no such node", name, c.Do)
	}
	to := &memberlist.Node{Name: name, Addr: n.Addrs[0].AsSlice(), Port: uint16(g.cfg.Port)}
	if err := list.SendReliable(to, raw); err != nil {
		return fmt.Errorf("cannot ask %s to %s: %w", name, c.Do, err)
	}
	return nil
}

// Metas are what the members that gossip knows say about themselves, by name.
func (g *Gossip) Metas() map[string]Meta {
	g.mu.Lock()
	list := g.list
	g.mu.Unlock()
	metas := map[string]Meta{}
	if list == nil {
		return metas
	}
	for _, n := range list.Members() {
		var m Meta
		if json.Unmarshal(n.Meta, &m) == nil {
			metas[n.Name] = m
		}
	}
	return metas
}

// errStranger keeps a node out of the gossip.
var errStranger = errors.New("it is not in the cluster file")
