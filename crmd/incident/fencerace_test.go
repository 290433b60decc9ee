package incident

import (
	"testing"

	"github.com/holdfast-ha/holdfast/api"
)

// recordLoss returns what a DC records about its peer, up to the result of the fence if there is one.
func recordLoss(t *testing.T, node, peer string, more ...Event) (*script, api.Incident) {
	s := newScript(t, node, true)
	s.step(Lost{Node: peer, Reason: "silent"}, FenceAsked{Target: peer, Action: "reboot", Reason: peer + " lost"})
	s.step(more...)
	return s, s.only(api.IncidentLoss)
}

func confirmFence(target, by string) Event {
	return FenceEnded{Target: target, Action: "reboot", OK: true, By: by}
}

func TestFenceRace_TheLosersRecordDoesNotBlameTheWinner(t *testing.T) {
	_, loser := recordLoss(t, "n1", "n2")
	_, winner := recordLoss(t, "n2", "n1", confirmFence("n1", "n2"), Idle{})
	regained := Quorum{Quorate: true}
	for name, end := range map[string]func() *script{
		"the winner's record arrives first": func() *script {
			s := newScript(t, "n1", true)
			s.step(Stored{loser}, Stored{winner}, Joined{Node: "n2"}, regained, Idle{})
			return s
		},
		"it arrives after the end": func() *script {
			s := newScript(t, "n1", true)
			s.step(Stored{loser}, Joined{Node: "n2"}, regained, Idle{}, Stored{winner})
			return s
		},
		"the winner adopts the record": func() *script {
			s, _ := recordLoss(t, "n2", "n1", confirmFence("n1", "n2"), Idle{})
			s.step(Stored{loser}, Idle{})
			return s
		},
	} {
		in := end().records[loser.ID]
		if !in.Isolated || in.State != api.IncidentOver || in.Cause.Text != "n1 lost contact with n2, which fenced it" {
			t.Errorf("%s: isolated %t, state %q, cause %+v", name, in.Isolated, in.State, in.Cause)
		}
	}
}

func TestFenceRace_IsNotTwoLossesInTurn(t *testing.T) {
	for name, end := range map[string]Event{"fenced": confirmFence("n2", "n1"), "back": Joined{Node: "n2"}} {
		s, first := recordLoss(t, "n1", "n2", end, Idle{})
		_, second := recordLoss(t, "n2", "n1", confirmFence("n1", "n2"), Idle{})
		second.Started = s.now.UnixMilli()
		if s.step(Stored{second}); s.records[first.ID].Isolated {
			t.Errorf("%s: the first loss counts as a lost race", name)
		}
	}
}

func TestFenceRace_IsNotALossAfterTheAuthorsOwnFence(t *testing.T) {
	_, first := recordLoss(t, "n1", "n2", confirmFence("n2", "n1"), Idle{})
	s := newScript(t, "n2", true)
	s.step(Stored{first}, Wake{}, Wake{}, Wake{}, Lost{Node: "n1", Reason: "silent"}, Wake{})
	if in := s.only(api.IncidentLoss); in.Isolated {
		t.Errorf("a later loss counts as a lost race: %s", in.Headline)
	}
}
