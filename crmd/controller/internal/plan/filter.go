package plan

import (
	"slices"

	"github.com/holdfast-ha/holdfast/crmd/controller/internal/configdiff"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/inflight"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/livestatus"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/ophistory"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/remote"
	"github.com/holdfast-ha/holdfast/internal/effective"
	"github.com/holdfast-ha/holdfast/sched/graph"
)

// A filter defers actions of a plan that was made without something that is known now, or will be soon. A later plan
// decides again. No filter sees a fence.
type filter struct {
	reason string
	defers func(*facts, *graph.Action) bool
}

// filters are, with fenceFilters, all the ways in which a transition differs from its plan.
var filters = []filter{
	{"the status has changed since the plan was made", func(f *facts, a *graph.Action) bool {
		return f.parts.Histories.HasAssumed() ||
			f.wanted.reason != "" && a.Resource != nil && f.run.changed[a.Resource.ID]
	}},
	{"it is not known yet where resources are active", func(f *facts, a *graph.Action) bool {
		return f.current.doubts.Defers(a)
	}},
	{"it is not known yet what the node runs", func(f *facts, a *graph.Action) bool {
		return a.Task == graph.TaskShutdown && f.current.doubts.Concerns(a.Node)
	}},
	{"the resource is migrating, and may be on either node", func(f *facts, a *graph.Action) bool {
		return a.Task == "stop" && a.Resource != nil && f.parts.Migrations.IsUnresolved(a.Node, a.Resource.ID)
	}},

	// The other rows concern remote nodes. Until this probe has answered, the plan takes the whole node for lost.
	{"a remote node's connection or container has not been probed", func(f *facts, a *graph.Action) bool {
		return len(f.current.unprobedRemotes) > 0 && !ophistory.IsProbe(a) && !f.stopsWithoutQuorum(a)
	}},
	{"a remote node has not said what it runs", func(f *facts, a *graph.Action) bool {
		return f.current.awaitsRemotes && !ophistory.IsProbe(a) && !f.connecting[a.ID] && !f.stopsWithoutQuorum(a)
	}},
	// The scheduler revokes the fence of a node once it has chosen a host, even if the connection's start is blocked.
	{"a remote node can be neither connected nor fenced", func(f *facts, a *graph.Action) bool {
		return f.parts.Remotes.HasUnresolved() && livestatus.Activates(a.Task) && !f.connecting[a.ID]
	}},
	// The confirmation deletes the node's history, and with it whatever was started meanwhile.
	{"the remote node is being fenced", func(f *facts, a *graph.Action) bool {
		return livestatus.Activates(a.Task) && f.parts.Remotes.Has(a.Node) && f.parts.Flights.IsFencing(a.Node)
	}},
	{"the remote node has yet to be probed", func(f *facts, a *graph.Action) bool {
		return a.Task == "stop" && remote.IsConnectionAction(a) && f.parts.Histories.HasUnprobed(a.Resource.ID) &&
			f.parts.Members.Member(a.Resource.ID).IsReady() && f.parts.Flights.Has((*inflight.Action).IsProbe)
	}},
	// A removed connection exists only in its history. Without that, the scheduler would forget what the node runs.
	{"the remote node has not been fenced yet", func(f *facts, a *graph.Action) bool {
		return a.Task == "delete" && remote.IsConnectionAction(a) && f.parts.Remotes.IsInDoubt(a.Resource.ID)
	}},
}

// fenceFilters are the only reasons to defer a fence. All concern remote nodes.
var fenceFilters = []filter{
	// The plan takes the node for lost, because its host has not been probed since a restart of crmd or a refresh.
	{"the connection has not been probed", func(f *facts, a *graph.Action) bool {
		return f.current.unprobedRemotes[a.Node]
	}},
	// Its connection cannot be started to ask it. What waits for the fence stays blocked until the maintenance ends.
	{"the node is in maintenance, and it is not known what it runs", func(f *facts, a *graph.Action) bool {
		n := f.parts.Remotes.ConfigOf(a.Node)
		return n.Maintenance && n.Container == "" && f.parts.Cluster.StatusOf(a.Node) == nil
	}},
	// The scheduler counts the node as a member of this partition while its connection is active on a lost host.
	{"there is no quorum, and the node may belong to the other partition", func(f *facts, a *graph.Action) bool {
		c := f.parts.Cluster
		return !c.View.Quorum.Quorate && c.Options().NoQuorum != effective.QuorumIgnore &&
			f.parts.Remotes.Has(a.Node) && !f.parts.Members.Member(a.Node).IsReady()
	}},
}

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

// facts are what the filters read.
type facts struct {
	*Machine
	// connecting are the actions of connections, and those that the start of one waits for.
	connecting map[int]bool
}

func (f *facts) stopsWithoutQuorum(a *graph.Action) bool {
	return !f.parts.Cluster.View.Quorum.Quorate && !livestatus.Activates(a.Task)
}

func findConnecting(g *graph.Graph) map[int]bool {
	var actions []*graph.Action
	for _, s := range g.Synapses {
		if remote.IsConnectionAction(s.Action) && s.Action.Task != "stop" {
			actions = append(actions, s.Action)
		}
	}
	return g.FindPrerequisites(actions)
}

// findUnprobedRemotes returns the remote nodes whose connection or container a cluster node has yet to probe.
func (m *Machine) findUnprobedRemotes() map[string]bool {
	found := make(map[string]bool)
	for _, p := range m.parts.Histories.Misjudged() {
		if name := m.parts.Remotes.FindNodeOf(p.Resource); name != "" && !m.parts.Remotes.Has(p.Node) {
			found[name] = true
		}
	}
	return found
}

func (m *Machine) applyFilters() {
	f := &facts{Machine: m}
	if m.current.awaitsRemotes || m.parts.Remotes.HasUnresolved() {
		f.connecting = findConnecting(m.current.graph)
	}
	if m.parts.Flights.Has(m.parts.Migrations.NeedsProbeAfter) {
		m.current.replanAfter = reasonProbed
	}
	for i, row := range slices.Concat(fenceFilters, filters) {
		var keys []string
		m.current.engine.Leave(func(a *graph.Action) bool {
			defers := (a.Task == graph.TaskFence) == (i < len(fenceFilters)) && row.defers(f, a)
			if defers {
				keys = append(keys, a.Key)
			}
			return defers
		})
		if len(keys) > 0 {
			c := m.parts.Cluster
			m.out.Notef("deferred", c.Node, "transition %d defers %s: %s", c.Transition, configdiff.Shorten(keys),
				row.reason)
		}
	}
}
