package election_test

import (
	"testing"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/election"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/fixture"
)

func newPair() *fixture.Cluster {
	c := fixture.New()
	c.LoseLast()
	c.Raft.Voters, c.Raft.Last = []string{"n1", "n2"}, api.LogPosition{Epoch: 1, Term: 1, Index: 9}
	return c
}

// n1 follows n2, which is lost while the crmd of n1 restarts.
func TestMemory_OutlastsARestartOfCrmd(t *testing.T) {
	type change = func(*fixture.Cluster)
	same := func(*fixture.Cluster) {}
	addVoter := func(c *fixture.Cluster) { c.Raft.Voters = append(c.Raft.Voters, "n3") }
	for name, c := range map[string]struct {
		before, after     change
		leads, isComplete bool
	}{
		"two voters":        {same, same, true, true},
		"three voters":      {addVoter, addVoter, true, false},
		"a learner":         {func(c *fixture.Cluster) { c.Raft.Learners = []string{"n3"} }, same, true, false},
		"a failed disk":     {func(c *fixture.Cluster) { c.Raft.Volatile = []string{"n1"} }, same, true, false},
		"a restored log":    {same, func(c *fixture.Cluster) { c.Raft.Last.Index-- }, true, false},
		"a log that lags":   {func(c *fixture.Cluster) { c.Raft.Last.Index-- }, same, true, false},
		"a new incarnation": {same, func(c *fixture.Cluster) { c.View.Members[0].Incarnation++ }, false, false},
	} {
		first, second := newPair(), newPair()
		c.before(first)
		first.Role.Step(fixture.Now, election.DCHeard{DC: "n2", Committed: second.Raft.Last})
		second.LoseLast()
		c.after(second)
		for _, in := range []election.Input{first.Role.Memory(), election.ViewChanged{}, election.Wake{}} {
			second.Role.Step(fixture.Now, in)
		}
		if role := second.Role; role.Leads() != c.leads || role.MayLackWrites() == c.isComplete {
			t.Errorf("%s: leads at once: %v, may lack writes: %v", name, role.Leads(), role.MayLackWrites())
		}
	}
}
