package neighbours

import (
	"cmp"
	"maps"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/api"
)

func TestMarkSilent_NamesTheCRMDsOnWhichTheStatusDependsOnceTheyAreSilent(t *testing.T) {
	now := time.Now()
	for _, c := range []struct {
		name, dc        string
		silent          string
		age             int64
		expectedFor     time.Duration // an hour by default
		suspect         bool
		known           map[string]string
		wantUnreachable map[string]string
		wantStale       string
	}{
		{name: "a member reports", dc: "n1", silent: "n2", age: 4900},
		{name: "a member is silent", dc: "n1", silent: "n2", age: 6400,
			wantUnreachable: map[string]string{"n2": "it has been silent for 6s"}},
		{name: "the controller knows why", dc: "n1", silent: "n2", age: 6400, known: map[string]string{"n2": "refused"},
			wantUnreachable: map[string]string{"n2": "refused"}},
		{name: "a member has just joined", dc: "n1", silent: "n2", age: 60000, expectedFor: time.Second},
		{name: "a member has just got its listener", dc: "n1", silent: "n2", age: -1, expectedFor: time.Second},
		{name: "a member has never been heard", dc: "n1", silent: "n2", age: -1, expectedFor: 8 * time.Second,
			wantUnreachable: map[string]string{"n2": "it has been silent for 8s"}},
		{name: "its heartbeats are missing too", dc: "n1", silent: "n2", age: 6400, suspect: true},
		{name: "the node is no member", dc: "n1", silent: "n4", age: 6400},
		{name: "the DC is silent", dc: "n2", silent: "n2", age: 7000,
			wantStale: "crmd on the DC n2 has been silent for 7s"},
		{name: "only the DC needs to hear that member", dc: "n2", silent: "n3", age: 7000},
	} {
		t.Run(c.name, func(t *testing.T) {
			shared := map[string]string{}
			maps.Copy(shared, c.known)
			s := api.CRMStatus{Node: "n1", DC: c.dc, Unreachable: shared,
				View: api.View{Members: []api.Member{{ID: 1, Name: "n1"}, {ID: 2, Name: "n2"}, {ID: 3, Name: "n3"}}}}
			if c.suspect {
				s.View.Suspects = []api.Suspect{{ID: 2, Name: "n2"}}
			}
			since := map[string]time.Time{c.silent: now.Add(-cmp.Or(c.expectedFor, time.Hour))}
			got := markSilent(s, []api.NodeAlarms{{Node: "n1"}, {Node: c.silent, Age: c.age}}, since, now)
			if !maps.Equal(got.Unreachable, c.wantUnreachable) || got.StaleStatus != c.wantStale {
				t.Errorf("unreachable %v, stale %q; want %v, %q",
					got.Unreachable, got.StaleStatus, c.wantUnreachable, c.wantStale)
			}
			if !maps.Equal(shared, c.known) {
				t.Errorf("the snapshot's map was changed: %v", shared)
			}
		})
	}
}
