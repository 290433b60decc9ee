// Package join has the members of the view join the DC, and follows them until they leave or fail. It writes the nodes'
// states in the status section, and says when enough is known to make a plan.
package join

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/cluster"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/effect"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/election"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/incarnation"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/livestatus"
	"github.com/holdfast-ha/holdfast/crmd/incident"
	"github.com/holdfast-ha/holdfast/crmd/status"
	"github.com/holdfast-ha/holdfast/internal/deadline"
	"github.com/holdfast-ha/holdfast/vitals/throttle"
)

// Timeouts are the waits for members.
type Timeouts struct {
	Grace time.Duration // for a member's crmd to answer, before the node counts as failed
	Plan  time.Duration // for a member to join, before a plan is made without it
	Retry time.Duration // between two requests to join
}

type phase uint8

const (
	joining phase = iota // the node may be booting, or its crmd restarting
	ready                // it takes actions, and its reports count
	failed               // its crmd has been silent for too long, so the node is unclean
)

// Member is what the DC knows of a node of the view, or of a remote node.
type Member struct {
	api.Member
	// Session is that of the crmd that has joined last.
	Session string
	// HasJoined is set once the member has joined this DC.
	HasJoined bool
	JoinedAt  time.Time // of the last join
	// LostLog says that the member votes but has no raft log, so that its vote must not count.
	LostLog bool
	// Problem says why it is not ready.
	Problem     string
	Mode        throttle.Mode
	Cores, Jobs int
	// IsRemote marks a remote node. Host is the cluster node through which it is reached, "" for none.
	IsRemote bool
	Host     string
	// LacksRemoteNodes marks a cluster node whose version does not know remote nodes.
	LacksRemoteNodes bool

	phase          phase
	since, nextTry time.Time
	goneAt         time.Time      // when its crmd was last found to be away
	asked          bool           // a Request has no answer yet
	generation     api.Generation // of the last Request
	sequence       uint64         // of the last update that the status contains
	suspect        bool           // it may have followed another DC, and has not answered since
	isStalled      bool           // a Request has timed out since its last join
	inherited      bool           // it was a member before this node became the DC, and has not answered since
	leavingSession string         // the session that was told to shut down
}

// IsReady reports whether the member takes actions. Of any other it is unknown whether it runs what the status says.
func (x *Member) IsReady() bool { return x != nil && x.phase == ready }

// Machine is the DC's list of members. It is empty on other nodes.
type Machine struct {
	// IsColdStart says that no node has told this DC of a member from before its election.
	IsColdStart bool

	c            *cluster.State
	role         *election.Machine
	incarnations *incarnation.Machine
	timeouts     Timeouts
	out          effect.List

	members map[string]*Member
	remotes map[string]*Member
	// unasked are the remote nodes that may have to be asked to join, so that a step need not look at the others.
	unasked map[string]*Member
	// remembered were online before this crmd started. The DC must hear from them before it starts anything.
	remembered []Known
	absentees  absentees
	settled    bool      // a plan could be made since this node became the DC
	quorateAt  time.Time // when quorum was regained
}

// New returns a machine without members.
func New(c *cluster.State, role *election.Machine, incarnations *incarnation.Machine, t Timeouts) *Machine {
	return &Machine{c: c, role: role, incarnations: incarnations, timeouts: t, members: make(map[string]*Member),
		remotes: make(map[string]*Member), unasked: make(map[string]*Member),
		absentees: make(absentees)}
}

// Step takes an input and returns what follows from it.
func (m *Machine) Step(now time.Time, in Input) []effect.Output {
	switch in := in.(type) {
	case Wake:
		for _, name := range m.Names() {
			m.supervise(now, m.members[name])
		}
		m.askRemotes(now)
	case Attach:
		m.attach(now, in)
	case Detach:
		m.detach(in.Node)
	case Elected:
		m.members, m.settled, m.IsColdStart = make(map[string]*Member), false, len(m.ListKnown()) == 0
		clear(m.remotes)
		clear(m.absentees)
	case Resigned:
		m.members = make(map[string]*Member)
		clear(m.remotes)
		m.forgetFormerRecords()
	case Inherit:
		for _, x := range m.c.View.Members {
			m.add(now, x).inherited = x.Name != m.c.Node
		}
		m.adoptTimeouts(m.remembered)
	case ViewChanged:
		m.takeView(now, in.Old)
	case LogView:
		m.logView(in.Old)
	case ShutDown:
		m.shutDown(in.Action)
	case Departed:
		m.markDeparted(in.Departed)
	case Absent:
		m.markAbsent(in.Node)
	case Rejoin:
		m.rejoinAll(now, now)
	case ModeChanged:
		for _, x := range m.members {
			if x.phase == joining && !m.role.IsActing() { // whatever has cut this node off has just ended
				x.since = now
			}
		}
	case Refused:
		m.takeRefusal(now, in)
	case Answered:
		m.takeAnswer(in)
	case Joined:
		m.markJoined(now, in)
	case Reported:
		m.takeReport(now, in.Updates)
	case Disconnected:
		m.markDisconnected(now, in)
	case Fenced:
		if n := m.c.EditStatus(in.Node); in.HasRebooted {
			n.MarkFencedAndBack()
			m.members[in.Node].phase = joining
			m.out.Replan("Fencing of " + in.Node + " ended")
		} else {
			n.MarkFenced()
		}
		m.out.Add(effect.NodeLost{Node: in.Node})
		m.expel(m.members[in.Node])
	case VoteRemoved:
		m.members[in.Node].LostLog = false
	case Remembered:
		m.remembered = in.Members
	case Settle:
		for _, name := range m.absentees.recordDown(m.c, !m.HasNewMember()) {
			m.out.Notef("reported-down", name, "a member has reported %s as down, so it is not fenced", name)
			m.out.Add(Ended{Node: name})
		}
		ok, until := m.checkSettled(now)
		m.settled = m.settled || ok
		m.out.Add(Settled{OK: ok, Until: until})
	}
	return m.out.Take()
}

// Deadline is when Step needs a Wake, zero for never.
func (m *Machine) Deadline() time.Time {
	next := m.nextRemoteRequest()
	for _, x := range m.members {
		if x.phase == ready || m.incarnations.IsFenced(x.Member) {
			continue
		}
		if !x.asked && !m.role.IsOutdated() {
			next = deadline.Earliest(next, x.nextTry)
		}
		if m.isTimed(x) {
			next = deadline.Earliest(next, x.since.Add(m.grace(x)))
		}
	}
	return next
}

// Member returns a member or an attached remote node for reading, nil for any other node.
func (m *Machine) Member(name string) *Member { return cmp.Or(m.members[name], m.remotes[name]) }

// Names returns the names of the view's members, sorted.
func (m *Machine) Names() []string { return slices.Sorted(maps.Keys(m.members)) }

// Accepts reports whether the reports of that session of a node's crmd count.
func (m *Machine) Accepts(node, session string) bool {
	x := m.Member(node)
	return x.IsReady() && x.Session == session
}

func (m *Machine) add(now time.Time, node api.Member) *Member {
	x := &Member{Member: node, since: now, nextTry: now, Mode: throttle.Low}
	m.members[node.Name] = x
	key := status.NodeOf(node.ID, node.Name)
	if st := m.c.Status.Find(key).State(); st.Presence != livestatus.Present ||
		st.Controller != livestatus.Online && st.Join != livestatus.TimedOut {
		m.c.Status.Ensure(key).Update(livestatus.State{Presence: livestatus.Present, Controller: livestatus.Offline,
			Join: livestatus.Down, Origin: "member_seen"})
	}
	m.out.Add(Added{node.Name})
	return x
}

// supervise asks a member to join. One that is silent for too long has failed, unless it was expected to be down.
func (m *Machine) supervise(now time.Time, x *Member) {
	if m.incarnations.IsFenced(x.Member) {
		m.expel(x)
		return
	}
	if x.phase == ready {
		return
	}
	if !x.asked && !now.Before(x.nextTry) && !m.role.IsOutdated() {
		x.asked, x.generation = true, m.role.Generation()
		m.out.Add(Request{x.Name})
	}
	switch grace := m.grace(x); {
	case !m.isTimed(x) || now.Before(x.since.Add(grace)):
	case !m.mayFail(x):
		m.c.EditStatus(x.Name).Update(livestatus.State{Join: livestatus.TimedOut, Origin: "join_timeout"})
		m.out.Warnf("join-timeout", x.Name, "crmd on %s has not joined within %s (%s): planning without the node",
			x.Name, grace, x.Problem)
		m.out.Replan("Join timeout: " + x.Name)
	default:
		x.phase = failed
		m.out.Warnf("crm-lost", x.Name, "crmd on %s has not answered for %s (%s): treating the node as failed",
			x.Name, grace, x.Problem)
		m.markUnclean("crm_gone", incident.Lost{Node: x.Name, Reason: "its crmd does not answer: " + x.Problem,
			Code: api.LossCRMUnreachable}, "crmd on "+x.Name+" does not answer")
	}
}

// expel ignores a fenced member from now on. If the status shows it as online, because an earlier DC did not record the
// fence, it counts as failed; the fencing history then confirms its fence.
func (m *Machine) expel(x *Member) {
	if x == nil || !m.incarnations.IsFenced(x.Member) {
		return
	}
	x.phase, x.Problem, x.inherited = joining, "it has been fenced; restart its cluster stack", false
	if m.wasOnline(x) {
		m.markUnclean("fenced_incarnation", incident.Lost{Node: x.Name, Reason: x.Problem, Fenced: true},
			x.Name+" was fenced")
	}
}

// markUnclean records the failure of a node that is still in the view.
func (m *Machine) markUnclean(origin string, loss incident.Lost, trigger string) {
	n := m.c.EditStatus(loss.Node)
	n.Update(livestatus.State{Controller: livestatus.Offline, Join: livestatus.Down, Expected: livestatus.Member,
		Origin: origin})
	loss.Resources = n.ListActive()
	m.out.Record(loss)
	m.out.Add(effect.NodeLost{Node: loss.Node})
	m.out.Trigger(api.CauseNodeLost, loss.Node, trigger)
	m.out.ReplanNow("Node failure: " + loss.Node)
}

// rejoinAll has every member asked again, from the given time on.
func (m *Machine) rejoinAll(now, from time.Time) {
	for _, x := range m.members {
		if x.phase == ready || x.generation == (api.Generation{}) { // a silent member gets no additional time
			x.phase, x.since = joining, now
		}
		x.nextTry, x.suspect = from, x.HasJoined && x.Name != m.c.Node
	}
	for _, x := range m.remotes {
		x.phase, x.since, x.nextTry = joining, now, from
		m.queueRemote(x)
	}
}
