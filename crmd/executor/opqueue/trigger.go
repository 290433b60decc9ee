package opqueue

import (
	"slices"
	"time"
)

// Trigger runs a recurring monitor of a resource now instead of at the end of its interval. It does nothing if the
// resource has none. That includes a resource that is stopping, because a stop cancels the recurring operations.
type Trigger struct{ Rsc string }

func (Trigger) input() {}

// IsRecurringMonitor reports whether the operation checks its resource at an interval.
func (o Op) IsRecurringMonitor() bool {
	return o.Recurring() && (o.Task == "monitor" || o.Task == "status")
}

// HasMonitor reports whether a resource has a recurring monitor that a Trigger would run.
func (q *Queue) HasMonitor(rsc string) bool { return q.findMonitor(rsc) != nil }

// findMonitor returns the recurring monitor with the shortest interval, or nil. Only one is triggered, so that a
// failure counts once. A monitor that has not begun yet is left out, so that its start-delay holds.
func (q *Queue) findMonitor(rsc string) *operation {
	r := q.rscs[rsc]
	if r == nil {
		return nil
	}
	var best *operation
	for _, o := range slices.Concat([]*operation{r.active}, r.queue, r.waiting) {
		if o == nil || !o.ran || o.cancelled || !o.op.IsRecurringMonitor() {
			continue
		}
		if best == nil || o.op.IntervalMs < best.op.IntervalMs {
			best = o
		}
	}
	return best
}

// trigger ends the monitor's interval. A monitor that is running may have checked before the event, so it runs again.
func (q *Queue) trigger(now time.Time, rsc string) {
	r, o := q.resource(rsc), q.findMonitor(rsc)
	switch {
	case o == nil:
	case o == r.active:
		o.triggered = true
	case now.Before(o.notBefore):
		o.notBefore = now
	}
}
