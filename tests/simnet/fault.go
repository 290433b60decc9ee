package simnet

import (
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/corosyncd/engine"
)

// Cut stops packets from a to b, but not in the other direction.
func (w *World) Cut(a, b int) {
	w.Faults.cut[[2]int{a, b}] = true
	w.trace("cut n%d > n%d", a+1, b+1)
}

// Degradation is the packet loss and the additional latency of one direction.
type Degradation struct {
	Loss  float64
	Delay time.Duration
}

// Degrade sets what happens to packets from a to b.
func (w *World) Degrade(a, b int, how Degradation) {
	if w.Faults.degraded == nil {
		w.Faults.degraded = make(map[[2]int]Degradation)
	}
	w.Faults.degraded[[2]int{a, b}] = how
	w.trace("degrade n%d > n%d: %+v", a+1, b+1, how)
}

// Reaches reports whether packets from a arrive at b, apart from those that are lost at random.
func (w *World) Reaches(a, b int) bool { return !w.Faults.cut[[2]int{a, b}] }

// Partition separates the nodes of a group from all others.
func (w *World) Partition(group ...int) {
	for i := range w.Nodes {
		for j := range w.Nodes {
			if i != j && slices.Contains(group, i) != slices.Contains(group, j) {
				w.Faults.cut[[2]int{i, j}] = true
			}
		}
	}
	w.trace("partition %v", group)
}

// Heal makes the network whole.
func (w *World) Heal() {
	clear(w.Faults.cut)
	clear(w.Faults.degraded)
	w.Faults.Loss, w.Faults.Duplicate, w.Faults.Jitter = 0, 0, 0
	w.trace("heal")
}

// SetLinkDown takes one link of all nodes down, or brings it back.
func (w *World) SetLinkDown(link int, down bool) {
	if w.Faults.dead == nil {
		w.Faults.dead = make(map[int]bool)
	}
	w.Faults.dead[link] = down
}

// Fencing acts like a fence device. When a partition that may act has lost nodes, it switches them off after some time, and
// on again later. If two nodes fence each other, the requests are carried out in order.
func (w *World) Fencing(delay, off time.Duration) {
	w.check.fence = func(by *Node, lost api.Departed) {
		victim := w.Nodes[lost.ID-1]
		life := victim.life
		w.At(delay, func() {
			if !by.Up || by.paused || by.View == nil || !by.View.Quorum.Quorate || by.View.Stale || by.View.Has(lost.ID) {
				return
			}
			if victim.life == life && victim.Up {
				w.trace("n%d fences n%d", by.Index+1, lost.ID)
				victim.Crash()
				life := victim.life
				w.At(off, func() {
					if victim.life == life {
						victim.Start()
					}
				})
			}
			for _, n := range w.Nodes {
				n.Do(engine.Fenced{ID: lost.ID, Incarnation: lost.Incarnation})
			}
		})
	}
}

// Agreed reports whether these nodes, and no others, are in one view, and all of them have this view.
func (w *World) Agreed(nodes ...int) bool {
	var first *api.View
	for _, i := range nodes {
		v := w.Nodes[i].View
		if v == nil || len(v.Members) != len(nodes) || v.Stale {
			return false
		}
		if first == nil {
			first = v
		}
		if v.Ring != first.Ring {
			return false
		}
		for _, j := range nodes {
			if !v.Has(w.Nodes[j].ID) {
				return false
			}
		}
	}
	return true
}

// All are the indexes of all nodes.
func (w *World) All() []int {
	all := make([]int, len(w.Nodes))
	for i := range all {
		all[i] = i
	}
	return all
}

// Form starts all nodes within a short time. It returns how long they needed to form one view.
func (w *World) Form() time.Duration {
	began := w.Now
	for _, n := range w.Nodes {
		w.At(time.Duration(w.rng.Int64N(int64(20*time.Millisecond))), n.Start)
	}
	all := w.All()
	w.RunUntil(w.Now.Add(time.Minute), func() bool { return w.Agreed(all...) })
	return w.Now.Sub(began)
}

// Failure is a way in which a node fails.
type Failure struct {
	Name string
	Do   func(w *World, victim int)
}

// Failures are the ways whose detection is measured.
var Failures = []Failure{
	{"power", func(w *World, victim int) { w.Nodes[victim].Crash() }},
	{"stop", func(w *World, victim int) { w.Nodes[victim].Pause() }},
	{"link", func(w *World, victim int) { w.Partition(victim) }},
}

// Detect makes a node fail at a random moment within the token. It returns how long each other node needed until it had a
// view without the failed one, in ascending order. Nodes that had none within a minute are left out.
func (w *World) Detect(victim int, f Failure) []time.Duration {
	w.Run(time.Duration(w.rng.Int64N(int64(w.opt.Token))))
	at := w.Now
	f.Do(w, victim)
	waiting := slices.Delete(w.All(), victim, victim+1)
	var took []time.Duration
	w.RunUntil(w.Now.Add(time.Minute), func() bool {
		waiting = slices.DeleteFunc(waiting, func(i int) bool {
			v := w.Nodes[i].View
			if v == nil || v.Has(w.Nodes[victim].ID) {
				return false
			}
			took = append(took, w.Now.Sub(at))
			return true
		})
		return len(waiting) == 0
	})
	return took
}
