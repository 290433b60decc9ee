package judge

import (
	"slices"
	"testing"
	"time"
)

const s = time.Second

// makeFailover returns the evidence of a correct failover: n2 fails at 10 s, and the service is back at 30 s.
func makeFailover() Evidence {
	e := Evidence{
		Nodes:          []string{"n1", "n2"},
		Sightings:      []Sighting{{0, "writer", []string{"n2"}}, {30 * s, "writer", []string{"n1"}}},
		Acknowledged:   []string{"change-001"},
		Configurations: []Configuration{{"n1", "change-001"}, {"n2", "change-001"}},
		Harms:          []NodeEvent{{10 * s, "n2"}},
		Disruptions:    []NodeEvent{{10 * s, "n2"}},
		Fences:         []NodeEvent{{29 * s, "n2"}},
		Commits:        []Commit{{"a", "n2", "00000002", 8 * s, 9 * s}, {"b", "n1", "00000003", 30 * s, 31 * s}},
		Table:          &Table{At: 40 * s, IDs: []string{"a", "b"}},
		Injected:       10 * s,
		FaultsEnded:    28 * s,
	}
	for at := time.Duration(0); at <= 40*s; at += s {
		request := Request{At: at}
		if at >= 10*s && at < 30*s {
			request.Failure = "down"
		}
		e.Requests = append(e.Requests, request)
	}
	return e
}

func TestEvaluate_EachCheckFailsAlone(t *testing.T) {
	const none Check = 0
	sayHealthy := func(at time.Duration) func(*Evidence) {
		return func(e *Evidence) { e.HealthyReports = []NodeEvent{{at, "n1"}} }
	}
	recoverAt := func(at time.Duration, failure string) func(*Evidence) {
		return func(e *Evidence) { e.Recoveries = []RecoveryClaim{{at, "x", []string{failure}}} }
	}
	for _, c := range []struct {
		name   string
		want   Check
		change func(*Evidence)
	}{
		{"correct failover", none, func(*Evidence) {}},
		{"two writers", Exclusive, func(e *Evidence) { e.Sightings[0].Nodes = e.Nodes }},
		{"two databases", Exclusive, func(e *Evidence) { e.Commits[1].Timeline = "00000001" }},
		{"lost commit", Durable, func(e *Evidence) { e.Table.IDs = []string{"b"} }},
		{"commit after the read", none, func(e *Evidence) { e.Table = &Table{At: 30 * s, IDs: []string{"a"}} }},
		{"unreadable database", Replicated, func(e *Evidence) { e.Table = &Table{At: 40 * s, Error: "down"} }},
		{"missing replica", Replicated, func(e *Evidence) { e.Table.MissingReplicas = 1 }},
		{"lost change", Durable, func(e *Evidence) { e.Acknowledged[0] = "change-002" }},
		{"announced loss", none, func(e *Evidence) {
			e.Acknowledged[0], e.Announcements = "change-002", []string{"discarded change-002"}
		}},
		{"another loss is announced", Durable, func(e *Evidence) {
			e.Acknowledged[0], e.Announcements = "change-002", []string{"discarded change-003"}
		}},
		{"diverged nodes", Durable, func(e *Evidence) { e.Configurations[1].Text += " more" }},
		{"unreadable configuration", Durable, func(e *Evidence) { e.Configurations[1].Text = "" }},
		{"no node online", Durable, func(e *Evidence) { e.Configurations = nil }},
		{"wrong node fenced", Fencing, func(e *Evidence) { e.Fences[0].Node = "n1" }},
		{"fenced before the harm", Fencing, func(e *Evidence) { e.Fences[0].At = 9 * s }},
		{"fence loop", Fencing, func(e *Evidence) { e.Fences = append(e.Fences, NodeEvent{35 * s, "n2"}) }},
		{"fenced during the fault too", none, func(e *Evidence) {
			e.Fences = append([]NodeEvent{{18 * s, "n2"}}, e.Fences...)
		}},
		{"all nodes fenced", Fencing, func(e *Evidence) {
			e.Harms, e.Fences = append(e.Harms, NodeEvent{10 * s, "n1"}), append(e.Fences, NodeEvent{29 * s, "n1"})
		}},
		{"service stays down", Recovery, func(e *Evidence) { e.Requests = e.Requests[:30] }},
		{"service flaps", Recovery, func(e *Evidence) { e.Requests[37].Failure = "down" }},
		{"answers only before the repair", Recovery, func(e *Evidence) { e.FaultsEnded = 41 * s }},
		{"VM boots after a harm", none, func(e *Evidence) { e.VMBoots = []time.Duration{0, 30 * s} }},
		{"VM boots unharmed", Continuity, func(e *Evidence) { e.Injected, e.VMBoots = 5*s, []time.Duration{6 * s} }},
		{"VM boots after a failed migration", none, func(e *Evidence) {
			e.Injected, e.VMBoots, e.MigrationFails = 5*s, []time.Duration{6 * s}, true
		}},
		{"no client", Recovery, func(e *Evidence) { e.Requests = nil }},
		{"healthy in an outage", Truthful, sayHealthy(20 * s)},
		{"healthy before the next monitor", none, sayHealthy(14 * s)},
		{"healthy as the service returns", none, sayHealthy(29 * s)},
		{"recovered while down", Recovered, recoverAt(12*s, "down")},
		{"recovered as the service returns", none, recoverAt(29*s+s/2, "down")},
		{"recovered before the next fault", none, recoverAt(10*s, "down")},
		{"another service is recovered", none, recoverAt(12*s, "no primary")},
		{"explain leads with a recovery", Recovered,
			func(e *Evidence) { e.RecoveredReports = []NodeEvent{{20 * s, "n1"}} }},
		{"promise kept", none, func(e *Evidence) { e.Promises = []Promise{{"n2", 10 * s, 31 * s}} }},
		{"recovered only with help", Forecast, func(e *Evidence) { e.Promises = []Promise{{"n2", 10 * s, 28 * s}} }},
		{"moved without a cause", Continuity, func(e *Evidence) { e.Disruptions, e.Fences = nil, nil }},
		{"moved for another node's fault", Continuity, func(e *Evidence) {
			e.Disruptions[0].Node, e.Fences = "n1", nil
		}},
		{"moved before the fault", Continuity, func(e *Evidence) { e.Disruptions[0].At, e.Fences = 31*s, nil }},
		{"moved after a fence", none, func(e *Evidence) { e.Disruptions = nil }},
		{"moved before the event", none, func(e *Evidence) { e.Disruptions, e.Fences, e.Injected = nil, nil, 31*s }},
		{"moved back after a failover", none, func(e *Evidence) {
			e.Sightings = append(e.Sightings, Sighting{32 * s, "writer", []string{"n2"}})
		}},
	} {
		e := makeFailover()
		c.change(&e)
		if got := Evaluate(e); !slices.Equal(got.Failed(), subtract([]Check{c.want}, []Check{none})) {
			t.Errorf("%s: got %v, want check %d to fail", c.name, got, c.want)
		}
	}
}
