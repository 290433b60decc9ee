package history

import (
	"slices"

	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/sched/model"
	"github.com/holdfast-ha/holdfast/sched/opconf"
)

// outlivesTimeout reports whether a failure still counts after its failure-timeout. Pacemaker ignores it even if it
// was never recovered, and older records then decide the state: after a failed migration, the target counts as stopped.
func (p *progress) outlivesTimeout(out *outcome) bool {
	if !p.needsRecovery(out) || p.isRecovered(out.Op) {
		return false
	}
	p.m.HasOverdueRecovery = true
	return p.input.KeepUnrecovered
}

// needsRecovery reports whether the cluster answers a result with a stop or a demotion. For a failed stop and a lost
// connection, the expiry is the retry.
func (p *progress) needsRecovery(out *outcome) bool {
	if !hasFailed(out.Op) || maskable(out.Op) || out.Task == "stop" || p.x.Connection || !p.st.Managed {
		return false
	}
	onFail := p.response(out).OnFail
	return onFail != model.FailIgnore && onFail != model.FailBlock
}

// isRecovered reports whether a later operation has changed the resource's state, or the same one has succeeded.
func (p *progress) isRecovered(failure *model.Op) bool {
	return slices.ContainsFunc(p.sorted[slices.Index(p.sorted, failure)+1:], func(o *model.Op) bool {
		if o.Key == failure.Key {
			return !hasFailed(o) && (o.Status != int(lrm.Pending) || o.IntervalMs == 0)
		}
		return o.Task != "monitor" && o.IntervalMs == 0
	})
}

// hasFailed does not count a probe whose answer is only unexpected.
func hasFailed(o *model.Op) bool {
	status, rc := lrm.Status(o.Status), lrm.RC(o.RC).Effective()
	isConclusive := opconf.IsProbe(o.Task, o.IntervalMs) && status == lrm.Done &&
		(rc == lrm.RCOK || rc == lrm.RCPromoted || rc == lrm.RCNotRunning)
	return !isConclusive && lrm.Failed(status, rc, lrm.RC(o.TargetRC))
}
