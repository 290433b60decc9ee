package cluster

import (
	"math/rand/v2"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/fenced/plan"
	"github.com/holdfast-ha/holdfast/fenced/plan/device"
)

const (
	// firstGraceSeed begins the histories of clusters with the default grace period. They end at firstRemoteSeed.
	firstGraceSeed = 500_000_000
	defaultGrace   = 7 * time.Second
)

// silenceKinds are the additional faults of those histories. They last up to 15 s, so some end within the grace period.
var silenceKinds = []faultKind{
	{"pauses", func(c *Cluster, e event) { c.pauseFor(e.node, e.last) }},
	{"blackout", func(c *Cluster, e event) { c.disturb(c.blackout(), e.last) }},
	{"pauses and reads off", func(c *Cluster, e event) {
		c.misread(1<<e.node, e.last)
		c.pauseFor(e.node, e.last)
	}},
	{"alone while every outlet reads off", func(c *Cluster, e event) {
		c.misread(-1, time.Duration(e.with)*e.last/50)
		c.disturb(c.apart(1<<e.node), e.last)
	}},
	{"is reset", func(c *Cluster, e event) {
		c.nodes[e.node].cut("a reset")
		c.net.At(e.last, c.nodes[e.node].boot)
	}},
}

// mixInSilences replaces every second event, on average.
func mixInSilences(rng *rand.Rand, events []event) {
	for i := range events {
		if e := &events[i]; rng.IntN(2) == 0 {
			e.kind, e.last = silenceKinds[rng.IntN(len(silenceKinds))].kind, e.last*5/2
		}
	}
}

func (c *Cluster) pauseFor(index int, length time.Duration) {
	c.nodes[index].pause()
	c.net.At(length, c.nodes[index].resume)
}

// blackout is all connections between the nodes.
func (c *Cluster) blackout() (w wire) {
	for i := range c.nodes {
		w.cut = append(w.cut, c.apart(1<<i).cut...)
	}
	return w
}

func (c *Cluster) misread(nodes int, length time.Duration) {
	c.supply.readsOff, c.supply.readsOffUntil = nodes, c.now().Add(length)
}

// misreads reports whether the switch reads off for a running node. A switch that also ignores off cannot be told from
// one that works, so the two faults exclude each other for as long as a fence may take.
func (c *Cluster) misreads(n *node) bool {
	s := &c.supply
	return n.remote == nil && s.readsOff>>n.index&1 == 1 && c.now().Before(s.readsOffUntil) &&
		c.now().After(s.liesUntil.Add(time.Minute))
}

// inspect reads the power state of a new member and of this node, as fenced does to verify a mapping.
func (f *fencer) inspect(name string) {
	if f.n.c.site.grace == 0 {
		return
	}
	f.after(2*time.Second, func() {
		if f.peers[name] && !f.exec.HasReadOn(fenceDevice, name) {
			for _, target := range []string{f.n.name, name} {
				f.give(device.Check{ID: f.id("check"), Verification: device.Verification{Inspect: true},
					Check: api.FenceCheck{Device: fenceDevice, Action: device.Status, Target: target}})
			}
			f.inspect(name)
		}
	})
}

func (f *fencer) watchSuspects() {
	var watch device.Watch
	for _, s := range f.view.Suspects {
		if plan.IsAsker(f.view, func(string) bool { return true }) {
			watch.Suspects = append(watch.Suspects, device.Suspect{Suspect: s, Levels: f.plan.ListLevels(s.Name)})
		}
	}
	f.give(watch)
}
