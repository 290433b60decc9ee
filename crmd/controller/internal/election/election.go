// Package election decides whether this node is the DC. While the members include a raft majority, the DC is the raft
// leader. Otherwise it is the member with the longest raft log: the acting DC, whose configuration is read-only.
package election

import (
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/cluster"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/effect"
	"github.com/holdfast-ha/holdfast/internal/deadline"
)

// Timeouts are the election's waits.
type Timeouts struct {
	Stagger  time.Duration // between the campaigns of two survivors
	Listen   time.Duration // for a message from a leader, before a new node or the former leader campaigns
	Leader   time.Duration // for raft to elect a leader, before an acting DC takes over
	Position time.Duration // for the other members' raft log positions
}

// Input is an event for the election.
type Input interface{ input() }

// Wake makes the decision. The other inputs only record what it depends on.
type Wake struct{}

// ViewChanged follows a change of the cluster's view.
type ViewChanged struct{ Old api.View }

// Position answers AskPositions.
type Position struct {
	Node     string
	At       api.LogPosition
	Volatile bool        // the node cannot store the log
	Applied  cib.Version // of the node's configuration; zero from an older version
}

// GivenUp says that an administrator accepts the loss of the writes that only these absent nodes have.
type GivenUp struct{ Nodes []string }

// DCHeard says that another DC has sent its status.
type DCHeard struct {
	DC        string
	Acting    bool
	Committed api.LogPosition
}

// Fenced says that this node was fenced. It never leads again.
type Fenced struct{}

// Grown says that the view has a new member, which may have followed a newer DC in its own partition.
type Grown struct{}

// Refused says that a member has not joined. It may follow a newer generation: its own, if it was alone for a moment.
type Refused struct{}

// Contested says that this node has joined another DC. An acting DC then compares the raft log positions again.
type Contested struct{}

// Renew starts a new generation if one is needed, and it is clear that this node leads. If several DCs with equal
// generations had the members join at the same time, some would follow the one that resigns.
type Renew struct{}

func (Wake) input()        {}
func (ViewChanged) input() {}
func (Position) input()    {}
func (GivenUp) input()     {}
func (DCHeard) input()     {}
func (Fenced) input()      {}
func (Grown) input()       {}
func (Refused) input()     {}
func (Contested) input()   {}
func (Renew) input()       {}
func (Memory) input()      {}

// Campaign asks raft to elect this node. With PreVote, a leader that this node has not heard of is not deposed.
type Campaign struct{ PreVote bool }

// AskPositions asks members how much of the raft log they have.
type AskPositions struct{ Nodes []string }

// Elected says that this node has become the DC.
type Elected struct{}

// ModeChanged says that this node stays the DC, but has gained or lost its raft majority, or raft has a new epoch.
type ModeChanged struct{}

// NewGeneration says that every member has to join again.
type NewGeneration struct{}

// Resigned says that this node is no longer the DC.
type Resigned struct{ Reason string }

func (Campaign) Effect()      {}
func (AskPositions) Effect()  {}
func (Elected) Effect()       {}
func (ModeChanged) Effect()   {}
func (NewGeneration) Effect() {}
func (Resigned) Effect()      {}

// Machine is this node's part in the election.
type Machine struct {
	c        *cluster.State
	timeouts Timeouts
	out      effect.List

	leads, acting bool
	since         time.Time // when it became the DC
	coldStart     time.Time // since when it has waited, with quorum, for nodes to boot; zero if it has not
	generation    api.Generation
	outdated      bool // a member may follow a newer generation
	undecided     bool // another member may be the one that leads
	fenced        bool
	everLed       bool   // this node has been in a cluster with a DC
	actingDC      string // another node that has sent its status as the acting DC, and may still be that
	next          time.Time

	campaign  campaign
	positions positions
	commits   commits
	memory    Memory // of the last session, until it is applied
}

// New returns a machine that does not lead.
func New(c *cluster.State, t Timeouts) *Machine { return &Machine{c: c, timeouts: t} }

// Step takes an input and returns what follows from it.
func (m *Machine) Step(now time.Time, in Input) []effect.Output {
	switch in := in.(type) {
	case Wake:
		m.restoreMemory()
		m.decide(now)
	case Memory:
		m.memory = in
	case ViewChanged:
		m.positions = positions{viewAt: now, known: make(map[string]Position)}
		m.noteGivenUp(nil)
		if m.c.Member(m.actingDC) == nil {
			m.actingDC = ""
		}
		m.commits.current = m.commits.current && !m.couldOthersCommit(&in.Old)
	case Position:
		if _, isKnown := m.positions.known[in.Node]; !isKnown {
			m.positions.grownAt = now
		}
		if m.positions.known != nil {
			m.positions.known[in.Node] = in
		}
	case GivenUp:
		m.noteGivenUp(in.Nodes)
	case DCHeard:
		m.noteDC(in)
	case Fenced:
		m.fenced = true
	case Grown:
		m.outdated = true
	case Refused:
		m.outdated = m.outdated || m.generation.Before(m.nextGeneration())
	case Contested:
		if m.acting {
			m.positions.askAgain = now
		}
	case Renew:
		if m.outdated && !m.undecided {
			m.renewGeneration()
		}
	}
	return m.out.Take()
}

// Deadline is when Step needs a Wake, zero for never.
func (m *Machine) Deadline() time.Time { return m.next }

func (m *Machine) decide(now time.Time) {
	c := m.c
	m.next, m.undecided = time.Time{}, false
	m.campaign.follows = m.campaign.follows && !c.View.Stale && c.Raft.Started && c.HasRaftMajority()
	switch leader := c.Raft.Leader; {
	case m.fenced:
		m.resign("this node has been fenced")
	case c.View.Ring.Seq == 0 || !c.Raft.Started:
		m.resign("this node is not part of the cluster yet")
	case !c.HasRaftMajority():
		m.campaign.leaderless = time.Time{}
		m.chooseActingDC(now)
	case leader == c.Node:
		m.campaign.end("", c.Raft.Term)
		m.positions.askedAt, m.commits.current = time.Time{}, true
		m.lead(now, false)
	case leader != "" && c.Member(leader) != nil:
		m.campaign.end(leader, c.Raft.Term)
		m.positions.askedAt, m.everLed, m.actingDC = time.Time{}, true, ""
		m.noteLeader(false)
		m.resign(leader + " is the raft leader")
	default:
		m.awaitLeader(now)
	}
}

// awaitLeader campaigns. An acting DC whose partition has regained its majority leads meanwhile. A majority that cannot
// elect a leader, for example because its disks are full, gets an acting DC: a failover never waits for raft.
func (m *Machine) awaitLeader(now time.Time) {
	if m.campaign.leaderless.IsZero() {
		m.campaign.leaderless = now
	}
	turn := m.runCampaign(now)
	m.next = turn
	if timeout := m.campaign.leaderless.Add(m.timeouts.Leader); now.Before(timeout) {
		m.next, m.undecided = deadline.Earliest(turn, timeout), m.acting
		return
	}
	m.chooseActingDC(now)
	m.next = deadline.Earliest(m.next, turn)
}

func (m *Machine) lead(now time.Time, acting bool) {
	switch {
	case !m.leads:
		m.leads, m.acting, m.since, m.everLed = true, acting, now, true
		m.generation, m.outdated, m.actingDC = m.nextGeneration(), false, ""
		m.out.Add(Elected{})
	case m.acting != acting || m.generation.Epoch != m.c.Raft.Epoch:
		m.acting = acting
		m.out.Add(ModeChanged{})
		// Members with an older epoch must replace their raft log. And another acting DC may have had a member join,
		// and have resigned without telling it.
		if m.generation.Epoch != m.c.Raft.Epoch || !acting && m.generation.Before(m.nextGeneration()) {
			m.renewGeneration()
		}
		m.out.Notef("dc", m.c.Node, "%s", m.Describe())
	}
}

func (m *Machine) resign(reason string) {
	if m.leads {
		m.leads, m.acting, m.coldStart = false, false, time.Time{}
		m.out.Add(Resigned{reason})
	}
}

func (m *Machine) renewGeneration() {
	m.generation, m.outdated = m.nextGeneration(), false
	m.out.Add(NewGeneration{})
}

// nextGeneration is the newest generation that this node may use. While it knows of no raft leader, the term may be
// that of a node that has just been elected. Both generations would be equal, and members would follow who asks last.
func (m *Machine) nextGeneration() api.Generation {
	g := api.Generation{Epoch: m.c.Raft.Epoch, Ring: m.c.View.Ring.Seq, Term: m.c.Raft.Term}
	if m.leads && !m.acting && m.c.Raft.Leader != m.c.Node && g.Epoch == m.generation.Epoch {
		g.Term = m.generation.Term
	}
	return g
}
