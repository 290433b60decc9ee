// Package plan is the DC's cycle: something changes, the scheduler runs, and its graph is carried out as a transition.
package plan

import (
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/cluster"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/effect"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/election"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/fence"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/inflight"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/joblimit"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/join"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/migration"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/ophistory"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/remote"
	"github.com/holdfast-ha/holdfast/crmd/transition"
	"github.com/holdfast-ha/holdfast/internal/deadline"
	"github.com/holdfast-ha/holdfast/sched/graph"
)

// Parts are the other parts of the controller that the machine reads.
type Parts struct {
	Cluster    *cluster.State
	Role       *election.Machine
	Members    *join.Machine
	Flights    *inflight.Machine
	Migrations *migration.Machine
	Histories  *ophistory.Machine
	Fences     *fence.Machine
	Limits     *joblimit.Policy
	Remotes    *remote.Machine
}

// request is the need for a new plan.
type request struct {
	reason string // "" if none is needed
	urgent bool
	// awaitsMembers is set while it waits for nodes to join, until awaitUntil at most.
	awaitsMembers bool
	awaitUntil    time.Time
}

// run is the last run of the scheduler.
type run struct {
	number  int
	busy    bool
	reason  string
	stale   int             // how many results in a row were outdated when they came
	changed map[string]bool // the resources with a result since it began
	// progressed says that one of them was not from an operation that plans may repeat: a recurring monitor, or the
	// stop of a connection whose source was lost in a move.
	progressed bool
}

// Machine is the cycle's state.
type Machine struct {
	parts Parts
	// abortWait is how long an aborted transition waits for its in-flight actions.
	abortWait time.Duration
	out       effect.List

	wanted   request
	run      run
	current  current
	recheck  time.Time // when to plan although nothing has happened
	followUp followUp
	// lastEngine is that of the last transition, also after its end.
	lastEngine *transition.Engine
	// noLiveMigration is set for the plan after a dependency cycle, of which live migrations are the usual cause.
	noLiveMigration bool
	lastSize        int // the number of actions in the last transition that has ended
	recovery        recovery
	causes          causes
}

// New returns an idle machine.
func New(parts Parts, abortWait time.Duration) *Machine {
	return &Machine{parts: parts, abortWait: abortWait, run: run{changed: make(map[string]bool)}}
}

// Step takes an input and returns what follows from it.
func (m *Machine) Step(now time.Time, in Input) []effect.Output {
	switch in := in.(type) {
	case Reset:
		number := m.run.number
		*m = *New(m.parts, m.abortWait)
		m.run.number = number
	case Replan:
		m.replan(in.Reason)
		m.wanted.urgent = m.wanted.urgent || in.Urgent && m.parts.Role.Leads()
	case Trigger:
		if m.parts.Role.Leads() {
			m.causes.add(in)
		}
	case Advance:
		m.endDeferrals()
		m.advance(now)
	case Wake:
		m.expireTimers(now)
	case Settled:
		if m.wanted.awaitsMembers, m.wanted.awaitUntil = !in.OK, in.Until; in.OK {
			m.schedule(now)
		}
	case Scheduled:
		m.accept(now, in)
	case Load:
		m.load(now, in.Scheduled)
	case Filter:
		m.applyFilters()
		m.restoreTimeouts()
	case Start:
		m.stepEngine(now, transition.Wake{})
	case Done:
		m.stepEngine(now, transition.Done(in))
	case Result:
		m.takeResult(now, in)
	case Prolonged:
		m.prolongTimeouts()
	case NodeLost:
		m.stepEngine(now, transition.NodeLost(in))
	case NodeLeft:
		if e := m.current.engine; e != nil && !e.Needs(in.Node) {
			m.current.replanAfter = "Node left: " + in.Node
		} else {
			m.replan("Node left: " + in.Node)
		}
	case Fenced:
		if m.run.busy { // its plan would fence the node again, so it is discarded even after maxStale others
			m.run.stale = 0
			m.replan("Fencing of " + in.Node + " ended")
		}
	case Joined:
		if m.current.shutsDown(in.Node) { // the last plan could not tell it to
			m.replan("Node join: " + in.Node)
		}
	case Finished:
		m.finish(now, in.Summary)
	case ReportIdle:
		m.reportIdle()
	}
	return m.out.Take()
}

// Deadline is when Step needs a Wake and an Advance, zero for never.
func (m *Machine) Deadline() (next time.Time) {
	t := &m.current
	if t.engine != nil {
		next = t.engine.Deadline()
	}
	switch {
	case m.run.busy:
	case m.wanted.reason != "" && m.wanted.awaitsMembers:
		next = deadline.Earliest(next, m.wanted.awaitUntil)
	case t.engine == nil:
		next = deadline.Earliest(next, m.recheck, m.followUp.at, m.parts.Fences.RetryAt())
	case t.hasFailed():
		next = deadline.Earliest(next, m.parts.Fences.RetryAt())
	case !t.abortedAt.IsZero():
		next = deadline.Earliest(next, t.abortedAt.Add(m.abortWait))
	}
	return next
}

// Engine returns the running transition for reading, nil if there is none.
func (m *Machine) Engine() *transition.Engine { return m.current.engine }

// IsDispatching reports whether a transition is running and has not been aborted.
func (m *Machine) IsDispatching() bool {
	return m.current.engine != nil && m.current.abortedAt.IsZero()
}

// IsPlanning reports whether a plan is needed or being made.
func (m *Machine) IsPlanning() bool { return m.run.busy || m.wanted.reason != "" }

// AwaitsRemoteNodes reports whether the next plan follows as soon as remote nodes have answered or failed.
func (m *Machine) AwaitsRemoteNodes() bool { return len(m.current.awaited) > 0 }

// LastRun returns the number of the scheduler's last run, and the reason for it.
func (m *Machine) LastRun() (number int, reason string) { return m.run.number, m.run.reason }

// Limits returns the present job limits.
func (m *Machine) Limits() transition.Limits {
	if g := m.current.graph; g != nil {
		return m.parts.Limits.Limits(g.BatchLimitN)
	}
	return m.parts.Limits.Limits(0)
}

func (m *Machine) replan(reason string) {
	if m.parts.Role.Leads() && reason != "" && (m.wanted.reason == "" || m.wanted.reason == reasonFollowUp) {
		m.wanted.reason = reason
	}
}

// endDeferrals asks for a new plan when what the transition has deferred actions for is over. It has to come before
// advance, which aborts the transition: nothing would wake the machine for that later.
func (m *Machine) endDeferrals() {
	t := &m.current
	if t.hasSilentMembers && len(m.parts.Members.ListSilent()) == 0 {
		t.hasSilentMembers = false
		m.replan("Every member has answered or failed")
	}
	remotes := m.parts.Remotes
	isKnown := func(node string) bool { return remotes.DoubtOf(node) != remote.Unfenced }
	if i := slices.IndexFunc(t.unfenced, isKnown); i >= 0 {
		m.replan("Remote node has answered or stopped: " + t.unfenced[i])
		t.unfenced = nil
	}
	for len(t.awaited) > 0 && remotes.DoubtOf(t.awaited[0]) != remote.Awaited {
		if t.awaited = t.awaited[1:]; len(t.awaited) == 0 {
			m.replan("Every remote node has answered or failed")
		}
	}
	if i := slices.IndexFunc(t.spared, func(node string) bool { return !remotes.DefersFence(node) }); i >= 0 {
		m.replan("Remote node has answered or failed: " + t.spared[i])
		t.spared = nil
	}
}

func (m *Machine) expireTimers(now time.Time) {
	t := &m.current
	expired := func(at time.Time) bool { return !at.IsZero() && !now.Before(at) }
	if t.engine == nil && expired(m.recheck) {
		m.recheck = time.Time{}
		m.replan("Recheck timer expired")
		m.causes.add(Trigger{Code: api.CauseTimer,
			Text: "a timer has expired: a failure-timeout, a date rule or the recheck interval"})
	}
	if t.engine == nil && !m.run.busy && expired(m.parts.Fences.RetryAt()) {
		m.replan("Fencing failed")
	}
	if expired(m.followUp.at) {
		m.followUp.at = time.Time{}
		m.replan(reasonFollowUp)
	}
	if m.wanted.reason != "" && !m.run.busy && m.parts.Cluster.Config != nil {
		m.out.Add(Due{})
	}
}

func (m *Machine) schedule(now time.Time) {
	t := &m.current
	if t.engine != nil {
		if !m.canSupersede(now) {
			return
		}
		c := m.parts.Cluster
		m.out.Notef("transition", c.Node, "transition %d was superseded by a new plan, with %d actions still in flight",
			c.Transition, len(t.engine.Pending()))
		m.out.Add(Superseded{t.engine})
		t.engine, t.graph = nil, nil
	}
	m.run = run{number: m.run.number + 1, busy: true, reason: m.wanted.reason, stale: m.run.stale,
		changed: make(map[string]bool)}
	m.wanted, t.replanAfter, m.followUp.at = request{}, "", time.Time{}
	m.causes.markScheduled()
	m.out.Add(Schedule{Run: m.run.number, NoLiveMigration: m.noLiveMigration,
		IsFollowUp: m.run.reason == reasonFollowUp})
}

// canSupersede reports whether a new plan is made around the in-flight actions of an aborted transition. They get a
// moment to end, unless a node is to be fenced, or they may all take seconds and no resource waits for them.
func (m *Machine) canSupersede(now time.Time) bool {
	t := &m.current
	return !t.abortedAt.IsZero() && (m.wanted.urgent || !now.Before(t.abortedAt.Add(m.abortWait)) ||
		!slices.ContainsFunc(t.engine.Pending(), isWorthWaitingFor))
}

func isWorthWaitingFor(a *graph.Action) bool {
	postPromote := a.Task == graph.TaskNotify && a.Meta("notify_type") == "post" &&
		a.Meta("notify_operation") == "promote"
	return a.Resource == nil || a.Resource.Class != "stonith" && !postPromote
}

// maxStale is after how many outdated plans in a row the next one runs anyway. It is aborted at once, but its first
// actions begin. So a stream of events cannot prevent fencing.
const maxStale = 3

func (m *Machine) accept(now time.Time, in Scheduled) {
	c := m.parts.Cluster
	if !m.parts.Role.Leads() || in.Run != m.run.number || !m.run.busy {
		return
	}
	m.run.busy = false
	switch {
	case in.Err != nil:
		m.out.Warnf("plan", c.Node, "the scheduler rejected the configuration: %v", in.Err)
	case m.run.reason == reasonFollowUp && !in.IsGain:
		// It may be the first plan to see a failure's expiry, which needs an operation in the history.
		m.followUp, m.recheck = followUp{}, deadline.Earliest(m.recheck, m.nextRecheck(now, in.Graph.RecheckBy))
	case m.wanted.reason != "" && (m.run.stale < maxStale || c.View.Stale):
		m.run.stale++
	default:
		m.run.stale = 0
		m.out.Add(Accepted{in})
	}
}
