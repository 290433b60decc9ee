package evidence

import (
	"cmp"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/livestatus"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/ophistory"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/remote"
	"github.com/holdfast-ha/holdfast/crmd/transition"
	"github.com/holdfast-ha/holdfast/sched/graph"
)

// Relations say which of a plan's decisions depend on the state of which resources. See controller.Relations.
type Relations struct {
	Components       map[string]string
	Rebalanced       map[string]bool
	Forced           []*graph.Action
	Migratable       []*graph.Action
	BeforeSwitchover []*graph.Action
	HasDependents    map[string]bool
	Reaches          func(component, node string) bool
}

// reaches reports whether the state of a remote node can matter to a resource.
func (r Relations) reaches(resource, node string) bool {
	return r.Reaches == nil || r.Reaches(r.componentOf(resource), node)
}

func (r Relations) componentOf(resource string) string {
	name := livestatus.TrimInstance(resource)
	return cmp.Or(r.Components[name], name)
}

// plan is an index of a graph.
type plan struct {
	Relations
	graph    *graph.Graph
	synapses map[int]*graph.Synapse            // by action
	fences   map[string]bool                   // by target
	locating map[transition.Work]*graph.Action // the probes and migrations
	// probes are those that wait for no other operation of a resource. Anything may wait for them without a cycle.
	probes map[lrm.Place]*graph.Action
	// beforeProbes and forced are the probes and the forced stops, each with all that they wait for.
	beforeProbes, forced map[int]bool
	forcedResources      map[string]bool
	// connecting are the actions of connections other than stops, with all that they wait for.
	connecting map[int]bool
	lastID     int
}

func newPlan(g *graph.Graph, relations Relations, isReachable func(node string) bool) *plan {
	p := &plan{Relations: relations, graph: g, synapses: make(map[int]*graph.Synapse, len(g.Synapses)),
		fences: g.FindFenced(), locating: make(map[transition.Work]*graph.Action),
		probes: make(map[lrm.Place]*graph.Action), forcedResources: make(map[string]bool)}
	var probes, connections []*graph.Action
	for _, s := range g.Synapses {
		a := s.Action
		if remote.IsConnectionAction(a) && a.Task != "stop" && a.Task != graph.TaskDelete {
			connections = append(connections, a)
		}
		p.synapses[a.ID], p.lastID = s, max(p.lastID, a.ID)
		for _, input := range s.Inputs { // it may not be in the graph
			p.lastID = max(p.lastID, input.ID)
		}
		if ophistory.IsProbe(a) {
			probes = append(probes, a)
		}
		if ophistory.IsProbe(a) || strings.HasPrefix(a.Task, "migrate_") {
			p.locating[transition.WorkOf(a)] = a
		}
	}
	p.beforeProbes, p.forced = g.FindPrerequisites(probes), g.FindPrerequisites(relations.Forced)
	p.connecting = g.FindPrerequisites(connections)
	for _, a := range relations.Forced {
		if name, _, _, err := lrm.ParseOpKey(a.Key); err == nil { // a stop that a fence implies has only a key
			p.forcedResources[livestatus.TrimInstance(name)] = true
		}
	}
	independent := make(map[int]bool)
	for _, a := range probes {
		if isReachable(a.Node) && p.isIndependent(a, isBeyondProbing, independent) {
			p.probes[placeOf(a)] = a
		}
	}
	return p
}

func placeOf(a *graph.Action) lrm.Place { return lrm.Place{Node: a.Node, Resource: a.Resource.ID} }

func isBeyondProbing(a *graph.Action) bool { return a.Kind == graph.Resource && !ophistory.IsProbe(a) }

// isIndependent reports whether an action can end without any action of some kind.
func (p *plan) isIndependent(a *graph.Action, of func(*graph.Action) bool, known map[int]bool) bool {
	if answer, visited := known[a.ID]; visited {
		return answer
	}
	known[a.ID] = false // the answer in a cycle
	s := p.synapses[a.ID]
	known[a.ID] = s != nil && !of(a) &&
		!slices.ContainsFunc(s.Inputs, func(input *graph.Action) bool { return !p.isIndependent(input, of, known) })
	return known[a.ID]
}

// isOptionalStop reports whether an action takes a resource down that might stay if a probe had another answer.
func (p *plan) isOptionalStop(a *graph.Action) bool { return isStop(a) && !p.forced[a.ID] }

func isStop(a *graph.Action) bool {
	task := announcedTask(a)
	return (task == "stop" || task == "demote" || task == "migrate_to") && !remote.IsConnectionAction(a)
}

// stopWaits reports whether an action takes a resource down, and waits for the probes of its component. A forced stop
// does so if the plan has missed an active resource there, and other resources are ordered to stop first.
func (d *Doubts) stopWaits(a *graph.Action) bool {
	if d.migrations.cleanups[a.ID] {
		return false
	}
	id := livestatus.TrimInstance(a.Resource.ID)
	return d.plan.isOptionalStop(a) ||
		isStop(a) && d.plan.HasDependents[id] && d.misjudged[d.plan.componentOf(id)] &&
			d.from.Cluster.View.Quorum.Quorate
}

// barrier is a set of actions that others wait for.
type barrier struct {
	actions []*graph.Action
	end     *graph.Action // nil until an action waits
}

// barriers are indexed by a resource, a component or a node.
type barriers map[string]*barrier

func (b barriers) add(key string, probe *graph.Action) {
	if b[key] == nil {
		b[key] = &barrier{}
	}
	b[key].actions = append(b[key].actions, probe)
}

// orderAfterProbes makes each action wait for the probes whose answers could make it wrong. An answer that the plan
// does not expect aborts the transition. The scheduler has already ordered each start after the resource's own probes.
func (d *Doubts) orderAfterProbes() {
	p, all, byResource, byComponent, byNode := d.plan, &barrier{}, barriers{}, barriers{}, barriers{}
	for _, s := range p.graph.Synapses {
		if a := s.Action; a.Resource != nil && p.probes[placeOf(a)] == a {
			all.actions = append(all.actions, a)
			byResource.add(livestatus.TrimInstance(a.Resource.ID), a)
			byNode.add(a.Node, a)
			byComponent.add(p.componentOf(a.Resource.ID), a)
		}
	}
	for _, s := range p.graph.Synapses {
		a := s.Action
		if a.Task == graph.TaskShutdown {
			p.orderAfter(s, byNode[a.Node])
		}
		if a.Kind != graph.Resource || a.Resource == nil || remote.IsConnectionAction(a) {
			continue
		}
		switch component, task := p.componentOf(a.Resource.ID), announcedTask(a); {
		case p.isOptionalStop(a) && p.Rebalanced[component]:
			p.orderAfter(s, all)
		case d.stopWaits(a), d.misjudged[component] && (task == "start" || task == "promote"):
			p.orderAfter(s, byComponent[component])
		case task == "promote":
			p.orderAfter(s, byResource[livestatus.TrimInstance(a.Resource.ID)])
		}
	}
}

// orderAfter adds one input, however large the barrier is, so that the graph grows linearly.
func (p *plan) orderAfter(s *graph.Synapse, b *barrier) {
	switch {
	case b == nil || len(b.actions) == 0:
		return
	case len(b.actions) == 1:
		b.end = b.actions[0]
	case b.end == nil:
		p.lastID++
		b.end = &graph.Action{ID: p.lastID, Kind: graph.Pseudo, Task: "barrier", Key: "barrier"}
		p.graph.Synapses = append(p.graph.Synapses,
			&graph.Synapse{ID: len(p.graph.Synapses), Action: b.end, Inputs: b.actions})
	}
	s.Inputs = append(slices.Clip(s.Inputs), b.end)
}
