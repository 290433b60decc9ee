package cluster

import (
	"testing"

	"github.com/holdfast-ha/holdfast/api"
)

func TestCostsQuorum(t *testing.T) {
	tieBreaker := api.Quorum{Quorate: true, Votes: 2, Needed: 2, Expected: 2, Flags: []string{"AutoTieBreaker"}}
	for name, c := range map[string]struct {
		members int
		local   api.NodeID
		quorum  api.Quorum
		want    bool
	}{
		"three of three":       {3, 1, api.Quorum{Quorate: true, Votes: 3, Needed: 2}, false},
		"two of three":         {2, 1, api.Quorum{Quorate: true, Votes: 2, Needed: 2}, true},
		"two_node":             {2, 1, api.Quorum{Quorate: true, Votes: 2, Needed: 1}, false},
		"with a quorum device": {2, 1, api.Quorum{Quorate: true, Votes: 3, Needed: 2}, false},
		"the last node":        {1, 1, api.Quorum{Quorate: true, Votes: 1, Needed: 1}, false},
		"no quorum to lose":    {2, 1, api.Quorum{Votes: 2, Needed: 3}, false},
		"the tie breaker":      {2, 1, tieBreaker, true},
		"not the tie breaker":  {2, 2, tieBreaker, false},
	} {
		v := &api.View{Local: c.local, Quorum: c.quorum}
		for id := range c.members {
			v.Members = append(v.Members, api.Member{ID: api.NodeID(id + 1), Votes: 1})
		}
		if got := costsQuorum(v); got != c.want {
			t.Errorf("%s: %v", name, got)
		}
	}
}
