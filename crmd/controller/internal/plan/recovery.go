package plan

import (
	"slices"

	"github.com/holdfast-ha/holdfast/crmd/controller/internal/livestatus"
	"github.com/holdfast-ha/holdfast/crmd/incident"
	"github.com/holdfast-ha/holdfast/sched/graph"
)

// recovery has the resources that the last plan changes: true for those that a failure has affected, false for routine
// work. It is carried from plan to plan, because after the fence or the stop a recovery looks like any other start.
type recovery map[string]bool

// update classifies the changes of a new plan. A plan that fences, recovers or promotes follows a failure, and so does
// every change that is new in it, such as the move of a colocated address.
func (r recovery) update(g *graph.Graph, changes []incident.Change) recovery {
	fenced := make(map[string]bool)
	for _, s := range g.Synapses {
		if s.Action.Task == graph.TaskFence {
			fenced[s.Action.Node] = true
		}
	}
	failed := func(c incident.Change) bool { return c.Verb == "Recover" || c.Verb == "Promote" || fenced[c.From] }
	afterFailure := slices.ContainsFunc(changes, failed)
	next := make(recovery, len(changes))
	for _, c := range changes {
		name := livestatus.TrimInstance(c.Resource)
		was, planned := r[name]
		next[name] = next[name] || was || failed(c) || afterFailure && !planned
	}
	return next
}

func (r recovery) includes(rsc string) bool { return r[livestatus.TrimInstance(rsc)] }
