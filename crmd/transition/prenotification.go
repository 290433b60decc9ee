package transition

import (
	"slices"

	"github.com/holdfast-ha/holdfast/sched/graph"
)

// ReuseNotifications takes over the pre-notifications that an aborted transition has completed for operations that it
// has not begun. Otherwise one abort during each round of notifications would starve these operations. Only those are
// skipped that this graph begins with, with the same variables. Call it before the first Step; previous may be nil.
func (e *Engine) ReuseNotifications(previous *Engine) {
	if previous == nil || previous.abort.Priority == 0 {
		return
	}
	e.notified = make(map[Work]bool)
	isNext := func(op *synapse) bool { return op.state == waiting && !op.deferred }
	for _, s := range previous.synapses {
		if s.state == confirmed && previous.announcesOnly(s, isNext) {
			e.notified[WorkOf(s.Action)] = true
		}
	}
}

func (e *Engine) isReused(a *graph.Action) bool {
	return len(e.notified) > 0 && isPreNotification(a) && e.notified[WorkOf(a)]
}

func isPreNotification(a *graph.Action) bool {
	return a.Kind != graph.Pseudo && a.Task == graph.TaskNotify && a.Meta("notify_type") == "pre"
}

// announced reports whether a notification is about actions that come next and that have all been started already.
func (e *Engine) announced(s *synapse) bool {
	return e.announcesOnly(s, func(op *synapse) bool { return op.state == fired })
}

// announcesOnly reports whether s is the pre-notification of one or more operations, all of which match.
func (e *Engine) announcesOnly(s *synapse, matches func(*synapse) bool) bool {
	if !isPreNotification(s.Action) {
		return false
	}
	about, found := s.Action.Meta("notify_operation"), false
	seen := make(map[int]bool)
	for next := slices.Clone(e.dependents[s.Action.ID]); len(next) > 0; {
		d := next[len(next)-1]
		next = next[:len(next)-1]
		switch task := d.Action.Task; {
		case seen[d.Action.ID] || task != about && task != "notified":
		case d.Action.Kind == graph.Pseudo:
			next = append(next, e.dependents[d.Action.ID]...)
		case !matches(d):
			return false
		default:
			found = true
		}
		seen[d.Action.ID] = true
	}
	return found
}

// tooLate reports whether a notification would reach its instance only after a stop of it that is in flight.
func (e *Engine) tooLate(s *synapse) bool {
	a := s.Action
	if !isPreNotification(a) {
		return false
	}
	stops := slices.ContainsFunc(e.inFlight, func(x *synapse) bool {
		b := x.Action
		return b.Task == "stop" && b.Node == a.Node && b.Resource != nil && b.Resource.ID == a.Resource.ID
	})
	return stops && !e.begunAnew(s)
}
