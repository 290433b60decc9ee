package order

import (
	"slices"

	"github.com/holdfast-ha/holdfast/sched/action"
	"github.com/holdfast-ha/holdfast/sched/model"
	"github.com/holdfast-ha/holdfast/sched/scalar"
)

// orderProbes makes resources that are going to be stopped wait for the probes of the resources on which they depend. If
// such a probe finds its resource active, nothing has to be restarted.
func (s *Solver) orderProbes() {
	s.restarts = s.findRestartPaths()
	for _, top := range s.S.TopList(s.M) {
		s.S.Walk(top, func(r *model.Resource) {
			if r.Kind == model.Primitive {
				s.beforeRestarts(r)
			}
		})
	}
	for i := range s.B.Orderings {
		s.beforeStops(&s.B.Orderings[i])
	}
}

// beforeRestarts orders the probes of a resource before the restarts that its start would cause.
func (s *Solver) beforeRestarts(r *model.Resource) {
	for _, probe := range s.B.All(r, "monitor", nil) {
		for i := len(probe.After) - 1; i >= 0; i-- {
			s.afterUnrunnable(probe, &probe.After[i])
			s.round++
			s.beforeRestart(probe, probe.After[i].Action)
		}
	}
}

// afterUnrunnable keeps the inactive instances of a clone from starting while one of its probes cannot run, because more
// instances than allowed may be active. The clone itself is not held back, because that would stop the active ones.
func (s *Solver) afterUnrunnable(probe *action.Action, l *action.Link) {
	clone := l.Action.Rsc
	if clone == nil || clone.Kind <= model.Group || probe.Is(action.Runnable) || l.Flags&action.OnlyIfRunnable != 0 ||
		probe.Rsc.Top() != clone || l.Action.Task != "start" {
		return
	}
	for i := range l.Action.After {
		then := l.Action.After[i].Action
		if then.Rsc != nil && then.Rsc.Top() == clone && then.Task == "start" && len(s.S.Rsc(then.Rsc).Running) == 0 {
			action.Linked(probe, then, action.Then|action.OnlyIfRunnable)
		}
	}
}

// visited marks an action as visited in this round, and reports whether it was already.
func (s *Solver) visited(a *action.Action) bool {
	if len(s.seen) <= a.ID {
		s.seen = append(s.seen, make([]uint32, len(s.B.Actions)+1-len(s.seen))...)
	}
	if s.seen[a.ID] == s.round {
		return true
	}
	s.seen[a.ID] = s.round
	return false
}

// beforeRestart orders a probe before the stops or demotes that belong to a later start or promotion, and continues with
// the actions after that.
func (s *Solver) beforeRestart(probe, after *action.Action) {
	if !s.restarts[after.ID] || s.visited(after) || probe.Task != "monitor" {
		return
	}
	r := after.Rsc
	if r != probe.Rsc {
		for _, then := range s.listOpposites(after) {
			if !then.Is(action.Pseudo) {
				action.Linked(probe, then, action.Then)
			}
		}
	}
	interleaved := false
	var mate *model.Resource
	if r != nil && r.Kind > model.Group && scalar.IsTrue(r.Meta.Get("interleave")) {
		interleaved = true
		mate = s.A.Compatible(probe.Rsc, r, model.RoleUnknown, false)
	}
	for i := len(after.After) - 1; i >= 0; i-- {
		next := after.After[i].Action
		if after.After[i].Flags&action.FirstNeedsThen == 0 {
			if r == nil || r.Kind < model.Group || probe.Rsc.Parent == r || next.Rsc == nil ||
				next.Rsc.Kind > model.Group || next.Rsc.Parent != r {
				continue
			}
			if r.Kind > model.Group && interleaved && mate != next.Rsc {
				continue
			}
		}
		s.beforeRestart(probe, next)
	}
}

// listOpposites returns the stops of a primitive's start, and the demotes of its promotion.
func (s *Solver) listOpposites(a *action.Action) []*action.Action {
	switch {
	case a.Rsc == nil || a.Rsc.Kind != model.Primitive:
		return nil
	case a.Task == "start":
		return s.B.All(a.Rsc, "stop", nil)
	case a.Task == "promote":
		return s.B.All(a.Rsc, "demote", nil)
	}
	return nil
}

// findRestartPaths marks, by ID, the actions from which beforeRestart may reach a stop or a demote. Without this, each
// probe would walk the whole rest of a chain of orders, usually in vain.
func (s *Solver) findRestartPaths() []bool {
	marked := make([]bool, len(s.B.Actions)+1)
	leadingTo := make([][]*action.Action, len(marked))
	var queue []*action.Action
	for _, a := range s.B.Actions {
		for _, l := range a.After {
			if l.Flags&action.FirstNeedsThen != 0 || a.Rsc != nil && a.Rsc.Kind >= model.Group {
				leadingTo[l.Action.ID] = append(leadingTo[l.Action.ID], a)
			}
		}
		// A probe counts too, because it gets new links meanwhile.
		if len(s.listOpposites(a)) > 0 || a.Rsc != nil && slices.Contains(s.B.All(a.Rsc, "monitor", nil), a) {
			marked[a.ID], queue = true, append(queue, a)
		}
	}
	for i := 0; i < len(queue); i++ {
		for _, a := range leadingTo[queue[i].ID] {
			if !marked[a.ID] {
				marked[a.ID], queue = true, append(queue, a)
			}
		}
	}
	return marked
}

// beforeStops orders the probes of a resource before everything that its stop is ordered before.
func (s *Solver) beforeStops(o *action.Ordering) {
	first, then := &o.First, &o.Then
	if o.Flags == 0 || first.Rsc == nil || first.Rsc == then.Rsc || !isStop(first) {
		return
	}
	if then.Rsc != nil && first.Rsc.Container == then.Rsc && isStop(then) {
		return
	}
	flags := action.Then | o.Flags&(action.NotMigrating|action.SameNode)
	if o.Flags == action.AntiColocated || o.Flags == action.Load {
		flags = o.Flags
	}
	probes := s.B.All(first.Rsc, "monitor", nil)
	if len(probes) == 0 {
		return
	}
	thens := []*action.Action{then.Action}
	if then.Action == nil {
		thens = s.B.AllOf(then.Rsc, then.Op, nil)
	}
	for _, p := range probes {
		for _, t := range thens {
			if !irrelevant(p, t) {
				action.Linked(p, t, flags)
			}
		}
	}
}

func isStop(e *action.End) bool {
	if e.Action != nil {
		return e.Action.Task == "stop"
	}
	return e.Op == action.Op{Name: "stop"}
}

// irrelevant reports whether a probe does not depend on the other action: on the unfencing of its own node, without which
// it could not run anyway, or on the shutdown of another node.
func irrelevant(probe, then *action.Action) bool {
	switch then.Task {
	case "stonith":
		op, _ := then.MetaValue("stonith_action")
		return op == "on" && then.Node == probe.Node
	case "do_shutdown":
		return then.Node != probe.Node
	}
	return false
}
