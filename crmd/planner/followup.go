package planner

import (
	"slices"

	"github.com/holdfast-ha/holdfast/crmd/transition"
	"github.com/holdfast-ha/holdfast/sched"
	"github.com/holdfast-ha/holdfast/sched/action"
	"github.com/holdfast-ha/holdfast/sched/graph"
	"github.com/holdfast-ha/holdfast/sched/model"
)

// leavesInactive reports whether a plan ends without a start or promotion that the configuration asks for.
func leavesInactive(r *sched.Result) bool {
	for _, x := range r.Model.All {
		if role, _ := x.TargetRole(); role == model.Stopped || x.Orphan {
			continue
		}
		if x.Kind == model.Primitive && r.Assignment.S.Rsc(x).NextRole == model.Stopped ||
			x.Kind == model.Clone && x.Promotable && countPromoted(r, x) < x.Clone.PromotedMax {
			return true
		}
	}
	return slices.ContainsFunc(r.Transition.B.Actions, func(a *action.Action) bool {
		return (a.Task == "start" || a.Task == "promote") && !a.Is(action.Optional) && !a.Is(action.Runnable)
	})
}

func countPromoted(r *sched.Result, clone *model.Resource) (count int) {
	for _, instance := range clone.Children {
		if r.Assignment.S.Rsc(instance).NextRole == model.Promoted {
			count++
		}
	}
	return count
}

// isGain reports whether a plan probes something, or has more starts and promotions than stops and demotions.
func isGain(g *graph.Graph) bool {
	balance := 0
	for _, s := range g.Synapses {
		switch a := s.Action; {
		case a.Kind != graph.Resource:
		case transition.Class(a) == "probe":
			return true
		case a.Task == "start", a.Task == "promote", a.Task == "migrate_from":
			balance++
		case a.Task == "stop", a.Task == "demote":
			balance--
		}
	}
	return balance > 0
}
