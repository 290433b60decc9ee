package controller

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/crmd/incident"
	"github.com/holdfast-ha/holdfast/crmd/status"
	"github.com/holdfast-ha/holdfast/crmd/transition"
	"github.com/holdfast-ha/holdfast/sched/graph"
)

// flight is an action that was ordered and whose result has not been reported.
type flight struct {
	node, task    string
	work          transition.Work
	action        int  // its number in the running transition; 0 when it belongs to none
	number        int  // of the transition it belongs to
	ignoreFailure bool // on-fail=ignore
	order         api.Order
	serial        int // flights are in the order of these numbers
	// since is when the wait for the result has begun. It is zero when that is to be with the next plan.
	since time.Time
	// outdated is set when the running transition wants the same operation with other parameters. It then waits for the end
	// of this one, and a new plan orders it again.
	outdated bool
	// next is the order by which the new node takes over what this one sends away.
	next api.Order
}

// start carries out one action of the graph. waited is how long a limit has kept it from starting.
func (m *Machine) start(now time.Time, a *graph.Action, waited time.Duration) {
	switch {
	case a.Task == graph.TaskFence:
		m.startFence(now, a)
	case a.Task == graph.TaskShutdown:
		m.startShutdown(now, a)
	case a.Task == graph.TaskClearFailCount:
		m.startClearFailCount(now, a)
	case a.Task == graph.TaskDeleteHistory:
		m.status = status.SetResource(m.status, m.statusNode(a.Node), a.Resource.ID, nil)
		m.send(a.Node, api.Order{Kind: api.OrderDelete, Rsc: a.Resource.ID})
		m.historyGone(now)
		m.done(now, a.ID, true)
	case a.Kind == graph.Cluster || a.Resource == nil:
		m.done(now, a.ID, true) // probe_again, maintenance_nodes: no node has to do anything
	case a.Task == "migrate_to" && m.members[a.Meta("migrate_target")] != nil:
		m.announce(a, waited)
	default:
		m.startOperation(a, waited)
	}
	if f := m.flights[m.transitionKey(a).String()]; f != nil {
		f.since = now
	}
}

// done tells the engine the result of an action.
func (m *Machine) done(now time.Time, action int, ok bool) {
	if m.plan.engine != nil {
		m.perform(now, m.plan.engine.Step(now, transition.Done{Action: action, OK: ok}))
	}
}

// transitionKey connects a result with an action of the running transition.
func (m *Machine) transitionKey(a *graph.Action) lrm.Key {
	rc, _ := strconv.Atoi(a.Meta("op_target_rc"))
	return lrm.Key{Action: a.ID, Transition: m.plan.number, TargetRC: lrm.RC(rc), UUID: m.cfg.UUID}
}

func (m *Machine) startOperation(a *graph.Action, waited time.Duration) {
	o := m.orderOf(a, waited)
	node := a.Node
	if a.Router != "" {
		node = a.Router
	}
	f := &flight{node: node, task: a.Task, work: transition.WorkOf(a), action: a.ID, number: m.plan.number, order: o}
	if next := m.arrivalOf(a); next != nil {
		f.next = m.orderOf(next, 0)
	}
	m.launch(f)
	text := fmt.Sprintf("%s on %s", a.Key, node)
	if waited > 0 {
		text += fmt.Sprintf(", after it waited %d ms for the throttle", waited.Milliseconds())
	}
	m.note("op-start", a.Resource.ID, text)
	m.happened(incident.Began{Key: o.Key, Task: a.Task, Resource: o.Rsc, Node: node, Waited: waited, Changes: o.Task != "monitor" && o.Task != graph.TaskNotify && o.Kind == api.OrderOp})
	m.send(node, f.order)
}

// orderOf is the order for an action of the running transition.
func (m *Machine) orderOf(a *graph.Action, waited time.Duration) api.Order {
	o := api.Order{Kind: api.OrderOp, Key: m.transitionKey(a).String(), Rsc: a.Resource.ID, Class: a.Resource.Class, Provider: a.Resource.Provider,
		Type: a.Resource.Type, Task: a.Task, FeatureSet: m.cfg.FeatureSet, ShutdownLock: a.ShutdownLock,
		Waited: waited.Milliseconds(), Params: make(map[string]string), Meta: make(map[string]string)}
	for _, at := range slices.Concat(a.Attrs, a.Params) {
		if meta, ok := strings.CutPrefix(at.Name, "CRM_meta_"); ok {
			o.Meta[meta] = at.Value
		} else {
			o.Params[at.Name] = at.Value
		}
	}
	o.Interval, _ = strconv.ParseInt(o.Meta["interval"], 10, 64)
	o.Timeout, _ = strconv.ParseInt(o.Meta["timeout"], 10, 64)
	o.Delay, _ = strconv.ParseInt(o.Meta["start_delay"], 10, 64)
	o.Ends = a.Ends
	switch a.Task {
	case graph.TaskCancel:
		o.Kind, o.Task = api.OrderCancel, o.Meta["operation"]
	case graph.TaskDelete:
		o.Kind = api.OrderDelete
	}
	return o
}

// launch records what is going to be in flight.
func (m *Machine) launch(f *flight) {
	f.order = m.asMigrated(f.node, f.order)
	f.ignoreFailure = f.order.Meta["on_fail"] == "ignore"
	if f.task != "monitor" {
		delete(m.arriving, f.order.Rsc)
	}
	if m.unheard[f.order.Rsc] == f.node {
		delete(m.unheard, f.order.Rsc)
	}
	m.ordered++
	f.serial = m.ordered
	m.flights[f.order.Key] = f
	if m.members[f.node] != nil {
		m.expect(f)
	}
}

// send gives an order to a node. If the connection with the node's crmd is broken, the order is sent when the same session
// is back. A node that has not been enlisted yet would refuse the order. Once it is enlisted, the action that waits for the
// result is told so.
func (m *Machine) send(node string, o api.Order) {
	x := m.members[node]
	if x == nil || !x.seen {
		return // if the node is lost, the next view says so
	}
	m.emit(Send{Node: node, Session: x.session, Generation: m.role.gen, Order: o, Earlier: m.unanswered(node, o)})
}

// unanswered are the orders in flight that a node has to carry out before another one. If a stop overtook a start, the resource would be
// started elsewhere, and here as well.
func (m *Machine) unanswered(node string, o api.Order) (out []api.Order) {
	if o.Rsc == "" {
		return nil
	}
	for _, f := range m.flightsOf(node, o.Rsc) {
		if f.order.Key == o.Key {
			break
		}
		out = append(out, f.repeated())
	}
	return out
}

// repeated is what a node gets for an order that may have been lost. A start or a promotion is withdrawn, because it may be wrong by now.
func (f *flight) repeated() api.Order {
	if o := f.order; o.Kind == api.OrderOp && (o.Task == "start" || o.Task == "promote") {
		return api.Order{Kind: api.OrderWithdraw, Key: o.Key, Rsc: o.Rsc, Task: o.Task}
	}
	return f.order
}

// obeys reports whether a node takes orders. Of any other it is not known whether it runs what the status says.
func (m *Machine) obeys(node string) bool {
	x := m.members[node]
	return x != nil && x.state == ready
}

// shutsDown reports whether the last plan has a node leave.
func (m *Machine) shutsDown(node string) bool {
	g := m.plan.graph
	return g != nil && slices.ContainsFunc(g.Synapses, func(s *graph.Synapse) bool { return s.Action.Task == graph.TaskShutdown && s.Action.Node == node })
}

// startShutdown lets a node leave. From now on its absence is expected.
func (m *Machine) startShutdown(now time.Time, a *graph.Action) {
	if !m.obeys(a.Node) {
		m.done(now, a.ID, false)
		return
	}
	node := m.statusNode(a.Node)
	m.status = status.SetState(m.status, node, status.State{Expected: "down", Join: "down", Origin: "shutdown"})
	m.note("shutdown", a.Node, a.Node+" has stopped its resources and is leaving")
	m.send(a.Node, api.Order{Kind: api.OrderShutdown, Key: m.transitionKey(a).String()})
	m.done(now, a.ID, true)
}

// inFlight lists the work that a new transition must not start again. A fence does not count if the incarnation that it was
// for has ended since: its proof says nothing about what the node runs now.
func (m *Machine) inFlight() []transition.Work {
	var out []transition.Work
	for _, key := range slices.Sorted(maps.Keys(m.flights)) {
		f := m.flights[key]
		if s := m.fencing.shotOf(key); s != nil && m.overtaken(s) {
			delete(m.flights, key)
			continue
		}
		f.action = 0
		out = append(out, f.work)
	}
	return out
}

// adopt makes the results of actions that earlier transitions ordered count for the running one.
func (m *Machine) adopt(now time.Time, actions []*graph.Action) {
	for _, a := range actions {
		work := transition.WorkOf(a)
		for _, f := range m.flights {
			if f.work == work {
				f.action, f.number = a.ID, m.plan.number
				f.outdated = f.order.Meta["migrate_target"] != a.Meta("migrate_target")
				if f.since.IsZero() {
					f.since = now
				}
				m.plan.engine.Ordered(a.ID, f.since)
			}
		}
	}
}

// adoptRunning takes over the operations that a node is carrying out for an earlier DC, in the order in which that DC has
// ordered them: the last one for a resource says what becomes of it.
func (m *Machine) adoptRunning(node string, running []api.Order) {
	transitionOf := func(o api.Order) int { key, _ := lrm.ParseKey(o.Key); return key.Transition }
	running = slices.Clone(running)
	slices.SortStableFunc(running, func(a, b api.Order) int { return cmp.Compare(transitionOf(a), transitionOf(b)) })
	for _, o := range running {
		if m.flights[o.Key] == nil {
			m.ordered++
			m.flights[o.Key] = &flight{node: node, task: o.Task, work: transition.ResourceWork(node, o.Rsc, o.Task, o.Meta),
				ignoreFailure: o.Meta["on_fail"] == "ignore", order: o, next: arrivalAfter(o), serial: m.ordered}
		}
	}
}

// sendAgain repeats orders after the connection with a node broke, if the node does not mention them: they may not have
// arrived. The node recognises an order that did arrive by its key.
func (m *Machine) sendAgain(node string, running []api.Order) {
	for _, f := range m.flightsOf(node, "") {
		if !slices.ContainsFunc(running, func(o api.Order) bool { return o.Key == f.order.Key }) {
			f.since = time.Time{}
			m.send(node, f.repeated())
		}
	}
}

// nodeLost ends what is in flight on a lost node. Fencing of the node goes on, because other nodes carry it out.
func (m *Machine) nodeLost(now time.Time, node string) {
	for key, f := range m.flights {
		if f.node == node && f.task != graph.TaskFence {
			delete(m.flights, key)
		}
	}
	if m.plan.engine != nil {
		m.perform(now, m.plan.engine.Step(now, transition.NodeLost{Node: node}))
	}
}

// expired records that an action gave no result in time, so that the scheduler sees a failure.
func (m *Machine) expired(now time.Time, a *graph.Action) {
	m.warn("op-lost", a.Key, fmt.Sprintf("%s on %s timed out without a result", a.Key, a.Node))
	key := m.transitionKey(a)
	for k, f := range m.flights {
		if f.action == a.ID && f.number == m.plan.number {
			key, _ = lrm.ParseKey(k)
			delete(m.flights, k) // the fence is requested again; a late proof still counts
		}
	}
	if a.Kind != graph.Resource || a.Resource == nil || a.Task == graph.TaskCancel || a.Task == graph.TaskDelete || a.Task == graph.TaskNotify {
		return
	}
	interval, _ := strconv.ParseInt(a.Meta("interval"), 10, 64)
	op := lrm.Op{ID: a.Resource.ID + "_last_failure_0", Key: a.Key, Task: a.Task, IntervalMs: interval, Origin: "action_expired",
		FeatureSet: m.cfg.FeatureSet, Transition: key, Status: lrm.Timeout, RC: lrm.RCError, CallID: -1, Node: a.Node,
		ExitReason: "Controller on " + a.Node + " did not return result in time", LastRCChange: now.Unix(), Digest: lrm.Digest(nil)}
	m.happened(incident.Ended{Key: key.String(), Op: a.Key, Task: a.Task, Resource: a.Resource.ID, Node: a.Node, NoAnswer: true, Text: op.ExitReason})
	m.recordLost(a, op)
	m.countFailure(now, a.Node, op, false, false)
}

// recordLost writes a result for an action that gave none. If the real result comes later, it replaces this one.
func (m *Machine) recordLost(a *graph.Action, op lrm.Op) {
	node := m.statusNode(a.Node)
	x := status.Resource(m.status, node, a.Resource.ID)
	if x == nil {
		return
	}
	x = x.WithChild(x.Find("lrm_rsc_op", op.ID), op.XML())
	if op.IntervalMs == 0 {
		op.ID = a.Resource.ID + "_last_0"
		x = x.WithChild(x.Find("lrm_rsc_op", op.ID), op.XML())
	}
	m.status = status.SetResource(m.status, node, a.Resource.ID, x)
}
