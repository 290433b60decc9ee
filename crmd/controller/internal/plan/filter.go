package plan

import (
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/configdiff"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/inflight"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/livestatus"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/ophistory"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/remote"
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
	{"the resource has reported since the plan was made", func(f *facts, a *graph.Action) bool {
		return f.wanted.reason != "" && a.Resource != nil && f.run.changed[a.Resource.ID]
	}},
	{"resources that may be running have not been probed", func(f *facts, a *graph.Action) bool {
		return !f.current.probesUntil.IsZero() && !ophistory.IsProbe(a)
	}},
	// The scheduler orders only starts after probes, and the wait above has a timeout.
	{"an instance that has not been probed may be promoted", func(f *facts, a *graph.Action) bool {
		return a.Task == "promote" && a.Resource != nil &&
			f.parts.Histories.Probes().Resources[livestatus.TrimInstance(a.Resource.ID)]
	}},
	{"a member has not said what it runs", func(f *facts, a *graph.Action) bool {
		// A resource is not stopped for a start that cannot follow, but without quorum it stops in any case.
		if f.parts.Cluster.View.Quorum.Quorate {
			return f.current.hasSilentMembers && !ophistory.IsProbe(a)
		}
		return f.current.hasSilentMembers && livestatus.Activates(a.Task)
	}},
	{"a remote node has not said what it runs", func(f *facts, a *graph.Action) bool {
		stopsWithoutQuorum := !f.parts.Cluster.View.Quorum.Quorate && !livestatus.Activates(a.Task)
		return f.current.awaitsRemotes && !ophistory.IsProbe(a) && !f.connecting[a.ID] && !stopsWithoutQuorum
	}},
	// The scheduler revokes the fence of a node once it has chosen a host, even if the connection's start is blocked.
	{"a remote node can be neither connected nor fenced", func(f *facts, a *graph.Action) bool {
		return f.parts.Remotes.HasUnresolved() && livestatus.Activates(a.Task) && !f.connecting[a.ID]
	}},
	// The confirmation deletes the node's history, and with it whatever was started meanwhile.
	{"the remote node is being fenced", func(f *facts, a *graph.Action) bool {
		return livestatus.Activates(a.Task) && f.parts.Remotes.Has(a.Node) && f.parts.Flights.IsFencing(a.Node)
	}},
	{"the resource may be on a remote node that cannot be probed yet", func(f *facts, a *graph.Action) bool {
		return livestatus.Activates(a.Task) && a.Resource != nil && f.parts.Histories.Probes().Postponed[a.Resource.ID]
	}},
	{"the remote node has yet to be probed", func(f *facts, a *graph.Action) bool {
		return a.Task == "stop" && a.Resource != nil && f.parts.Histories.Probes().KeepConnected[a.Resource.ID]
	}},
	// A removed connection exists only in its history. Without that, the scheduler would forget what the node runs.
	{"the remote node has not been fenced yet", func(f *facts, a *graph.Action) bool {
		return a.Task == "delete" && remote.IsConnectionAction(a) && f.parts.Remotes.IsInDoubt(a.Resource.ID)
	}},
	{"it is not known yet what the node runs", func(f *facts, a *graph.Action) bool {
		probing := func(x *inflight.Action) bool { return x.Node == a.Node && x.IsProbe() }
		return a.Task == graph.TaskShutdown && (f.parts.Histories.Probes().Nodes[a.Node] ||
			f.parts.Flights.Has(probing) || !f.parts.Members.Member(a.Node).IsReady())
	}},
	{"a resource is migrating to the node", func(f *facts, a *graph.Action) bool {
		return a.Task == graph.TaskShutdown && f.parts.Migrations.IsTarget(a.Node)
	}},
	{"the resource is migrating, and may be on either node", func(f *facts, a *graph.Action) bool {
		return a.Task == "stop" && a.Resource != nil && f.parts.Migrations.IsUnresolved(a.Node, a.Resource.ID)
	}},
	{"it is not known yet where the resource is", func(f *facts, a *graph.Action) bool {
		return (a.Task == "start" || a.Task == "promote") && a.Resource != nil && f.unlocated[a.Resource.ID]
	}},
}

// fenceFilters are the only reasons to defer a fence. All concern remote nodes.
var fenceFilters = []filter{
	// The plan takes the node for lost, because its host has not been probed since a restart of crmd or a refresh.
	{"the connection has not been probed", func(f *facts, a *graph.Action) bool {
		return !f.current.probesUntil.IsZero() && f.parts.Histories.HasUnprobedConnection(a.Node)
	}},
	// Its connection cannot be started to ask it. What waits for the fence stays blocked until the maintenance ends.
	{"the node is in maintenance, and it is not known what it runs", func(f *facts, a *graph.Action) bool {
		return f.parts.Remotes.IsUnseenInMaintenance(a.Node)
	}},
	// The scheduler counts the node as a member of this partition while its connection is active on a lost host.
	{"there is no quorum, and the node may belong to the other partition", func(f *facts, a *graph.Action) bool {
		c := f.parts.Cluster
		return !c.View.Quorum.Quorate && !strings.EqualFold(c.Option("no-quorum-policy"), "ignore") &&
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
			(remote.IsConnectionAction(a) || !m.current.probesUntil.IsZero() && x.IsReady() && x.IsRemote) {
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
	// unlocated are the resources with a probe or a migration in flight that the transition does not wait for, or with
	// a stop after which they have to be probed. See also addUnfinished.
	unlocated map[string]bool
	// connecting are the actions of connections, and those that the start of one waits for.
	connecting map[int]bool
}

func findConnecting(g *graph.Graph) map[int]bool {
	inputs, found := make(map[int][]*graph.Action), make(map[int]bool)
	var queue []*graph.Action
	for _, s := range g.Synapses {
		if inputs[s.Action.ID] = s.Inputs; remote.IsConnectionAction(s.Action) && s.Action.Task != "stop" {
			queue = append(queue, s.Action)
		}
	}
	for ; len(queue) > 0; queue = queue[1:] {
		if a := queue[0]; !found[a.ID] {
			found[a.ID], queue = true, append(queue, inputs[a.ID]...)
		}
	}
	return found
}

// addUnfinished marks the resources whose stop or demotion a former DC has left pending on a remote node in
// maintenance. The scheduler takes those for done, and neither connects nor fences the node.
func (f *facts) addUnfinished() {
	isUnfinished := func(op lrm.Op) bool {
		return op.Status == lrm.Pending && (op.Task == "stop" || op.Task == "demote")
	}
	for _, name := range f.parts.Remotes.ListUnconfirmed() {
		if n := f.parts.Cluster.StatusOf(name); n.IsInMaintenance() {
			for _, r := range n.Resources() {
				if r.HasOp(isUnfinished) {
					f.unlocated[r.ID()] = true
				}
			}
		}
	}
}

func (m *Machine) applyFilters() {
	f := &facts{Machine: m, unlocated: make(map[string]bool)}
	f.addUnfinished()
	if m.current.awaitsRemotes || m.parts.Remotes.HasUnresolved() {
		f.connecting = findConnecting(m.current.graph)
	}
	for a := range m.parts.Flights.All() {
		switch {
		case a.ID == 0 && (a.IsProbe() || a.IsMigration()):
			f.unlocated[a.Order.Rsc] = true
		case m.parts.Migrations.NeedsProbeAfter(a):
			f.unlocated[a.Order.Rsc] = true
			if a.ID != 0 { // otherwise its result makes a new plan
				m.current.replanAfter = "A migration was interrupted"
			}
		}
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
