package opqueue

import (
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/internal/deadline"
)

// Deadline is when Wake has to be called next; the zero time means never.
func (q *Queue) Deadline() time.Time {
	if q.frozen {
		return time.Time{}
	}
	at, _ := q.findNextTimer()
	return at
}

func (q *Queue) findNextTimer() (time.Time, *resource) {
	return q.timers.First(func(time.Time, *resource) bool { return true })
}

// takeDue returns the resources that this step's input has changed or whose timer has expired, sorted by name. A step
// costs nothing for the others, however many monitors they have.
func (q *Queue) takeDue(now time.Time) []*resource {
	due := q.changed
	q.changed = nil
	for at, r := q.findNextTimer(); r != nil && !now.Before(at); at, r = q.findNextTimer() {
		q.setTimer(r, time.Time{})
		due = append(due, r)
	}
	slices.SortFunc(due, func(a, b *resource) int { return strings.Compare(a.name, b.name) })
	return slices.Compact(due)
}

// setTimer replaces the timer of a resource. The zero time stops it.
func (q *Queue) setTimer(r *resource, at time.Time) {
	q.timers.Remove(r.wakeAt, func(x *resource) bool { return x == r })
	if r.wakeAt = at; !at.IsZero() {
		q.timers.Add(at, r)
	}
}

// findDeadline returns when an interval, a start-delay or the timeout of a held operation ends next.
func (r *resource) findDeadline() (first time.Time) {
	switch {
	case len(r.queue) == 0 || r.active != nil:
	case r.hold != "":
		first = r.expires(r.queue[0])
	default:
		first = r.queue[0].notBefore
	}
	for _, o := range r.waiting {
		first = deadline.Earliest(first, o.notBefore)
	}
	return first
}
