package evidence

import (
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/livestatus"
	"github.com/holdfast-ha/holdfast/sched/graph"
)

// findChangingClones postpones the moves of migratable resources if the plan starts an instance of a clone while a stop
// is in flight, or vice versa. No dependent can migrate in such a plan, but it may in the one after the result.
func (d *Doubts) findChangingClones() {
	if len(d.plan.Migratable) == 0 {
		return
	}
	planned := map[resourceTask]bool{}
	for _, s := range d.plan.graph.Synapses {
		if a := s.Action; a.Kind == graph.Resource && (a.Task == "start" || a.Task == "stop") && a.Meta("clone") != "" {
			planned[resourceTask{livestatus.TrimInstance(a.Resource.ID), a.Task}] = true
		}
	}
	changing := map[string]bool{}
	for a := range d.from.Flights.All() {
		id := livestatus.TrimInstance(a.Order.Rsc)
		if d.plan.HasDependents[id] && planned[resourceTask{id, oppositeTasks[a.Task]}] {
			changing[d.plan.componentOf(id)], d.resolving[a.Work] = true, true
		}
	}
	for _, a := range d.plan.Migratable {
		if changing[d.plan.componentOf(a.Resource.ID)] {
			d.migrations.resources[a.Resource.ID] = true
		}
	}
}
