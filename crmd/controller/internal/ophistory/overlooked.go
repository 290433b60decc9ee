package ophistory

import (
	"maps"
	"slices"
	"time"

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

// guardOverlooked deals with the unprobed resources of remote nodes that a plan does not probe, and would start
// elsewhere. The scheduler probes a guest only after its container, and no node that is disconnected or about to be.
func (m *Machine) guardOverlooked(now time.Time, g *graph.Graph) {
	nodes := slices.DeleteFunc(slices.Sorted(maps.Keys(m.unprobed)),
		func(node string) bool { return !m.HasUnprobed(node) || !m.members.Member(node).IsRemote })
	if len(nodes) == 0 || !m.probes.Until.IsZero() {
		return
	}
	probed, stopped := m.listProbed(g), make(map[string]bool)
	for _, s := range g.Synapses {
		if a := s.Action; a.Task == "stop" && a.Resource != nil {
			stopped[a.Resource.ID] = true
		}
	}
	isProbing, configured := m.flights.Has((*inflight.Action).IsProbe), newCatalogue(m.c.Config)
	for _, node := range nodes {
		for _, id := range slices.Sorted(maps.Keys(m.unprobed[node].resources)) {
			if probed[placement{node, id}] {
				continue
			}
			if len(probed) > 0 {
				m.probes.Nodes[node], m.probes.Postponed[id] = true, true
			}
			switch isReady := m.members.Member(node).IsReady(); {
			case m.c.StatusOf(node).Resource(id) != nil:
			case isReady && isProbing:
				m.probes.KeepConnected[node] = true
			case !isReady || stopped[node]:
				m.assumeRunning(now, node, id, configured)
			}
		}
	}
}

// assumeRunning restores the history of a resource, so that the next plan stops it or fences its node.
func (m *Machine) assumeRunning(now time.Time, node, id string, configured *catalogue) {
	u := m.unprobed[node]
	r := withoutRecurring(u.resources[id])
	if op := r.Last(); op != nil && u.rolesUnknown && configured.isPromotable(id) {
		op.Key, op.Task = lrm.OpKey(id, "promote", 0), "promote"
		r = r.WithOp(*op)
	}
	m.c.EditStatus(node).SetResource(r)
	m.out.Notef("remote", node, "cannot probe %s on %s: assuming that it is still running", id, node)
	m.out.Replan("Resources cannot be probed on " + node)
	m.probes.Until = now.Add(probeTimeout) // this plan has taken it for stopped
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
