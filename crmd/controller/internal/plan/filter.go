package plan

import (
	"slices"

	"github.com/holdfast-ha/holdfast/crmd/controller/internal/configdiff"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/inflight"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/ophistory"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/remote"
	"github.com/holdfast-ha/holdfast/sched/graph"
)

// A filter defers actions of a plan that was made without something that is known now, or will be soon. A later plan
// decides again. No filter sees a fence.
type filter struct {
	reason string
	defers func(*Machine, *graph.Action) bool
}

// filters are, with fenceFilter, all the ways in which a transition differs from its plan.
var filters = []filter{
	{"the status has changed since the plan was made", func(m *Machine, a *graph.Action) bool {
		return m.parts.Histories.HasAssumed() ||
			m.wanted.reason != "" && a.Resource != nil && m.run.changed[a.Resource.ID]
	}},
	{"it is not known yet where resources are active", func(m *Machine, a *graph.Action) bool {
		return m.current.doubts.Defers(a)
	}},
	{"it is not known yet what the node runs", func(m *Machine, a *graph.Action) bool {
		return a.Task == graph.TaskShutdown && m.current.doubts.Concerns(a.Node)
	}},
	{"a live migration is unfinished, or waits for a clone", func(m *Machine, a *graph.Action) bool {
		return m.current.doubts.AwaitsMigration(a)
	}},
	{"the remote node has yet to be probed", func(m *Machine, a *graph.Action) bool {
		return a.Task == "stop" && remote.IsConnectionAction(a) && m.parts.Histories.HasUnprobed(a.Resource.ID) &&
			m.parts.Members.Member(a.Resource.ID).IsReady() &&
			(m.parts.Histories.AwaitsHosts() || m.parts.Flights.Has((*inflight.Action).IsProbe))
	}},
}

// fenceFilter is the only reason to defer a fence.
var fenceFilter = filter{"nothing shows yet that the remote node has failed", (*Machine).defersFence}

// unorderProbes lets those probes run at once that the scheduler orders after actions that would be deferred until the
// probes have ended. That of a bundle's connection comes after a restart of its container, which is only planned
// because the connection seems to be stopped. Those on a remote node come after a move of its connection.
func (m *Machine) unorderProbes(g *graph.Graph) {
	for _, s := range g.Synapses {
		a := s.Action
		if x := m.parts.Members.Member(a.Node); ophistory.IsProbe(a) &&
			(remote.IsConnectionAction(a) || len(m.parts.Histories.Misjudged()) > 0 && x.IsReady() && x.IsRemote) {
			s.Inputs = slices.DeleteFunc(slices.Clone(s.Inputs),
				func(input *graph.Action) bool { return input.Task != graph.TaskFence }) // unfencing comes first
		}
	}
}

// unorderEscapes lets a connection leave a host that cannot reach its node, without waiting for the operations on that
// node. They cannot end before it has moved.
func (m *Machine) unorderEscapes(g *graph.Graph) {
	for _, s := range g.Synapses {
		if a := s.Action; a.Task == "migrate_to" && remote.IsConnectionAction(a) &&
			slices.Contains(m.parts.Cluster.StatusOf(a.Resource.ID).UnreachableFrom(), a.Node) {
			s.Inputs = slices.DeleteFunc(slices.Clone(s.Inputs),
				func(input *graph.Action) bool { return input.Kind == graph.Resource && input.Node == a.Resource.ID })
		}
	}
}

func (m *Machine) applyFilters() {
	if m.parts.Flights.Has(m.parts.Migrations.NeedsProbeAfter) {
		m.current.replanAfter = reasonProbed
	}
	for i, row := range slices.Concat([]filter{fenceFilter}, filters) {
		var keys []string
		m.current.engine.Leave(func(a *graph.Action) bool {
			defers := (a.Task == graph.TaskFence) == (i == 0) && row.defers(m, a)
			if defers {
				keys = append(keys, a.Key)
			}
			return defers
		})
		if len(keys) > 0 {
			m.current.hasDeferred = true
			c := m.parts.Cluster
			m.out.Notef("deferred", c.Node, "transition %d defers %s: %s", c.Transition, configdiff.Shorten(keys),
				row.reason)
		}
	}
}
