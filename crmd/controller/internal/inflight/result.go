package inflight

import (
	"fmt"
	"regexp"
	"strconv"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/attribute"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/effect"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/livestatus"
	"github.com/holdfast-ha/holdfast/crmd/incident"
	"github.com/holdfast-ha/holdfast/sched/graph"
)

// Result is the result of an operation, whether the DC has dispatched it or not.
type Result struct {
	Node  string
	Event api.OpEvent
}

// Expired is an action of the running transition that gave no result in time.
type Expired struct{ Action *graph.Action }

func (Result) input()  {}
func (Expired) input() {}

// Landed is the first output for the result of an in-flight action.
type Landed struct {
	Action *Action
	OK     bool
}

// Judged is the last output for any result. Action is nil if it was not in flight.
type Judged struct {
	Node   string
	Action *Action
	Event  api.OpEvent
	OK     bool
}

func (Landed) Effect() {}
func (Judged) Effect() {}

func (m *Machine) judge(now time.Time, in Result) {
	ev, a := in.Event, m.actions[in.Event.Key]
	if a != nil && (a.Node != in.Node || a.Task == graph.TaskFence) {
		m.out.Warnf("protocol", in.Node, "ignored a result from %s for an action on %s", in.Node, a.Node)
		return
	}
	if ev.Retry != nil {
		m.allowRetry(in.Node, ev)
		return
	}
	ok := hasSucceeded(a, ev)
	if a != nil {
		m.remove(ev.Key)
		if ev.Params != nil { // a resource migrates with the parameters of its start, not those of the order
			a.Order.Params = ev.Params
		}
		m.out.Add(Landed{a, ok})
		m.restartTimeouts(now, a)
		if a.Task == graph.TaskDelete { // its agent has changed: the new one must probe before anything starts
			m.out.Add(effect.Replan{Reason: "Resource history deleted"}, effect.Abort{})
		}
	}
	probe, counts := livestatus.IsProbe(ev.Op), ev.Recorded && !ev.Cancelled
	failed := counts && !ok && !probe // a probe that finds a resource active is no failure for the reader
	switch {
	case failed && ev.Output != "":
		m.out.Warnf("op-failed", ev.Rsc, "%s on %s: %s, output: %s", ev.Op.Key, in.Node, describe(ev), ev.Output)
	case failed:
		m.out.Warnf("op-failed", ev.Rsc, "%s on %s: %s", ev.Op.Key, in.Node, describe(ev))
	case counts:
		m.out.Notef("op-done", ev.Rsc, "%s on %s: %s", ev.Op.Key, in.Node, describe(ev))
	}
	if failed || ok && a != nil {
		m.out.Record(incident.Ended{Key: ev.Key, Op: ev.Op.Key, Task: ev.Op.Task, Resource: ev.Rsc, Node: in.Node,
			OK: !failed, NoAnswer: ev.Op.Status == lrm.Timeout, NotRun: ev.Op.Status == lrm.NotInstalled,
			Text: describe(ev), Output: ev.Output, Hang: ev.Hang})
	}
	if !ok && ev.Recorded {
		m.out.Replan("Operation failed: " + ev.Op.Key)
		if probe {
			m.out.Trigger(api.CauseProbe, in.Node,
				fmt.Sprintf("the probe of %s on %s returned: %s", ev.Rsc, in.Node, describe(ev)))
		} else {
			m.out.Trigger(api.CauseResourceFailure, in.Node,
				fmt.Sprintf("%s of %s failed on %s", ev.Op.Task, ev.Rsc, in.Node))
		}
		m.out.Add(attribute.Failed{Node: in.Node, Op: ev.Op, Fatal: ev.Fatal,
			Ignored: a != nil && a.Order.Meta["on_fail"] == "ignore"})
	}
	m.out.Add(Judged{in.Node, a, ev, ok})
}

// allowRetry clears the fail counts. The node cannot do that itself: the DC may not have counted the failure yet.
func (m *Machine) allowRetry(node string, ev api.OpEvent) {
	reason := "the missing prerequisite may be available now"
	if ev.Retry.Appeared != "" {
		reason = ev.Retry.Appeared + " has appeared"
	}
	m.out.Notef("try-again", ev.Rsc, "retrying %s on %s, where it could not run: %s", ev.Rsc, node, reason)
	m.out.Add(attribute.ClearFailures{Resources: regexp.QuoteMeta(ev.Rsc), Node: node})
}

// hasSucceeded reports whether what depends on an operation may start. a is nil if it was not in flight.
func hasSucceeded(a *Action, ev api.OpEvent) bool {
	switch {
	case a != nil && (a.Task == graph.TaskNotify || ev.Op.Task == "delete"):
		return true // a failure of these has no consequence
	case ev.Cancelled:
		return a == nil || a.Task == graph.TaskCancel
	}
	key, _ := lrm.ParseKey(ev.Key)
	return !lrm.Failed(ev.Op.Status, ev.Op.RC, key.TargetRC)
}

func describe(ev api.OpEvent) string {
	text := ev.Op.RC.String()
	if ev.Op.Status != lrm.Done {
		text = ev.Op.Status.String()
	}
	if ev.Op.ExitReason != "" {
		text += " (" + ev.Op.ExitReason + ")"
	}
	return fmt.Sprintf("%s, %d ms", text, ev.Op.ExecMs)
}

// expire records a failure for an action without a result. If the result comes later, it replaces the record.
func (m *Machine) expire(now time.Time, a *graph.Action) {
	m.out.Warnf("op-lost", a.Key, "%s on %s timed out without a result", a.Key, a.Node)
	key := m.c.TransitionKey(a)
	for k, x := range m.actions {
		if x.ID == a.ID && x.Transition == m.c.Transition {
			key, _ = lrm.ParseKey(k)
			m.remove(k) // a fence is requested again; a late confirmation still counts
		}
	}
	if a.Kind != graph.Resource || a.Resource == nil || a.Task == graph.TaskCancel || a.Task == graph.TaskDelete ||
		a.Task == graph.TaskNotify {
		return
	}
	interval, _ := strconv.ParseInt(a.Meta("interval"), 10, 64)
	op := lrm.Op{ID: a.Resource.ID + "_last_failure_0", Key: a.Key, Task: a.Task, IntervalMs: interval,
		Origin: "action_expired", FeatureSet: m.c.FeatureSet, Transition: key, Status: lrm.Timeout, RC: lrm.RCError,
		CallID: -1, Node: a.Node, ExitReason: "Controller on " + a.Node + " did not return result in time",
		LastRCChange: now.Unix(), Digest: lrm.Digest(nil)}
	m.out.Record(incident.Ended{Key: key.String(), Op: a.Key, Task: a.Task, Resource: a.Resource.ID, Node: a.Node,
		NoAnswer: true, Text: op.ExitReason})
	if n := m.c.StatusOf(a.Node); n.Resource(a.Resource.ID) != nil {
		r := n.Resource(a.Resource.ID).WithOp(op)
		if last := op; interval == 0 {
			last.ID = a.Resource.ID + "_last_0"
			r = r.WithOp(last)
		}
		n.SetResource(r)
	}
	m.out.Add(attribute.Failed{Node: a.Node, Op: op})
}
