package planner

import (
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/sched"
	"github.com/holdfast-ha/holdfast/sched/graph"
	"github.com/holdfast-ha/holdfast/sched/model"
	"github.com/holdfast-ha/holdfast/sched/whatif"
)

// The scheduler orders a clone's starts between its demotions and its promotions, so a switchover would leave no
// primary for as long as any instance takes to start, or to fail. Agents rely on that order within a plan, so the
// starts get a plan of their own.

// cloneSteps is what a plan does with the instances of a promotable clone.
type cloneSteps struct {
	demotes, promotes, isForced bool
	moves                       bool  // an instance leaves its node although nothing forces it to
	starts                      []int // indexes of steps
}

// findCloneSteps returns them by top-level resource.
func findCloneSteps(r *sched.Result) map[string]cloneSteps {
	clones := make(map[string]cloneSteps)
	for i, a := range r.Transition.Steps {
		if a.Rsc == nil || a.Node == nil || !isPromotableInstance(a.Rsc) {
			continue
		}
		c := clones[a.Rsc.Top().ID]
		switch a.Task {
		case "start":
			c.starts = append(c.starts, i)
		case "stop":
			c.moves = c.moves || !isForced(r, a) && r.Assignment.Location(a.Rsc, false) != a.Node
		case "demote":
			c.demotes, c.isForced = true, c.isForced || isForced(r, a)
		case "promote":
			c.promotes = true
		}
		clones[a.Rsc.Top().ID] = c
	}
	return clones
}

func isPromotableInstance(x *model.Resource) bool {
	for parent := x.Parent; parent != nil; parent = parent.Parent {
		if parent.Kind == model.Clone && parent.Promotable {
			return x.Kind == model.Primitive
		}
	}
	return false
}

// postponeSwitchovers returns a plan that starts instances and keeps their primaries, with the indexes of those starts.
// It returns the given plan if that has no such switchover, or if a primary cannot stay. It also does if the interim
// plan would move an instance: the scheduler's placement can oscillate, and each postponement asks for another plan.
func postponeSwitchovers(in sched.Input, d *whatif.Decision) (_ *whatif.Decision, starts []int) {
	postponed := make(map[string]bool)
	for id, c := range findCloneSteps(d.Result) {
		if c.demotes && !c.isForced && c.promotes && len(c.starts) > 0 {
			postponed[id] = true
		}
	}
	if len(postponed) == 0 {
		return d, nil
	}
	in.Doc = banPromotions(in.Doc, d.Result, postponed)
	first := whatif.Plan(in, sched.Options{})
	steps := findCloneSteps(first.Result)
	for id := range postponed {
		if steps[id].demotes || steps[id].moves || len(steps[id].starts) == 0 {
			return d, nil
		}
		starts = append(starts, steps[id].starts...)
	}
	return first, starts
}

// banPromotions returns a document in which no further instance of these clones may be promoted.
func banPromotions(doc *cibxml.Element, r *sched.Result, clones map[string]bool) *cibxml.Element {
	configuration := doc.Child("configuration")
	constraints := cibxml.New("constraints")
	for c := range configuration.Child("constraints").Tags() {
		constraints.Append(c)
	}
	for _, x := range r.Model.All {
		if !clones[x.Top().ID] || !isPromotableInstance(x) || r.Model.State.Rsc(x).Role == model.Promoted {
			continue
		}
		if n := r.Assignment.Location(x, false); n != nil {
			constraints.Append(cibxml.New("rsc_location", "id", "postponed-"+x.ID, "rsc", x.Top().ID,
				"role", "Promoted", "node", n.Name, "score", "-INFINITY"))
		}
	}
	return doc.WithChild(configuration, configuration.WithChild(configuration.Child("constraints"), constraints))
}

func pickActions(g *graph.Graph, steps []int) (actions []*graph.Action) {
	for _, i := range steps {
		actions = append(actions, g.Synapses[i].Action)
	}
	return actions
}
