package plan

import (
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/attribute"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/evidence"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/remote"
	"github.com/holdfast-ha/holdfast/crmd/incident"
	"github.com/holdfast-ha/holdfast/crmd/transition"
	"github.com/holdfast-ha/holdfast/internal/deadline"
	"github.com/holdfast-ha/holdfast/sched/graph"
)

// current is the last transition.
type current struct {
	graph     *graph.Graph
	engine    *transition.Engine // nil when it has ended
	source    string
	abortedAt time.Time
	// replanAfter is the reason for a new plan once it has ended.
	replanAfter      string
	hasDeferred      bool
	doubts           *evidence.Doubts
	hasSilentMembers bool
	// awaited and unfenced are the remote nodes for which actions are deferred, and spared those whose fences are.
	awaited, unfenced, spared []string
	leavesStopped             bool // a resource stays stopped
	needsFollowUp             bool
}

func (t *current) hasAction(matches func(*graph.Action) bool) bool {
	return t.graph != nil &&
		slices.ContainsFunc(t.graph.Synapses, func(s *graph.Synapse) bool { return matches(s.Action) })
}

// hasFailed reports whether a failed action has aborted the running transition, and no new plan was requested.
func (t *current) hasFailed() bool {
	return t.engine != nil && t.abortedAt.IsZero() && t.engine.AbortReason() != ""
}

func (t *current) shutsDown(node string) bool {
	return t.hasAction(func(a *graph.Action) bool { return a.Task == graph.TaskShutdown && a.Node == node })
}

const (
	reasonProbed   = "Resources were probed"
	reasonDeadlock = "The last plan could not be completed"
	// probeRetry is the pause after a transition in which none of the awaited probes could run.
	probeRetry = 500 * time.Millisecond
)

func (m *Machine) load(now time.Time, in Scheduled) {
	c, t := m.parts.Cluster, &m.current
	c.Transition++
	unprobed := m.parts.Histories.Misjudged()
	*t = current{graph: in.Graph, source: in.Source, replanAfter: t.replanAfter, needsFollowUp: in.LeavesInactive,
		leavesStopped: slices.ContainsFunc(in.Changes,
			func(x incident.Change) bool { return x.Blocked || x.Verb == "Stop" })}
	m.reportDuplicates(in.Duplicates)
	m.recheck = m.nextRecheck(now, in.Graph.RecheckBy)
	m.recovery = m.recovery.update(in.Graph, in.Changes)
	m.unorderProbes(in.Graph)
	m.unorderEscapes(in.Graph)
	addMissingOrders(in.Graph)
	bypassDeferredFences(in.Graph, m.defersFence)
	t.doubts = evidence.Find(evidence.Sources{Cluster: c, Members: m.parts.Members, Flights: m.parts.Flights,
		Migrations: m.parts.Migrations, Histories: m.parts.Histories, Remotes: m.parts.Remotes,
		HasDuplicates: len(in.Duplicates) > 0}, in.Graph, in.Relations)
	if t.hasDeferred = len(in.Relations.BeforeSwitchover) > 0; t.hasDeferred {
		m.out.Notef("deferred", c.Node, "transition %d defers a switchover until the clone's instances have started",
			c.Transition)
	}
	t.hasSilentMembers, t.awaited = len(t.doubts.Silent) > 0, t.doubts.Awaited
	t.unfenced = m.parts.Remotes.ListDoubtful(remote.Unfenced)
	for _, s := range in.Graph.Synapses {
		if m.defersFence(s.Action) {
			t.spared = append(t.spared, s.Action.Node)
		}
	}
	if len(unprobed) > 0 {
		t.replanAfter = reasonProbed
	}
	in.Changes = slices.DeleteFunc(slices.Clone(in.Changes),
		func(x incident.Change) bool { return t.doubts.Misjudges(x.Resource) })
	if m.parts.Histories.HasAssumed() {
		in.Changes = nil
	}
	if t.hasSilentMembers && len(in.Changes) > 0 {
		m.out.Warnf("transition", c.Node, "nothing is started or moved until resources have been probed on %s",
			strings.Join(t.doubts.Silent, ", "))
		in.Changes = nil
	}
	if n := len(in.Graph.Synapses); n > 0 {
		m.out.Notef("transition", c.Node, "transition %d: %d actions, because of: %s", c.Transition, n, m.run.reason)
		m.out.Record(incident.Planned{Transition: c.Transition, Reason: m.run.reason, Input: in.Source,
			Changes: in.Changes, Triggers: m.causes.take(in.Changes)})
	}
	var inFlight []transition.Work
	for a := range m.parts.Flights.All() {
		inFlight = append(inFlight, a.Work)
	}
	t.engine = transition.New(in.Graph, m.Limits(), inFlight, now)
	t.engine.AdoptUndone(inFlight, now)
	t.engine.ReuseNotifications(m.lastEngine)
	m.lastEngine = t.engine
	t.engine.Refused(attribute.FindFailedStarts(c.Status))
	t.engine.Prioritize(m.recovery.includes)
	m.out.Add(Loaded{t.engine.Adopted()})
}

// nextRecheck is when time alone may change the plan: by a rule or an expiry, or else after the recheck interval.
func (m *Machine) nextRecheck(now time.Time, by int64) (next time.Time) {
	if every := m.parts.Cluster.Options().RecheckInterval; every > 0 {
		next = now.Add(every)
	}
	if by <= 0 {
		return next
	}
	at := time.Unix(by, 0)
	if !at.After(now) {
		at = now.Add(500 * time.Millisecond)
	}
	return deadline.Earliest(next, at)
}

// restoreTimeouts has the timeouts of adopted actions count from their dispatch, and not from each new plan.
func (m *Machine) restoreTimeouts() {
	for a := range m.parts.Flights.All() {
		if a.BelongsTo(m.parts.Cluster.Transition) {
			m.current.engine.Ordered(a.ID, a.Since)
		}
	}
	m.prolongTimeouts()
}

// prolongTimeouts tells the engine of deadlines that are later than the configured timeouts imply.
func (m *Machine) prolongTimeouts() {
	for a := range m.parts.Flights.All() {
		if m.current.engine != nil && a.BelongsTo(m.parts.Cluster.Transition) {
			m.current.engine.Prolong(a.ID, m.parts.Flights.FindDeadline(a))
		}
	}
}

func (m *Machine) advance(now time.Time) {
	t := &m.current
	if t.engine == nil {
		return
	}
	if m.wanted.reason == "" || !t.abortedAt.IsZero() {
		m.stepEngine(now, transition.SetLimits{Limits: m.Limits()})
	}
	if m.replanAfterFailure(now); m.wanted.reason != "" && t.abortedAt.IsZero() {
		t.abortedAt = now
		m.stepEngine(now, transition.Abort{Priority: graph.Infinity, Reason: m.wanted.reason})
	}
}

// replanAfterFailure waits only for the backoff of a fence, and not for the transition's other actions.
func (m *Machine) replanAfterFailure(now time.Time) {
	if m.current.hasFailed() && !now.Before(m.parts.Fences.RetryAt()) {
		m.replan(m.current.engine.AbortReason())
	}
}

func (m *Machine) stepEngine(now time.Time, in transition.Input) {
	if m.current.engine == nil {
		return
	}
	for _, o := range m.current.engine.Step(now, in) {
		switch o := o.(type) {
		case transition.Run:
			m.out.Add(Run(o))
		case transition.Expired:
			m.out.Add(Expired(o))
		case transition.Finished:
			m.out.Add(Finished(o))
		}
	}
}

// takeResult passes a result to the transition that waits for it. Any other result needs a new plan.
func (m *Machine) takeResult(now time.Time, in Result) {
	a, ev, c := in.Action, in.Event, m.parts.Cluster
	m.run.changed[ev.Rsc] = true
	mayRepeat := ev.Op.IntervalMs > 0 || ev.Op.Task == graph.TaskNotify ||
		ev.Op.Task == "stop" && m.parts.Remotes.Has(ev.Rsc)
	m.run.progressed = m.run.progressed || !mayRepeat
	switch key, err := lrm.ParseKey(ev.Key); {
	case a.BelongsTo(c.Transition) && m.current.engine != nil:
		if ev.Cancelled && !in.OK {
			m.replan("Cancelled: " + ev.Op.Key)
		}
		if a.Outdated {
			m.replan("Result of an earlier transition: " + ev.Op.Key)
		}
		if m.current.hasDeferred && m.current.doubts.IsResolvedBy(a) {
			m.replan("Actions were deferred")
		}
		m.stepEngine(now, transition.Done{Action: a.ID, OK: in.OK && !a.Outdated})
	case a != nil && a.Task == graph.TaskNotify && !m.run.busy:
		// The running transition contains the notification that is needed, if any.
	case a != nil: // even a monitor, because the last plan assumed that it was running
		m.replan("Result of an earlier transition: " + ev.Op.Key)
	case ev.Cancelled && ev.Op.IntervalMs > 0: // by an earlier DC; the last plan took the monitor for active
		m.replan("Cancelled: " + ev.Op.Key)
	case ev.Cancelled || !ev.Recorded:
		// Nobody waits for it any more.
	case err == nil && key.Transition < 0:
		m.replan("Unexpected result: " + ev.Op.Key)
	case err == nil && key.UUID != c.UUID:
		m.replan("Result of another DC's action: " + ev.Op.Key)
	case ev.Op.IntervalMs > 0:
		m.replan("Monitor result changed: " + ev.Op.Key)
	default:
		m.replan("Result outside a transition: " + ev.Op.Key)
	}
}

func (m *Machine) finish(now time.Time, s transition.Summary) {
	c, t := m.parts.Cluster, &m.current
	if len(t.graph.Synapses) > 0 {
		m.out.Notef("transition", c.Node, "%s", s.Log(c.Transition, t.source))
	}
	deadlocked, progressed := s.Text() == "Terminated", m.run.progressed
	if deadlocked {
		m.out.Warnf("transition", c.Node, "transition %d cannot be completed: %d actions have unsatisfiable "+
			"dependencies", c.Transition, s.Incomplete)
	}
	// Progress may have broken the cycle. Without any, the same plan would come again. A plan that is no smaller than
	// the one it retries may only have restarted the same resources.
	converges := progressed && (m.run.reason != reasonDeadlock || len(t.graph.Synapses) < m.lastSize)
	m.lastSize = len(t.graph.Synapses)
	m.noLiveMigration = deadlocked && !converges && !m.noLiveMigration &&
		t.hasAction(func(a *graph.Action) bool { return a.Task == "migrate_to" })
	if deadlocked && (m.noLiveMigration || converges) && m.parts.Fences.RetryAt().IsZero() {
		m.replan(reasonDeadlock)
	}
	m.replanAfterFailure(now)
	if t.replanAfter == reasonProbed && !progressed { // at once, the same plan would come again
		t.replanAfter, m.recheck = "", deadline.Earliest(m.recheck, now.Add(probeRetry))
	}
	if m.replan(t.replanAfter); t.hasDeferred && progressed && m.wanted.reason == "" {
		m.replan("Actions were deferred") // a result may have ended the doubt
	}
	switch {
	case m.wanted.reason != "":
	case t.needsFollowUp && progressed && !deadlocked && m.parts.Fences.RetryAt().IsZero():
		m.followUp.arm(now)
	default:
		m.followUp = followUp{}
	}
	t.engine, t.abortedAt = nil, time.Time{}
	m.causes.idlePending = true
}
