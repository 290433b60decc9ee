package plan

import (
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/sched/graph"
)

func TestBypassDeferredFences_KeepsTheOrderOfTheOthers(t *testing.T) {
	var g graph.Graph
	var previous []*graph.Action
	for id, node := range []string{"remote1", "n1", "remote2", "remote3", "n2"} {
		a := &graph.Action{ID: id, Task: graph.TaskFence, Node: node}
		g.Synapses, previous = append(g.Synapses, &graph.Synapse{Action: a, Inputs: previous}), []*graph.Action{a}
	}
	start := &graph.Synapse{Action: &graph.Action{ID: 9, Task: "start"}, Inputs: []*graph.Action{g.Synapses[0].Action}}
	g.Synapses = append(g.Synapses, start)
	bypassDeferredFences(&g, func(a *graph.Action) bool { return strings.HasPrefix(a.Node, "remote") })
	n1, n2 := g.Synapses[1], g.Synapses[4]
	if len(n1.Inputs) > 0 || !slices.Equal(n2.Inputs, []*graph.Action{n1.Action}) {
		t.Errorf("n1 waits for %v, and n2 for %v", n1.Inputs, n2.Inputs)
	}
	if len(start.Inputs) != 1 {
		t.Error("a start no longer waits for a deferred fence")
	}
}
