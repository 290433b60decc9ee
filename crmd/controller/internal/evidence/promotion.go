package evidence

import (
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/livestatus"
)

// findOverlookedPromotions finds the promotions in flight that the plan neither continues nor undoes. Whatever has
// hidden one from the scheduler, no other instance is promoted before its result.
func (d *Doubts) findOverlookedPromotions() {
	planned := map[lrm.Place]bool{}
	for _, s := range d.plan.graph.Synapses {
		if a := s.Action; a.Resource != nil && (a.Task == "promote" || a.Task == "demote" || a.Task == "stop") {
			planned[placeOf(a)] = true
		}
	}
	for a := range d.from.Flights.All() {
		if a.Task == "promote" && !planned[lrm.Place{Node: a.Node, Resource: a.Order.Rsc}] && !d.plan.fences[a.Node] {
			d.unlocated[livestatus.TrimInstance(a.Order.Rsc)], d.resolving[a.Work] = true, true
		}
	}
}
