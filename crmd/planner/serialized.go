package planner

import (
	"slices"

	"github.com/holdfast-ha/holdfast/sched"
	"github.com/holdfast-ha/holdfast/sched/action"
	"github.com/holdfast-ha/holdfast/sched/graph"
	"github.com/holdfast-ha/holdfast/sched/model"
)

// executable is the graph of a plan as the cluster carries it out. It differs from the scheduler's, which is Pacemaker's, where resources are
// handed over, where an agent has changed, and where operations are serialized:
//   - Nothing waits for an operation that will not come, because its resource is disabled or waits for something itself. With Pacemaker
//     the other resource stays stopped then.
//   - What would come first waits for the other operation if that is under way. Pacemaker plans only when nothing is.
func executable(r *sched.Result) *graph.Graph {
	t := r.Transition
	g := t.Graph(0)
	begun := underWay(r)
	for i, a := range t.Steps {
		for _, l := range a.Before {
			if !l.Kept || l.Flags&^action.Then != action.Serialized {
				continue
			}
			s := g.Synapses[i]
			if !l.Action.Is(action.InGraph) {
				s.Inputs = slices.DeleteFunc(s.Inputs, func(in *graph.Action) bool { return in.ID == l.Action.ID })
			}
			for _, b := range begun {
				if !standsFor(a, t.Steps[b]) {
					continue
				}
				for w, x := range t.Steps {
					if standsFor(l.Action, x) && !slices.Contains(begun, w) {
						g.Synapses[w].Inputs = append(g.Synapses[w].Inputs, g.Synapses[b].Action)
					}
				}
			}
		}
	}
	handedOver(r, g)
	keepHistories(r, g)
	connectBeforeGuestFences(g)
	return g
}

// underWay finds the starts and promotions that are under way and go on. One that is taken back is in the plan as well, when the
// resource is started anew.
func underWay(r *sched.Result) []int {
	var out []int
	ends := make(map[*model.Resource]bool)
	for i, a := range r.Transition.Steps {
		if a.Rsc == nil || a.Rsc.Kind != model.Primitive {
			continue
		}
		st := r.Model.State.Rsc(a.Rsc)
		switch {
		case a.Task == "stop" || a.Task == "demote":
			ends[a.Rsc] = true
		case st.UnderWay && st.Pending == a.Task && st.PendingNode == a.Node:
			out = append(out, i)
		}
	}
	return slices.DeleteFunc(out, func(i int) bool { return ends[r.Transition.Steps[i].Rsc] })
}

// operation is what has to be done before a collective is "running" and so on.
var operation = map[string]string{"running": "start", "promoted": "promote", "stopped": "stop", "demoted": "demote"}

// standsFor reports whether an action is that of a primitive, or of the group or clone to which the primitive belongs.
func standsFor(a, of *action.Action) bool {
	return a.Rsc != nil && of.Rsc != nil && of.Rsc.Kind == model.Primitive && (of.Rsc == a.Rsc || of.Rsc.Within(a.Rsc)) &&
		(a.Task == of.Task || operation[a.Task] == of.Task)
}
