package controller

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/crmd/attrs"
	"github.com/holdfast-ha/holdfast/crmd/incident"
	"github.com/holdfast-ha/holdfast/crmd/status"
	"github.com/holdfast-ha/holdfast/crmd/transition"
	"github.com/holdfast-ha/holdfast/sched/graph"
)

// event takes the result of an operation, whether the DC ordered it or not.
func (m *Machine) event(now time.Time, node string, ev api.OpEvent) {
	if m.expected(ev) {
		return
	}
	f := m.flights[ev.Key]
	key, err := lrm.ParseKey(ev.Key)
	target := key.TargetRC
	ok := ev.Cancelled || !lrm.Failed(ev.Op.Status, ev.Op.RC, target)
	if f != nil {
		delete(m.flights, ev.Key)
		if ev.Cancelled && f.task != graph.TaskCancel {
			ok = false // it was cancelled before it had a result, so the actions that depend on it must not start
		}
		if f.task == graph.TaskNotify || ev.Op.Task == "delete" {
			ok = true // a failure of these has no consequence
		}
	}
	if f != nil {
		if ev.Params != nil { // not always those of the order: what runs is sent as it was started
			f.order.Params = ev.Params
		}
		m.noteMigration(node, f, ok)
	}
	if f != nil && f.task == graph.TaskDelete {
		m.historyGone(now)
	}
	m.noteEvent(node, ev, ok)
	if failed := !ok && ev.Recorded && !isProbe(ev.Op) && !ev.Cancelled; failed || ok && f != nil {
		m.happened(incident.Ended{Key: ev.Key, Op: ev.Op.Key, Task: ev.Op.Task, Resource: ev.Rsc, Node: node, OK: !failed,
			NoAnswer: ev.Op.Status == lrm.Timeout, NotRun: ev.Op.Status == lrm.NotInstalled,
			Text: resultText(ev), Output: ev.Output, Hang: ev.Hang})
	}
	if !ok && ev.Recorded {
		m.want("Operation failed: " + ev.Op.Key)
		m.triggerResult(node, ev)
		m.countFailure(now, node, ev.Op, f != nil && f.ignoreFailure, ev.Fatal)
	}
	m.plan.changed[ev.Rsc] = true
	if f != nil && f.action != 0 && f.number == m.plan.number {
		m.notifyOwed(now, transition.Done{Action: f.action, OK: ok})
	}
	switch {
	case f != nil && f.action != 0 && f.number == m.plan.number && m.plan.engine != nil:
		if ev.Cancelled && !ok {
			m.want("Cancelled: " + ev.Op.Key)
		}
		if f.outdated {
			m.want("Result of an earlier transition: " + ev.Op.Key)
			ok = false
		}
		m.done(now, f.action, ok)
	case f != nil && f.task == graph.TaskNotify && !m.plan.busy:
		// the running plan contains the notification that is needed, if any
	case f != nil: // also for a monitor that ends only now, because the last plan assumed that it was running
		m.want("Result of an earlier transition: " + ev.Op.Key)
	case ev.Cancelled || !ev.Recorded:
		// nobody waits for this result any more
	case err == nil && key.Transition < 0:
		m.want("Unexpected result: " + ev.Op.Key)
	case err == nil && key.UUID != m.cfg.UUID:
		m.want("Result of another DC's action: " + ev.Op.Key)
	case ev.Op.IntervalMs > 0:
		m.want("Monitor result changed: " + ev.Op.Key)
	default:
		m.want("Result outside a transition: " + ev.Op.Key)
	}
}

func (m *Machine) noteEvent(node string, ev api.OpEvent, ok bool) {
	if ev.Cancelled || !ev.Recorded {
		return
	}
	text := fmt.Sprintf("%s on %s: %s", ev.Op.Key, node, resultText(ev))
	if ok || isProbe(ev.Op) {
		m.note("op-done", ev.Rsc, text)
		return
	}
	if ev.Output != "" {
		text += ", output: " + ev.Output
	}
	m.warn("op-failed", ev.Rsc, text)
}

// resultText describes a result in words.
func resultText(ev api.OpEvent) string {
	text := ev.Op.RC.String()
	if ev.Op.Status != lrm.Done {
		text = ev.Op.Status.String()
	}
	if ev.Op.ExitReason != "" {
		text += " (" + ev.Op.ExitReason + ")"
	}
	return text + fmt.Sprintf(", %d ms", ev.Op.ExecMs)
}

// isProbe reports whether an operation is a probe. A probe that finds a resource active is not a failure for the reader.
func isProbe(op lrm.Op) bool { return op.Task == "monitor" && op.IntervalMs == 0 }

var instance = regexp.MustCompile(`:[0-9]+$`)

// failName is the name of the attribute that records a failure: PREFIX-RSC#TASK_INTERVAL.
func (m *Machine) failName(prefix string, op lrm.Op) string {
	rsc, _, _, err := lrm.ParseOpKey(op.Key)
	if err != nil {
		rsc = op.Key
	}
	if !m.globallyUnique(rsc) {
		rsc = instance.ReplaceAllString(rsc, "")
	}
	return fmt.Sprintf("%s-%s#%s_%d", prefix, rsc, op.Task, op.IntervalMs)
}

// globallyUnique reports whether a name is that of an instance of a globally unique clone. Only these keep their number in
// the names of failures. The history names the instances of anonymous clones without a number, so a name with a number
// always belongs to a unique clone.
func (m *Machine) globallyUnique(rsc string) bool { return instance.MatchString(rsc) }

// countFailure raises the fail count for a failed operation and records the time. A fatal failure makes the resource leave
// the node. on-fail=ignore applies only to the first result, as in Pacemaker: a recurring operation that fails later is not
// acted on either, but it is counted.
func (m *Machine) countFailure(now time.Time, node string, op lrm.Op, ignored, fatal bool) {
	op = op.Recorded()
	count := "value++"
	forced := op.Transition.Transition < 0
	switch {
	case op.Task == "start" && m.optionBool("start-failure-is-fatal", true), op.Task == "stop", fatal:
		count = "INFINITY"
	case op.Task == "start":
	case op.IntervalMs > 0, op.Task == "promote", op.Task == "demote", forced:
	default:
		return // a probe or a migration: the scheduler needs only the result itself
	}
	update := func(name, value string) {
		m.setAttr(now, api.AttrUpdate{Op: "update", Name: name, Node: node, Value: value, Dampen: -1})
	}
	if !ignored {
		update(m.failName("fail-count", op), count)
	}
	update(m.failName("last-failure", op), strconv.FormatInt(now.Unix(), 10))
}

// setAttr changes an attribute on behalf of the cluster itself.
func (m *Machine) setAttr(now time.Time, u api.AttrUpdate) {
	out, err := m.attrs.Update(now, u, m.memberNames())
	if err != nil {
		m.warn("attribute", u.Name, err.Error())
		return
	}
	m.attrOutputs(out)
}

// attrRequest is a client's change of an attribute.
func (m *Machine) attrRequest(now time.Time, in AttrRequest) {
	names := make([]string, len(m.view.Members))
	for i, x := range m.view.Members {
		names[i] = x.Name
	}
	out, err := m.attrs.Update(now, in.Update, names)
	m.attrOutputs(out)
	m.emit(Answer{Ticket: in.Ticket, Err: err})
}

// introduce sends this node's own attributes again to new members. A member that lost this node for a while has forgotten
// them, and they would not be sent otherwise: an agent that sets the same value again causes no change.
func (m *Machine) introduce(old api.View) {
	own := m.attrs.Own()
	if len(own) == 0 {
		return
	}
	for _, x := range m.view.Members {
		if !old.Has(x.ID) && x.Name != m.cfg.Node {
			m.emit(ShareWith{x.Name, own})
		}
	}
}

// attrOutputs sends attribute changes to the other nodes. On the node that writes the status, it also puts them there.
func (m *Machine) attrOutputs(out []attrs.Output) {
	for _, o := range out {
		switch o := o.(type) {
		case attrs.Broadcast:
			m.emit(Share{o.Entries})
		case attrs.Write:
			for _, e := range o.Values {
				m.writeAttr(e)
			}
		}
	}
}

func (m *Machine) writeAttr(e attrs.Entry) {
	node := m.statusNode(e.Node)
	old := m.status
	if e.Deleted {
		m.status = status.UnsetAttr(m.status, node, e.Name)
	} else if status.Find(m.status, node) != nil {
		m.status = status.SetAttr(m.status, node, e.Set, e.Name, e.Value)
	}
	if m.status != old {
		value := e.Value
		if e.Deleted {
			value = "no longer set"
		}
		m.want(fmt.Sprintf("Transient attribute change: %s of %s is %s", e.Name, e.Node, value))
		m.triggerAttribute(e, old)
	}
}

// Attrs answers queries.
func (m *Machine) Attrs(name, node string) ([]api.AttrValue, bool) { return m.attrs.Query(name, node) }

// AttrsFor are the entries that this node repeats to a DC which enlists it. The DC has forgotten them when its crmd has
// restarted and leads again, and an agent that sets the same value again causes no change.
func (m *Machine) AttrsFor(dc string) []attrs.Entry { return m.attrs.Own(dc) }

// OwnAttrs are the attributes of this node that outlast a restart of its crmd.
func (m *Machine) OwnAttrs() []attrs.Entry { return m.attrs.Own() }

// OwnRevision changes with them.
func (m *Machine) OwnRevision() uint64 { return m.attrs.OwnRevision() }

// AllAttrs are the entries that a joining node needs.
func (m *Machine) AllAttrs() []attrs.Entry { return m.attrs.All() }

// startClearFailCount forgets the failures of an operation on a node.
func (m *Machine) startClearFailCount(now time.Time, a *graph.Action) {
	rsc, task, interval := a.Resource.ID, a.Meta("operation"), a.Meta("interval")
	ms, _ := strconv.ParseInt(interval, 10, 64)
	m.clearFailures(now, regexp.QuoteMeta(rsc), a.Node, task, ms)
	m.send(a.Node, api.Order{Kind: api.OrderClearFail, Key: m.transitionKey(a).String(), Rsc: rsc, Task: task, Interval: ms})
	m.done(now, a.ID, true)
}

// clearFailures deletes fail counts. It deletes those of one operation, or of all when task is "", and those of the
// resources that match a pattern, or of all when that is "".
func (m *Machine) clearFailures(now time.Time, names, node, task string, interval int64) {
	pattern := "^(fail-count|last-failure)-"
	if names != "" {
		pattern += "(" + names + ")"
		if task != "" {
			pattern += fmt.Sprintf("(#%s_%d)?$", regexp.QuoteMeta(task), interval)
		} else {
			pattern += "(#.+_[0-9]+)?$"
		}
	}
	nodes := []string{node}
	if node == "" {
		nodes = m.statusNodeNames()
	}
	for _, n := range nodes {
		m.setAttr(now, api.AttrUpdate{Op: "delete", Pattern: pattern, Node: n})
	}
}

// refused returns the resources that could not be started on some node.
func (m *Machine) refused() map[string]bool {
	out := make(map[string]bool)
	for n := range m.status.Tags("node_state") {
		for set := range n.Child("transient_attributes").Tags("instance_attributes") {
			for nv := range set.Tags("nvpair") {
				of, failed := strings.CutPrefix(nv.Get("name"), "fail-count-")
				if rsc, start := strings.CutSuffix(of, "#start_0"); failed && start {
					out[rsc] = true
				}
			}
		}
	}
	return out
}

func (m *Machine) statusNodeNames() []string {
	var out []string
	for n := range m.status.Tags("node_state") {
		out = append(out, n.Get("uname"))
	}
	return out
}
