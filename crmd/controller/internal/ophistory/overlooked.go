package ophistory

import (
	"maps"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crmd/controller/internal/livestatus"
	"github.com/holdfast-ha/holdfast/sched/graph"
)

// HasUnprobed reports whether a member may be running resources that the status does not show.
func (m *Machine) HasUnprobed(node string) bool {
	u := m.unprobed[node]
	return u != nil && len(u.resources) > 0 && m.members.Member(node) != nil
}

// restoreOverlooked puts the unprobed resources of remote nodes back into the status if a plan does not probe them.
// The scheduler probes no node that is disconnected or about to be, and would start those resources elsewhere.
func (m *Machine) restoreOverlooked(now time.Time, g *graph.Graph) {
	nodes := slices.DeleteFunc(slices.Sorted(maps.Keys(m.unprobed)),
		func(node string) bool { return !m.HasUnprobed(node) || !m.members.Member(node).IsRemote })
	if len(nodes) == 0 || !m.probes.Until.IsZero() { // a guest is only probed after its container
		return
	}
	probed := m.listProbed(g)
	for _, node := range nodes {
		resources := m.unprobed[node].resources
		for _, id := range slices.Sorted(maps.Keys(resources)) {
			if probed[placement{node, id}] || m.c.StatusOf(node).Resource(id) != nil {
				continue
			}
			m.c.EditStatus(node).SetResource(withoutRecurring(resources[id]))
			m.out.Notef("remote", node, "cannot probe %s on %s: assuming that it is still running", id, node)
			m.out.Replan("Resources cannot be probed on " + node)
			m.probes.Until = now.Add(probeTimeout) // this plan has taken it for stopped
		}
	}
}

type placement struct{ node, resource string }

// listProbed returns where a probe is planned or in flight.
func (m *Machine) listProbed(g *graph.Graph) map[placement]bool {
	probed := make(map[placement]bool)
	for _, s := range g.Synapses {
		if a := s.Action; IsProbe(a) {
			probed[placement{a.Node, a.Resource.ID}] = true
		}
	}
	for a := range m.flights.All() {
		if a.IsProbe() {
			probed[placement{a.Node, a.Order.Rsc}] = true
		}
	}
	return probed
}

// withoutRecurring drops the monitors, which the node has cancelled with the history.
func withoutRecurring(r *livestatus.Resource) *livestatus.Resource {
	kept := r.WithoutOps()
	for _, op := range r.Ops() {
		if op.IntervalMs == 0 {
			kept = kept.WithOp(op)
		}
	}
	return kept
}
