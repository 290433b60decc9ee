package plan

import (
	"slices"

	"github.com/holdfast-ha/holdfast/sched/graph"
)

func (m *Machine) defersFence(a *graph.Action) bool {
	return a.Task == graph.TaskFence && a.Meta("stonith_action") != "on" && m.parts.Remotes.DefersFence(a.Node)
}

// bypassDeferredFences takes deferred fences out of the chain in which the scheduler orders fences. Doubt about one
// remote node would otherwise keep every later node from being fenced. The other fences keep their order.
func bypassDeferredFences(g *graph.Graph, isDeferred func(*graph.Action) bool) {
	fences := slices.DeleteFunc(slices.Clone(g.Synapses),
		func(s *graph.Synapse) bool { return s.Action.Task != graph.TaskFence })
	for _, deferred := range fences {
		if !isDeferred(deferred.Action) {
			continue
		}
		for _, s := range fences {
			at := slices.IndexFunc(s.Inputs, func(a *graph.Action) bool { return a.ID == deferred.Action.ID })
			if at < 0 {
				continue
			}
			earlier := slices.DeleteFunc(slices.Clone(deferred.Inputs),
				func(a *graph.Action) bool { return a.Task != graph.TaskFence })
			s.Inputs = slices.Concat(s.Inputs[:at], s.Inputs[at+1:], earlier)
			slices.SortFunc(s.Inputs, func(a, b *graph.Action) int { return a.ID - b.ID })
			s.Inputs = slices.CompactFunc(s.Inputs, func(a, b *graph.Action) bool { return a.ID == b.ID })
		}
	}
}
