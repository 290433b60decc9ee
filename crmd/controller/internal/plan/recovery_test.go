package plan

import (
	"fmt"
	"testing"

	"github.com/holdfast-ha/holdfast/crmd/incident"
	"github.com/holdfast-ha/holdfast/sched/graph"
)

func TestRecovery_LastsFromTheFailureUntilTheStart(t *testing.T) {
	start := func(rsc string) incident.Change { return incident.Change{Verb: "Start", Resource: rsc, To: "n1"} }
	fence := &graph.Graph{Synapses: []*graph.Synapse{{Action: &graph.Action{Task: graph.TaskFence, Node: "n2"}}}}
	var r recovery
	for _, c := range []struct {
		graph   *graph.Graph
		changes []incident.Change
		want    string
	}{
		{&graph.Graph{}, []incident.Change{start("batch")}, "map[batch:false]"},
		{fence, []incident.Change{start("batch"), {Verb: "Move", Resource: "web:1", From: "n2"}, start("vip")},
			"map[batch:false vip:true web:true]"},
		{&graph.Graph{}, []incident.Change{start("batch"), start("web:0"), start("new")},
			"map[batch:false new:false web:true]"},
		{&graph.Graph{}, nil, "map[]"},
		{&graph.Graph{}, []incident.Change{{Verb: "Move", Resource: "web", From: "n1"}}, "map[web:false]"},
		{&graph.Graph{}, []incident.Change{{Verb: "Recover", Resource: "web", From: "n1"}}, "map[web:true]"},
	} {
		if r = r.update(c.graph, c.changes); fmt.Sprint(r) != c.want {
			t.Errorf("after %v: %v, want %s", c.changes, r, c.want)
		}
	}
}
