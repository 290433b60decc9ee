package ophistory

import (
	"maps"
	"slices"

	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/inflight"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/livestatus"
	"github.com/holdfast-ha/holdfast/sched/graph"
)

// HasUnprobed reports whether a member may be running resources that the status does not show.
func (m *Machine) HasUnprobed(node string) bool {
	u := m.unprobed[node]
	return u != nil && len(u.resources) > 0 && m.members.Member(node) != nil
}

// ListUnprobed returns those resources, for all members.
func (m *Machine) ListUnprobed() (list []lrm.Place) {
	for _, node := range slices.Sorted(maps.Keys(m.unprobed)) {
		if m.HasUnprobed(node) {
			for _, id := range slices.Sorted(maps.Keys(m.unprobed[node].resources)) {
				list = append(list, lrm.Place{Node: node, Resource: id})
			}
		}
	}
	return list
}

// Misjudged returns those that the last plan has taken for stopped.
func (m *Machine) Misjudged() []lrm.Place { return m.misjudged }

// AwaitsHosts reports whether the last plan probes one of them on a cluster node. The scheduler probes a remote node
// only after its connection and its container, so that is left to the next plan.
func (m *Machine) AwaitsHosts() bool { return m.awaitsHosts }

// HasAssumed reports whether one of them now counts as running, so that the last plan is void.
func (m *Machine) HasAssumed() bool { return m.assumed }

// takePlan finds the misjudged resources. One that no plan will probe counts as running. For example, the scheduler
// probes no remote node that is disconnected or about to be.
func (m *Machine) takePlan(in Planned) {
	m.misjudged, m.assumed, m.awaitsHosts = nil, false, false
	unprobed := m.ListUnprobed()
	if len(unprobed) == 0 {
		return
	}
	probed, fenced, stopped := m.listProbed(in.Graph), in.Graph.FindFenced(), make(map[string]bool)
	for _, s := range in.Graph.Synapses {
		if a := s.Action; a.Task == "stop" && a.Resource != nil {
			stopped[a.Resource.ID] = true
		}
	}
	var overlooked []lrm.Place
	for _, p := range unprobed {
		switch {
		case probed[p]:
			m.misjudged = append(m.misjudged, p)
		case m.isShownActive(p), m.unprobed[p.Node].resources[p.Resource].IsConnection():
		case m.members.Member(p.Node).IsRemote || !fenced[p.Node]:
			overlooked = append(overlooked, p)
		}
	}
	m.awaitsHosts = slices.ContainsFunc(m.misjudged,
		func(p lrm.Place) bool { return !m.members.Member(p.Node).IsRemote })
	isProbing, configured := m.flights.Has((*inflight.Action).IsProbe), newCatalogue(m.c.Effective())
	for _, p := range overlooked {
		x := m.members.Member(p.Node)
		isProbedLater := x.IsRemote && (m.awaitsHosts || x.IsReady() && (isProbing || !stopped[p.Node]))
		if !in.Outdated && !isProbedLater {
			m.assumeRunning(p.Node, p.Resource, configured)
		}
	}
	m.misjudged = append(m.misjudged, overlooked...)
}

// isShownActive reports whether the scheduler's input has a resource as running, starting or stopping.
func (m *Machine) isShownActive(p lrm.Place) bool {
	return m.c.StatusOf(p.Node).Resource(p.Resource).IsActive() ||
		slices.ContainsFunc(m.flights.List(p.Node, p.Resource), (*inflight.Action).ChangesState)
}

// assumeRunning restores the history of a resource, so that the next plan stops it or fences its node.
func (m *Machine) assumeRunning(node, id string, configured *catalogue) {
	u := m.unprobed[node]
	r := withoutRecurring(u.resources[id])
	if op := r.Last(); op != nil && u.rolesUnknown && configured.isPromotable(id) {
		op.Key, op.Task = lrm.OpKey(id, "promote", 0), "promote"
		r = r.WithOp(*op)
	}
	m.c.EditStatus(node).SetResource(r)
	m.out.Notef("unprobed", node, "cannot probe %s on %s: assuming that it is still running", id, node)
	m.out.Replan("Resources cannot be probed on " + node)
	m.assumed = true
}

// abandonProbes counts the unprobed resources of a node that has shut down as running. A shutdown waits for the probes,
// but a history can be lost after it was ordered. A connection has ended with its crmd.
func (m *Machine) abandonProbes(node string) {
	if u := m.unprobed[node]; u != nil {
		configured := newCatalogue(m.c.Effective())
		for _, id := range slices.Sorted(maps.Keys(u.resources)) {
			if !m.c.StatusOf(node).Resource(id).IsActive() && !u.resources[id].IsConnection() {
				m.assumeRunning(node, id, configured)
			}
		}
	}
	delete(m.unprobed, node)
}

// listProbed returns where a probe is planned or in flight.
func (m *Machine) listProbed(g *graph.Graph) map[lrm.Place]bool {
	probed := make(map[lrm.Place]bool)
	for _, s := range g.Synapses {
		if a := s.Action; IsProbe(a) {
			probed[lrm.Place{Node: a.Node, Resource: a.Resource.ID}] = true
		}
	}
	for a := range m.flights.All() {
		if a.IsProbe() {
			probed[lrm.Place{Node: a.Node, Resource: a.Order.Rsc}] = true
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
