package create

import (
	"maps"

	"github.com/holdfast-ha/holdfast/sched/action"
	"github.com/holdfast-ha/holdfast/sched/model"
	"github.com/holdfast-ha/holdfast/sched/place"
)

// opposite has the operation that undoes a start or a promotion.
var opposite = map[string]string{"start": "stop", "promote": "demote"}

// Begun reports whether any start or promotion is in progress.
func Begun(m *model.Model) bool {
	for i := range m.State.Rscs {
		if st := &m.State.Rscs[i]; st.UnderWay && opposite[st.Pending] != "" {
			return true
		}
	}
	return false
}

// Depart makes resources that are being stopped count as stopped while resources are placed. So such a resource is not
// bound to its node, and gets the place that it would get if the plan had waited for the stop. The returned function undoes
// this, because the stop itself is part of the plan.
func Depart(s *model.State, m *model.Model) (back func()) {
	left := make(map[*model.Resource]model.RscState)
	for _, r := range m.All {
		if s.Leaving(r) {
			st := s.Rsc(r)
			left[r] = *st
			st.Role, st.Running = model.Stopped, nil
		}
	}
	return func() {
		for r, was := range left {
			st := s.Rsc(r)
			st.Role, st.Running = was.Role, was.Running
		}
	}
}

// Undone are resources whose start or promotion is in progress and is undone by a plan.
type Undone map[*model.Resource]bool

// UndoneBy finds them among the actions of a run in which those operations counted as done.
func UndoneBy(m *model.Model, b *action.Book) Undone {
	out := make(Undone)
	for _, r := range m.All {
		if st := m.State.Rsc(r); st.UnderWay && (required(b, r, "stop") || required(b, r, opposite[st.Pending])) {
			out[r] = true
		}
	}
	return out
}

// Resume makes starts and promotions that are in progress count as not done yet, after everything has been placed. So the
// plan contains them, and everything that depends on them waits for them. It does not change those that are undone.
func (m *Maker) Resume(a *place.Assignment, undone Undone) {
	for _, r := range m.M.All {
		st := m.S.Rsc(r)
		if !st.UnderWay || !st.Managed || st.Failed || len(st.Running) != 1 || st.Running[0] != st.PendingNode || a.Node(r) != st.PendingNode || undone[r] {
			continue
		}
		switch {
		case st.Pending == "start" && st.NextRole != model.Stopped:
			st.Role, st.Running, st.StartPending = model.Stopped, nil, false
		case st.Pending == "promote" && st.NextRole == model.Promoted:
			st.Role = model.Unpromoted
		}
	}
}

// enables has the action for which others wait while an operation is in progress.
var enables = map[string]string{"start": "start", "stop": "start", "promote": "promote", "demote": "promote"}

// Suspend blocks what comes after a resource that has become unmanaged while an operation of it is in progress. The plan has no action
// for which it could wait, and the result makes another plan. The orderings have to be solved, so that nothing is stopped for this.
func (m *Maker) Suspend() {
	var next []*action.Action
	for _, r := range m.M.All {
		if st := m.S.Rsc(r); st.UnderWay && !st.Managed {
			for _, a := range m.B.Of(r) {
				if a.Task == enables[st.Pending] {
					next = append(next, a)
				}
			}
		}
	}
	seen := make(map[*action.Action]bool)
	for len(next) > 0 {
		first := next[len(next)-1]
		next = next[:len(next)-1]
		for _, l := range first.After {
			if then := l.Action; !l.Disabled && !seen[then] {
				seen[then] = true
				then.Clear(action.Runnable)
				then.Because("an operation in progress")
				next = append(next, then)
			}
		}
	}
}

// AfterRestart adds to what is undone the operations in progress that come after a resource which a plan restarts. A run in which they count as done
// shows whether they really have to make way for that. Nothing is added when there are none.
func AfterRestart(m *model.Model, b *action.Book, undone Undone) Undone {
	var next []*model.Resource
	for _, r := range m.All {
		if required(b, r, "stop") && required(b, r, "start") || required(b, r, "demote") && required(b, r, "promote") {
			next = append(next, r)
		}
	}
	out, seen := maps.Clone(undone), make(map[*model.Resource]bool)
	for len(next) > 0 {
		r := next[len(next)-1]
		next = next[:len(next)-1]
		if seen[r] {
			continue
		}
		seen[r] = true
		for x := r; x != nil; x = x.Parent {
			for _, a := range b.Of(x) {
				for _, l := range a.After {
					if then := l.Action.Rsc; then != nil && l.Flags&action.FirstNeedsThen != 0 && !r.Within(then) {
						then.Walk(func(y *model.Resource) {
							if st := m.State.Rsc(y); st.UnderWay && opposite[st.Pending] != "" && y != r {
								out[y] = true
							}
							next = append(next, y)
						})
					}
				}
			}
		}
	}
	return out
}

// required reports whether an operation of a resource has to be done.
func required(b *action.Book, r *model.Resource, op string) bool {
	for _, a := range b.Of(r) {
		if a.Task == op && !a.Is(action.Optional) {
			return true
		}
	}
	return false
}

// takeDown makes a stop or demote required that is in progress, even if the resource could now stay as it is.
func (m *Maker) takeDown(r *model.Resource, current *model.Node, w *need) {
	st := m.S.Rsc(r)
	if !st.UnderWay || current != st.PendingNode {
		return
	}
	switch st.Pending {
	case "stop":
		w.stop = true
	case "demote":
		m.ask(r, "demote", current, false)
		w.promote = st.NextRole == model.Promoted
	}
}
