package plan

import (
	"slices"
	"testing"

	"github.com/holdfast-ha/holdfast/api"
)

func TestIsAsker_IsOneMemberOfAMajority(t *testing.T) {
	for name, c := range map[string]struct {
		size     int
		suspects []api.NodeID
		banned   string
		want     []api.NodeID
	}{
		"the first":             {3, []api.NodeID{3}, "", []api.NodeID{1}},
		"the first is silent":   {3, []api.NodeID{1}, "", []api.NodeID{2}},
		"the first is banned":   {3, []api.NodeID{3}, "1", []api.NodeID{2}},
		"one of two":            {2, []api.NodeID{1}, "", []api.NodeID{2}},
		"a minority":            {3, []api.NodeID{2, 3}, "", nil},
		"only the silent could": {2, []api.NodeID{2}, "1", nil},
	} {
		v := api.View{Quorum: api.Quorum{Quorate: true}}
		for id := api.NodeID(1); int(id) <= c.size; id++ {
			v.Members = append(v.Members, api.Member{ID: id, Name: id.String(), Votes: 1})
		}
		for _, id := range c.suspects {
			v.Suspects = append(v.Suspects, api.Suspect{ID: id})
		}
		var got []api.NodeID
		for _, m := range v.Members {
			if v.Local = m.ID; IsAsker(&v, func(member string) bool { return member != c.banned }) {
				got = append(got, m.ID)
			}
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: %v ask, want %v", name, got, c.want)
		}
	}
}
