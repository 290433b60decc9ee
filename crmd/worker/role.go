package worker

import "github.com/holdfast-ha/holdfast/cib/lrm"

// The scheduler takes an instance whose probe has failed for unpromoted. It would stop a primary without a demotion,
// while its dependents still run. So the node remembers the role when the history is lost.

// trackRole updates Started.Promoted from a result, and reports whether that has changed.
func (l *run) trackRole(r Result) bool {
	if l == nil || l.over {
		return false
	}
	before := l.Promoted
	switch task, rc := r.Order.Task, r.RC.Effective(); {
	case task == "promote":
		l.Promoted = true
	case r.Status != lrm.Done:
	case task == "monitor" && showsRole(r):
		l.Promoted = rc == lrm.RCPromoted || rc == lrm.RCFailedPromoted
	case task == "demote" && rc == lrm.RCOK:
		l.Promoted = false
	}
	return l.Promoted != before
}

// showsRole reports whether a monitor has answered "stopped", "unpromoted" or "promoted".
func showsRole(r Result) bool { return found(r) || r.Status == lrm.Done && r.RC == lrm.RCNotRunning }

// hidesPromotion reports whether a result is a failed probe of an instance that may be promoted.
func (l *run) hidesPromotion(r Result) bool {
	mayBePromoted := l != nil && !l.over && (l.Promoted || l.Unfinished == "promote")
	return mayBePromoted && r.Order.Meta["promoted_max"] != "" && isProbe(r.Order) && !showsRole(r)
}
