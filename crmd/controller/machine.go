package controller

import (
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/attribute"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/cluster"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/document"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/effect"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/election"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/evidence"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/fence"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/incarnation"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/inflight"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/joblimit"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/join"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/livestatus"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/migration"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/notification"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/ophistory"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/plan"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/proposal"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/remote"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/ticket"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/voters"
	"github.com/holdfast-ha/holdfast/internal/deadline"
)

// Machine is the controller. It decides nothing itself: it passes each input to the parts that it concerns, and each of
// their outputs on to other parts or to its owner. One goroutine owns it.
type Machine struct {
	cluster *cluster.State

	// Each part may read those above it, and changes only its own state and the status section.
	role          *election.Machine
	documents     *document.Assembler
	incarnations  *incarnation.Machine
	members       *join.Machine
	voters        *voters.Machine
	attributes    *attribute.Machine
	flights       *inflight.Machine
	histories     *ophistory.Machine
	migrations    *migration.Machine
	notifications *notification.Machine
	remotes       *remote.Machine
	fences        *fence.Machine
	limits        *joblimit.Policy
	plans         *plan.Machine
	writes        *proposal.Machine
	tickets       ticket.Copy
	leases        ticket.Leases
	renewals      ticket.Renewals

	// earlyMirror is what the next DC has sent while this node still led. It sends its status only once.
	earlyMirror *Mirrored
	// hadQuorum is set once this crmd has had quorum. Only a lost quorum counts for no-quorum-policy=suicide.
	hadQuorum bool

	now time.Time // of the present step
	out []Output
}

// New makes a controller.
func New(cfg Config) *Machine {
	c := &cluster.State{Node: cfg.Node, ID: cfg.ID, UUID: cfg.UUID, FeatureSet: cfg.FeatureSet, Status: livestatus.New()}
	m, t := &Machine{cluster: c}, cfg.Times
	m.role = election.New(c,
		election.Timeouts{Stagger: t.Stagger, Listen: t.Listen, Leader: t.Patience, Position: t.EnlistWait})
	m.documents = document.New(c, m.role)
	m.incarnations = incarnation.New(c)
	m.members = join.New(c, m.role, m.incarnations, join.Timeouts{Grace: t.CRMGrace, Plan: t.EnlistWait, Retry: t.Retry})
	m.voters = voters.New(c, m.role, m.incarnations, m.members)
	m.attributes = attribute.New(c, m.incarnations, m.members)
	m.flights = inflight.New(c, m.members)
	m.histories = ophistory.New(c, m.members, m.flights)
	m.migrations = migration.New(c, m.incarnations, m.members, m.flights)
	m.notifications = notification.New(c, m.members)
	m.remotes = remote.New(remote.Parts{Cluster: c, Role: m.role, Members: m.members, Flights: m.flights,
		Histories: m.histories, Attributes: m.attributes.Store}, t.CRMGrace)
	m.fences = fence.New(c, m.role, m.incarnations, m.members, m.flights, m.remotes,
		fence.Timeouts{MaxBackoff: t.FenceRetry, RaceMargin: t.TieMargin})
	m.limits = &joblimit.Policy{Cluster: c, Members: m.members, All: cfg.Throttle.All, Nodes: cfg.Throttle.Nodes}
	m.plans = plan.New(plan.Parts{Cluster: c, Role: m.role, Members: m.members, Flights: m.flights,
		Migrations: m.migrations, Histories: m.histories, Fences: m.fences, Limits: m.limits, Remotes: m.remotes},
		t.AbortWait)
	m.writes = proposal.New(proposal.Parts{Cluster: c, Role: m.role, Incarnations: m.incarnations, Members: m.members,
		Voters: m.voters, Documents: m.documents},
		proposal.Config{MaxGroup: cfg.MaxGroup, Retry: t.Retry, Version: cfg.Version, Watchdog: cfg.Watchdog})
	return m
}

// part is a state machine of the controller, with inputs of type I.
type part[I any] interface {
	Step(now time.Time, in I) []effect.Output
}

// tell steps a part, and routes its outputs.
func tell[I any](m *Machine, p part[I], in I) {
	for _, o := range p.Step(m.now, in) {
		m.route(o)
	}
}

// Step takes an input and returns what has to be done.
func (m *Machine) Step(now time.Time, in Input) []Output {
	m.now, m.cluster.Now, m.out = now, now, nil
	m.routeInput(in)
	m.trackTickets(in)
	m.advance()
	return m.out
}

func (m *Machine) routeInput(in Input) {
	switch in := in.(type) {
	case ViewChanged:
		m.routeView(in.View)
	case RaftChanged:
		s := in.State
		m.cluster.SetRaft(cluster.Raft{Leader: s.Leader, Term: s.Term, Epoch: s.Epoch, Voters: s.Voters,
			Learners: s.Learners, Last: api.LogPosition(s.Last), Committed: api.LogPosition(s.Committed), Started: s.Started,
			Volatile: s.Volatile})
	case PeerProgress:
		tell[election.Input](m, m.role, election.Position{Node: in.Node, At: api.LogPosition(in.Progress),
			Volatile: in.Volatile, Applied: in.Applied})
	case GivenUp:
		tell[election.Input](m, m.role, election.GivenUp(in))
	case ConfigChanged:
		tell[proposal.Input](m, m.writes, proposal.ConfigChanged(in))
	case ThrottleChanged:
		m.limits.All, m.limits.Nodes = in.All, in.Nodes
	case Remembered:
		tell[join.Input](m, m.members, join.Remembered{Members: toKnown(in.Met)})
	case ElectionMemory:
		tell[election.Input](m, m.role, election.Memory(in))
	case Tickets:
		m.adoptTickets(m.cluster.Node, in)
	case Mirrored:
		m.routeMirror(in)
	case EnlistResult:
		m.routeJoinResult(in)
	case NodeReported:
		tell[join.Input](m, m.members, join.Reported(in))
	case CRMGone:
		if in.Node == m.cluster.Node { // see Enticed
			tell[election.Input](m, m.role, election.Contested{})
		}
		tell[join.Input](m, m.members, join.Disconnected(in))
	case RemoteSilent:
		for _, s := range in.Nodes {
			tell[remote.Input](m, m.remotes, remote.Silence{Host: in.Host, RemoteSilence: s})
		}
	case RemoteProbed:
		tell[remote.Input](m, m.remotes, remote.Probed(in))
	case Planned:
		if run, _ := m.plans.LastRun(); m.role.Leads() && in.Err == nil && in.Run == run {
			tell[remote.Input](m, m.remotes, remote.Configured{Nodes: toRemoteConfigs(in.RemoteNodes)})
			m.renewals.TakePlan(m.now, in.LeaseSteps)
		}
		tell[plan.Input](m, m.plans, plan.Scheduled{Run: in.Run, Graph: in.Graph, Err: in.Err, Source: in.Source,
			Changes: in.Changes, Duplicates: in.Duplicates, Load: in.Load, FenceReasons: in.FenceReasons,
			Relations: evidence.Relations(in.Relations), Unmanaged: in.Unmanaged,
			LeavesInactive: in.LeavesInactive, IsGain: in.IsGain})
	case FenceDone:
		if tell[fence.Input](m, m.fences, fence.Result{ID: in.ID, Result: in.Result}); in.IsFencedDown {
			tell[voters.Input](m, m.voters, voters.CannotFence{})
		}
	case FenceHappened:
		m.routeFenceHistory(in.Event)
		tell[fence.Input](m, m.fences, fence.Observed(in))
	case FenceHistory:
		m.routeFenceHistory(in.Events...)
	case AttrRequest:
		tell[attribute.Input](m, m.attributes, attribute.Request(in))
	case AttrReceived:
		tell[attribute.Input](m, m.attributes, attribute.Received(in))
	case CIBCommand:
		tell[proposal.Input](m, m.writes,
			proposal.Write{Ticket: in.Ticket, Command: in.Command, Request: in.Request, With: in.With})
	case Committed:
		tell[proposal.Input](m, m.writes, proposal.Committed(in))
	case Cleanup:
		switch {
		case !m.role.Leads():
			m.emit(Answer{Ticket: in.Ticket, Err: ErrNotDC})
		case m.members.AwaitsHistory(): // it may not know the failures to delete yet
			m.emit(Answer{Ticket: in.Ticket, Err: Temporary{errHistoriesPending}})
		default:
			tell[ophistory.Input](m, m.histories, ophistory.Cleanup(in))
		}
	}
}

// advance does what has become possible by the input, or because time has passed.
func (m *Machine) advance() {
	tell[election.Input](m, m.role, election.Wake{})
	tell[attribute.Input](m, m.attributes, attribute.Wake{})
	if m.canAct() {
		tell[election.Input](m, m.role, election.Renew{})
		tell[remote.Input](m, m.remotes, remote.Wake{})
		tell[join.Input](m, m.members, join.Wake{})
		tell[proposal.Input](m, m.writes, proposal.Maintain{})
		tell[plan.Input](m, m.plans, plan.Advance{})
		if !m.plans.IsDispatching() {
			tell[remote.Input](m, m.remotes, remote.Release{})
			tell[migration.Input](m, m.migrations, migration.Complete{})
		}
		tell[plan.Input](m, m.plans, plan.Wake{})
		tell[plan.Input](m, m.plans, plan.ReportIdle{})
		tell[voters.Input](m, m.voters, voters.Wake{})
		for _, node := range m.renewals.TakeDue(m.now, func(n string) bool { return m.members.Member(n).IsReady() }) {
			m.send(node, api.Order{}) // every message renews the leases
		}
	}
	m.documents.Count()
}

// canAct is false after a stall, until corosyncd has confirmed the view.
func (m *Machine) canAct() bool { return m.role.Leads() && !m.cluster.View.Stale }

// Deadline is when Step has to be called with Wake; the zero time means never.
func (m *Machine) Deadline() time.Time {
	next := deadline.Earliest(m.attributes.Store.Deadline(), m.role.Deadline())
	if m.canEnforceLeases() {
		next = deadline.Earliest(next, m.leases.Deadline())
	}
	if !m.canAct() {
		return next
	}
	return deadline.Earliest(next, m.voters.Deadline(), m.writes.Deadline(), m.members.Deadline(), m.plans.Deadline(),
		m.remotes.Deadline(), m.renewals.Deadline())
}

func (m *Machine) emit(o Output) { m.out = append(m.out, o) }

func (m *Machine) note(kind, subject, text string) {
	m.emit(Note{Kind: kind, Subject: subject, Text: text})
}
