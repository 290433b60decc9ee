package controller

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/incident"
	"github.com/holdfast-ha/holdfast/crmd/transition"
	"github.com/holdfast-ha/holdfast/internal/deadline"
	"github.com/holdfast-ha/holdfast/sched/graph"
	"github.com/holdfast-ha/holdfast/vitals/throttle"
)

// planning is the state of the DC's cycle: something changes, the scheduler runs, and its graph is carried out.
type planning struct {
	// reason says why a new plan is needed; it is "" when none is needed.
	reason string
	urgent bool // it must not wait for what is in flight
	run    int  // number of the scheduler run that is in progress, or of the last one
	busy   bool // a run is in progress
	waits  bool // for other nodes, before the next run
	// grounded: the next plan moves nothing live. Live migrations are what a circle in a plan is mostly about.
	grounded bool
	stale    int // number of successive runs whose result was already outdated when it came

	number  int // number of the transition, counted since this crmd started
	engine  *transition.Engine
	graph   *graph.Graph
	yielded *transition.Engine // it gave way, and the plan that follows it is not there yet
	source  string
	aborted time.Time // when the running transition was aborted; zero when it was not
	reasons string    // why the running transition was planned
	later   string    // why a new plan is needed once the running transition has ended
	recheck time.Time // when to plan although nothing has happened
	load    map[string]int
	// recovery says which resources go first where the throttle holds actions back.
	recovery recovery
	// changed are the resources for which something was reported since the last run began.
	changed map[string]bool
	// held is until when the running transition only probes; see probing. It is zero for any other transition.
	held time.Time
	// announced are the live migrations that wait for their targets' answers, by the key of the announcement.
	announced map[string]announcement
	// blind is set while the last plan could start nothing, because members were missing.
	blind bool
	// triggers may explain the next plan that changes something; the first triggersSeen came before the last run.
	triggers     []incident.Trigger
	triggersSeen int
	duplicates   []string          // resources that the last plan has found on several nodes
	fenceReasons map[string]string // of the last plan, by node
	blocked      bool              // the last plan leaves a resource stopped
	ended        bool              // a transition has ended, and that the cluster is idle has not been reported since
}

// maxStale: after so many outdated plans in a row, the next one is carried out although it is outdated too. It is aborted
// at once, but its first actions (fencing) are begun. So events that keep coming cannot prevent them.
const maxStale = 3

// want asks for a new plan. If there are several reasons, the first one is shown.
func (m *Machine) want(reason string) {
	if m.role.leads && m.plan.reason == "" {
		m.plan.reason = reason
	}
}

// wantAtOnce asks for a plan that a recovery depends on.
func (m *Machine) wantAtOnce(reason string) {
	m.want(reason)
	m.plan.urgent = m.role.leads
}

// gives reports whether the aborted transition gives way to a new plan. What is in flight has a moment to end. It gets none when
// a node is to be fenced, nor while there is only what may take seconds and no resource waits for: fence devices, and instances of a clone
// that are told of a promotion.
func (m *Machine) gives(now time.Time, in *transition.Engine) bool {
	p := &m.plan
	return !p.aborted.IsZero() && (p.urgent || !now.Before(p.aborted.Add(m.cfg.Times.AbortWait)) ||
		!slices.ContainsFunc(in.Pending(), func(a *graph.Action) bool { return a.Resource == nil || a.Resource.Class != "stonith" && !toldAfter(a) }))
}

// notifyOwed sends the notifications that the last transition owes. What it had in flight may end before the next plan is there,
// and that one knows nothing of it any more.
func (m *Machine) notifyOwed(now time.Time, in transition.Input) {
	if m.plan.yielded == nil {
		return
	}
	for _, o := range m.plan.yielded.Step(now, in) {
		if run, ok := o.(transition.Run); ok && m.members[run.Action.Node] != nil {
			m.start(now, run.Action, run.Waited)
		}
	}
}

func toldAfter(a *graph.Action) bool {
	return a.Task == graph.TaskNotify && a.Meta("notify_type") == "post" && a.Meta("notify_operation") == "promote"
}

// tendPlan starts the scheduler when a plan is needed and can be made.
func (m *Machine) tendPlan(now time.Time) {
	p := &m.plan
	m.takeOver()
	if p.engine == nil && !p.recheck.IsZero() && !now.Before(p.recheck) {
		p.recheck = time.Time{}
		m.want("Recheck timer expired")
		m.trigger(api.CauseTimer, "", "a timer has expired: a failure-timeout, a date rule or the recheck interval")
	}
	if !p.held.IsZero() && !now.Before(p.held) {
		p.held = time.Time{}
		m.want("Resources are not probed yet")
	}
	if p.blind && len(m.missing()) == 0 {
		p.blind = false
		m.want("Every member has answered or failed")
	}
	if p.engine == nil && !p.busy && p.reason == "" && m.fencing.due(now) {
		m.want("Fencing failed")
	}
	if p.reason == "" || p.busy || m.config == nil {
		return
	}
	ok, until := m.settled(now)
	p.waits, m.waitUntil = !ok, until
	if !ok {
		return
	}
	m.tendConfiguration(now)
	if e := p.engine; e != nil {
		if !m.gives(now, e) {
			return
		}
		m.note("transition", m.cfg.Node, fmt.Sprintf(
			"transition %d was superseded by a new plan, with %d actions still in flight", p.number, len(e.Pending())))
		p.engine, p.graph, p.yielded = nil, nil, e
		e.Yield()
		m.notifyOwed(now, transition.Wake{})
	}
	p.busy = true
	p.run++
	p.reasons, p.reason, p.later, p.held, p.changed = p.reason, "", "", time.Time{}, make(map[string]bool)
	p.urgent, p.triggersSeen = false, len(p.triggers)
	m.lookThere()
	m.showRemoved()
	m.version()
	doc := m.withFlights(m.Document())
	if p.grounded {
		doc = grounded(doc)
	}
	if m.role.wasQuorate && !m.view.Quorum.Quorate {
		doc = doc.WithAttr("no-quorum-panic", "1")
	}
	m.emit(Plan{Run: p.run, Doc: doc})
}

func (m *Machine) planDeadline() time.Time {
	p := &m.plan
	if !m.role.leads {
		return time.Time{}
	}
	var next time.Time
	if p.engine != nil {
		next = deadline.Earliest(p.engine.Deadline(), p.held)
	}
	switch {
	case p.busy:
	case p.reason != "" && p.waits:
		next = deadline.Earliest(next, m.waitUntil) // nothing else is of use before
	case p.engine == nil:
		next = deadline.Earliest(next, p.recheck, m.fencing.retryAt())
	case !p.aborted.IsZero():
		next = deadline.Earliest(next, p.aborted.Add(m.cfg.Times.AbortWait))
	}
	return next
}

// planned takes the scheduler's graph and begins to carry it out.
func (m *Machine) planned(now time.Time, in Planned) {
	p := &m.plan
	if !m.role.leads || in.Run != p.run || !p.busy {
		return
	}
	p.busy = false
	if in.Err != nil {
		m.warn("plan", m.cfg.Node, "the scheduler rejected the configuration: "+in.Err.Error())
		return
	}
	p.load = in.Load
	if p.reason != "" && (p.stale < maxStale || m.view.Stale) {
		p.stale++
		return
	}
	p.stale = 0
	p.number++
	p.fenceReasons = in.FenceReasons
	p.blocked = slices.ContainsFunc(in.Changes, func(c incident.Change) bool { return c.Blocked || c.Verb == "Stop" })
	m.reportDuplicates(in.Duplicates)
	p.graph, p.source, p.aborted, p.yielded = in.Graph, in.Source, time.Time{}, nil
	p.announced = make(map[string]announcement)
	p.recheck = m.recheckAt(now, in.Graph.RecheckBy)
	p.recovery = p.recovery.update(in.Graph, in.Changes)
	unprobed := m.unprobed(in.Graph)
	if len(unprobed) > 0 {
		p.later = "Resources were probed"
	}
	if p.held = m.probing(now, unprobed); !p.held.IsZero() {
		in.Changes = nil
	}
	missing := m.missing()
	if p.blind = len(missing) > 0; p.blind && len(in.Changes) > 0 {
		m.warn("transition", m.cfg.Node,
			"nothing is started or moved until resources have been probed on "+strings.Join(missing, ", "))
		in.Changes = nil
	}
	if n := len(in.Graph.Synapses); n > 0 {
		m.note("transition", m.cfg.Node, fmt.Sprintf("transition %d: %d actions, because of: %s", p.number, n, p.reasons))
		m.happened(incident.Planned{Transition: p.number, Reason: p.reasons, Input: in.Source, Changes: in.Changes,
			Triggers: m.takeTriggers(in.Changes)})
	}
	m.fencing.forgetCleared(in.Graph)
	p.engine = transition.New(in.Graph, m.limits(), m.inFlight(), now)
	p.engine.Refused(m.refused())
	p.engine.Prioritize(p.recovery.includes)
	m.adopt(now, p.engine.Adopted())
	if p.reason != "" { // something has changed since the run began
		p.engine.Leave(func(a *graph.Action) bool { return a.Resource != nil && p.changed[a.Resource.ID] })
	}
	if !p.held.IsZero() {
		p.engine.Leave(func(a *graph.Action) bool { return !asks(a) })
	}
	if p.blind {
		p.engine.Leave(m.needsAllMembers)
	}
	p.engine.Leave(func(a *graph.Action) bool {
		return a.Task == graph.TaskShutdown && (unprobed[a.Node] || !m.probed(a.Node) || !m.obeys(a.Node) || m.sentTo(a.Node))
	})
	p.engine.Leave(func(a *graph.Action) bool {
		return a.Task == "stop" && a.Resource != nil && m.onItsWay(a.Node, a.Resource.ID)
	})
	m.lookFirst()
	m.prolongAll()
	if p.held.IsZero() {
		m.tellAfter(in.Graph)
	}
	m.perform(now, p.engine.Step(now, transition.Wake{}))
}

// recheckAt is when the passing of time alone may change the plan: because of a rule or an expiry, or at the latest after
// the recheck interval.
func (m *Machine) recheckAt(now time.Time, by int64) time.Time {
	var next time.Time
	if every := m.optionDuration("cluster-recheck-interval", 15*time.Minute); every > 0 {
		next = now.Add(every)
	}
	if by > 0 {
		at := time.Unix(by, 0)
		if !at.After(now) {
			at = now.Add(500 * time.Millisecond)
		}
		next = deadline.Earliest(next, at)
	}
	return next
}

// tendEngine aborts the running transition when a new plan is needed, and tells the engine that time has passed.
func (m *Machine) tendEngine(now time.Time) {
	p := &m.plan
	if p.engine == nil {
		return
	}
	if p.reason != "" && p.aborted.IsZero() {
		p.aborted = now
		m.perform(now, p.engine.Step(now, transition.Abort{Priority: graph.Infinity, Reason: p.reason}))
		return
	}
	m.perform(now, p.engine.Step(now, transition.SetLimits{Limits: m.limits()}))
}

// limits are the limits that the throttle sets now.
func (m *Machine) limits() transition.Limits {
	c := m.ThrottleOf("")
	l := transition.Limits{Node: make(map[string]int), Maximum: make(map[string]int), Exempt: c.Exempt,
		Strict: make(map[string]bool)}
	var nodes []throttle.Node
	for name, x := range m.members {
		own := m.ThrottleOf(name)
		n := throttle.Node{Mode: own.Mode.Apply(x.mode), Maximum: m.maximum(x)}
		nodes = append(nodes, n)
		l.Node[name], l.Maximum[name] = own.Jobs(n.Mode, n.Maximum), n.Maximum
		l.Strict[name] = own.NodeActionLimit > 0
	}
	if m.plan.graph != nil {
		l.Batch = m.plan.graph.BatchLimitN
	}
	l.Total = c.Total(l.Batch, nodes)
	return l
}

// maximum is how many jobs a node takes at the same time. The node reports the number itself; for a node that has not
// reported yet, this node's own number is used.
func (m *Machine) maximum(x *member) int {
	switch own := m.members[m.cfg.Node]; {
	case x.jobs > 0:
		return x.jobs
	case x.cores > 0:
		return m.ThrottleOf(x.Name).Maximum(x.cores)
	case own != nil && own.jobs > 0:
		return own.jobs
	}
	return m.ThrottleOf(x.Name).Maximum(1)
}

// perform carries out the engine's outputs.
func (m *Machine) perform(now time.Time, outputs []transition.Output) {
	for _, o := range outputs {
		switch o := o.(type) {
		case transition.Run:
			m.start(now, o.Action, o.Waited)
		case transition.Expired:
			m.expired(now, o.Action)
		case transition.Finished:
			m.finished(o.Summary)
		}
	}
}

// finished ends the transition.
func (m *Machine) finished(s transition.Summary) {
	p := &m.plan
	if len(p.graph.Synapses) > 0 {
		m.note("transition", m.cfg.Node, s.Log(p.number, p.source))
	}
	terminated := s.Text() == "Terminated"
	if terminated {
		m.warn("transition", m.cfg.Node, fmt.Sprintf(
			"transition %d cannot be completed: %d actions have unsatisfiable dependencies", p.number, s.Incomplete))
	}
	// What was done may have opened the circle. If nothing was done, another plan would be the same.
	p.grounded = terminated && len(p.changed) == 0 && migrates(p.graph)
	if terminated && (p.grounded || len(p.changed) > 0) && !m.fencing.waiting() {
		m.want("The last plan could not be completed")
	}
	again := s.AbortPriority > 0 && p.reason == "" && p.aborted.IsZero()
	p.engine, p.aborted, p.held = nil, time.Time{}, time.Time{}
	if again && !m.fencing.waiting() {
		m.want(s.Reason)
	}
	if p.later != "" {
		m.want(p.later)
	}
	p.ended = true
}

// tellIdle reports, once, that a transition has ended and that there is nothing else to do. A recovery is not over while
// its starts wait for the probes of a node that is joining.
func (m *Machine) tellIdle() {
	if p := &m.plan; p.ended && p.engine == nil && !p.busy && p.reason == "" && !(p.blocked && m.isNodeJoining()) {
		p.ended, p.triggers, p.triggersSeen = false, nil, 0
		m.happened(incident.Idle{})
	}
}

// State is Pacemaker's name for what the controller is doing.
func (m *Machine) State() string {
	switch {
	case !m.role.leads && m.DC() == "":
		return "S_PENDING"
	case !m.role.leads:
		return "S_NOT_DC"
	case !m.settledOnce:
		return "S_INTEGRATION"
	case m.plan.engine != nil:
		return "S_TRANSITION_ENGINE"
	case m.plan.busy || m.plan.reason != "":
		return "S_POLICY_ENGINE"
	default:
		return "S_IDLE"
	}
}
