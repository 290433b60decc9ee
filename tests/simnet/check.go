package simnet

import (
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
)

// checks are the conditions that must hold in every history.
type checks struct {
	// rings contains the members of every ring that any node has adopted. The name of a ring is unique only within one
	// incarnation of its representative. After a crash before the last sequence was on the disk, the name may be used
	// again.
	rings map[ringLife][]api.Member
	seqs  map[int]seen
	// Broken lists the conditions that were violated.
	broken []string
	fence  func(by *Node, lost api.Departed)
	asked  map[string]bool // the fences that were asked for, by node, victim and incarnation
	// twoNode says that after a cut, both partitions may act.
	twoNode bool
}

type ringLife struct {
	ring api.RingID
	life api.Incarnation // of the representative
}

type seen struct {
	life int
	ring api.RingID
}

func newChecks() checks {
	return checks{rings: make(map[ringLife][]api.Member), seqs: make(map[int]seen), asked: make(map[string]bool)}
}

// Broken lists the conditions that were violated.
func (w *World) Broken() []string { return w.check.broken }

func (c *checks) fail(n *Node, format string, args ...any) {
	text := fmt.Sprintf("%.1f ms, %s: ", float64(n.world.Since().Microseconds())/1000, n.name()) + fmt.Sprintf(format, args...)
	c.broken = append(c.broken, text)
	n.world.trace("BROKEN %s", text)
}

// view checks a view that a node publishes.
func (c *checks) view(n *Node) {
	v := n.View
	if v.TwoNode {
		c.twoNode = true
	}
	if v.Ring.Seq == 0 {
		return
	}
	if !v.Has(n.ID) {
		c.fail(n, "is not in its own view %v", ids(v))
	}
	life := func(a, b api.Member) bool { return a.ID == b.ID && a.Incarnation == b.Incarnation }
	key := ringLife{v.Ring, v.Members[0].Incarnation}
	if other, ok := c.rings[key]; !ok {
		c.rings[key] = v.Members
	} else if !slices.EqualFunc(other, v.Members, life) {
		c.fail(n, "ring %s has members %v here, another node had it with %v", v.Ring, v.Members, other)
	}
	if last := c.seqs[n.Index]; last.life == n.life && v.Ring != last.ring && v.Ring.Seq <= last.ring.Seq {
		c.fail(n, "ring %s follows ring %s", v.Ring, last.ring)
	}
	c.seqs[n.Index] = seen{life: n.life, ring: v.Ring}
	if !v.Quorum.Quorate {
		return
	}
	c.together(n)
	if c.fence == nil || v.Stale {
		return
	}
	for _, d := range v.Departed {
		key := fmt.Sprint(n.Index, n.life, d.ID, d.Incarnation)
		if d.How == api.DepartureLost && !c.asked[key] {
			c.asked[key] = true
			c.fence(n, d)
		}
	}
}

// together checks that no other partition may act.
func (c *checks) together(n *Node) {
	if c.twoNode {
		return
	}
	for _, o := range n.world.Nodes {
		if o == n || !o.Up || o.View == nil || !o.View.Quorum.Quorate {
			continue
		}
		if !slices.ContainsFunc(o.View.Members, func(m api.Member) bool { return n.View.Has(m.ID) }) {
			c.fail(n, "partition %v may act while %v may", ids(n.View), ids(o.View))
		}
	}
}

// Settled checks that the running nodes all have the same view. It returns false when a node was started or resumed
// so recently that the nodes may still need time to agree.
func (w *World) Settled() bool {
	for _, n := range w.Nodes {
		if n.Up && w.Now.Sub(n.touched) < w.agreement() {
			return false
		}
	}
	for _, a := range w.Nodes {
		for _, b := range w.Nodes {
			if a.Index >= b.Index || !a.Up || !b.Up || a.paused || b.paused {
				continue
			}
			if a.View.Ring != b.View.Ring || a.View.Ring.Seq == 0 {
				w.check.fail(a, "view %s %v, n%d has %s %v", a.View.Ring, ids(a.View), b.Index+1, b.View.Ring, ids(b.View))
			}
		}
	}
	return true
}

// agreement is the time in which nodes must agree if nothing changes any more.
func (w *World) agreement() time.Duration {
	t := w.Nodes[0].config().Timing
	const outTime = 10 * time.Second // for which a lost node is kept out
	return t.Token + t.Grace + outTime + 2*t.Consensus
}
