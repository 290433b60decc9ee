package attribute

import (
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/cluster"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/livestatus"
)

// updateMarks leaves the mark of a node alone while its state is unknown. A minority clears none, because the node may
// be running in the other partition.
func (m *Machine) updateMarks(now time.Time, unmanaged []string) {
	for _, node := range m.c.View.Nodes {
		n := m.c.StatusOf(node.Name)
		isDown := n.State().Expected == livestatus.Down
		isKnown := m.members.Member(node.Name).IsReady() || isDown && !m.c.View.Has(node.ID)
		u := api.AttrUpdate{Op: "update", Node: api.ClusterScope, Name: cluster.MarkPrefix + node.Name, Private: true}
		switch {
		case slices.Contains(unmanaged, node.Name) || isDown && len(n.ListActive()) > 0:
			u.Value = "true"
			m.set(now, u)
		case isKnown && m.c.MayRecover():
			u.Op = "delete"
			m.set(now, u)
		}
	}
}

// ListLeftActive returns the marked nodes that may have shut down: all but those that are online, or were seen to fail
// while they were.
func (m *Machine) ListLeftActive() (nodes []string) {
	for _, node := range m.c.View.Nodes {
		if !m.c.IsMarked(node.Name) {
			continue
		}
		d := m.c.Departure(node.Name)
		isMemberOrLost := m.c.View.Has(node.ID) || d != nil && d.How == api.DepartureLost
		if !isMemberOrLost || m.c.StatusOf(node.Name).State().Expected != livestatus.Member {
			nodes = append(nodes, node.Name)
		}
	}
	return nodes
}
