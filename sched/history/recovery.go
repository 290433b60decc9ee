package history

import (
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/sched/model"
	"github.com/holdfast-ha/holdfast/sched/opconf"
)

// defersExpiry reports whether nothing in this history may expire yet, because a failure has passed its failure-timeout
// without a recovery. Older records would decide the state, and show the target of a failed migration as stopped.
func (p *progress) defersExpiry() bool {
	isOverdue := slices.ContainsFunc(p.sorted, func(o *model.Op) bool {
		return p.m.NowUnix >= o.Changed+p.st.FailureTimeout && p.needsRecovery(o) && !p.isRecovered(o)
	})
	p.m.HasOverdueRecovery = p.m.HasOverdueRecovery || isOverdue
	return isOverdue && p.input.KeepUnrecovered
}

// retryExpiredStop keeps a resource active and failed after the failure of its stop has expired. The expiry ends the
// block or the need for a fence, but only another stop shows that the resource is stopped.
func (p *progress) retryExpiredStop(out *outcome) {
	if out.Task != "stop" || neverRan(out) || p.x.Connection || p.isRecovered(out.Op) {
		return
	}
	if onFail := p.response(out).OnFail; onFail == model.FailIgnore || onFail == model.FailRestartContainer {
		return // the stop counts as successful
	}
	if p.m.HasOverdueRecovery = true; p.input.KeepUnrecovered {
		p.setActive()
		p.onFail = max(p.onFail, model.FailRecover)
	}
}

// needsRecovery reports whether the cluster answers a result with a stop or a demotion. For a failed stop and a lost
// connection, the expiry is the retry.
func (p *progress) needsRecovery(o *model.Op) bool {
	if !hasFailed(o) || maskable(o) || o.Task == "stop" || p.x.Connection || !p.st.Managed {
		return false
	}
	onFail := p.response(&outcome{Op: o}).OnFail
	return onFail != model.FailIgnore && onFail != model.FailBlock
}

// isRecovered reports whether the same operation has succeeded since, or another has changed the resource's state or
// confirmed that it is stopped.
func (p *progress) isRecovered(failure *model.Op) bool {
	return slices.ContainsFunc(p.sorted[slices.Index(p.sorted, failure)+1:], func(o *model.Op) bool {
		if o.Key == failure.Key {
			return !hasFailed(o) && (o.Status != int(lrm.Pending) || o.IntervalMs == 0)
		}
		return o.Task != "monitor" && o.IntervalMs == 0 || o.RC == int(lrm.RCNotRunning) && !hasFailed(o)
	})
}

// needsContainerRestart reports whether the last failure still requires a restart of the resource's container, of which
// its own stop is only the first step. The stop that ends a live migration is no such step.
func (p *progress) needsContainerRestart() bool {
	at := slices.Index(p.sorted, p.lastFailure)
	return p.onFail == model.FailRestartContainer && at >= 0 &&
		!slices.ContainsFunc(p.sorted[at:], func(o *model.Op) bool { return strings.HasPrefix(o.Task, "migrate_") })
}

// hasFailed does not count a probe whose answer is only unexpected.
func hasFailed(o *model.Op) bool {
	status, rc := lrm.Status(o.Status), lrm.RC(o.RC).Effective()
	isConclusive := opconf.IsProbe(o.Task, o.IntervalMs) && status == lrm.Done &&
		(rc == lrm.RCOK || rc == lrm.RCPromoted || rc == lrm.RCNotRunning)
	return !isConclusive && lrm.Failed(status, rc, lrm.RC(o.TargetRC))
}
