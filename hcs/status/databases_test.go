package status

import (
	"testing"

	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
)

func TestSummarizeDatabase(t *testing.T) {
	members := []arbitration.Member{
		{Node: "n1", Site: "east", Term: 2, Position: 1000},
		{Node: "n2", Site: "west", Priority: 1, Term: 2, Position: 5000, Primary: true},
		{Node: "n3", Site: "west", Priority: 1, Term: 2, Position: 6000}, // its monitor ran later
		{Node: "n4", Site: "west", Priority: 1},                          // it takes a base backup
	}
	want := Database{Name: "shop", Primary: "n2", Site: "west", PreferredSite: "east", Replicas: 2, Lag: 4000}
	if got := summarizeDatabase("shop", members); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
	if got := summarizeDatabase("shop", members[:1]); got != (Database{Name: "shop", Replicas: 1}) {
		t.Errorf("without a primary: %+v", got)
	}
}
