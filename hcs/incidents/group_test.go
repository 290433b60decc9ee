package incidents

import (
	"fmt"
	"slices"
	"testing"

	"github.com/holdfast-ha/holdfast/api"
)

func TestGroupAlarms_OnlyTheSameAlarmOfManyNodesTakesOneLine(t *testing.T) {
	var list []api.Incident
	add := func(kind, subject string, started int64, nodes int) {
		for i := range nodes {
			node := fmt.Sprint("n", i)
			list = slices.Insert(list, 0, api.Incident{Kind: kind, Subject: subject, Node: node,
				Started: started + int64(i), Headline: subject + " " + node})
		}
	}
	add(api.IncidentAlarm, "disk", 0, 32)
	add(api.IncidentAlarm, "memory", 100, 2)
	add(api.IncidentResource, "db", 200, 4)
	add(api.IncidentAlarm, "disk", 120_000, 1)
	var got []string
	for _, in := range groupAlarms(list) {
		got = append(got, in.Headline)
	}
	want := []string{"disk n0", "db n3", "db n2", "db n1", "db n0", "memory n1", "memory n0",
		"on 32 nodes, first: disk n0"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
}
