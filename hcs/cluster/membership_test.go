package cluster

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
)

func TestCostsQuorum(t *testing.T) {
	tieBreaker := api.Quorum{Quorate: true, Votes: 2, Needed: 2, Expected: 2, Flags: []string{"AutoTieBreaker"}}
	for name, c := range map[string]struct {
		members int
		leaving string
		quorum  api.Quorum
		want    bool
	}{
		"three of three":       {3, "n1", api.Quorum{Quorate: true, Votes: 3, Needed: 2}, false},
		"two of three":         {2, "n1", api.Quorum{Quorate: true, Votes: 2, Needed: 2}, true},
		"two_node":             {2, "n1", api.Quorum{Quorate: true, Votes: 2, Needed: 1}, false},
		"with a quorum device": {2, "n1", api.Quorum{Quorate: true, Votes: 3, Needed: 2}, false},
		"the last node":        {1, "n1", api.Quorum{Quorate: true, Votes: 1, Needed: 1}, false},
		"no quorum to lose":    {2, "n1", api.Quorum{Votes: 2, Needed: 3}, false},
		"the tie breaker":      {2, "n1", tieBreaker, true},
		"not the tie breaker":  {2, "n2", tieBreaker, false},
		"two at once":          {3, "n2 n3", api.Quorum{Quorate: true, Votes: 3, Needed: 2}, true},
		"all at once":          {3, "n1 n2 n3", api.Quorum{Quorate: true, Votes: 3, Needed: 2}, false},
		"a node that is down":  {2, "n3", api.Quorum{Quorate: true, Votes: 2, Needed: 2}, false},
	} {
		v := &api.View{Quorum: c.quorum}
		for id := range c.members {
			v.Members = append(v.Members, api.Member{ID: api.NodeID(id + 1), Name: fmt.Sprint("n", id+1), Votes: 1})
		}
		if got := costsQuorum(v, strings.Fields(c.leaving)); got != c.want {
			t.Errorf("%s: %v", name, got)
		}
	}
}

func TestStartupFencing_NamesTheUnseenNodesAndTheirDeadline(t *testing.T) {
	view := &api.View{Members: []api.Member{{ID: 1, Name: "n1"}},
		Nodes: []api.ConfiguredNode{{ID: 1, Name: "n1"}, {ID: 2, Name: "n2"}, {ID: 3, Name: "n3"}}}
	for property, want := range map[string]string{
		`name="stonith-enabled" value="true"`:  "missing 20s after",
		`name="dc-deadtime" value="2min"`:      "missing 2m0s after",
		`name="startup-fencing" value="false"`: "",
		`name="stonith-enabled" value="no"`:    "",
	} {
		doc, err := cibxml.Parse(`<cib><configuration><crm_config><cluster_property_set id="s">` +
			`<nvpair id="p" ` + property +
			`/></cluster_property_set></crm_config></configuration><status><node_state id="2"/></status></cib>`)
		if err != nil {
			t.Fatal(err)
		}
		if got := startupFencing(doc, time.Now()); !strings.Contains(got, want) || (got == "") != (want == "") {
			t.Errorf("%s: got %q, want %q", property, got, want)
		}
		if got := unseenNodes(view, doc); !slices.Equal(got, []string{"n3"}) {
			t.Errorf("unseen nodes: %v", got)
		}
	}
}
