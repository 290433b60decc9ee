package election

import (
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/livestatus"
)

// campaign is this node's attempt to become the raft leader.
type campaign struct {
	leaderless time.Time // since when a raft majority has no leader; zero while it has one
	attempts   int
	// follows is set once raft has named another leader since this node is with a majority. Until then, another node
	// may lead that this one has not heard of.
	follows bool
	// leader is the last other raft leader, dc the last elected DC that has sent its status. While one of them is a
	// member it may still lead, and only this node does not hear it.
	leader, dc string
	term       uint64 // of the last leader; a higher one shows that another node has campaigned
}

// membersPerStagger scales the time between two candidates, because a new leader has to reach every member.
const membersPerStagger = 16

// end records that raft has a leader; "" is this node.
func (c *campaign) end(leader string, term uint64) {
	c.leaderless, c.attempts, c.follows, c.term = time.Time{}, 0, leader != "", term
	if c.follows {
		c.leader = leader
	}
}

// runCampaign has the survivors campaign in turn, lowest id first, and returns this node's next turn. The first one
// cannot always win, because raft does not elect a node that lacks entries.
func (m *Machine) runCampaign(now time.Time) time.Time {
	c := &m.campaign
	voters := slices.DeleteFunc(slices.Clone(m.c.View.Members), func(x api.Member) bool { return !m.c.IsVoter(x.Name) })
	rank := slices.IndexFunc(voters, func(x api.Member) bool { return x.Name == m.c.Node })
	leaving := m.c.StatusOf(m.c.Node).State().Expected == livestatus.Down
	if rank < 0 || leaving || m.c.IsVolatile(m.c.Node) {
		return time.Time{}
	}
	turn := func() time.Time {
		// Backoff: the rounds begin after 0, 1, 3, 7, 15, 31, 47, ... turns of all nodes.
		rounds := 1<<min(c.attempts, 4) - 1 + 16*max(0, c.attempts-4)
		scale := max(1, len(m.c.View.Members)/membersPerStagger)
		wait := time.Duration((rank+rounds*len(voters))*scale) * m.timeouts.Stagger
		if !c.follows && !m.IsActing() { // also the former leader, whose successor may be collecting votes
			wait += m.timeouts.Listen
		}
		return c.leaderless.Add(wait)
	}
	if !now.Before(turn()) {
		c.attempts++
		leaderGone := c.follows && m.c.Member(c.leader) == nil && m.c.Member(c.dc) == nil && m.c.Raft.Term == c.term
		m.out.Add(Campaign{PreVote: !leaderGone && m.c.Raft.Leader == ""})
	}
	return turn()
}
