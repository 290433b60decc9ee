package cluster

import (
	"testing"

	"github.com/holdfast-ha/holdfast/api"
)

func TestLogAtElection_LeavesOutWhatTheElectionHasAdded(t *testing.T) {
	var s State
	for _, step := range []struct {
		event, leader     string
		term, index, want uint64
	}{
		{"crmd starts", "", 2, 5, 5},
		{"an election adds an entry", "", 3, 6, 5},
		{"it is repeated", "", 4, 7, 5},
		{"the leader replicates", "n2", 4, 9, 5},
		{"the leader is lost", "", 4, 10, 10},
		{"the next one replicates", "n3", 5, 12, 10},
	} {
		s.SetRaft(Raft{Leader: step.leader, Term: step.term, Last: api.LogPosition{Index: step.index}, Started: true})
		if got := s.LogAtElection().Index; got != step.want {
			t.Errorf("%s: index %d, want %d", step.event, got, step.want)
		}
	}
}
