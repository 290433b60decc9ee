package plan

import (
	"slices"

	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/livestatus"
	"github.com/holdfast-ha/holdfast/sched/graph"
)

// addMissingOrders adds the dependencies that the scheduler leaves out.
func addMissingOrders(g *graph.Graph) {
	orderDeletesAfterStops(g)
	orderStartsAfterDeletes(g)
	orderPromotesAfterDemotes(g)
}

// orderDeletesAfterStops keeps the history of a resource until it has stopped on that node. After a change of its
// agent, the scheduler has every instance of an anonymous clone delete that history, and only one of them waits. The
// next probe would find the resource again, and two nodes could take turns at that forever.
func orderDeletesAfterStops(g *graph.Graph) {
	stops := make(map[lrm.Place]*graph.Action)
	for _, s := range g.Synapses {
		if a := s.Action; a.Task == "stop" && a.Resource != nil {
			stops[lrm.Place{Node: a.Node, Resource: a.Resource.ID}] = a
		}
	}
	for _, s := range g.Synapses {
		a := s.Action
		if a.Task != graph.TaskDelete || a.Resource == nil {
			continue
		}
		stop := stops[lrm.Place{Node: a.Node, Resource: a.Resource.ID}]
		if stop != nil && !slices.ContainsFunc(s.Inputs, func(x *graph.Action) bool { return x.ID == stop.ID }) {
			s.Inputs = append(slices.Clip(s.Inputs), stop)
		}
	}
}

// orderStartsAfterDeletes keeps a resource from starting in the plan that deletes one of its histories. The deletion
// aborts the transition, and the next plan probes that node first.
func orderStartsAfterDeletes(g *graph.Graph) {
	deletes := make(map[string]*graph.Action)
	for _, s := range g.Synapses {
		if a := s.Action; a.Task == graph.TaskDeleteHistory && len(s.Inputs) == 0 {
			deletes[a.Resource.ID] = a
		}
	}
	for _, s := range g.Synapses {
		if a := s.Action; a.Task == "start" && a.Resource != nil && deletes[a.Resource.ID] != nil {
			s.Inputs = append(slices.Clip(s.Inputs), deletes[a.Resource.ID])
		}
	}
}

// orderPromotesAfterDemotes has a promotion wait for the resource's demotions on other nodes. In a promotable group,
// the scheduler can lose that order if only some of the members are promoted.
func orderPromotesAfterDemotes(g *graph.Graph) {
	demotes := make(map[string][]*graph.Action)
	for _, s := range g.Synapses {
		if a := s.Action; a.Task == "demote" && a.Resource != nil {
			id := livestatus.TrimInstance(a.Resource.ID)
			demotes[id] = append(demotes[id], a)
		}
	}
	for _, s := range g.Synapses {
		if a := s.Action; a.Task == "promote" && a.Resource != nil {
			for _, demote := range demotes[livestatus.TrimInstance(a.Resource.ID)] {
				if demote.Node != a.Node {
					s.Inputs = append(slices.Clip(s.Inputs), demote)
				}
			}
		}
	}
}
