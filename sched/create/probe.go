package create

import (
	"slices"

	"github.com/holdfast-ha/holdfast/sched/action"
	"github.com/holdfast-ha/holdfast/sched/model"
	"github.com/holdfast-ha/holdfast/sched/place"
	"github.com/holdfast-ha/holdfast/sched/scalar"
)

// probes makes probes of resources on every node where their state is not known.
func (m *Maker) probes(tops []*model.Resource) {
	for _, n := range m.M.Nodes {
		st := m.S.Node(n)
		if !m.M.Options.StartupProbes && len(n.Unprobed) == 0 {
			continue
		}
		if !st.Online {
			if n.IsRemote() && m.RemoteState(n) == RemoteFailed {
				m.B.Fence(n, "the connection is unrecoverable", false)
			}
			continue
		}
		if st.Unclean || st.NoDiscovery && len(n.Unprobed) == 0 {
			continue
		}
		if v, ok := n.Attrs.Lookup("probe_complete"); ok && !scalar.IsTrue(v) {
			// only CIBs from before Pacemaker 1.1.14 have this
			m.B.OnNode("probe_again", "probe_again-"+n.Name, n).AddMeta("op_no_wait", "true")
			continue
		}
		for _, r := range tops {
			m.probe(r, n)
		}
	}
}

// probe makes the probes that a resource needs on a node. It reports whether there are any.
func (m *Maker) probe(r *model.Resource, n *model.Node) bool {
	switch r.Kind {
	case model.Clone:
		return m.probeClone(r, n)
	case model.Bundle:
		return m.probeBundle(r, n)
	case model.Group:
		if len(r.Children) > 0 {
			return m.probeAll(r.Children, n)
		}
		// If all members of a group are invalid, Pacemaker probes the group as if it were a primitive.
	}
	return m.probePrimitive(r, n)
}

func (m *Maker) probeAll(list []*model.Resource, n *model.Node) bool {
	any := false
	for _, r := range list {
		any = m.probe(r, n) || any
	}
	return any
}

// canBeOn reports whether a resource can possibly be active on a node.
func canBeOn(r *model.Resource, n *model.Node) bool {
	if !n.IsRemoteType() {
		return true
	}
	return !r.FenceDevice && !(n.IsGuest() && containsGuest(r)) && !r.Connection
}

// containsGuest reports whether a resource is a container of a guest node.
func containsGuest(r *model.Resource) bool {
	for _, f := range r.Fillers {
		if f.Connection {
			return true
		}
	}
	return false
}

// discovers reports whether the configuration lets a resource be probed on a node.
func discovers(s *model.State, r *model.Resource, n *model.Node) bool {
	st, node := s.Rsc(r), s.Node(n)
	mode, e := node.Discover, st.Allowed.At(n)
	if e != nil {
		mode = e.Mode
	}
	if (st.Exclusive || s.Rsc(r.Top()).Exclusive) && (e == nil || mode != model.DiscoverExclusive) {
		return false
	}
	return !node.NoDiscovery && mode != model.DiscoverNever
}

// MayBeActive reports whether a primitive could be found on a node of which nothing is known. That is ruled out only
// where it is neither allowed nor probed.
func MayBeActive(s *model.State, r *model.Resource, n *model.Node) bool {
	score, isListed := s.Rsc(r).Allowed.Score(n)
	return slices.Contains(s.Rsc(r).Running, n) || canBeOn(r, n) && (discovers(s, r, n) || isListed && score >= 0)
}

func (m *Maker) probePrimitive(r *model.Resource, n *model.Node) bool {
	st, top := m.S.Rsc(r), r.Top()
	if !canBeOn(r, n) || r.Container != nil && !r.Connection || r.Orphan || st.Known.Has(n) {
		return false
	}
	isDiscovered := m.M.Options.StartupProbes && discovers(m.S, r, n)
	if !isDiscovered && !n.Unprobed[r.ID] && !n.Unprobed[r.XMLID] || n.IsGuest() && m.guestDown(n, top) {
		return false
	}
	probe := m.B.Get(action.Ask{Rsc: r, Op: action.Op{Name: "monitor"}, Node: n})
	probe.Clear(action.Optional)
	m.afterUnfencing(r, n, probe, action.Then)
	active := false
	for _, o := range st.Running {
		active = active || o == n
	}
	switch {
	case !active:
		probe.Meta.Set("op_target_rc", "7")
	case st.Role == model.Promoted:
		probe.Meta.Set("op_target_rc", "8")
	}
	if top.Kind != model.Clone || r.FenceDevice && m.M.Options.Unfencing {
		top = r
	}
	flags := action.Then
	// The start of a unique clone is not held back while some of it runs, because that would stop it. Its idle instances wait (order.afterUnrunnable).
	if !probe.Is(action.Runnable) && len(st.Running) == 0 && !(top.Unique && m.runs(top)) {
		flags |= action.OnlyIfRunnable
	}
	m.B.Order(action.ActionEnd(probe), action.OpEnd(top, "start"), flags)
	if len(m.B.All(top, "reload-agent", nil)) > 0 {
		m.B.Order(action.ActionEnd(probe), action.OpEnd(top, "reload-agent"), action.Then)
	}
	return true
}

// runs reports whether any part of a resource is active.
func (m *Maker) runs(r *model.Resource) bool {
	return len(m.S.Rsc(r).Running) > 0 || slices.ContainsFunc(r.Children, m.runs)
}

// guestDown reports whether a guest node is down or about to go down, so that nothing is active on it. What starts there
// waits until the state of the container is known, or until the container has stopped.
func (m *Maker) guestDown(n *model.Node, top *model.Resource) bool {
	guest := n.Connection.Container
	st, next := m.S.Rsc(guest), m.node(guest)
	if st.Role == model.Stopped {
		if next != nil && !st.Known.Has(next) {
			m.B.OrderOps(guest, "monitor", top, "start", action.Then)
		}
		return true
	}
	moves := st.Role > model.Stopped && next != nil
	for _, o := range st.Running {
		moves = moves && o != next
	}
	node := m.S.Node(n)
	if node.RequiresReset || node.Unclean || st.Failed || st.NextRole == model.Stopped || moves {
		m.B.OrderOps(guest, "stop", top, "start", action.Then)
		return true
	}
	return false
}

// probeClone probes every instance of a unique clone. For an anonymous clone it probes only one instance, which stands for
// all of them.
func (m *Maker) probeClone(r *model.Resource, n *model.Node) bool {
	instances := place.ByNumber(m.S, r)
	if len(instances) == 0 {
		return false
	}
	st := m.S.Rsc(r)
	if e := st.Allowed.At(n); st.Exclusive && e != nil && e.Mode != model.DiscoverExclusive {
		*e = model.Entry{} // it will never run there, so it does not need to know the node
		return false
	}
	if r.Unique {
		return m.probeAll(instances, n)
	}
	for _, inst := range instances {
		if m.knownOn(inst, n) {
			return m.probe(inst, n)
		}
	}
	for _, inst := range instances {
		if m.A.Location(inst, false) == n {
			return m.probe(inst, n)
		}
	}
	return m.probe(instances[0], n)
}

func (m *Maker) knownOn(r *model.Resource, n *model.Node) bool {
	for _, c := range r.Children {
		if m.knownOn(c, n) {
			return true
		}
	}
	return len(r.Children) == 0 && m.S.Rsc(r).Known.Has(n)
}

func (m *Maker) probeBundle(r *model.Resource, n *model.Node) bool {
	any := false
	for _, rep := range r.Bundle.List {
		if rep.IP != nil {
			any = m.probe(rep.IP, n) || any
		}
		if rep.Child != nil && rep.Node == n {
			any = m.probe(rep.Child, n) || any
		}
		if m.probe(rep.Container, n) {
			any = true
			if r.Bundle.PerHost == 1 {
				// no other container may start until it is known that none is running
				for _, other := range r.Bundle.List {
					if other != rep {
						m.B.OrderOps(rep.Container, "monitor", other.Container, "start", action.Then|action.SameNode)
					}
				}
			}
		}
		if rep.Remote != nil && m.probe(rep.Remote, n) {
			any = true
			if p := m.B.Newest(rep.Remote, "monitor", n); p != nil {
				m.B.Order(action.OpEnd(rep.Container, "start"), action.ActionEnd(p), action.AfterProbe)
			}
		}
	}
	return any
}
