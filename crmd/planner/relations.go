package planner

import (
	"slices"

	"github.com/holdfast-ha/holdfast/crmd/controller"
	"github.com/holdfast-ha/holdfast/sched"
	"github.com/holdfast-ha/holdfast/sched/action"
	"github.com/holdfast-ha/holdfast/sched/constraint"
	"github.com/holdfast-ha/holdfast/sched/graph"
	"github.com/holdfast-ha/holdfast/sched/history"
	"github.com/holdfast-ha/holdfast/sched/model"
	"github.com/holdfast-ha/holdfast/sched/scalar"
)

// findRelations says which decisions of a plan depend on the state of which resources.
func findRelations(r *sched.Result, g *graph.Graph) controller.Relations {
	if len(g.Synapses) == 0 {
		return controller.Relations{}
	}
	out := controller.Relations{Components: findComponents(r), Rebalanced: make(map[string]bool),
		HasDependents: findDependedOn(r)}
	if r.Model.HasRemoteNodes {
		out.Reaches = findReach(r, out.Components)
	}
	forced, migratable := make(map[int]bool), make(map[int]bool)
	for _, a := range r.Transition.Steps {
		if a.Task == "stop" && couldMigrate(r, a) {
			migratable[a.ID] = true
		}
		switch {
		case a.Task != "stop" && a.Task != "demote" || a.Node == nil || a.Rsc == nil || a.Rsc.Kind != model.Primitive:
		case isForced(r, a):
			forced[a.ID] = true
		case isRebalanced(r, a):
			out.Rebalanced[out.Components[model.BaseName(a.Rsc.ID)]] = true
		}
	}
	for _, s := range g.Synapses {
		if forced[s.Action.ID] {
			out.Forced = append(out.Forced, s.Action)
		}
		if migratable[s.Action.ID] && s.Action.Resource != nil {
			out.Migratable = append(out.Migratable, s.Action)
		}
	}
	return out
}

// findDependedOn returns the primitives that stop or are demoted only after another top-level resource.
func findDependedOn(r *sched.Result) map[string]bool {
	tops := make(map[string]bool)
	for _, a := range r.Transition.B.Actions {
		if a.Rsc == nil || a.Task != "stop" && a.Task != "demote" {
			continue
		}
		for _, l := range a.Before {
			if first := l.Action.Rsc; first != nil && first.Top() != a.Rsc.Top() {
				tops[a.Rsc.Top().ID] = true
			}
		}
	}
	primitives := make(map[string]bool)
	for _, x := range r.Model.All {
		if tops[x.Top().ID] {
			primitives[model.BaseName(x.ID)] = true
		}
	}
	return primitives
}

// components is a disjoint-set forest of top-level resources and pseudo actions, by name.
type components map[string]string

func (c components) find(name string) string {
	root := name
	for c[root] != "" {
		root = c[root]
	}
	for name != root {
		name, c[name] = c[name], root
	}
	return root
}

func (c components) merge(a, b string) {
	if a, b = c.find(a), c.find(b); a != b && a != "" && b != "" {
		c[a] = b
	}
}

// findComponents groups the primitives that groups, clones, colocations and orderings connect. Pseudo actions connect
// the members of resource sets, and the resources that compete for a node's capacity.
func findComponents(r *sched.Result) map[string]string {
	c := components{}
	nameOf := func(a *action.Action) string {
		if a.Rsc != nil {
			return a.Rsc.Top().ID
		} else if a.Is(action.Pseudo) && a.Task != graph.TaskFence {
			return a.Task
		}
		return ""
	}
	for _, a := range r.Transition.B.Actions {
		for _, l := range a.Before {
			if first, then := nameOf(l.Action), nameOf(a); first != then {
				c.merge(then, first)
			}
		}
	}
	for _, of := range r.Assignment.Set.By {
		for _, x := range of.This {
			c.merge(x.Dependent.Top().ID, x.Primary.Top().ID)
		}
	}
	byPrimitive := make(map[string]string, len(r.Model.All))
	for _, x := range r.Model.All {
		byPrimitive[model.BaseName(x.ID)] = c.find(x.Top().ID)
	}
	return byPrimitive
}

// isForced reports whether a stop or a demotion is needed whatever the state of the other resources is.
func isForced(r *sched.Result, a *action.Action) bool {
	m, node := r.Model, r.Model.State.Node(a.Node)
	lacksQuorum := !m.Quorum && m.Options.NoQuorum != model.QuorumIgnore && m.Options.NoQuorum != model.QuorumFreeze
	if lacksQuorum || !node.Online || node.Unclean || node.Standby || node.Shutdown || m.State.Rsc(a.Rsc).Failed {
		return true
	}
	applies := func(role model.Role) bool { return role != model.Promoted || a.Task == "demote" }
	bans := func(l *constraint.Location) bool {
		return applies(l.Role) && slices.Contains(l.Nodes, constraint.NodeScore{Node: a.Node, Score: -scalar.Inf})
	}
	isRevoked := func(t *constraint.Ticket) bool { return applies(t.Role) && (!t.Ticket.Granted || t.Ticket.Standby) }
	for x := a.Rsc; x != nil; x = x.Parent {
		of := r.Assignment.Set.By[x.Index]
		if x.Orphan || history.Disabled(x) || slices.ContainsFunc(of.Locations, bans) ||
			slices.ContainsFunc(of.Tickets, isRevoked) {
			return true
		}
	}
	return false
}

// isRebalanced reports whether a resource moves to a node with no higher score, which only the nodes' loads explain.
func isRebalanced(r *sched.Result, stop *action.Action) bool {
	target := r.Assignment.Location(stop.Rsc, false)
	if target == nil || target == stop.Node {
		return false
	}
	allowed := r.Assignment.S.Rsc(stop.Rsc).Allowed
	here, isListed := allowed.Score(stop.Node)
	there, _ := allowed.Score(target)
	return isListed && here >= there
}

// couldMigrate reports whether a stop moves a healthy resource that allows live migration.
func couldMigrate(r *sched.Result, stop *action.Action) bool {
	x := stop.Rsc
	if x == nil || stop.Node == nil || !x.AllowMigrate || x.Connection || r.Model.State.Rsc(x).Failed {
		return false
	}
	target := r.Assignment.Location(x, false)
	return target != nil && target != stop.Node && r.Model.State.Good(stop.Node)
}
