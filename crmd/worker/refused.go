package worker

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/lrm"
)

// refusal is a resource that its agent did not start on this node, or could not probe. What is missing may appear later: an
// interface, a mount, a disk. An agent may also wait for it until its time is over.
type refusal struct {
	due    bool  // something has appeared since
	tries  int   // number of further attempts
	next   int64 // when the next attempt may be made, in seconds of a monotonic clock
	single bool  // it runs on one node at a time
	timer  retryTimer
	probe  *failedProbe // or nil
	// appeared is the latest thing that has made it due, or "".
	appeared string
}

// retryMarker is the line of stderr by which an agent says that its failed start is safe to repeat.
const retryMarker = "ocf-retryable"

// maxTimedRetry is the longest backoff of a retryTimer, in seconds.
const maxTimedRetry = 300

// retryTimer retries such a start although nothing has appeared. Its backoff does not delay the retry after an arrival.
type retryTimer struct {
	isArmed  bool
	backoff  int64
	deadline int64 // 0 until the first poll, because results carry no monotonic time
}

// arm takes the result of a failed start. Any on-fail but the default is a decision against retries.
func (t *retryTimer) arm(r Result) {
	t.deadline = 0
	isMarked := slices.Contains(strings.Split(r.Output, "\n"), retryMarker)
	t.isArmed = (isMarked || r.isHostFault()) &&
		strings.EqualFold(cmp.Or(r.Order.Meta["on_fail"], "restart"), "restart")
}

// isHostFault reports whether a failure says nothing about the resource: the agent could not be run, was killed by a
// signal, or has timed out on a hung disk or an overloaded host.
func (r Result) isHostFault() bool {
	if r.Status == lrm.Timeout {
		return r.waitedForDisk || r.Hang != nil && r.Hang.Starved != ""
	}
	return r.Status == lrm.NotInstalled || r.Status == lrm.Error
}

// poll reports whether the timer has expired.
func (t *retryTimer) poll(now int64) bool {
	if t.isArmed && t.deadline == 0 {
		t.backoff = min(max(firstRetry, 2*t.backoff), maxTimedRetry)
		t.deadline = now + t.backoff
	}
	return t.isArmed && now >= t.deadline
}

// events are what may make the answer of an operation outdated: something has come to the node, or something with the same
// agent and parameters was stopped.
type events struct{ came, ended bool }

// firstRetry and maxRetry are the shortest and the longest time, in seconds, between two attempts. The time doubles.
const firstRetry, maxRetry = 10, 900

// note records a refusal, or forgets it after a success.
func (w *Worker) note(r Result) {
	o := r.Order
	starts, fine := begins(o.Task), r.Status == lrm.Done && r.RC == lrm.RCOK
	switch {
	case o.Class == "stonith" || !starts && !isProbe(o):
	case starts && fine:
		delete(w.refusals, o.Rsc)
	case fine || isProbe(o) && isConclusive(r) || w.refusals[o.Rsc] != nil:
	default:
		_, instance := o.Meta["clone_max"]
		w.refusals[o.Rsc] = &refusal{due: w.during[o.Key].came, single: !instance}
	}
	if failed := w.refusals[o.Rsc]; failed != nil {
		if failed.trackProbe(r); starts {
			failed.timer.arm(r)
		}
	}
}

// HasRefusals reports whether any resource would be retried if something appeared.
func HasRefusals(w *Worker) bool { return len(w.refusals) > 0 }

// IsIdle reports whether no operation is in flight, and no resource waits for a retry.
func IsIdle(w *Worker) bool { return len(w.running) == 0 && !HasRefusals(w) }

// Arrived says that something has appeared on this node that was not there before.
func (w *Worker) Arrived() {
	for _, r := range w.refusals {
		r.due = true
	}
	for key, o := range w.running { // the agent may have looked before it appeared
		if begins(o.Task) || isProbe(o) {
			w.during[key] = events{came: true, ended: w.during[key].ended}
		}
	}
}

// TryAgain applies to resources that were refused before something appeared, or whose retryTimer has expired.
// It forgets their history, so that they are probed again and may be started. It returns these resources. While another
// operation runs on this node it waits, because that may be a failover. A resource that runs elsewhere is left alone:
// if this node is its favourite, an attempt would take it from the node on which it works, and may fail again.
func (w *Worker) TryAgain(nowSeconds int64, elsewhere func(rsc string) bool) []string {
	if len(w.running) > 0 {
		return nil
	}
	var out []string
	for _, rsc := range slices.Sorted(maps.Keys(w.refusals)) {
		r := w.refusals[rsc]
		_, known := w.hist.Agent(rsc) // not before it is probed after a restart of crmd
		isDue := r.timer.poll(nowSeconds) || r.due && nowSeconds >= r.next
		if !known || !isDue || w.hist.Active(rsc) && !w.neverRanHere(rsc) || r.single && elsewhere(rsc) {
			continue
		}
		if r.timer.isArmed = false; r.due {
			r.due, r.next = false, nowSeconds+int64(min(maxRetry, firstRetry<<min(r.tries, 10)))
			r.tries++
		}
		w.hist.Delete(rsc)
		w.report(rsc, &api.OpEvent{Rsc: rsc, Op: lrm.Op{Task: "delete", CallID: -1},
			Retry: &api.Retry{Appeared: r.appeared}})
		r.appeared = ""
		out = append(out, rsc)
	}
	return out
}

// PollRetries repeats the probes and retries the starts that are due. appeared is what is new on the node, or "".
func PollRetries(w *Worker, uptime time.Duration, appeared string, elsewhere func(rsc string) bool) (
	probes []Output, hasReports bool) {
	if appeared != "" {
		w.Arrived()
		for _, r := range w.refusals {
			r.appeared = appeared
		}
	}
	now := int64(uptime.Seconds())
	return RepeatProbes(w, now, elsewhere), len(w.TryAgain(now, elsewhere)) > 0
}
