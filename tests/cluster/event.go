package cluster

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"
)

// event is something that happens to a cluster at a time.
type event struct {
	number int           // in its history
	at     time.Duration // since the faults began
	kind   kind
	node   int           // its index
	last   time.Duration // how long it lasts
	rsc    int           // index of a resource
	remote int           // number of a remote node, from 1
	with   int           // whatever else the event needs
}

func (e event) String() string {
	if e.remote > 0 {
		remote := e.remote
		e.remote = 0
		return e.String() + fmt.Sprintf(", remote node %d", remote)
	}
	return fmt.Sprintf("%2d %7.3f s: %s (n%d, r%d, %d) for %.3f s", e.number, e.at.Seconds(), e.kind, e.node+1, e.rsc+1, e.with, e.last.Seconds())
}

// kind names what happens.
type kind string

// faultKind is a kind with its effect.
type faultKind struct {
	kind kind
	do   func(c *Cluster, e event)
}

// kinds are what can happen, in a fixed order.
var kinds = []faultKind{
	{"power cut", func(c *Cluster, e event) { c.nodes[e.node].cut("an accident") }},
	{"power is back", func(c *Cluster, e event) { c.nodes[e.node].boot() }},
	{"crmd is killed", func(c *Cluster, e event) { c.nodes[e.node].killCRM(e.last / 2) }},
	{"fenced is killed", func(c *Cluster, e event) { c.nodes[e.node].killFencer(e.last / 2) }},
	{"corosyncd is killed", func(c *Cluster, e event) { c.nodes[e.node].killCorosync(e.last / 4) }},
	{"stands still", func(c *Cluster, e event) {
		n := c.nodes[e.node]
		n.pause()
		c.net.At(e.last, n.resume)
	}},
	{"crmd hangs", func(c *Cluster, e event) {
		if d := c.nodes[e.node].crm; d != nil {
			d.hang(e.last, d.goOn)
		}
	}},
	{"fenced hangs", func(c *Cluster, e event) {
		if f := c.nodes[e.node].fencer; f != nil {
			f.hang(e.last, f.goOn)
		}
	}},
	{"power cut at a moment", func(c *Cluster, e event) {
		c.surprise(moments[e.with%len(moments)], func(n *node) { n.cut("an accident") })
	}},
	{"crmd is killed at a moment", func(c *Cluster, e event) {
		c.surprise(moments[e.with%len(moments)], func(n *node) { n.killCRM(e.last / 2) })
	}},
	{"alone at a moment", func(c *Cluster, e event) {
		c.surprise(moments[e.with%len(moments)], func(n *node) { c.disturb(c.apart(1<<n.index), 2*e.last) })
	}},
	{"a node is behind", func(c *Cluster, e event) { c.behind(e.node, e.last) }},
	{"relieved too early", func(c *Cluster, e event) { c.relieve(e.node) }},
	{"an order is late", func(c *Cluster, e event) { c.late(8*time.Second + e.last) }},
	{"stands still before an order", func(c *Cluster, e event) { c.nap(c.site.resources[e.rsc], token+e.last) }},
	{"an order is lost", func(c *Cluster, e event) { c.lose(c.site.resources[e.rsc]) }},
	{"power cut in a write", func(c *Cluster, _ event) { c.unfinished() }},
	{"two do not hear each other", func(c *Cluster, e event) { c.estrange(e.node, 5*time.Second+2*e.last) }},
	{"partition", func(c *Cluster, e event) { c.disturb(c.apart(e.with), 2*e.last) }},
	{"alone", func(c *Cluster, e event) { c.disturb(c.apart(1<<e.node), 2*e.last) }},
	{"cut in one direction", func(c *Cluster, e event) {
		if to := e.with % len(c.nodes); to != e.node {
			c.disturb(wire{cut: [][2]int{{e.node, to}}}, 2*e.last)
		}
	}},
	{"only heartbeats get through", func(c *Cluster, e event) {
		c.lasts(4 * e.last)
		c.disturb(wire{}, 4*e.last)
		c.nodes[e.node].filtered = c.now().Add(4 * e.last)
	}},
	{"flapping", func(c *Cluster, e event) {
		for i := range 6 {
			c.net.At(time.Duration(i)*e.last/6, func() { c.disturb(c.apart(1<<e.node), e.last/12) })
		}
	}},
	{"packets are lost", func(c *Cluster, e event) {
		c.disturb(wire{loss: float64(e.with%30) / 100, jitter: time.Duration(e.with) * 100 * time.Microsecond}, 3*e.last)
	}},
	{"an agent goes wrong", func(c *Cluster, e event) {
		m := mood{rsc: c.site.resources[e.rsc].id, task: []string{"start", "stop", "monitor", "start"}[e.with%4], how: []fault{refuses, halts, hangs}[e.with/4%3]}
		if c.agents.upset(m); m.task == "start" {
			c.agents.die(m.rsc) // so that it is started
		}
	}},
	{"a resource dies", func(c *Cluster, e event) { c.agents.die(c.site.resources[e.rsc].id) }},
	{"the power switch is broken", func(c *Cluster, e event) { c.supply.brokenUntil = c.now().Add(3 * e.last) }},
	{"the power switch is slow", func(c *Cluster, e event) { c.supply.slowUntil = c.now().Add(5 * e.last) }},
	{"the power switch lies", func(c *Cluster, e event) {
		c.supply.liesUntil = c.now().Add(2 * e.last)
		c.disturb(c.apart(1<<e.node), 3*e.last)
	}},
	{"an agent lies", func(c *Cluster, e event) {
		c.agents.upset(mood{rsc: c.site.resources[e.rsc].id, task: []string{"start", "monitor"}[e.with%2], how: lies})
	}},
	{"its disk is slow", func(c *Cluster, e event) { c.nodes[e.node].slowUntil = c.now().Add(3 * e.last) }},
	{"its disk is full", func(c *Cluster, e event) { c.nodes[e.node].fill(4 * e.last) }},
	{"a write to its disk is torn", func(c *Cluster, e event) { c.nodes[e.node].tear() }},
	{"another address", func(c *Cluster, e event) { c.admin.setAddress(c.site.resources[e.rsc], 1+e.with) }},
	{"disabled for a while", func(c *Cluster, e event) {
		c.admin.setRole(c.site.resources[e.rsc], "Stopped")
		c.net.At(e.last, func() { c.admin.setRole(c.site.resources[e.rsc], "Started") })
	}},
	{"moved away", func(c *Cluster, e event) { c.admin.move(c.site.resources[e.rsc], c.nodes[e.node].name, "-INFINITY") }},
	{"leaves for a while", func(c *Cluster, e event) { c.nodes[e.node].restart(2*e.last, func() {}) }},
	{"all leave in turn", func(c *Cluster, e event) { c.roll(0) }},
	{"a node is added", func(c *Cluster, _ event) { c.add() }},
	{"a node is removed", func(c *Cluster, _ event) { c.remove() }},
	{"standby for a while", func(c *Cluster, e event) {
		c.admin.standby(c.nodes[e.node], "on")
		c.net.At(2*e.last, func() { c.admin.standby(c.nodes[e.node], "off") })
	}},
	{"another agent", func(c *Cluster, e event) {
		c.admin.replaceAgent(c.site.resources[e.rsc], []string{"Service", "Other"}[e.with%2])
	}},
	{"removed", func(c *Cluster, e event) { c.admin.remove(c.site.resources[e.rsc]) }},
	{"removed for a while", func(c *Cluster, e event) {
		c.admin.remove(c.site.resources[e.rsc])
		c.net.At(e.last/2, func() { c.admin.bringBack(c.site.resources[e.rsc]) })
	}},
	{"a clone or none", func(c *Cluster, e event) { c.admin.multiply(c.site.resources[e.rsc]) }},
	{"unmanaged for a while", func(c *Cluster, e event) {
		c.admin.manage(c.site.resources[e.rsc], false)
		c.net.At(e.last, func() { c.admin.manage(c.site.resources[e.rsc], true) })
	}},
	{"maintenance for a while", func(c *Cluster, e event) {
		c.admin.maintain(true)
		c.net.At(e.last, func() { c.admin.maintain(false) })
	}},
	{"refreshed", func(c *Cluster, e event) { c.admin.refresh(c.site.resources[e.rsc]) }},
	{"an old configuration is restored", func(c *Cluster, e event) { c.admin.save(2 * e.last) }},
	{"a write", func(c *Cluster, _ event) { c.admin.mark() }},
	{"its disk breaks", func(c *Cluster, e event) { c.nodes[e.node].loseDisk() }},
	{"its clock is set", func(c *Cluster, e event) { c.nodes[e.node].setClock(time.Duration(e.with-50) * time.Minute) }},
}

// events makes the faults of a history.
func events(rng *rand.Rand, s *site) []event {
	var out []event
	at := time.Duration(0)
	// Histories with few kinds of faults combine them in more ways.
	var some []kind
	kinds := kinds
	if s.harmless {
		kinds = harmlessKinds
	}
	for range 2 + rng.IntN(6) {
		some = append(some, kinds[rng.IntN(len(kinds))].kind)
	}
	for i := range 1 + rng.IntN(14) {
		out = append(out, event{number: i, at: at, kind: some[rng.IntN(len(some))], node: rng.IntN(s.nodes), rsc: rng.IntN(len(s.resources)),
			with: rng.IntN(100), last: time.Duration(rng.Int64N(int64(6 * time.Second)))})
		if rng.IntN(3) > 0 { // the others come together
			at += time.Duration(rng.Int64N(int64(8 * time.Second)))
		}
	}
	return out
}

func listKinds() []faultKind {
	return slices.Concat(kinds, harmlessKinds, remoteKinds, silenceKinds, []faultKind{splitVote})
}

func (c *Cluster) happen(e event) {
	c.note("--- %s", e)
	for _, k := range listKinds() {
		if k.kind == e.kind {
			k.do(c, e)
		}
	}
}
