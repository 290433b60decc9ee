package opqueue

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/internal/deadline"
)

// Input is an event: Submit, Cancel, Unregister, Finished, Hold, Release, Freeze, Trigger or Wake.
type Input interface{ input() }

type (
	// Submit requests an operation. The answer is Accepted or Refused.
	Submit struct{ Op Op }
	// Cancel ends a recurring operation. The answer is Accepted or Refused.
	Cancel struct {
		Rsc, Task  string
		IntervalMs int64
	}
	// Unregister cancels all operations of a resource. An operation that runs only once and has begun is finished.
	Unregister struct{ Rsc string }
	// Finished reports the end of a run.
	Finished struct {
		Run     int
		Outcome Outcome
		// Stuck, if not empty, says why processes of the run are still there. The resource is then held.
		Stuck string
	}
	// Hold keeps the operations of a resource from starting, because something of an earlier one is still running.
	Hold struct{ Rsc, Reason string }
	// Release ends a hold.
	Release struct{ Rsc string }
	// Freeze keeps the operations of all resources from starting, or allows them again. It is used while this node does not
	// know what the other nodes have decided meanwhile.
	Freeze struct{ On bool }
	// Wake says that the deadline may have come.
	Wake struct{}
)

// Output is something that has to be done: Accepted, Refused, Begin, Kill or Report.
type Output interface{ output() }

type (
	// Accepted answers a request.
	Accepted struct{ CallID int }
	// Refused answers a request that cannot be fulfilled.
	Refused struct{ Reason string }
	// Begin asks for an operation to be run. Finished and Kill name the run by the number Run.
	Begin struct {
		Run int
		Op  Op
	}
	// Kill asks for a run to be ended. Its Finished still follows.
	Kill struct{ Run int }
	// Report delivers a result.
	Report struct{ Result Result }
)

func (Submit) input()     {}
func (Cancel) input()     {}
func (Unregister) input() {}
func (Finished) input()   {}
func (Hold) input()       {}
func (Release) input()    {}
func (Freeze) input()     {}
func (Wake) input()       {}

func (Accepted) output() {}
func (Refused) output()  {}
func (Begin) output()    {}
func (Kill) output()     {}
func (Report) output()   {}

// Limit bounds the operations that are queued, running or recurring. A node with 2000 resources has about 4000. If there
// are more than the limit, the results are not being taken.
const Limit = 20000

// Queue contains the operations of all resources of the node.
type Queue struct {
	rscs    map[string]*resource // by name
	running map[int]*resource    // by the number of the active run
	timers  deadline.Queue[*resource]
	changed []*resource // by the input of the present step
	calls   int         // the last call id; the first one is 1
	runs    int
	held    int // number of operations in all resources
	frozen  bool
	outputs []Output
}

// resource contains each of its operations in exactly one of queue, active and waiting.
type resource struct {
	name    string
	queue   []*operation // in the order of the requests
	active  *operation
	waiting []*operation // recurring, between two runs
	hold    string       // why no operation may start
	// heldSince is when the hold began. From then on, the timeout of waiting operations counts.
	heldSince time.Time
	wakeAt    time.Time // its entry in Queue.timers, zero for none
}

type operation struct {
	op        Op
	callID    int
	run       int
	asked     time.Time // when it was requested, or when its interval ended
	notBefore time.Time // start-delay or end of the interval
	began     time.Time
	ended     time.Time
	reported  bool // a result was reported for callID
	ran       bool
	last      Outcome
	changedAt int64
	// reason is the exit reason that was reported last, at reportedAt.
	reason     string
	reportedAt time.Time
	cancelled  bool // the result of its present run does not count
	killed     bool
	deleted    bool // its resource was unregistered while it ran
	again      bool // run it again at once, because the present run has outdated parameters
	triggered  bool // skip the next interval, because an event came during the present run
}

// Step takes one input and returns what has to be done, in order.
func (q *Queue) Step(now time.Time, in Input) []Output {
	q.outputs = nil
	switch in := in.(type) {
	case Submit:
		q.submit(now, in.Op)
	case Cancel:
		q.cancel(now, in)
	case Unregister:
		q.unregister(now, in.Rsc)
	case Finished:
		q.finished(now, in)
	case Hold:
		r := q.resource(in.Rsc)
		r.hold, r.heldSince = in.Reason, now
	case Release:
		q.resource(in.Rsc).hold = ""
	case Freeze:
		q.frozen = in.On
	case Trigger:
		q.trigger(now, in.Rsc)
	case Wake:
	}
	q.advance(now)
	return q.outputs
}

// Pending lists every operation by resource and call id.
func (q *Queue) Pending() []Pending {
	var all []Pending
	add := func(o *operation, s State, since time.Time) {
		all = append(all, Pending{Op: o.op, CallID: o.callID, State: s, Since: since.Unix()})
	}
	for _, name := range slices.Sorted(maps.Keys(q.rscs)) {
		r, at := q.rscs[name], len(all)
		if r.active != nil {
			add(r.active, Running, r.active.began)
		}
		for _, o := range r.queue {
			add(o, Queued, o.asked)
		}
		for _, o := range r.waiting {
			add(o, Waiting, o.ended)
		}
		slices.SortFunc(all[at:], func(a, b Pending) int { return a.CallID - b.CallID })
	}
	return all
}

// resource returns a resource for a change, so the present step advances it.
func (q *Queue) resource(name string) *resource {
	if q.rscs == nil {
		q.rscs, q.running = make(map[string]*resource), make(map[int]*resource)
	}
	r := q.rscs[name]
	if r == nil {
		r = &resource{name: name}
		q.rscs[name] = r
	}
	q.changed = append(q.changed, r)
	return r
}

func (q *Queue) emit(o Output) { q.outputs = append(q.outputs, o) }

// advance starts what may start now, and forgets resources that have no operations left.
func (q *Queue) advance(now time.Time) {
	for _, r := range q.takeDue(now) {
		q.wake(now, r)
		for r.active == nil && len(r.queue) > 0 && q.next(now, r) {
		}
		q.setTimer(r, r.findDeadline())
		if r.active == nil && r.hold == "" && len(r.queue) == 0 && len(r.waiting) == 0 {
			delete(q.rscs, r.name)
		}
	}
}

// wake queues the recurring operations whose interval is over.
func (q *Queue) wake(now time.Time, r *resource) {
	r.waiting = slices.DeleteFunc(r.waiting, func(o *operation) bool {
		if now.Before(o.notBefore) {
			return false
		}
		o.asked = o.notBefore
		r.queue = append(r.queue, o)
		return true
	})
}

// next begins the operation at the head of the queue if it may run. It reports whether the queue has changed.
func (q *Queue) next(now time.Time, r *resource) bool {
	o := r.queue[0]
	if q.frozen {
		return false
	}
	if r.hold != "" {
		if now.Before(r.expires(o)) {
			return false
		}
		r.queue = r.queue[1:]
		o.began = now
		q.conclude(now, r, o, Outcome{Status: lrm.Timeout, RC: lrm.RCError,
			ExitReason: fmt.Sprintf("%s of %s timed out in the queue: %s", o.op.Task, r.name, r.hold)})
		return true
	}
	if now.Before(o.notBefore) {
		return false
	}
	r.queue = r.queue[1:]
	r.active = o
	q.runs++
	q.running[q.runs] = r
	o.run, o.began, o.ran = q.runs, now, true
	q.emit(Begin{Run: o.run, Op: o.op})
	return true
}

// expires is when the hold has lasted as long as an operation may run. The waits of a recovery's operations overlap, or
// the fence would come only after the sum of their timeouts.
func (r *resource) expires(o *operation) time.Time {
	return r.heldSince.Add(time.Duration(o.op.TimeoutMs) * time.Millisecond)
}
