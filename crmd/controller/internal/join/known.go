package join

import (
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/livestatus"
	"github.com/holdfast-ha/holdfast/crmd/status"
)

// Known is an incarnation of a node that may be running resources. The status section ends with crmd, and an absent
// node cannot report again, so every node keeps this list across a restart of its crmd.
type Known struct {
	Node        string
	Incarnation api.Incarnation
	// LeftActive has the histories of the resources that a clean shutdown has left running, as in maintenance.
	LeftActive string
}

// ListKnown returns those incarnations, for the next session of this crmd and the next DC.
func (m *Machine) ListKnown() (known []Known) {
	if m.c.View.Ring.Seq == 0 {
		return slices.Clone(m.remembered)
	}
	add := func(x api.Member) {
		n := m.c.Status.Find(status.NodeOf(x.ID, x.Name))
		switch st, k := n.State(), m.recall(x.Name, x.Incarnation); {
		case m.incarnations.IsFenced(x):
		case st.Expected == livestatus.Down && n.ActiveXML() != "":
			known = append(known, Known{x.Name, x.Incarnation, n.ActiveXML()})
		case st.Expected == livestatus.Member && (st.Controller == livestatus.Online || !m.c.View.Has(x.ID)):
			known = append(known, Known{Node: x.Name, Incarnation: x.Incarnation})
		case k != nil && (st.Expected != livestatus.Down || isUnaccountedFor(st)):
			known = append(known, *k)
		}
	}
	for _, x := range m.c.View.Members {
		add(x)
	}
	for _, d := range m.c.View.Departed {
		add(api.Member{ID: d.ID, Name: d.Name, Incarnation: d.Incarnation})
	}
	// In this order, the loss of a node changes nothing, so a failover does not wait for the list to be saved.
	slices.SortFunc(known, func(a, b Known) int { return strings.Compare(a.Node, b.Node) })
	return known
}

// RemembersAny reports whether any member was online before this crmd started.
func (m *Machine) RemembersAny() bool { return len(m.remembered) > 0 }

func (m *Machine) recall(node string, i api.Incarnation) *Known {
	if at := slices.IndexFunc(m.remembered, func(k Known) bool { return k.Node == node && k.Incarnation == i }); at >= 0 {
		return &m.remembered[at]
	}
	return nil
}

// remembers reports whether a member's crmd was online in its present incarnation.
func (m *Machine) remembers(x api.Member) bool {
	k := m.recall(x.Name, x.Incarnation)
	return k != nil && k.LeftActive == "" && !m.incarnations.IsFenced(x)
}

// restoreState gives a departed node without a record the state that it had before this crmd started.
func (m *Machine) restoreState(d api.Departed) {
	k, key := m.recall(d.Name, d.Incarnation), status.NodeOf(d.ID, d.Name)
	if k == nil || m.c.Status.Find(key).State().Expected != "" {
		return
	}
	n, expected := m.c.Status.Ensure(key), livestatus.Member
	if k.LeftActive != "" && n.RestoreActive(k.LeftActive) == nil {
		expected = livestatus.Down
	}
	n.Update(livestatus.State{Expected: expected})
}
