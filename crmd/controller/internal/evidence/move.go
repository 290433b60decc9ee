package evidence

import (
	"slices"

	"github.com/holdfast-ha/holdfast/crmd/controller/internal/inflight"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/livestatus"
	"github.com/holdfast-ha/holdfast/sched/graph"
)

// A plan takes the start of a clone instance for granted, and stops a working service to move it there. So such a stop
// waits for that start: a slow one then adds no downtime, and a failed one ends the transition before the stop.

// move is what a plan does in one component.
type move struct {
	// interruptions are the optional stops and demotions that the plan undoes, with their pre-notifications.
	interruptions    []*graph.Synapse
	sources, targets map[string]bool
	cloneStarts      []*graph.Action
	// isUrgent is set if something has to stop, or is down already. Nothing waits then.
	isUrgent bool
}

type resourceTask struct{ resource, task string }

var oppositeTasks = map[string]string{"start": "stop", "stop": "start", "promote": "demote", "demote": "promote"}

// findMoves returns them by component, and the actions that end the interruptions.
func (d *Doubts) findMoves() (moves map[string]*move, resumptions []*graph.Action) {
	p, planned := d.plan, make(map[resourceTask]bool)
	var changes []*graph.Synapse
	for _, s := range p.graph.Synapses {
		if a := s.Action; a.Kind == graph.Resource && a.Resource != nil && a.Resource.Class != "stonith" &&
			(takesDown(a) || a.Task == "start" || a.Task == "promote") {
			planned[resourceTask{livestatus.TrimInstance(a.Resource.ID), a.Task}], changes = true, append(changes, s)
		}
	}
	moves = make(map[string]*move)
	for _, s := range changes {
		a, id := s.Action, livestatus.TrimInstance(s.Action.Resource.ID)
		m := moves[p.componentOf(id)]
		if m == nil {
			m = &move{sources: make(map[string]bool), targets: make(map[string]bool)}
			moves[p.componentOf(id)] = m
		}
		switch isUndone := planned[resourceTask{id, oppositeTasks[announcedTask(a)]}]; {
		case isStop(a) && (p.forced[a.ID] ||
			slices.ContainsFunc(d.from.Flights.List(a.Node, a.Resource.ID), (*inflight.Action).ChangesState)):
			m.isUrgent = true
		case isStop(a) && isUndone:
			m.interruptions = append(m.interruptions, s)
			m.sources[a.Node] = m.sources[a.Node] || a.Task != graph.TaskNotify
		case a.Task == graph.TaskCancel && planned[resourceTask{id, "demote"}] && planned[resourceTask{id, "promote"}]:
			m.interruptions = append(m.interruptions, s) // the primary stays monitored meanwhile
		case takesDown(a):
		case isUndone:
			m.targets[a.Node], resumptions = true, append(resumptions, a)
		case a.Task == "start" && a.Meta("clone") != "":
			m.cloneStarts = append(m.cloneStarts, a)
		default:
			m.isUrgent = true
		}
	}
	return moves, resumptions
}

// orderMovesAfterCloneStarts makes each component's interruptions wait for the clone instances that start on their
// targets, or that are ordered before the service's return.
func (d *Doubts) orderMovesAfterCloneStarts() {
	moves, resumptions := d.findMoves()
	if len(resumptions) == 0 || d.from.HasDuplicates {
		return
	}
	p, needed, independent := d.plan, d.plan.graph.FindPrerequisites(resumptions), make(map[int]bool)
	waits, started := make(map[*graph.Synapse]*barrier), findStarted(d.from.Cluster.Status)
	for _, m := range moves {
		// The service is not working if its own node lacks an instance, or if all nodes do.
		isMissed := func(a *graph.Action) bool {
			return m.sources[a.Node] || !started[livestatus.TrimInstance(a.Resource.ID)]
		}
		if m.isUrgent || len(m.interruptions) == 0 || slices.ContainsFunc(m.cloneStarts, isMissed) {
			continue
		}
		starts := &barrier{actions: slices.DeleteFunc(m.cloneStarts, func(a *graph.Action) bool {
			return !m.targets[a.Node] && !needed[a.ID] || !p.isIndependent(a, takesDown, independent)
		})}
		for _, s := range m.interruptions {
			waits[s] = starts
		}
	}
	for _, s := range p.graph.Synapses {
		p.orderAfter(s, waits[s])
	}
}

// findStarted returns the resources that some node has reported as running.
func findStarted(status *livestatus.Section) map[string]bool {
	started := make(map[string]bool)
	for _, n := range status.Nodes() {
		for _, r := range n.Resources() {
			if !r.IsFenceDevice() && r.HasActiveResult() {
				started[livestatus.TrimInstance(r.ID())] = true
			}
		}
	}
	return started
}

// takesDown reports whether an action ends a resource, its role or a monitor, or announces that.
func takesDown(a *graph.Action) bool {
	return a.Kind == graph.Resource && (isStop(a) || a.Task == graph.TaskCancel)
}
