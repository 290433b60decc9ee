package status

import (
	"testing"

	"github.com/holdfast-ha/holdfast/internal/dbstatus"
	"github.com/holdfast-ha/holdfast/internal/effective"
	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
)

func TestSummarizeDatabase(t *testing.T) {
	members := []arbitration.Member{
		{Node: "n1", Site: "east", Term: 2, Position: 1000},
		{Node: "n2", Site: "west", Priority: 1, Term: 2, Position: 5000, Primary: true},
		{Node: "n3", Site: "west", Priority: 1, Term: 2, Position: 6000}, // its monitor ran later
		{Node: "n4", Site: "west", Priority: 1},                          // it takes a base backup
	}
	summarize := func(members []arbitration.Member) Database {
		return summarizeDatabase(dbstatus.Database{Resource: &effective.Resource{ID: "shop"}, Members: members})
	}
	want := Database{Name: "shop", Primary: "n2", Site: "west", PreferredSite: "east", Replicas: 2, Lag: 4000}
	if got := summarize(members); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
	if got := summarize(members[:1]); got != (Database{Name: "shop", Replicas: 1}) {
		t.Errorf("without a primary: %+v", got)
	}
	diverged := dbstatus.Database{Resource: &effective.Resource{ID: "shop"}, Members: members[:1],
		Health: map[string]arbitration.Health{members[0].Node: {Retained: true}}}
	if got := summarizeDatabase(diverged); got.Replicas != 0 {
		t.Errorf("with a replica that cannot follow: %+v", got)
	}
}
