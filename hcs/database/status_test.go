package database

import (
	"testing"

	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
)

// The database was read-only, and nothing said for what it waited.
func TestStatus_SaysForWhomTheDatabaseWaits(t *testing.T) {
	replica := arbitration.Member{Node: "n2", Term: 7, Source: "n1"}
	primary, copied := arbitration.Member{Node: "n1", Term: 7, Primary: true}, arbitration.Member{Node: "n3", Source: "n1"}
	for name, c := range map[string]struct {
		members []arbitration.Member
		least   int
		want    string // the state of the first one
		patient string
	}{
		"all is well":                 {[]arbitration.Member{primary, replica}, 0, "", ""},
		"its replica is copied":       {[]arbitration.Member{primary, copied}, 0, "commits wait for a replica", ""},
		"more replicas are asked for": {[]arbitration.Member{primary, copied}, 2, "commits wait for 2 replicas", ""},
		"the others are lost":         {[]arbitration.Member{replica, copied}, 0, "no primary, because the newest commits may be only on n1 or n3", ""},
		"it has crashed":              {[]arbitration.Member{{Node: "n2", Position: 9}, primary, replica}, 0, "replaying WAL", ""},
		"it is about to take over":    {[]arbitration.Member{replica, {Node: "n3", Term: 7, Source: "n1"}}, 0, "", ""},
		"it waits for the other site": {[]arbitration.Member{replica, {Node: "n3", Term: 7, Source: "n1"}}, 0, "waits up to 1min for a server at north", "1min"},
	} {
		x := &set{name: "shop", members: c.members, fencing: true, least: c.least, patient: c.patient,
			record: arbitration.Record{Generation: 4, Primary: "n1", Site: "north", Term: 7, Rule: arbitration.Rule{Copies: 2, Members: []string{"n1", "n2", "n3"}}}}
		if got := x.servers()[0].State; got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}

func TestStatus_PromisesNoFailoverThatMinStandbysWouldBlock(t *testing.T) {
	x := &set{name: "shop", fencing: true, least: 1,
		members: []arbitration.Member{
			{Node: "n1", Term: 7, Primary: true}, {Node: "n2", Term: 7}, {Node: "n3", Term: 7}},
		health: map[string]arbitration.Health{"n3": {Kind: arbitration.Asynchronous}},
		record: arbitration.Record{Generation: 4, Primary: "n1", Term: 7,
			Rule: arbitration.Rule{Copies: 2, Members: []string{"n1", "n2"}}}}
	const want = "a new primary would have 0 of the 1 replicas that min_standbys requires, so commits would wait"
	if got := x.canFailOver(nil); got.Possible || got.Reason != want {
		t.Errorf("got %+v, want the reason %q", got, want)
	}
}

// Its position is ahead of the primary's, which read as no lag.
func TestStatus_LagOfADivergedReplicaIsUnknown(t *testing.T) {
	x := &set{name: "shop",
		members: []arbitration.Member{
			{Node: "n1", Term: 2, Position: 900}, {Node: "n2", Term: 3, Position: 500, Primary: true}},
		health: map[string]arbitration.Health{
			"n1": {Position: 900, Replayed: 900, Retained: true}, "n2": {Position: 500, Primary: true}}}
	if s := x.servers()[0]; lag(s, &s.Lag) != "unknown" || s.ReplayLag != nil {
		t.Errorf("got %+v", s)
	}
}
