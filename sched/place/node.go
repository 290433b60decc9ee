package place

import (
	"cmp"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/sched/model"
	"github.com/holdfast-ha/holdfast/sched/scalar"
)

// candidate is a node of a table.
type candidate struct {
	node  *model.Node
	entry *model.Entry
}

// sorted returns the nodes of a table, the best first. Among equal nodes, active comes first.
func (a *Assignment) sorted(t model.Table, active *model.Node) []candidate {
	list := make([]candidate, 0, len(t))
	for i := range t {
		if t[i].In() {
			list = append(list, candidate{a.M.ByIndex[i], &t[i]})
		}
	}
	slices.SortFunc(list, func(x, y candidate) int { return a.compare(x, y, active) })
	return list
}

// compare orders nodes by their score, by their free capacity, by the work that they have been assigned, and by name.
func (a *Assignment) compare(x, y candidate, active *model.Node) int {
	s, t := x.entry.Score, y.entry.Score
	if !a.S.Usable(x.node) {
		s = -scalar.Inf
	}
	if !a.S.Usable(y.node) {
		t = -scalar.Inf
	}
	if s != t {
		return int(t) - int(s)
	}
	if a.M.Options.Placement != model.PlaceMinimal {
		if a.M.Options.Placement == model.PlaceBalanced {
			if c := compareFree(a.load[x.node.Index].free, a.load[y.node.Index].free); c != 0 {
				return c
			}
		}
		if c := a.load[x.node.Index].count - a.load[y.node.Index].count; c != 0 {
			return c
		}
		switch active {
		case nil:
		case x.node:
			return -1
		case y.node:
			return 1
		}
	}
	return strings.Compare(x.node.Name, y.node.Name)
}

// best assigns the best node that a resource may use. If the preferred node is equally good, it is used.
func (a *Assignment) best(r *model.Resource, prefer *model.Node, to intent) {
	if free := a.banFull(r); prefer == nil {
		prefer = free
	}
	p := &a.rsc[r.Index]
	if p.done {
		return
	}
	table := a.S.Rsc(r).Allowed
	current := a.S.Current(r)
	list := a.sorted(table, current)
	if len(list) == 0 {
		a.finalize(r, nil, 0, false, to)
		return
	}
	if relay := a.findSpareRelay(r, list, cmp.Or(prefer, current)); relay != nil {
		a.finalize(r, relay.node, relay.entry.Score, true, to)
		return
	}
	if prefer != nil {
		if e := table.At(prefer); e != nil && e.Score >= list[0].entry.Score && a.usable(prefer, e) {
			a.finalize(r, prefer, e.Score, false, to)
			return
		}
	}
	chosen := list[0]
	unique := r.Parent != nil && r.Parent.Kind == model.Clone && r.Parent.Unique
	if !unique && chosen.entry.Score > 0 && a.S.Usable(chosen.node) {
		chosen = a.stay(r, list, current)
	}
	a.finalize(r, chosen.node, chosen.entry.Score, false, to)
}

// findSpareRelay returns a member in standby or maintenance for a connection that has no other host.
func (a *Assignment) findSpareRelay(r *model.Resource, list []candidate, prefer *model.Node) (relay *candidate) {
	if !r.Relayed || a.usable(list[0].node, list[0].entry) {
		return nil
	}
	for i, c := range list {
		st := a.S.Node(c.node)
		if c.entry.Score >= 0 && c.node.Kind == model.Member && st.Online && !st.Unclean && !st.Shutdown &&
			!st.Pending && (relay == nil || c.node == prefer) {
			relay = &list[i]
		}
	}
	return relay
}

// stay returns the present node of the resource if it is as good as the best one.
func (a *Assignment) stay(r *model.Resource, list []candidate, current *model.Node) candidate {
	chosen, equal := list[0], 1
	if current != nil && (a.S.Node(current).Score < 0 || !a.S.Usable(current)) {
		current = nil
	}
	for _, c := range list[1:] {
		if c.entry.Score != list[0].entry.Score {
			break
		}
		equal++
		if c.node == current {
			chosen = c
		}
	}
	if equal > 1 && chosen.entry.Score >= scalar.Inf {
		a.log.Warning("Chose %s for %s from %d nodes with score %s", chosen.node.Name, r.ID, equal, chosen.entry.Score)
	}
	return chosen
}

// finalize assigns a node, or none, to a primitive. Unless it is forced, a node that cannot be used counts as none. A guest
// node is an exception, because it is assumed to start.
func (a *Assignment) finalize(r *model.Resource, n *model.Node, score scalar.Score, force bool, to intent) bool {
	st, p := a.S.Rsc(r), &a.rsc[r.Index]
	if !force && n != nil && (score < 0 || !a.S.Usable(n) && !n.IsGuest()) {
		n = nil
	}
	a.unassign(r)
	p.done = true
	if n == nil {
		if to == decide {
			st.NextRole = model.Stopped
			a.B.NowhereToRun(r)
		}
		return false
	}
	p.node, p.score = n, score
	a.load[n.Index].count++
	if e := st.Allowed.At(n); e != nil {
		e.Count++
	}
	a.load[n.Index].free = a.load[n.Index].free.minus(readAmounts(r.Utilization))
	a.showUtilization(r, n)
	return true
}

// unassign undoes the assignment of a primitive.
func (a *Assignment) unassign(r *model.Resource) {
	p := &a.rsc[r.Index]
	n := p.node
	p.done, p.node, p.score = false, nil, 0
	if n == nil {
		return
	}
	a.load[n.Index].count--
	a.load[n.Index].free = a.load[n.Index].free.plus(readAmounts(r.Utilization))
}

// AssignTree assigns the same node, or none, to every primitive of a resource.
func (a *Assignment) AssignTree(r *model.Resource, n *model.Node) {
	r.Primitives(func(x *model.Resource) {
		score := scalar.Score(0)
		if n != nil {
			score, _ = a.S.Rsc(x).Allowed.Score(n)
		}
		a.finalize(x, n, score, true, decide)
	})
}

// Evict removes every primitive of a resource from its node. It reports whether any had one.
func (a *Assignment) Evict(r *model.Resource) bool {
	had := false
	r.Primitives(func(x *model.Resource) {
		had = had || a.rsc[x.Index].node != nil
		a.finalize(x, nil, 0, true, decide)
	})
	return had
}
