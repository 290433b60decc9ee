// Package incarnation records which incarnations of nodes have ended. An incarnation lasts from one start of a node's
// corosyncd to the next.
//
// A fence that only revokes access, such as a reservation or a switch port, leaves the node running. What it knows of
// its resources is no longer true, and the others rely on the confirmation. So it never takes part again.
package incarnation

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/cluster"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/effect"
)

// Input is an event for the machine.
type Input interface{ input() }

// ViewChanged follows a change of the cluster's view.
type ViewChanged struct{}

// History has entries of the fencing history, in any order.
type History struct{ Events []api.FenceEvent }

// Ended says that the DC has recorded the fence or the clean shutdown of an incarnation, 0 if it is unknown.
type Ended struct {
	Node        string
	Incarnation api.Incarnation
}

func (ViewChanged) input() {}
func (History) input()     {}
func (Ended) input()       {}

// Leave says that this node was fenced and is still running. It comes once.
type Leave struct{ Reset bool }

func (Leave) Effect() {}

type key struct {
	node        string
	incarnation api.Incarnation
}

// Machine knows the fenced incarnations, on every node.
type Machine struct {
	c      *cluster.State
	fences map[key]*api.FenceEvent
	ended  map[string]api.Incarnation // the last of each node
	// own are this node's incarnations since crmd started. Fences of earlier ones do not matter.
	own  []api.Incarnation
	left bool
}

// New returns a machine that knows of no fence.
func New(c *cluster.State) *Machine {
	return &Machine{c: c, fences: make(map[key]*api.FenceEvent), ended: make(map[string]api.Incarnation)}
}

// Step takes an input and returns what follows from it.
func (m *Machine) Step(_ time.Time, in Input) []effect.Output {
	switch in := in.(type) {
	case ViewChanged:
		if x := m.c.Member(m.c.Node); x != nil && x.Incarnation != 0 && !slices.Contains(m.own, x.Incarnation) {
			m.own = append(m.own, x.Incarnation)
		}
	case History:
		for _, ev := range in.Events {
			if ev.State == api.FenceDone && ev.Result.Proven() && ev.Action != "on" && ev.Incarnation != 0 {
				m.fences[key{ev.Target, ev.Incarnation}] = &ev
			}
		}
		defer m.prune()
	case Ended:
		m.ended[in.Node] = cmp.Or(in.Incarnation, m.ended[in.Node])
	}
	return m.leaveIfFenced()
}

func (m *Machine) leaveIfFenced() []effect.Output {
	if m.left || !slices.ContainsFunc(m.own, func(i api.Incarnation) bool { return m.FenceOf(m.c.Node, i) != nil }) {
		return nil
	}
	m.left = true
	var out effect.List
	reset := m.c.Options().PanicWhenFenced
	if reset {
		out.Warnf("fenced", m.c.Node,
			"%s was fenced but is still running: resetting it, as set by fence-reaction", m.c.Node)
	} else {
		out.Warnf("fenced", m.c.Node, "%s was fenced but is still running: it leaves the cluster at once, and "+
			"stops only its floating addresses. Find out why it was fenced, then run hcs cluster start", m.c.Node)
	}
	return append(out, Leave{Reset: reset})
}

// maxFences is more than the fencing history has, from which a crmd learns them when it starts.
const maxFences = 1000

// prune drops the older half when there are too many. The incarnation in which a node was last seen stays.
func (m *Machine) prune() {
	if len(m.fences) <= maxFences {
		return
	}
	keys := slices.SortedFunc(maps.Keys(m.fences), func(a, b key) int {
		return cmp.Or(cmp.Compare(m.fences[a].Result.Done, m.fences[b].Result.Done),
			cmp.Compare(a.incarnation, b.incarnation), cmp.Compare(a.node, b.node))
	})
	for _, k := range keys[:len(keys)-maxFences/2] {
		if _, last := m.c.Incarnation(k.node); last != k.incarnation {
			delete(m.fences, k)
		}
	}
}

// FenceOf returns the fence that has ended an incarnation, nil if there was none.
func (m *Machine) FenceOf(node string, i api.Incarnation) *api.FenceEvent {
	return m.fences[key{node, i}]
}

// IsFenced reports whether a member's present incarnation was fenced.
func (m *Machine) IsFenced(x api.Member) bool { return m.FenceOf(x.Name, x.Incarnation) != nil }

// IsDown reports whether a departed node is known to be down, whichever DC has fenced it. The end of an earlier
// incarnation does not count.
func (m *Machine) IsDown(d api.Departed) bool {
	return d.Incarnation != 0 && (m.ended[d.Name] == d.Incarnation || m.FenceOf(d.Name, d.Incarnation) != nil)
}

// HasReturned reports whether an earlier incarnation of a departed node has ended, and its last one has not.
func (m *Machine) HasReturned(d api.Departed) bool {
	if m.ended[d.Name] == d.Incarnation || m.FenceOf(d.Name, d.Incarnation) != nil {
		return false
	}
	for k := range m.fences {
		if k.node == d.Name {
			return true
		}
	}
	_, hasEnded := m.ended[d.Name]
	return hasEnded
}
