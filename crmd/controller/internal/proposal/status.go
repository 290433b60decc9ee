package proposal

import (
	"cmp"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/livestatus"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/ticket"
	"github.com/holdfast-ha/holdfast/crmd/status"
)

// statusPatch is the status part of a write that also changes the configuration. It waits until that is committed.
type statusPatch struct {
	version cib.Version
	patch   *cibxml.Element
}

func diffStatus(from, to *cibxml.Element) *cibxml.Element {
	alone := func(doc *cibxml.Element) *cibxml.Element {
		return cibxml.New("cib").Append(cmp.Or(doc.Child("status"), status.Empty()))
	}
	return cib.Diff(alone(from), alone(to), cib.DiffOptions{AttributeOrder: true, NoVersions: true}).XML()
}

func (m *Machine) applyDeferred(committed cib.Version) {
	c := m.parts.Cluster
	for len(m.deferred) > 0 && m.deferred[0].version.Compare(committed) <= 0 {
		next, err := cib.ApplyPatch(cibxml.New("cib").Append(c.Status.XML()), m.deferred[0].patch, false)
		m.deferred = m.deferred[1:]
		if err != nil { // that part of the status has changed meanwhile
			m.out.Warnf("configuration", c.Node, "a command could not change the status section: %v", err)
			continue
		}
		m.replaceStatus(next.Child("status"), false)
	}
}

// replaceStatus carries out a client's write to the status section. It may delete parts of the history, so that they
// are probed again. It cannot remove or replace the state of a member.
func (m *Machine) replaceStatus(next *cibxml.Element, replaced bool) {
	live := m.parts.Cluster.Status
	next = lrm.WithoutPlanInput(cmp.Or(next, status.Empty()))
	keys := m.listMemberNodes()
	for _, n := range live.Nodes() {
		if n.IsRemote() && m.parts.Members.Member(n.Key().Name) != nil {
			keys = append(keys, n.Key())
		}
	}
	for _, key := range keys {
		if n, given := live.Find(key), status.Find(next, key); n != nil && n.XML() != given &&
			(replaced || given == nil) {
			next = next.WithChild(given, n.XML())
		}
	}
	if next.Equal(live.XML()) {
		return
	}
	outputs, onlyTickets := ticket.ExplainWrite(live.XML(), next)
	live.Load(next)
	if onlyTickets {
		m.out.Add(outputs...)
		return
	}
	m.restoreStoppedNodes()
	m.out.Replan("Status changed by a command")
	m.out.Trigger(api.CauseAsked, "", "a command changed the status section, for example a ticket")
}

// restoreStoppedNodes puts configured nodes that are known to be down back into the status section, after a command has
// deleted their state or restored their entries. A node of which nothing is known would be fenced.
func (m *Machine) restoreStoppedNodes() {
	c := m.parts.Cluster
	for _, d := range c.View.Departed {
		key := status.NodeOf(d.ID, d.Name)
		if c.Section("nodes").Find("node", key.ID) != nil && c.Status.Find(key) == nil &&
			m.parts.Incarnations.IsDown(d) {
			c.Status.Ensure(key).Update(livestatus.Stopped("recalled"))
		}
	}
}
