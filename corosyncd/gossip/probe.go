package gossip

import (
	"context"
	"encoding/binary"
	"math/rand/v2"
	"net"
	"net/netip"
	"slices"
	"sync"

	"github.com/hashicorp/memberlist"

	"github.com/holdfast-ha/holdfast/api"
)

// memberlist probes one node per interval, and tells nobody how an indirect probe went. So this file runs the same
// protocol on demand, with memberlist's pings: first a direct one, then one through other members.

// Reach says that Target did not answer From, but answered a ping by Via.
type Reach struct{ Target, From, Via api.NodeID }

// probeStep is the first byte of a probe message. It is not JSON, so a version without probes drops the message.
type probeStep byte

const (
	pingDirectly probeStep = iota // not sent
	pingForMe
	reached
)

type probe struct {
	step probeStep
	Reach
}

const (
	// maxProbes bounds the probes that wait, and those that run. The heartbeats ask again for one that is dropped.
	maxProbes = 64
	// maxRelays is how many members are asked, as in memberlist.
	maxRelays   = 3
	probeLength = 1 + 3*4
)

func (p probe) encode() []byte {
	raw := []byte{byte(p.step)}
	for _, id := range []api.NodeID{p.Target, p.From, p.Via} {
		raw = binary.BigEndian.AppendUint32(raw, uint32(id))
	}
	return raw
}

func decodeProbe(raw []byte) (p probe, ok bool) {
	if len(raw) != probeLength || probeStep(raw[0]) != pingForMe && probeStep(raw[0]) != reached {
		return p, false
	}
	id := func(i int) api.NodeID { return api.NodeID(binary.BigEndian.Uint32(raw[1+4*i:])) }
	return probe{probeStep(raw[0]), Reach{id(0), id(1), id(2)}}, true
}

// Probe finds out whether a silent node answers through other members. It does not wait. If the node does, every member
// gets a call of Config.Reached.
func (g *Gossip) Probe(target api.NodeID) {
	g.enqueue(probe{pingDirectly, Reach{Target: target, From: g.cfg.Meta.ID}})
}

func (g *Gossip) enqueue(p probe) {
	select {
	case g.probes <- p:
	default:
	}
}

// serveProbes runs each probe on a goroutine of its own, and drops one that is running already.
func (g *Gossip) serveProbes(ctx context.Context) {
	var wg sync.WaitGroup
	defer wg.Wait()
	running, done := make(map[probe]bool), make(chan probe, maxProbes)
	for {
		select {
		case p := <-g.probes:
			if !running[p] && len(running) < maxProbes {
				running[p] = true
				wg.Go(func() { g.runProbe(ctx, p); done <- p })
			}
		case p := <-done:
			delete(running, p)
		case <-ctx.Done():
			return
		}
	}
}

func (g *Gossip) runProbe(ctx context.Context, p probe) {
	g.mu.Lock()
	list := g.list
	others := slices.DeleteFunc(slices.Clone(g.nodes), func(n Node) bool {
		return n.ID == p.Target || !slices.Contains(g.members, n.Name)
	})
	isMember := slices.ContainsFunc(g.nodes, func(n Node) bool {
		return n.ID == p.Target && slices.Contains(g.members, n.Name)
	})
	g.mu.Unlock()
	switch {
	case list == nil:
	case p.step == reached:
		if g.cfg.Reached != nil {
			g.cfg.Reached(p.Reach)
		}
		// The heartbeats stop asking after the token, but agreeing on a view without the node can take longer than the
		// evidence stays valid. The timeout of the direct ping paces the repetition.
		if p.From == g.cfg.Meta.ID && isMember {
			g.Probe(p.Target)
		}
	case p.step == pingDirectly && len(others) > 0 && !g.ping(ctx, list, p.Target):
		rand.Shuffle(len(others), func(i, j int) { others[i], others[j] = others[j], others[i] })
		g.sendProbe(list, others[:min(len(others), maxRelays)], probe{pingForMe, p.Reach})
	case p.step == pingForMe && g.ping(ctx, list, p.Target):
		result := probe{reached, Reach{p.Target, p.From, g.cfg.Meta.ID}}
		g.sendProbe(list, others, result) // to all, because any of them may be the DC that explains the loss
		g.enqueue(result)
	}
}

// ping reports whether a node answers. It does not wait beyond ctx: memberlist's ping lasts a fifth of the token.
func (g *Gossip) ping(ctx context.Context, list *memberlist.Memberlist, id api.NodeID) bool {
	n, ok := g.node(func(n *Node) bool { return n.ID == id })
	if !ok {
		return false
	}
	answered := make(chan bool, 1)
	go func() {
		_, err := list.Ping(n.Name, net.UDPAddrFromAddrPort(netip.AddrPortFrom(n.Addrs[0], uint16(g.cfg.Port))))
		answered <- err == nil
	}()
	select {
	case yes := <-answered:
		return yes
	case <-ctx.Done():
		return false
	}
}

func (g *Gossip) sendProbe(list *memberlist.Memberlist, to []Node, p probe) {
	for _, n := range to {
		at := &memberlist.Node{Name: n.Name, Addr: n.Addrs[0].AsSlice(), Port: uint16(g.cfg.Port)}
		if err := list.SendBestEffort(at, p.encode()); err != nil {
			g.cfg.Log.Debug("cannot send an indirect probe", "node", n.Name, "err", err)
		}
	}
}
