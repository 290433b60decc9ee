package history

import (
	"strings"

	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/sched/model"
	"github.com/holdfast-ha/holdfast/sched/opconf"
	"github.com/holdfast-ha/holdfast/sched/scalar"
)

// mended applies to a resource that failed to stop on a node where it never ran. It reports whether this failure has no
// further effect, because the resource is no longer configured or has other parameters now. In the latter case it is probed
// with the new parameters before it is started anywhere.
func (p *progress) mended(out *outcome) bool {
	if !p.x.Orphan && !p.parametersChanged(out) {
		return false
	}
	p.succeed(out, lrm.RCOK)
	if !p.x.Orphan {
		p.reader.st.Ban(p.banned(), p.node)
		p.ask(model.AskDeleteHistory, p.x, p.node)
	}
	return true
}

// expired reports whether a failure is too old to count. If none of the resource's failures count any more, it also
// requests that the fail count is cleared.
func (p *progress) expired(out *outcome) bool {
	timeout := p.st.FailureTimeout
	last := strings.HasSuffix(out.ID, "_last_failure_0")
	expired := false
	var effective scalar.Score
	if timeout > 0 && out.Changed >= 0 {
		expired = p.m.NowUnix >= out.Changed+timeout && !p.waitsForFencing(out) && !p.defersExpiry()
		var at int64
		effective, at = p.m.FailCount(p.reader.st, p.x, p.node, out.Op)
		timeout = p.st.FailureTimeout // a failure that blocks the resource never expires
		if effective != 0 && p.m.NowUnix < at+timeout+1 {
			p.conf.World.At(at + timeout + 1)
		}
	}
	why := ""
	if expired {
		switch {
		case p.m.FailCountAny(p.reader.st, p.x, p.node, out.Op) != 0 && effective == 0:
			why = "it expired"
		case effective != 0:
			expired = false
		case last && p.x.ReconnectMs > 0:
			why = "reconnect interval is set"
		}
	}
	if !expired && last && p.parametersChanged(out) {
		why = "resource parameters have changed"
	}
	if why != "" {
		p.clearFailures(why)
	}
	if expired && opconf.IsProbe(out.Task, out.IntervalMs) {
		switch out.rc {
		case lrm.RCOK, lrm.RCNotRunning, lrm.RCPromoted, lrm.RCDegraded, lrm.RCDegradedPromoted:
			return false // it shows the state of the resource, however old it is
		}
	}
	return expired
}

// waitsForFencing reports whether the monitor of a remote connection has failed, and the remote node has not been fenced
// for that yet. The recorded time is that of the first failure, and the monitor may still be failing.
func (p *progress) waitsForFencing(out *outcome) bool {
	if p.x.ReconnectMs == 0 || !p.m.Options.Fencing || out.IntervalMs == 0 || !strings.EqualFold(out.Task, "monitor") {
		return false
	}
	n := p.m.NodeNamed(p.x.ID)
	return n != nil && !p.reader.st.Node(n).WasFenced
}

func (p *progress) clearFailures(why string) {
	p.log.Notice("Clearing failure of %s on %s because %s", p.x.ID, p.node.Name, why)
	q := model.Request{Kind: model.AskClearFailures, Rsc: p.x, Node: p.node, Required: true, Reason: why,
		Verdict: p.m.Judge(p.reader.st, p.x, "clear_failcount", p.node, false, model.NeedsNothing, true)}
	if p.m.Options.Fencing && p.x.ReconnectMs > 0 {
		q.After = p.m.NodeNamed(p.x.ID)
	}
	p.m.Requests = append(p.m.Requests, q)
}

// parametersChanged reports whether a start or monitor that failed would have other parameters now.
func (p *progress) parametersChanged(out *outcome) bool {
	if out.Task != "start" && out.Task != "monitor" && !neverRan(out) {
		return false
	}
	if p.conf.NeedsHostAddress(p.x) {
		// it is not known yet where the container will run
		p.m.Deferred = append(p.m.Deferred, model.DeferredCheck{Op: out.Op, Rsc: p.x, Node: p.node, Failure: true})
		return false
	}
	p.m.Compared = append(p.m.Compared, model.DeferredCheck{Op: out.Op, Rsc: p.x, Node: p.node})
	switch p.conf.Compare(p.x, out.Op, p.node, "") {
	case opconf.Same, opconf.Unknown:
		return false
	}
	return true
}

// response returns what the configuration says about a failure of the operation. But a node is never fenced because of a
// resource that certainly left nothing running there.
func (p *progress) response(out *outcome) opconf.Response {
	if out.XML.Get("crm-debug-origin") == lrm.OriginInconclusive {
		return opconf.Response{OnFail: model.FailRecover, Role: model.Started}
	}
	r := p.conf.ResponseTo(p.x, out.Key, out.Task, p.st.Managed)
	if r.OnFail == model.FailFence && neverRan(out) {
		r.OnFail = model.FailBlock
	}
	return r
}

// neverRan reports whether the node says that a resource which it could not stop never ran there.
func neverRan(out *outcome) bool {
	return out.Task == "stop" && out.XML.Get("crm-debug-origin") == lrm.OriginNeverRan
}

// fail handles a failure that counts.
func (p *progress) fail(out *outcome) {
	p.lastFailure = out.Op
	if p.m.Options.Symmetric || out.rc != lrm.RCNotInstalled {
		p.log.Warning("Unexpected result (%s) was recorded for %s of %s on %s", out.rc, out.task, p.x.ID, p.node.Name)
		p.recordFailure(out.Op)
	}
	response := p.response(out)
	p.onFail = max(p.onFail, response.OnFail)
	st := p.st
	if out.XML.Get("crm-debug-origin") == lrm.OriginPromoted && out.rc != lrm.RCNotRunning {
		st.Role = model.Promoted
	}
	switch out.task {
	case "stop":
		p.reader.st.Ban(p.x, p.node)
	case "migrate_to":
		p.migrateToFailure(out)
	case "migrate_from":
		p.migrateFromFailure(out)
	case "promote":
		st.Role = model.Promoted
	case "demote":
		switch {
		case response.OnFail == model.FailBlock:
			st.Role, st.NextRole = model.Promoted, model.Stopped
		case out.rc == lrm.RCNotRunning:
			st.Role = model.Stopped
		default:
			// the recovery stops it, and any promotion comes after that
			st.Role = model.Unpromoted
		}
	}
	if opconf.IsProbe(out.Task, out.IntervalMs) && out.rc == lrm.RCNotInstalled {
		st.Role = model.Stopped
	} else if st.Role < model.Started {
		p.setActive()
	}
	if response.Role != model.Started && st.NextRole < response.Role {
		st.NextRole = response.Role
	}
	if response.Role == model.Stopped {
		x := p.x
		if top := x.Top(); x.Parent != nil && top.Anonymous() {
			x = top
		}
		p.reader.st.ForbidAll(p.m, x)
	}
}

// pending handles an operation that has not finished.
func (p *progress) pending(out *outcome) {
	if lrm.Reloads(out.task) {
		p.reloading(out)
	}
	if out.XML.Get("crm-debug-origin") == lrm.OriginUnderWay {
		p.underWay(out)
		return
	}
	if p.failedSince(out) {
		return
	}
	switch out.task {
	case "start":
		p.st.StartPending = true
		p.setActive()
	case "promote":
		p.st.Role = model.Promoted
	case "migrate_to":
		if p.reader.st.Node(p.node).Unclean {
			if target := p.m.NodeNamed(out.XML.Get("migrate_target")); target != nil {
				p.ask(model.AskStop, p.x, target)
			}
		}
	}
	if p.st.Pending == "" && !opconf.IsProbe(out.Task, out.IntervalMs) {
		p.st.Pending, p.st.PendingNode = out.Task, p.node
	}
}

// reloading counts a pending reload as successful. Its record has replaced that of the last recovery or change of
// role, so an older failure or probe must decide neither.
func (p *progress) reloading(out *outcome) {
	p.clearPastFailure()
	p.setActive()
	if out.rc == lrm.RCPromoted || out.XML.Get("crm-debug-origin") == lrm.OriginPromoted {
		p.st.Role = model.Promoted
	}
}

// failedSince reports whether a recurring operation is recorded as not finished, but has failed since then. Its failure is a
// record of its own.
func (p *progress) failedSince(out *outcome) bool {
	f := p.lastFailure
	return f != nil && f.Task == out.Task && f.IntervalMs == out.IntervalMs && out.Changed >= 0 && f.Changed >= out.Changed
}

// underWay handles an operation that was ordered and whose end the planner waits for. An operation that brings the resource
// up counts as successful, and one that takes it down as not begun. So the resource is never placed on two nodes.
func (p *progress) underWay(out *outcome) {
	p.st.UnderWay, p.st.Pending, p.st.PendingNode = true, out.task, p.node
	switch out.task {
	case "start":
		p.clearPastFailure()
		p.st.StartPending = true
		p.setActive()
	case "promote":
		p.clearPastFailure()
		p.st.Role = model.Promoted
	case "stop":
		if !p.needsContainerRestart() {
			p.clearPastFailure()
		}
		p.st.NoMigration = true
		p.setActive()
	case "demote":
		if p.onFail == model.FailDemote {
			p.clearPastFailure()
		}
		p.st.NoMigration = true
		p.st.Role = model.Promoted
	}
}
