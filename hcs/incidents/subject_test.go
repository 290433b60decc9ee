package incidents

import (
	"testing"

	"github.com/holdfast-ha/holdfast/api"
)

func TestSubject_PicksWhatExplainsItsPresentState(t *testing.T) {
	const loss, failure, change = api.IncidentLoss, api.IncidentResource, api.IncidentChange
	const recovered, failed, over = api.IncidentRecovered, api.IncidentFailed, api.IncidentOver
	in := func(kind, subject, state string, started, ended int64) api.Incident {
		return api.Incident{Kind: kind, Subject: subject, Node: subject, State: state, Started: started, Ended: ended,
			Cause: api.Cause{Confidence: api.Certain}}
	}
	node := func(isDown bool, names ...string) Subject { return Subject{Names: names, IsNode: true, IsDown: isDown} }
	web, stoppedWeb := Subject{Names: []string{"web"}}, Subject{Names: []string{"web"}, IsDown: true}
	isolated := in(loss, "n2", over, 50, 51)
	isolated.Isolated = true
	unfenced := func(state string) []api.Incident {
		x := in(api.IncidentFence, "n1", state, 95, 96)
		x.Cause.Name = string(api.CauseUnfencing)
		return []api.Incident{x, in(api.IncidentReboot, "n1", over, 90, 90), in(loss, "n1", recovered, 10, 13)}
	}
	reconnects := []api.Incident{in(failure, "r1", failed, 50, 51), in(failure, "r1", failed, 11, 13),
		in(loss, "r1", recovered, 10, 13)}
	startFails := []api.Incident{in(failure, "web", failed, 11, 13), in(loss, "n1", failed, 10, 13)}
	for name, c := range map[string]struct {
		subject Subject
		list    []api.Incident
		want    int
	}{
		"a lost remote node": {node(true, "r1"), reconnects, 2},
		"a remote node that is back": {node(false, "r1"),
			append([]api.Incident{{Kind: change, Subject: "r1", Started: 70, Ended: 71}}, reconnects...), 3},
		"a guest whose VM has crashed": {node(false, "g1", "vm"),
			[]api.Incident{in(loss, "g1", recovered, 11, 20), in(failure, "vm", recovered, 10, 20)}, 1},
		"a guest whose host is lost": {node(true, "g1", "vm"),
			[]api.Incident{in(failure, "g1", failed, 11, 20), in(loss, "n1", failed, 10, 20)}, 1},
		"a node that was shut down later": {node(true, "n1"),
			[]api.Incident{in(change, "n1", over, 50, 50), in(loss, "n1", recovered, 10, 13)}, 0},
		"a node that has paused since": {node(false, "n1"),
			[]api.Incident{in(api.IncidentPause, "n1", over, 50, 53), in(loss, "n1", recovered, 10, 13)}, 0},
		"a node that was fenced and has booted": {node(false, "n1"),
			[]api.Incident{in(api.IncidentReboot, "n1", over, 90, 90), in(loss, "n1", recovered, 10, 13)}, 1},
		"a node that was unfenced since": {node(false, "n1"), unfenced(recovered), 2},
		"a node that cannot be unfenced": {node(false, "n1"), unfenced(failed), 0},
		"a node that has booted again, unseen": {node(false, "n1"), []api.Incident{
			in(api.IncidentReboot, "n1", over, 99, 99), in(api.IncidentReboot, "n1", over, 90, 90),
			in(loss, "n1", recovered, 10, 13)}, 0},
		"a start that fails after a loss": {stoppedWeb, startFails, 0},
		"a failover at the second try":    {web, startFails, 1},
		"a fence that still fails": {stoppedWeb,
			[]api.Incident{in(change, "web", over, 50, 51), in(loss, "n1", api.IncidentBlocked, 10, 0)}, 1},
		"an old recovery of what is down": {stoppedWeb, []api.Incident{in(loss, "n1", recovered, 10, 13)}, -1},
		"without quorum": {Subject{Names: []string{"web"}, IsDown: true, IsIsolated: true},
			[]api.Incident{isolated, in(change, "web", over, 10, 13)}, 0},
		"with quorum again": {web, []api.Incident{isolated, in(loss, "n1", recovered, 49, 53)}, 1},
		"nothing":           {web, nil, -1},
	} {
		if got := c.subject.Pick(c.list); got != c.want {
			t.Errorf("%s: got incident %d, want %d", name, got, c.want)
		}
	}
}
