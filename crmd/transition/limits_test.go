package transition

import (
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/sched/graph"
)

// nameResources gives the actions of a graph their resources, in order.
func nameResources(g *graph.Graph, names ...string) *graph.Graph {
	for i, name := range names {
		g.Synapses[i].Action.Resource = &graph.Primitive{ID: name}
	}
	return g
}

// limitsOfLoadedNode has n1 in mode high, and n2 idle.
func limitsOfLoadedNode() Limits {
	return Limits{Exempt: []string{"stop"}, Node: map[string]int{"n1": 1, "n2": 3},
		Maximum: map[string]int{"n1": 3, "n2": 3}}
}

func TestStep_SlowRecoveryHoldsItsSlotOnlyBriefly(t *testing.T) {
	g := nameResources(build(t, "1 start n1", "2 start n1", "3 start n1", "4 start n1"), "a", "b", "c", "d")
	e := New(g, limitsOfLoadedNode(), nil, start)
	e.Prioritize(func(string) bool { return true })
	expect(t, "begin", e.Step(start, Wake{}), "run 1")
	for i, want := range []string{"run 2", "run 3", ""} {
		at := start.Add(time.Duration(i+1) * slotTime)
		if got := e.Deadline(); !got.Equal(at) {
			t.Fatalf("the deadline is after %v, want %v", got.Sub(start), at.Sub(start))
		}
		expect(t, "the slot is free", e.Step(at, Wake{}), want)
	}
	if e.Deadline().Before(start.Add(time.Minute)) {
		t.Error("the engine keeps waking at the limit of an idle node")
	}
	expect(t, "below the limit of an idle node", e.Step(start.Add(10*time.Second), Done{1, true}), "run 4")
}

func TestStep_SlowRoutineWorkKeepsItsSlot(t *testing.T) {
	e := New(nameResources(build(t, "1 start n1", "2 start n1"), "a", "b"), limitsOfLoadedNode(), nil, start)
	e.Prioritize(func(string) bool { return false })
	expect(t, "begin", e.Step(start, Wake{}), "run 1")
	expect(t, "later", e.Step(start.Add(10*time.Second), Wake{}), "")
}

func TestStep_MoveStopsItsResourceOnlyWhenTheStartCanFollow(t *testing.T) {
	move := func(recovering string, more ...string) *Engine {
		lines := append([]string{"1 start n1", "2 stop n2", "3 start n1 <- 2", "4 stop n2"}, more...)
		e := New(nameResources(build(t, lines...), "db", "web", "web", "old"), limitsOfLoadedNode(), nil, start)
		e.Prioritize(func(rsc string) bool { return rsc == recovering })
		return e
	}
	e := move("")
	expect(t, "begin", e.Step(start, Wake{}), "run 4, run 1")
	if held := e.Held(); len(held) != 1 || held[0].Limit != DestinationLimit || held[0].Destination != "n1" {
		t.Errorf("held: %+v", held)
	}
	expect(t, "the slot is free", e.Step(start, Done{1, true}), "run 2")
	expect(t, "stopped", e.Step(start, Done{2, true}), "run 3")

	e = move("")
	e.Step(start, Wake{})
	idle := limitsOfLoadedNode()
	idle.Node["n1"] = idle.Maximum["n1"]
	expect(t, "the load has gone", e.Step(start, SetLimits{idle}), "run 2")

	expect(t, "a recovery", move("web").Step(start, Wake{}), "run 2, run 4, run 1")
	for _, task := range []string{graph.TaskShutdown, "stop"} {
		expect(t, task+" waits", move("", "5 "+task+" n2 <- 2").Step(start, Wake{}), "run 2, run 4, run 1")
	}
}

func TestStep_MovesToALoadedNodeTakeTurns(t *testing.T) {
	g := build(t, "1 stop n2", "2 start n1 <- 1", "3 stop n2", "4 start n1 <- 3")
	e := New(nameResources(g, "a", "a", "b", "b"), limitsOfLoadedNode(), nil, start)
	e.Prioritize(func(string) bool { return false })
	expect(t, "begin", e.Step(start, Wake{}), "run 1")
	for i, want := range []string{"run 2", "run 3", "run 4", "Complete"} {
		expect(t, "next", e.Step(start, Done{i + 1, true}), want)
	}
}

// The first member of a group stops last and starts first, so no stop may reserve the slot until its start.
func TestStep_GroupMovesToALoadedNode(t *testing.T) {
	g := build(t, "1 stop n2", "2 stop n2 <- 1", "3 start n1 <- 2", "4 start n1 <- 1 3")
	e := New(nameResources(g, "b", "a", "a", "b"), limitsOfLoadedNode(), nil, start)
	e.Prioritize(func(string) bool { return false })
	expect(t, "begin", e.Step(start, Wake{}), "run 1")
	for i, want := range []string{"run 2", "run 3", "run 4", "Complete"} {
		expect(t, "next", e.Step(start, Done{i + 1, true}), want)
	}
}
