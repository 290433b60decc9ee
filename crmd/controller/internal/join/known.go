package join

import (
	"slices"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/livestatus"
	"github.com/holdfast-ha/holdfast/crmd/status"
)

// Known is an incarnation of a node that may be running resources, or has shutdown locks. The status section ends with
// crmd, and an absent node cannot report again, so every node keeps this list across a restart of its crmd.
type Known struct {
	Node        string
	Incarnation api.Incarnation
	// LeftActive has the histories of the resources that a clean shutdown has left running, as in maintenance, or
	// has locked to the node.
	LeftActive string
	// TimedOut marks a member whose crmd has not joined in time.
	TimedOut bool
}

// wasOnline reports whether the crmd of the incarnation has joined a DC.
func (k Known) wasOnline() bool { return k.LeftActive == "" && !k.TimedOut }

// hasOnlyLocks reports whether the node has shut down cleanly and left nothing running.
func (k Known) hasOnlyLocks() bool {
	n := livestatus.New().Ensure(livestatus.Key{Name: k.Node})
	return k.LeftActive != "" && n.RestoreRetained(k.LeftActive) == nil && n.ListActive() == nil
}

// ListKnown returns those incarnations, for the next session of this crmd and the next DC.
func (m *Machine) ListKnown() (known []Known) {
	if m.c.View.Ring.Seq == 0 {
		return slices.Clone(m.remembered)
	}
	for _, configured := range m.c.View.Nodes {
		x := api.Member{ID: configured.ID, Name: configured.Name}
		_, x.Incarnation = m.c.Incarnation(x.Name)
		n := m.c.Status.Find(status.NodeOf(x.ID, x.Name))
		switch st := n.State(); {
		case m.incarnations.IsFenced(x):
		case n.HasTimedOut(), st.Expected == livestatus.Down && n.RetainedXML() != "":
			known = append(known, Known{x.Name, x.Incarnation, n.RetainedXML(), n.HasTimedOut()})
		case st.Expected == livestatus.Member && (st.Controller == livestatus.Online || !m.c.View.Has(x.ID)):
			known = append(known, Known{Node: x.Name, Incarnation: x.Incarnation})
		case st.Expected != livestatus.Down || isUnaccountedFor(st):
			if k := m.recall(x.Name, x.Incarnation); k != nil {
				// A record without the timeout says that its crmd has been heard of since.
				known = append(known, Known{k.Node, k.Incarnation, k.LeftActive, k.TimedOut && st.Expected == ""})
			}
		}
	}
	return append(known, m.listRemoteLocks()...)
}

// listRemoteLocks returns the disconnected remote nodes to which resources are locked. They have no incarnation.
func (m *Machine) listRemoteLocks() (known []Known) {
	for _, k := range m.remembered {
		isRemote := k.Incarnation == 0 && k.LeftActive != "" && m.c.NodeID(k.Node) == 0
		if isRemote && m.c.StatusOf(k.Node) == nil && !slices.Contains(known, k) {
			known = append(known, k)
		}
	}
	if m.c.Config == nil || !m.c.Options().ShutdownLock { // spares large fleets the scan
		return known
	}
	for _, n := range m.c.Status.Nodes() {
		if n.IsRemote() && n.State().Presence == livestatus.Absent && n.RetainedXML() != "" && n.ListActive() == nil {
			known = append(known, Known{Node: n.Key().Name, LeftActive: n.RetainedXML()})
		}
	}
	return known
}

// RecallLocks returns the locked histories that a remote node had before this crmd started, "" for none.
func (m *Machine) RecallLocks(node string) string {
	if at := slices.IndexFunc(m.remembered, func(k Known) bool { return k.Node == node }); at >= 0 {
		return m.remembered[at].LeftActive
	}
	return ""
}

// RemembersAny reports whether any member was online before this crmd started.
func (m *Machine) RemembersAny() bool { return len(m.remembered) > 0 }

// recall finds a remembered incarnation. For a node that this corosyncd has not seen, which has 0, any will do that may
// be running resources: the node is fenced for it.
func (m *Machine) recall(node string, i api.Incarnation) *Known {
	matches := func(k Known) bool {
		return k.Node == node && (i != 0 && k.Incarnation == i || i == 0 && !k.hasOnlyLocks())
	}
	if at := slices.IndexFunc(m.remembered, matches); at >= 0 {
		return &m.remembered[at]
	}
	return nil
}

// remembers reports whether a member's crmd was online in its present incarnation.
func (m *Machine) remembers(x api.Member) bool {
	k := m.recall(x.Name, x.Incarnation)
	return k != nil && k.wasOnline() && !m.incarnations.IsFenced(x)
}

// adoptTimeouts applies what a node knows of the members that have not joined. Having been online outranks a timeout.
func (m *Machine) adoptTimeouts(known []Known) {
	for _, k := range known {
		x, n := m.members[k.Node], m.c.StatusOf(k.Node)
		switch {
		case x == nil || x.HasJoined || x.Incarnation != k.Incarnation:
		case k.wasOnline() && n.HasTimedOut():
			n.Update(livestatus.State{Join: livestatus.Down, Origin: "member_seen"})
			m.out.Replan("Node join: " + x.Name)
		case k.TimedOut && n.State().Expected == "" && !m.remembers(x.Member):
			m.restoreState(n.Key(), x.Incarnation)
			n.Update(livestatus.State{Join: livestatus.TimedOut, Origin: "join_timeout"})
			m.out.Replan("Join timeout: " + x.Name)
		}
	}
}

// restoreState gives a node without a record the state that it had before this crmd started. A clean shutdown
// counts only if corosyncd knows that the node has not been back since.
func (m *Machine) restoreState(key livestatus.Key, i api.Incarnation) {
	k := m.recall(key.Name, i)
	if k == nil || m.c.Status.Find(key).State().Expected != "" {
		return
	}
	n, expected := m.c.Status.Ensure(key), livestatus.Member
	if !k.wasOnline() && (k.LeftActive == "" || n.RestoreRetained(k.LeftActive) == nil) && i != 0 {
		expected = livestatus.Down
	}
	n.Update(livestatus.State{Presence: livestatus.Present, Expected: expected})
}
