// Package voters makes raft's voters match the cluster: members get a vote, removed nodes lose theirs, and the
// survivors of a confirmed loss of the majority re-bootstrap raft.
package voters

import (
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/cluster"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/effect"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/election"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/incarnation"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/join"
	"github.com/holdfast-ha/holdfast/internal/deadline"
)

const (
	// maxVoters is how many nodes vote; the others are learners.
	maxVoters = 7
	// maxAdditions is how many nodes are being added at a time. raft commits each addition before it takes the next.
	maxAdditions = 8
	// retryInterval is the pause before a change that had no effect is requested again.
	retryInterval = 5 * time.Second
)

// Input is an event for the machine.
type Input interface{ input() }

// Wake requests the changes that are due.
type Wake struct{}

// Joined says that a node has joined the DC. It may have lost its raft log since its vote was last requested.
type Joined struct{ Node string }

// CannotFence says that this node's fenced is down while a fence is needed.
type CannotFence struct{}

func (Wake) input()        {}
func (Joined) input()      {}
func (CannotFence) input() {}

type (
	// AddVoter gives a node a vote once it has the raft log.
	AddVoter struct{ Node string }
	// AddLearner has a node follow the raft log without a vote.
	AddLearner struct{ Node string }
	// Demote makes a voter a learner.
	Demote struct{ Node string }
	// Remove takes a node out of raft. With LostLog it is a member that has to begin again as a learner.
	Remove struct {
		Node    string
		LostLog bool
	}
	// Transfer makes another voter the leader.
	Transfer struct{ Node string }
	// Rebootstrap starts raft again with this node as the only voter. With Forced, it may lack writes of nodes that
	// were given up.
	Rebootstrap struct {
		Reason string
		Forced bool
	}
)

func (AddVoter) Effect()    {}
func (AddLearner) Effect()  {}
func (Demote) Effect()      {}
func (Remove) Effect()      {}
func (Transfer) Effect()    {}
func (Rebootstrap) Effect() {}

// Machine is the DC's view of raft's membership.
type Machine struct {
	c            *cluster.State
	role         *election.Machine
	incarnations *incarnation.Machine
	members      *join.Machine
	out          effect.List

	requested   map[string]time.Time // when a change of each node's vote was last requested
	rebootstrap time.Time            // until when a Rebootstrap is in progress
	next        time.Time
}

// New returns a machine that has requested nothing.
func New(c *cluster.State, role *election.Machine, incarnations *incarnation.Machine, members *join.Machine) *Machine {
	return &Machine{c: c, role: role, incarnations: incarnations, members: members,
		requested: make(map[string]time.Time)}
}

// Step takes an input and returns what follows from it.
func (m *Machine) Step(now time.Time, in Input) []effect.Output {
	switch in := in.(type) {
	case Joined:
		delete(m.requested, in.Node)
	case CannotFence:
		m.transferLeadership()
	case Wake:
		if m.next = (time.Time{}); m.role.IsActing() {
			if m.recover(now); m.IsRebootstrapping(now) {
				m.next = m.rebootstrap
			}
		} else if m.c.Raft.Leader == m.c.Node {
			m.reconcile(now)
		}
	}
	return m.out.Take()
}

// Deadline is when Step needs a Wake, zero for never.
func (m *Machine) Deadline() time.Time { return m.next }

// IsRebootstrapping reports whether raft is about to be writable again.
func (m *Machine) IsRebootstrapping(now time.Time) bool { return now.Before(m.rebootstrap) }

// IsVotePending reports whether this node leads raft, and a member is still to become a voter.
func (m *Machine) IsVotePending() bool {
	return m.c.Raft.Leader == m.c.Node && len(m.c.Raft.Voters) < maxVoters &&
		slices.ContainsFunc(m.c.View.Members, func(x api.Member) bool {
			return !m.c.IsVoter(x.Name) && !m.c.IsVolatile(x.Name) && !m.incarnations.IsFenced(x)
		})
}

// transferLeadership chooses the next voter by name, so that all get a turn if fenced is down on several nodes.
func (m *Machine) transferLeadership() {
	names := m.members.Names()
	self := slices.Index(names, m.c.Node)
	if self < 0 || m.c.Raft.Leader != m.c.Node {
		return
	}
	for _, name := range slices.Concat(names[self+1:], names[:self]) {
		if m.c.IsVoter(name) && !m.c.IsVolatile(name) && m.members.Member(name).IsReady() {
			m.out.Warnf("dc", m.c.Node, "fenced is down on %s: transferring the DC role to %s", m.c.Node, name)
			m.out.Add(Transfer{name})
			return
		}
	}
}

func (m *Machine) reconcile(now time.Time) {
	raft := &m.c.Raft
	isNew := func(name string) bool { return !m.c.IsVoter(name) && !slices.Contains(raft.Learners, name) }
	additions, seats := 0, maxVoters-len(raft.Voters)
	for _, name := range m.members.Names() {
		if isNew(name) && m.members.Member(name).IsReady() {
			if additions++; additions > maxAdditions {
				continue
			}
		}
		switch x, votes := m.members.Member(name), m.c.IsVoter(name); {
		case votes && m.c.IsVolatile(name):
			m.request(now, name, Demote{name})
		case !x.IsReady():
		case votes && x.LostLog:
			m.out.Add(Remove{Node: name, LostLog: true})
		case !votes && !m.c.IsVolatile(name) && seats > 0:
			seats-- // promotions run concurrently, and each would find a seat free
			m.request(now, name, AddVoter{name})
		case isNew(name):
			m.request(now, name, AddLearner{name})
		}
	}
	for _, name := range slices.Concat(raft.Voters, raft.Learners) {
		if !m.c.IsConfigured(name) && m.c.Member(name) == nil {
			m.request(now, name, Remove{Node: name})
		}
	}
}

func (m *Machine) request(now time.Time, node string, change effect.Output) {
	if !now.Before(m.requested[node].Add(retryInterval)) {
		m.requested[node] = now
		m.out.Add(change)
	}
	m.next = deadline.Earliest(m.next, m.requested[node].Add(retryInterval))
}

// mayBeRunning reports whether a configured node that is not a member lacks a confirmation that it is down.
func (m *Machine) mayBeRunning(name string) bool {
	switch d := m.c.Departure(name); {
	case !m.c.IsConfigured(name):
		return false
	case m.role.IsGivenUp(name):
		return m.c.IsUnclean(name)
	case d == nil: // it has been absent since before this node's boot
		return !m.c.StatusOf(name).State().IsStopped()
	default:
		return !m.c.LeftCleanly(*d) && !m.incarnations.IsDown(*d) && m.c.IsFencingEnabled()
	}
}

// recover re-bootstraps raft when the members cannot elect a leader, and every missing voter is confirmed down.
// Otherwise they could have a majority, and accept changes that this node does not know.
func (m *Machine) recover(now time.Time) {
	c := m.c
	lostLog := slices.DeleteFunc(m.members.Names(), func(name string) bool { return !m.members.Member(name).LostLog })
	missing := c.VotersOutside(&c.View)
	if !c.View.Quorum.Quorate || c.IsVolatile(c.Node) || m.role.CanElect(lostLog) || m.IsRebootstrapping(now) ||
		len(m.role.ListAwaited()) > 0 || slices.ContainsFunc(missing, m.mayBeRunning) {
		return
	}
	isUnreached := func(name string) bool {
		return c.IsVoter(name) && !m.members.Member(name).IsReady() && !c.StatusOf(name).HasTimedOut()
	}
	if slices.ContainsFunc(m.members.Names(), isUnreached) {
		return // it may follow a leader that this node does not hear, with other voters than this node knows of
	}
	m.rebootstrap = now.Add(retryInterval)
	reason := fmt.Sprintf("every missing voter of %v was fenced or shut down cleanly", c.Raft.Voters)
	if c.HasRaftMajority() {
		reason = fmt.Sprintf("too many voters of %v lack a usable raft log", c.Raft.Voters)
	}
	if !c.IsFencingEnabled() && len(missing) > 0 {
		reason = fmt.Sprintf("fencing is disabled, so the missing voters of %v COUNT AS FENCED without confirmation",
			c.Raft.Voters)
		m.out.Warnf("raft", c.Node, "%s", reason)
	}
	m.out.Add(Rebootstrap{reason, m.role.MayLackWrites() && slices.ContainsFunc(missing, m.role.IsGivenUp)})
}
