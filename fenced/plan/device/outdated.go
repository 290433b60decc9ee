package device

import (
	"fmt"
	"time"

	"github.com/holdfast-ha/holdfast/cib/lrm"
)

// outdatedTimeout replaces the timeout of a fence whose device has got other parameters since. The old ones are
// probably wrong, and the retry with the new ones waits for this attempt.
const outdatedTimeout = 3 * time.Second

// findOutdatedDeadline returns when a job is abandoned for that reason, zero for never.
func (e *Executor) findOutdatedDeadline(j *job) time.Time {
	isFence := j.kind == orderJob || j.kind == pollJob
	if !isFence || j.answered || j.started.IsZero() || e.find(j.dev) == nil || e.checkedDevice(j) != nil {
		return time.Time{}
	}
	return j.started.Add(outdatedTimeout)
}

func (e *Executor) abandonOutdated(now time.Time, j *job) {
	if due := e.findOutdatedDeadline(j); due.IsZero() || now.Before(due) {
		return
	}
	e.finish(now, j, outdatedResult(j))
	if j.withdrawn = true; j.running() {
		e.emit(Kill{j.call})
	} else {
		j.release()
	}
}

func outdatedResult(j *job) Result {
	return Result{Status: lrm.Error, Reason: fmt.Sprintf("Device %s was reconfigured meanwhile", j.dev)}
}
