package orders

import (
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/attrs"
)

// Queue decides what is sent to one member, in which order, and what follows from a failed call. It does no I/O and
// reads no clock, so the simulation runs it too. The zero value is empty.
type Queue struct {
	waiting []Parcel
	// current is the call in progress, or the one to be retried at retryAt.
	current *Call
	tries   int
	retryAt time.Time
	// resyncAt is when all attributes are sent, because some were lost; zero if none were.
	resyncAt time.Time
	// isReachable says that a call has succeeded since attributes were lost, so the resync need not wait.
	isReachable bool
}

// Parcel has either actions for one session of the member's crmd, or attributes.
type Parcel struct {
	Orders  *api.Orders
	Session string
	Context CausalContext // of the actions
	Entries []attrs.Entry
}

// Input is an event for a Queue.
type Input interface{ input() }

type (
	// Put appends parcels.
	Put struct{ Parcels []Parcel }
	// Ended is the outcome of the last Call. Refused says that the member has answered with Err.
	Ended struct {
		Err     error
		Refused bool
	}
	// Wake says that the deadline has passed.
	Wake struct{}
)

// Output is something that the owner of a Queue has to do.
type Output interface{ output() }

type (
	// Call sends a parcel, and with AllAttributes every attribute. No other Call comes before its Ended.
	Call struct {
		Parcel
		AllAttributes bool
	}
	// Gone says that a session of the member's crmd does not take its actions.
	Gone struct{ Session, Reason string }
)

func (Put) input()   {}
func (Ended) input() {}
func (Wake) input()  {}
func (Call) output() {}
func (Gone) output() {}

const (
	// attrsRetry is the pause before attributes are sent again to a node that did not take them.
	attrsRetry = 300 * time.Millisecond
	// orderTries is how often actions are sent before the node's crmd counts as gone, with orderRetry in between.
	orderTries = 3
	orderRetry = 50 * time.Millisecond
	// maxBatch is how many actions or attributes one call collects.
	maxBatch = 256
)

// Step takes an input and returns what has to be done.
func (q *Queue) Step(now time.Time, in Input) (out []Output) {
	switch in := in.(type) {
	case Put:
		q.waiting = append(q.waiting, in.Parcels...)
	case Ended:
		out = q.end(now, in)
	}
	switch {
	case q.current == nil:
		q.current, q.tries = q.next(now), 0
	case q.retryAt.IsZero() || now.Before(q.retryAt):
		return out
	}
	if q.current != nil {
		q.retryAt, q.tries, out = time.Time{}, q.tries+1, append(out, *q.current)
	}
	return out
}

// Deadline is when Step needs a Wake, zero for never.
func (q *Queue) Deadline() time.Time {
	if q.current != nil {
		return q.retryAt
	}
	return q.resyncAt
}

// Len is the number of parcels that wait.
func (q *Queue) Len() int { return len(q.waiting) }

func (q *Queue) end(now time.Time, in Ended) (out []Output) {
	switch call := q.current; {
	case call == nil:
	case in.Err == nil:
		q.isReachable = true
	case call.Orders == nil:
		q.resyncAt, q.isReachable = now.Add(attrsRetry), false
	case !in.Refused && q.tries < orderTries:
		q.retryAt = now.Add(orderRetry)
		return nil
	default:
		out = []Output{Gone{call.Session, in.Err.Error()}}
	}
	q.current = nil
	return out
}

// next takes the first parcel, together with those right behind it that are of its kind: attributes, or actions for the
// same session and generation.
func (q *Queue) next(now time.Time) *Call {
	for len(q.waiting) > 0 && q.waiting[0].Orders == nil && !q.resyncAt.IsZero() {
		q.waiting = q.waiting[1:] // the resync contains it
	}
	needsResync := !q.resyncAt.IsZero()
	if needsResync && (q.isReachable || len(q.waiting) == 0 && !now.Before(q.resyncAt)) {
		q.resyncAt = time.Time{}
		return &Call{AllAttributes: true}
	}
	if len(q.waiting) == 0 {
		return nil
	}
	// Actions do not wait for a resync, but their agents need the attributes. It follows anyway, for an older version.
	call := Call{Parcel: q.waiting[0], AllAttributes: needsResync}
	if q.waiting = q.waiting[1:]; call.Orders == nil {
		call.Entries = slices.Clip(call.Entries) // other members' queues have the same slice
		for len(q.waiting) > 0 && q.waiting[0].Orders == nil && len(call.Entries) < maxBatch {
			call.Entries, q.waiting = append(call.Entries, q.waiting[0].Entries...), q.waiting[1:]
		}
		return &call
	}
	batch := *call.Orders
	for ; len(q.waiting) > 0 && len(batch.Orders) < maxBatch; q.waiting = q.waiting[1:] {
		p := q.waiting[0]
		if p.Orders == nil || p.Session != call.Session || p.Orders.Generation != batch.Generation {
			break
		}
		batch.Orders = append(batch.Orders, p.Orders.Orders...)
		call.Context = CausalContext{p.Context.CIBVersion, append(call.Context.Attributes, p.Context.Attributes...)}
	}
	call.Orders = &batch
	return &call
}
