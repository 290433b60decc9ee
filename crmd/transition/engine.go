// Package transition carries out a transition graph. It says which actions may start now, takes their results, and knows
// when the graph is complete.
package transition

import (
	"slices"
	"strconv"
	"time"

	"github.com/holdfast-ha/holdfast/internal/deadline"
	"github.com/holdfast-ha/holdfast/sched/graph"
)

// Input is an event that the engine reacts to.
type Input interface{ input() }

// Done is the result of an action that was started. OK is false when the result is not the one that the graph expects.
type Done struct {
	Action int
	OK     bool
}

// Abort keeps actions below Priority from starting. Pseudo actions still run.
type Abort struct {
	Priority int
	Reason   string
}

// NodeLost makes the actions fail that are in flight on a lost node, because it will never report. Fencing is not affected:
// other nodes carry it out.
type NodeLost struct{ Node string }

// SetLimits changes the limits.
type SetLimits struct{ Limits Limits }

// Wake says that time has passed and nothing else happened.
type Wake struct{}

func (Done) input()      {}
func (Abort) input()     {}
func (NodeLost) input()  {}
func (SetLimits) input() {}
func (Wake) input()      {}

// Output is something that the owner of the engine has to do.
type Output interface{ output() }

// Run asks for an action to be carried out. Its result comes back as Done. Waited is how long the action was ready and only
// a limit kept it from starting.
type Run struct {
	Action *graph.Action
	Waited time.Duration
}

// Expired says that an action gave no result in time. The engine has already counted it as failed.
type Expired struct{ Action *graph.Action }

// Finished says that the graph is done. It comes once, as the last output.
type Finished struct{ Summary Summary }

func (Run) output()      {}
func (Expired) output()  {}
func (Finished) output() {}

type state uint8

const (
	waiting state = iota
	fired         // started, no result yet
	confirmed
	failed
)

type synapse struct {
	*graph.Synapse
	state    state
	missing  int  // number of inputs that have not ended
	failure  bool // an input failed, or exists only because another action failed
	outdated bool // it must not start any more
	deferred bool // because of Leave
	began    time.Time
	deadline time.Time
	held     time.Time // since when only a limit keeps it from starting; zero when that is not so
	recovers bool      // it belongs to a recovery
	index    int       // in the graph
	// destination is the node on which a stop's resource starts next, if the stop may wait for that node.
	destination string
	// lane is set while it waits there, in the order of rank and urgency.
	lane          *lane
	rank, urgency int
}

// Engine runs one graph. One goroutine owns it.
type Engine struct {
	graph      *graph.Graph
	synapses   []*synapse
	byAction   map[int]*synapse
	dependents map[int][]*synapse // by input action: the synapses that wait for it
	limits     Limits
	refused    map[string]bool // resources that could not be started before
	notified   map[Work]bool   // until the first step: see ReuseNotifications
	abort      Abort
	finished   bool

	inFlight    []*synapse // in the order of the graph
	jobs        []*synapse // those of inFlight that count against more than Batch; there may be thousands of others
	deadlines   deadline.Queue[*synapse]
	nextSlot    time.Time  // when a recovery that waits for a load limit may start
	released    []*synapse // their last input has ended since the last step
	lanes       map[laneKey]*lane
	ended       int // how many are confirmed or have failed
	hasOutdated bool
}

// New makes an engine for a graph. If the work of an action is already in flight because an earlier transition started it,
// the engine does not start it again but waits for its result.
func New(g *graph.Graph, limits Limits, inFlight []Work, now time.Time) *Engine {
	e := &Engine{graph: g, limits: limits, byAction: make(map[int]*synapse), dependents: make(map[int][]*synapse)}
	for i, gs := range g.Synapses {
		s := &synapse{index: i, Synapse: gs, missing: len(gs.Inputs)}
		e.synapses = append(e.synapses, s)
		e.byAction[gs.Action.ID] = s
		for _, in := range gs.Inputs {
			e.dependents[in.ID] = append(e.dependents[in.ID], s)
		}
	}
	e.monitorAfterMigration()
	e.adopt(inFlight, now)
	return e
}

// monitorAfterMigration has monitors wait for the migration that brings their resource. When an instance is demoted and
// migrated at once, the scheduler orders its monitor after the demotion only. The monitor would find nothing on the new node.
func (e *Engine) monitorAfterMigration() {
	type place struct{ rsc, node string }
	come := make(map[place]*synapse)
	for _, s := range e.synapses {
		if a := s.Action; a.Task == "migrate_from" && a.Resource != nil {
			come[place{a.Resource.ID, a.Node}] = s
		}
	}
	if len(come) == 0 {
		return
	}
	for _, s := range e.synapses {
		a := s.Action
		if a.Task != "monitor" || a.Resource == nil || slices.Contains([]string{"", "0"}, a.Meta("interval")) {
			continue
		}
		first := come[place{a.Resource.ID, a.Node}]
		if first == nil || slices.Contains(s.Inputs, first.Action) {
			continue
		}
		s.missing++
		e.dependents[first.Action.ID] = append(e.dependents[first.Action.ID], s)
	}
}

// Step takes an input and returns what has to be done. The first input has to be Wake.
func (e *Engine) Step(now time.Time, in Input) []Output {
	var out []Output
	switch in := in.(type) {
	case Done:
		e.done(in)
	case Abort:
		e.aborted(in)
	case NodeLost:
		e.nodeLost(in.Node)
	case SetLimits:
		e.limits = in.Limits
	}
	out = append(out, e.expire(now)...)
	out = append(out, e.dispatch(now)...)
	if !e.finished && len(e.inFlight) == 0 && !e.hasQueued() {
		e.finished = true
		out = append(out, Finished{e.Counts()})
	}
	return out
}

// Deadline is when Step has to be called with Wake; the zero time means never.
func (e *Engine) Deadline() time.Time {
	next, _ := e.deadlines.First(func(at time.Time, s *synapse) bool { return s.state == fired && s.deadline.Equal(at) })
	return deadline.Earliest(next, e.nextSlot)
}

func (e *Engine) setDeadline(s *synapse, at time.Time) {
	s.deadline = at
	e.deadlines.Add(at, s)
}

func (e *Engine) done(in Done) {
	s := e.byAction[in.Action]
	if s == nil || s.state != fired {
		return // a second result of the same action, or one that came after its deadline
	}
	if in.OK {
		e.confirm(s)
		return
	}
	e.fail(s)
	e.aborted(Abort{Priority: s.Priority + 1, Reason: "Operation failed: " + s.Action.Key})
}

func (e *Engine) confirm(s *synapse) {
	e.end(s, confirmed)
	e.release(s, s.failure)
}

// fail ends an action that did not do what it should. Instances that were notified before the action are notified after it
// as well. A fence that failed has changed nothing, so no instance is notified of it.
func (e *Engine) fail(s *synapse) {
	e.end(s, failed)
	if s.Action.Task != graph.TaskFence {
		e.release(s, true)
	}
}

func (e *Engine) release(s *synapse, failure bool) {
	for _, d := range e.dependents[s.Action.ID] {
		d.missing--
		d.failure = d.failure || failure
		if d.missing == 0 {
			e.released = append(e.released, d)
		}
	}
}

// ready reports whether everything that an action waits for has happened. After a failure, only the notifications about it
// may still become ready, and the pseudo actions that lead to them.
func (s *synapse) ready() bool {
	if s.state != waiting || s.missing > 0 || s.outdated {
		return false
	}
	return !s.failure || s.Priority >= graph.Infinity && (s.Action.Kind == graph.Pseudo || s.Action.Task == graph.TaskNotify)
}

func (e *Engine) aborted(in Abort) {
	if in.Priority > e.abort.Priority {
		e.abort = in
		e.requeue()
	}
}

func (e *Engine) nodeLost(node string) {
	for _, s := range slices.Clone(e.inFlight) {
		if s.Action.Node == node && s.Action.Task != graph.TaskFence {
			e.end(s, failed)
			e.aborted(Abort{Priority: graph.Infinity, Reason: "Node failure: " + node})
		}
	}
}

func (e *Engine) expire(now time.Time) []Output {
	if now.Before(e.Deadline()) {
		return nil
	}
	var out []Output
	for _, s := range slices.Clone(e.inFlight) {
		if !now.Before(s.deadline) {
			e.fail(s)
			e.aborted(Abort{Priority: graph.Infinity, Reason: "Action lost: " + s.Action.Key})
			out = append(out, Expired{s.Action})
		}
	}
	return out
}

// timeout is how long the engine waits for an action's result: the action's own timeout and start-delay, and the cluster
// delay for the messages in both directions.
func (e *Engine) timeout(a *graph.Action) time.Duration {
	if a.Task == graph.TaskFence {
		// fenced watches the total time itself. Topology levels and retries can make it longer than one timeout.
		return fenceAllowance*time.Duration(e.graph.StonithTimeoutMs)*time.Millisecond + e.clusterDelay()
	}
	ms, err := strconv.ParseInt(a.Meta("timeout"), 10, 64)
	if err != nil || ms <= 0 {
		return e.clusterDelay()
	}
	delay, _ := strconv.ParseInt(a.Meta("start_delay"), 10, 64)
	return time.Duration(ms+max(0, delay))*time.Millisecond + e.clusterDelay()
}

// fenceAllowance: one fencing request can go through nine topology levels at most.
const fenceAllowance = 9

func (e *Engine) clusterDelay() time.Duration {
	return time.Duration(e.graph.ClusterDelayMs) * time.Millisecond
}

// Needs reports whether something still has to be done, or has to end, on a node.
func (e *Engine) Needs(node string) bool {
	return slices.ContainsFunc(e.synapses, func(s *synapse) bool {
		return s.Action.Node == node && s.Action.Kind != graph.Pseudo && (s.state == waiting || s.state == fired)
	})
}

// Pending are the actions in flight.
func (e *Engine) Pending() []*graph.Action {
	var out []*graph.Action
	for _, s := range e.inFlight {
		out = append(out, s.Action)
	}
	return out
}
