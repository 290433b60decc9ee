package election_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/effect"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/election"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/fixture"
)

func TestCampaign_BacksOffWhileRaftElectsNobody(t *testing.T) {
	c := fixture.New()
	var seconds []int
	for s := range 25 {
		out := c.Role.Step(fixture.Now.Add(time.Duration(s)*time.Second), election.Wake{})
		if len(effect.Of[election.Campaign](out)) > 0 {
			seconds = append(seconds, s)
		}
	}
	if want := []int{1, 4, 10, 22}; !slices.Equal(seconds, want) {
		t.Errorf("campaigns after %v s, want %v", seconds, want)
	}
}

// The second candidate deposed the first one, whose messages as the leader were still on their way.
func TestCampaign_AsksFirstOnceAnotherNodeHasCampaigned(t *testing.T) {
	for newTerms, wantsPreVote := range []bool{false, true} {
		c := fixture.New()
		c.Raft.Leader = "n3"
		c.Role.Step(fixture.Now, election.Wake{})
		c.LoseLast()
		c.Raft.Leader, c.Raft.Term = "", c.Raft.Term+uint64(newTerms)
		got := effect.Of[election.Campaign](c.Role.Step(fixture.Now, election.Wake{}))
		if len(got) != 1 || got[0].PreVote != wantsPreVote {
			t.Errorf("after %d new terms: %v", newTerms, got)
		}
	}
}

func TestActingDC_IsTheMemberWithTheLongestLog(t *testing.T) {
	for index, leads := range map[uint64]bool{0: true, 9: false} {
		c := fixture.New()
		c.Raft.Voters = append(c.Raft.Voters, "n4", "n5", "n6")
		c.Role.Step(fixture.Now, election.ViewChanged{})
		if out := c.Role.Step(fixture.Now, election.Wake{}); len(effect.Of[election.AskPositions](out)) != 1 ||
			c.Role.Leads() {
			t.Fatalf("before the answers: %v", out)
		}
		c.Role.Step(fixture.Now, election.Position{Node: "n2"})
		c.Role.Step(fixture.Now, election.Position{Node: "n3", At: api.LogPosition{Index: index}})
		if c.Role.Step(fixture.Now, election.Wake{}); c.Role.IsActing() != leads {
			t.Errorf("n3 is at index %d, and n1 acts: %v", index, c.Role.IsActing())
		}
	}
}

func TestActingDC_HasTheNewestConfigurationOfEqualLogs(t *testing.T) {
	for epoch, leads := range map[int]bool{0: true, 4: true, 5: true, 6: false} { // 0 is an older version's answer
		c := fixture.New()
		c.Config = cibxml.New("cib", "epoch", "5")
		c.Raft.Voters = append(c.Raft.Voters, "n4", "n5", "n6")
		c.Role.Step(fixture.Now, election.ViewChanged{})
		c.Role.Step(fixture.Now, election.Wake{})
		c.Role.Step(fixture.Now, election.Position{Node: "n2", At: c.Raft.Last})
		c.Role.Step(fixture.Now, election.Position{Node: "n3", At: c.Raft.Last, Applied: cib.Version{Epoch: epoch}})
		if c.Role.Step(fixture.Now, election.Wake{}); c.Role.IsActing() != leads {
			t.Errorf("n3 has epoch %d, and n1 acts with epoch 5: %v", epoch, c.Role.IsActing())
		}
	}
}

func TestKnownDC_IsTheActingDCUntilThatIsGone(t *testing.T) {
	c := fixture.New()
	c.Role.Step(fixture.Now, election.DCHeard{DC: "n3", Acting: true})
	if dc, isActing := c.Role.KnownDC(); dc != "n3" || !isActing || c.Role.DC() != "" {
		t.Errorf("the known DC is %q, acting: %v; the elected one is %q", dc, isActing, c.Role.DC())
	}
	c.LoseLast()
	c.Role.Step(fixture.Now, election.ViewChanged{})
	if dc, isActing := c.Role.KnownDC(); dc != "" || isActing {
		t.Errorf("after its loss, the known DC is %q, acting: %v", dc, isActing)
	}
}

func TestFenced_NodeResignsAlthoughItLeadsRaft(t *testing.T) {
	c := fixture.NewLed()
	c.Role.Step(fixture.Now, election.Fenced{})
	if out := c.Role.Step(fixture.Now, election.Wake{}); len(effect.Of[election.Resigned](out)) != 1 || c.Role.Leads() {
		t.Errorf("got %v", out)
	}
}

// After a leadership transfer the voters have no leader for a moment, and would grant a pre-vote.
func TestCampaign_FormerLeaderWaitsForItsSuccessor(t *testing.T) {
	c := fixture.NewLed()
	c.Raft.Leader = ""
	for _, after := range []time.Duration{0, time.Second} {
		out := c.Role.Step(fixture.Now.Add(after), election.Wake{})
		if campaigns := len(effect.Of[election.Campaign](out)) > 0; campaigns != (after > 0) {
			t.Errorf("campaigns after %s: %v", after, campaigns)
		}
	}
}

func TestActingDC_AsksAllOfALargeClusterOnlyIfAheadOfTheShortlist(t *testing.T) {
	for best, want := range map[string][]int{"n2": {6}, "n20": {6, 19}, "n1": {6, 19}} {
		c := fixture.New()
		c.Raft.Voters = append(c.Raft.Voters, "lost1", "lost2", "lost3", "lost4")
		for id := api.NodeID(4); id <= 20; id++ {
			name := fmt.Sprint("n", id)
			c.View.Nodes = append(c.View.Nodes, api.ConfiguredNode{ID: id, Name: name, Votes: 1})
			c.View.Members = append(c.View.Members, api.Member{ID: id, Name: name, Incarnation: 1})
		}
		c.Role.Step(fixture.Now, election.ViewChanged{})
		var asked []int
		for range 3 {
			for _, ask := range effect.Of[election.AskPositions](c.Role.Step(fixture.Now, election.Wake{})) {
				asked = append(asked, len(ask.Nodes))
				for _, name := range ask.Nodes {
					answer := election.Position{Node: name}
					if name == best {
						answer.At.Index = 9
					}
					c.Role.Step(fixture.Now, answer)
				}
			}
		}
		if !slices.Equal(asked, want) || c.Role.IsActing() != (best == "n1") {
			t.Errorf("%s is the best: n1 asks %v nodes, and acts: %v", best, asked, c.Role.IsActing())
		}
	}
}
