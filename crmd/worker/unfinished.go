package worker

import (
	"cmp"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/lrm"
)

// A monitor checks whether a service works, not whether every part of it is gone. So after an operation that was
// interrupted or has failed, only a successful one shows the state of the resource.

// changesState reports whether an operation may leave a resource half started or half stopped.
func changesState(o api.Order) bool {
	return begins(o.Task) || ends(o.Task) || o.Task == "promote" || lrm.Reloads(o.Task)
}

// isChanging reports whether such an operation is in flight for a resource.
func (w *Worker) isChanging(rsc string) bool {
	for _, o := range w.running {
		if o.Rsc == rsc && changesState(o) {
			return true
		}
	}
	return false
}

// markUnfinished records an operation before it begins, and reports whether it did. The connection of a remote node is
// part of the daemon, and cannot be left half open.
func (l *run) markUnfinished(o api.Order) bool {
	if l == nil || l.over || !changesState(o) || lrm.IsConnectionAgent(o.Class, o.Provider, o.Type) {
		return false
	}
	l.Unfinished, l.Block = o.Task, nil
	return true
}

// finishOperation takes the result of the last such operation in flight.
func (l *run) finishOperation(r Result) []Output {
	switch {
	case l == nil || l.Unfinished == "":
	case r.Status == lrm.Done && r.RC == lrm.RCOK,
		l.NeverRan && (!l.mayHaveStarted || r.Order.Task == "stop" && lrm.StopDisowned(r.Order.Provider, r.RC)):
		return l.clearUnfinished()
	case !answered(r) && !l.NeverRan, begins(r.Order.Task):
		l.interrupted = true
	case r.Order.Task == "stop":
		l.interrupted = false
	}
	return nil
}

// acknowledgeFailure follows a cleanup, by which the administrator says that a failure of the agent is repaired. After
// a failed start and stop, no fence has removed the leftovers, so the first cleanup repeats the stop instead. The
// second one is for an agent whose stop always fails if nothing runs.
func (l *run) acknowledgeFailure() []Output {
	if l.interrupted {
		return nil
	}
	if l.NeverRan && l.Unfinished != "" && !l.repeatsStop {
		l.interrupted, l.repeatsStop = true, true
		return nil
	}
	return l.clearUnfinished()
}

func (l *run) clearUnfinished() []Output {
	isStored := l.Unfinished != "" && (!l.over || l.NeverRan)
	l.Unfinished, l.interrupted, l.unreported = "", false, false
	if !isStored {
		return nil
	}
	return []Output{Remember{l.Started}}
}

// distrustProbe turns a probe into a failure if its answer does not show the state of the resource. The scheduler then
// stops the resource here before it starts anywhere. It returns nil if the answer counts.
func (l *run) distrustProbe(r Result) *Result {
	if l == nil || l.over {
		return nil
	}
	mayBePromoted := (l.Unfinished == "promote" || l.Unfinished == "demote") && r.RC.Effective() == lrm.RCOK
	switch {
	// It counts as active in any case. A cleanup has acknowledged the failure, or systemd has completed the job.
	case found(r) && !mayBePromoted && (!l.unreported || l.Class == "systemd"):
		return nil
	case l.Unfinished != "":
		r.ExitReason = "an earlier " + l.Unfinished + " did not complete"
	case !l.NeverRan && cannotCheck(r) && l.like(r.Order):
		r.ExitReason = "cannot check a resource that was active here: " + cmp.Or(r.ExitReason, r.RC.String())
	default:
		return nil
	}
	rc := lrm.RCError
	if found(r) && r.RC.Effective() != lrm.RCOK || l.hidesPromotion(r) {
		rc = lrm.RCFailedPromoted
	}
	l.unreported, r.Status, r.RC, r.inconclusive = false, lrm.Done, rc, true
	return &r
}

// cannotCheck reports whether the agent is missing or has refused to check. The scheduler reads that as "not running".
func cannotCheck(r Result) bool {
	return r.Status == lrm.NotInstalled || r.RC == lrm.RCNotInstalled || r.RC == lrm.RCInvalidParam
}
