package loop

import (
	"context"
	"time"
)

// Owner is what Run does besides the calls. Functions that are nil do nothing.
type Owner struct {
	// Before comes before every call and every Wake.
	Before Call
	// Deadline is when Wake is due, zero when nothing is.
	Deadline func() time.Time
	Wake     Call
	// After comes when what had piled up was executed, before Run waits again.
	After func()
}

// idle is how long Run waits when nothing is due.
const idle = time.Hour

// Run executes the calls of the queue until ctx ends. Its goroutine owns the state.
func (q *Queue) Run(ctx context.Context, o Owner) {
	defer q.End()
	// A call that posts another one into a full queue must not outlast the end.
	defer context.AfterFunc(ctx, q.End)()
	timer := time.NewTimer(o.wait())
	defer timer.Stop()
	for {
		select {
		case f := <-q.calls:
			q.execute(o, f)
			q.drain(o)
		case <-timer.C:
			o.do(o.Wake)
		case <-ctx.Done():
			return
		}
		if o.After != nil {
			o.After()
		}
		timer.Reset(o.wait())
	}
}

// drain executes what has piled up, but not what comes meanwhile, so that the deadline is kept.
func (q *Queue) drain(o Owner) {
	for range len(q.calls) {
		q.execute(o, <-q.calls)
	}
}

// execute runs a queued call, or drops it after End. Run's select does not prefer the end to a call that is ready.
func (q *Queue) execute(o Owner, f Call) {
	select {
	case <-q.ended:
	default:
		o.do(f)
	}
}

func (o *Owner) do(f Call) {
	if o.Before != nil {
		o.Before(time.Now())
	}
	if f != nil {
		f(time.Now())
	}
}

func (o *Owner) wait() time.Duration {
	if o.Deadline == nil {
		return idle
	}
	at := o.Deadline()
	if at.IsZero() {
		return idle
	}
	return max(0, min(idle, time.Until(at)))
}

// Earliest is the first of some deadlines; zero ones do not count.
func Earliest(deadlines ...time.Time) time.Time {
	var first time.Time
	for _, t := range deadlines {
		if first.IsZero() || !t.IsZero() && t.Before(first) {
			first = t
		}
	}
	return first
}
