package transition

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/sched/graph"
	"github.com/holdfast-ha/holdfast/vitals/throttle"
)

var start = time.Unix(1000, 0)

// build makes a graph from lines "ID TASK NODE [prio=N] [<- INPUT...]"; NODE "-" makes a pseudo action.
func build(t *testing.T, lines ...string) *graph.Graph {
	t.Helper()
	g := &graph.Graph{ClusterDelayMs: 60000, StonithTimeoutMs: 60000}
	actions := map[int]*graph.Action{}
	for _, line := range lines {
		head, inputs, _ := strings.Cut(line, "<-")
		f := strings.Fields(head)
		var id, prio int
		fmt.Sscan(f[0], &id)
		a := &graph.Action{ID: id, Kind: graph.Resource, Task: f[1], Node: f[2], Key: f[1] + "_" + f[0],
			Attrs: []cibxml.Attr{{Name: "CRM_meta_timeout", Value: "20000"}}}
		if a.Node == "-" {
			a.Kind, a.Node = graph.Pseudo, ""
		}
		if len(f) > 3 {
			fmt.Sscanf(f[3], "prio=%d", &prio)
		}
		actions[id] = a
		s := &graph.Synapse{ID: len(g.Synapses), Priority: prio, Action: a}
		for _, in := range strings.Fields(inputs) {
			var n int
			fmt.Sscan(in, &n)
			s.Inputs = append(s.Inputs, actions[n])
		}
		g.Synapses = append(g.Synapses, s)
	}
	return g
}

func text(out []Output) string {
	var words []string
	for _, o := range out {
		switch o := o.(type) {
		case Run:
			words = append(words, fmt.Sprintf("run %d", o.Action.ID))
		case Expired:
			words = append(words, fmt.Sprintf("expired %d", o.Action.ID))
		case Finished:
			words = append(words, o.Summary.Text())
		}
	}
	return strings.Join(words, ", ")
}

func expect(t *testing.T, what string, out []Output, want string) {
	t.Helper()
	if got := text(out); got != want {
		t.Errorf("%s: got %q, want %q", what, got, want)
	}
}

func TestStep_OrderIsKept(t *testing.T) {
	g := build(t, "1 stonith n1", "2 - -", "3 start n2 <- 1", "4 start n2 <- 3", "5 start n3")
	g.Synapses[1].Action.Node, g.Synapses[1].Action.Kind = "", graph.Pseudo
	e := New(g, Limits{}, nil, start)
	expect(t, "begin", e.Step(start, Wake{}), "run 1, run 5")
	expect(t, "fenced", e.Step(start, Done{1, true}), "run 3")
	expect(t, "started", e.Step(start, Done{3, true}), "run 4")
	expect(t, "other", e.Step(start, Done{5, true}), "")
	expect(t, "last", e.Step(start, Done{4, true}), "Complete")
}

func TestStep_FailedFenceStartsNothingBehindIt(t *testing.T) {
	e := New(build(t, "1 stonith n1", "2 start n2 <- 1", "3 start n3"), Limits{}, nil, start)
	e.Step(start, Wake{})
	expect(t, "fence fails", e.Step(start, Done{1, false}), "")
	expect(t, "the other one ends", e.Step(start, Done{3, true}), "Stopped")
}

func TestStep_FailureLetsHigherPrioritiesFinish(t *testing.T) {
	e := New(build(t, "1 start n1 prio=5", "2 start n1", "3 start n1 prio=9 <- 2", "4 start n1 prio=2 <- 2"), Limits{}, nil, start)
	e.Step(start, Wake{})
	e.Step(start, Done{1, false})
	expect(t, "only above the abort", e.Step(start, Done{2, true}), "run 3")
	expect(t, "end", e.Step(start, Done{3, true}), "Stopped")
}

func TestStep_AbortWaitsForWhatRuns(t *testing.T) {
	e := New(build(t, "1 start n1", "2 start n1 <- 1"), Limits{}, nil, start)
	e.Step(start, Wake{})
	expect(t, "abort", e.Step(start, Abort{graph.Infinity, "Configuration change"}), "")
	out := e.Step(start, Done{1, true})
	expect(t, "end", out, "Stopped")
	if s := out[0].(Finished).Summary; s.Reason != "Configuration change" || s.Complete != 1 || s.Skipped != 1 {
		t.Errorf("summary %+v", s)
	}
}

func TestStep_LimitsHoldBackAndUrgentGoesFirst(t *testing.T) {
	e := New(build(t, "1 monitor n1", "2 start n1", "3 stop n1", "4 start n2"), Limits{Node: map[string]int{"n1": 1}}, nil, start)
	expect(t, "one job on n1, the stop", e.Step(start, Wake{}), "run 3, run 4")
	if h := e.Held(); len(h) != 2 || h[0].Action.ID != 1 || !h[0].Since.Equal(start) {
		t.Errorf("held %+v", h)
	}
	expect(t, "next", e.Step(start, Done{3, true}), "run 2")
	expect(t, "limit raised", e.Step(start, SetLimits{Limits{Node: map[string]int{"n1": 2}}}), "run 1")
}

func TestStep_ExemptClassesDoNotWaitForLoad(t *testing.T) {
	g := build(t, "1 start n1", "2 start n1", "3 stop n1", "4 stop n1", "5 stop n1", "6 stonith n2", "7 monitor n1")
	lim := Limits{Total: 1, Node: map[string]int{"n1": 1}, Exempt: []string{"stop", "stonith", "monitor"}, Maximum: map[string]int{"n1": 3}}
	e := New(g, lim, nil, start)
	// The engine starts the fence, and as many stops as an idle node may run. The monitor runs only once, so it is a probe
	// and waits.
	expect(t, "begin", e.Step(start, Wake{}), "run 6, run 3, run 4, run 5")
	out := e.Step(start.Add(4*time.Second), Done{3, true})
	expect(t, "nothing exempt is left to run", out, "run 1")
	if w := out[0].(Run).Waited; w != 4*time.Second {
		t.Errorf("it waited %s", w)
	}
}

// A node that had lost its partner and was loaded took over nothing until the slow fence device had started.
func TestStep_SlowFenceDevicesDelayNoService(t *testing.T) {
	g := build(t, "1 start n1", "2 start n1", "3 start n1")
	for _, s := range g.Synapses[:2] {
		s.Action.Resource = &graph.Primitive{ID: "fence", Class: "stonith"}
	}
	e := New(g, Limits{Total: 1, Node: map[string]int{"n1": 1}, Maximum: map[string]int{"n1": 1}}, nil, start)
	expect(t, "begin", e.Step(start, Wake{}), "run 1, run 2, run 3")
}

// What was demoted because its node was overloaded waited there until a long start had ended: the end of its monitor and its notification did.
func TestStep_DemotionDoesNotWaitForLoadBecauseOfWhatComesBefore(t *testing.T) {
	g := build(t, "1 start n1", "2 notify n1", "3 cancel n1", "4 demote n1 <- 2 3")
	e := New(g, Limits{Total: 1, Node: map[string]int{"n1": 1}, Exempt: throttle.Default().Exempt}, nil, start)
	expect(t, "begin", e.Step(start, Wake{}), "run 1, run 2, run 3")
	e.Step(start, Done{2, true})
	expect(t, "all is ready", e.Step(start, Done{3, true}), "run 4")
}

// A failover waited for a slow routine start that had taken the node's only job.
func TestStep_RecoveryDoesNotWaitForRoutineWork(t *testing.T) {
	one := map[string]int{"n1": 1}
	for name, c := range map[string]struct {
		limits Limits
		want   string
		held   Limit
	}{
		"loaded node":        {Limits{Node: one}, "run 3", NodeLimit},
		"derived maximum":    {Limits{Maximum: one}, "run 3", NodeMaximum},
		"cluster-wide limit": {Limits{Total: 1}, "run 3", ClusterLimit},
		"node-action-limit":  {Limits{Maximum: one, Strict: map[string]bool{"n1": true}}, "", NodeMaximum},
		"batch-limit":        {Limits{Batch: 1}, "", BatchLimit},
	} {
		g := build(t, "1 start n1", "2 start n1", "3 start n1", "4 start n1")
		for i, id := range []string{"slow", "routine", "web", "web2"} {
			g.Synapses[i].Action.Resource = &graph.Primitive{ID: id}
		}
		e := New(g, c.limits, []Work{WorkOf(g.Synapses[0].Action)}, start)
		e.Prioritize(func(rsc string) bool { return strings.HasPrefix(rsc, "web") })
		expect(t, name, e.Step(start, Wake{}), c.want)
		if h := e.Held(); h[len(h)-1].Action.ID != 4 || h[len(h)-1].Limit != c.held {
			t.Errorf("%s: held %+v", name, h)
		}
		if c.want == "" {
			expect(t, name+", the next free job", e.Step(start, Done{1, true}), "run 3")
		}
	}
}

func TestStep_ProbesWaitForOtherWorkOnly(t *testing.T) {
	lim := Limits{Total: 1, Node: map[string]int{"n1": 1, "n2": 1}, Maximum: map[string]int{"n1": 3, "n2": 3}}
	e := New(build(t, "1 monitor n1", "2 monitor n1", "3 monitor n1", "4 monitor n1", "5 monitor n2"), lim, nil, start)
	expect(t, "as many as an idle node takes", e.Step(start, Wake{}), "run 1, run 2, run 3, run 5")
	expect(t, "next", e.Step(start, Done{2, true}), "run 4")
	e = New(build(t, "1 monitor n1", "2 monitor n1", "3 start n1"), lim, nil, start)
	expect(t, "the start comes first", e.Step(start, Wake{}), "run 3")
	expect(t, "then all of them", e.Step(start, Done{3, true}), "run 1, run 2")
}

func TestStep_BatchLimitHoldsForExemptClasses(t *testing.T) {
	g := build(t, "1 stop n1", "2 stop n2", "3 stop n3")
	e := New(g, Limits{Total: 1, Batch: 2, Exempt: []string{"stop"}}, nil, start)
	expect(t, "begin", e.Step(start, Wake{}), "run 1, run 2")
}

func TestStep_FencingCountsAgainstTheTotalOnly(t *testing.T) {
	e := New(build(t, "1 stonith n1", "2 start n1"), Limits{Node: map[string]int{"n1": 1}}, nil, start)
	expect(t, "begin", e.Step(start, Wake{}), "run 1, run 2")
	e = New(build(t, "1 stonith n1", "2 start n2"), Limits{Total: 1}, nil, start)
	expect(t, "total of 1", e.Step(start, Wake{}), "run 1")
}

func TestStep_MigrationLimitCountsBothEnds(t *testing.T) {
	g := build(t, "1 migrate_to n1", "2 migrate_to n2", "3 migrate_to n3")
	for i, pair := range [][2]string{{"n1", "n2"}, {"n2", "n3"}, {"n3", "n4"}} {
		a := g.Synapses[i].Action
		a.Attrs = append(a.Attrs, cibxml.Attr{Name: "CRM_meta_migrate_source", Value: pair[0]}, cibxml.Attr{Name: "CRM_meta_migrate_target", Value: pair[1]})
	}
	g.MigrationLimit = 1
	e := New(g, Limits{}, nil, start)
	expect(t, "n2 is busy", e.Step(start, Wake{}), "run 1, run 3")
}

func TestStep_SilentActionsExpire(t *testing.T) {
	e := New(build(t, "1 start n1", "2 start n1 <- 1"), Limits{}, nil, start)
	e.Step(start, Wake{})
	due := start.Add(80 * time.Second) // timeout 20 s and cluster-delay 60 s
	if !e.Deadline().Equal(due) {
		t.Errorf("deadline %v, want %v", e.Deadline(), due)
	}
	expect(t, "just before", e.Step(due.Add(-time.Millisecond), Wake{}), "")
	expect(t, "due", e.Step(due, Wake{}), "expired 1, Stopped")
	expect(t, "late answer", e.Step(due, Done{1, true}), "")
}

func TestStep_WhatCouldNotBeStartedComesAfterTheOthers(t *testing.T) {
	g := build(t, "1 start n1", "2 start n1", "3 monitor n1", "4 stop n1")
	for _, s := range g.Synapses {
		s.Action.Resource = &graph.Primitive{ID: fmt.Sprint("d", s.Action.ID)}
	}
	e := New(g, Limits{Batch: 1}, nil, start)
	e.Refused(map[string]bool{"d1": true, "d4": true})
	expect(t, "a stop ends damage", e.Step(start, Wake{}), "run 4")
	expect(t, "one that has not been tried", e.Step(start, Done{4, true}), "run 2")
	expect(t, "a probe", e.Step(start, Done{2, true}), "run 3")
	expect(t, "another try", e.Step(start, Done{3, true}), "run 1")
}

func TestStep_NodeLossFailsItsActionsButNotItsFence(t *testing.T) {
	e := New(build(t, "1 start n1", "2 stonith n1", "3 start n2"), Limits{}, nil, start)
	e.Step(start, Wake{})
	expect(t, "lost", e.Step(start, NodeLost{"n1"}), "")
	e.Step(start, Done{3, true})
	expect(t, "fence ends", e.Step(start, Done{2, true}), "Complete")
}

func TestNew_AdoptsWhatIsAlreadyRunning(t *testing.T) {
	g := build(t, "1 start n1", "2 start n1 <- 1")
	for _, s := range g.Synapses { // instances of an anonymous clone: their numbers say nothing
		s.Action.Resource = &graph.Primitive{ID: fmt.Sprint("d", s.Action.ID)}
	}
	start1 := func(rsc string) Work { return ResourceWork("n1", rsc, "start", nil) }
	e := New(g, Limits{}, []Work{start1("d1"), start1("d9")}, start)
	expect(t, "not again", e.Step(start, Wake{}), "")
	if a := e.Adopted(); len(a) != 1 || a[0].ID != 1 {
		t.Errorf("adopted %v", a)
	}
	expect(t, "done", e.Step(start, Done{1, true}), "run 2")
}

func TestNew_WhatComesAfterAStopIsBegunAnew(t *testing.T) {
	g := build(t, "1 stop n1", "2 stopped - <- 1", "3 start n1 <- 2", "4 start n2 <- 2")
	for _, s := range g.Synapses {
		s.Action.Resource = &graph.Primitive{ID: "d1"}
	}
	e := New(g, Limits{}, []Work{ResourceWork("n1", "d1", "start", nil), ResourceWork("n2", "d1", "start", nil)}, start)
	expect(t, "begin", e.Step(start, Wake{}), "run 1")
	expect(t, "stopped", e.Step(start, Done{1, true}), "run 3") // the one on n2 is the same as before
}

func TestAdoptUndone_HoldsAStopUntilTheStartHasEnded(t *testing.T) {
	for want, in := range map[string]Input{"run 1": Done{-1, true}, "Stopped": Done{-1, false},
		"expired -1, Stopped": Wake{}} {
		g := build(t, "1 stop n1", "2 start n1 <- 1")
		for _, s := range g.Synapses {
			s.Action.Resource = &graph.Primitive{ID: "d1"}
		}
		inFlight := []Work{ResourceWork("n1", "d1", "start", nil)}
		e := New(g, Limits{}, inFlight, start)
		e.AdoptUndone(inFlight, start)
		expect(t, "begin", e.Step(start, Wake{}), "")
		expect(t, "an hour later", e.Step(start.Add(time.Hour), in), want)
	}
}

func TestLeave_StartsNothingOfWhatHasChanged(t *testing.T) {
	g := build(t, "1 start n1", "2 start n1 <- 1", "3 start n1")
	for _, s := range g.Synapses {
		s.Action.Resource = &graph.Primitive{ID: fmt.Sprint("d", s.Action.ID)}
	}
	e := New(g, Limits{}, nil, start)
	e.Leave(func(a *graph.Action) bool { return a.Resource.ID == "d1" })
	expect(t, "begin", e.Step(start, Wake{}), "run 3")
	expect(t, "end", e.Step(start, Done{3, true}), "Stopped")
}

// notices is a clone with notifications that does one thing: a task on n1. Both nodes are notified before and after it.
func notices(t *testing.T, task string) *graph.Graph {
	g := build(t, "1 notify n1", "2 notify n2", "3 notified - <- 1 2", "4 "+task+" - <- 3", "5 "+task+" n1 <- 4",
		"6 done - prio=1000000 <- 5", "7 notify n1 prio=1000000 <- 6", "8 notify n2 prio=1000000 <- 6", "9 notified - prio=1000000 <- 7 8",
		"10 start n2 prio=5 <- 9", "11 start n2 prio=1000000 <- 9")
	for _, s := range g.Synapses {
		a := s.Action
		a.Resource = &graph.Primitive{ID: "d1"}
		kind := map[bool]string{true: "pre", false: "post"}[a.ID < 5]
		a.Attrs = append(a.Attrs, cibxml.Attr{Name: "CRM_meta_notify_type", Value: kind}, cibxml.Attr{Name: "CRM_meta_notify_operation", Value: task})
	}
	return g
}

func TestStep_WhatFailedIsToldAndStartsNothing(t *testing.T) {
	e := New(notices(t, "demote"), Limits{}, nil, start)
	expect(t, "told before", e.Step(start, Wake{}), "run 1, run 2")
	e.Step(start, Done{1, true})
	expect(t, "demote", e.Step(start, Done{2, true}), "run 5")
	expect(t, "told after", e.Step(start, Done{5, false}), "run 7, run 8")
	e.Step(start, Done{7, true})
	expect(t, "but nothing else is done", e.Step(start, Done{8, true}), "Stopped")
}

func TestNew_WhatHasBegunIsNotAnnouncedAgain(t *testing.T) {
	e := New(notices(t, "promote"), Limits{}, []Work{ResourceWork("n1", "d1", "promote", nil)}, start)
	expect(t, "begin", e.Step(start, Wake{}), "")
	expect(t, "promoted", e.Step(start, Done{5, true}), "run 7, run 8")
}

func TestNew_WhatIsBeingStoppedIsNotToldOfIt(t *testing.T) {
	g := build(t, "1 notify n1", "2 notify n2", "3 stop n1 <- 1 2", "4 stop n2 <- 1 2")
	for _, s := range g.Synapses {
		s.Action.Resource = &graph.Primitive{ID: "d1"}
		s.Action.Attrs = append(s.Action.Attrs, cibxml.Attr{Name: "CRM_meta_notify_type", Value: "pre"}, cibxml.Attr{Name: "CRM_meta_notify_operation", Value: "stop"})
	}
	e := New(g, Limits{}, []Work{ResourceWork("n1", "d1", "stop", nil)}, start)
	expect(t, "begin", e.Step(start, Wake{}), "run 2")
	expect(t, "told", e.Step(start, Done{2, true}), "run 4")
}

func TestStep_GraphThatCannotFinishIsTerminated(t *testing.T) {
	g := build(t, "1 start n1", "2 start n2 <- 1")
	g.Synapses = g.Synapses[1:] // the input has no synapse of its own
	e := New(g, Limits{}, nil, start)
	expect(t, "begin", e.Step(start, Wake{}), "Terminated")
}

func TestStep_EmptyGraphIsComplete(t *testing.T) {
	expect(t, "begin", New(&graph.Graph{}, Limits{}, nil, start).Step(start, Wake{}), "Complete")
}

// The promoted instance of a clone with allow-migrate leaves its node.
func TestStep_MonitorsWaitForTheMigration(t *testing.T) {
	g := build(t, "1 migrate_to n1", "2 demote n1", "3 migrate_from n3 <- 1", "4 monitor n3 <- 2", "5 monitor n2 <- 2")
	for _, s := range g.Synapses {
		s.Action.Resource = &graph.Primitive{ID: "m"}
		if s.Action.Task == "monitor" {
			s.Action.Attrs = append(s.Action.Attrs, cibxml.Attr{Name: "CRM_meta_interval", Value: "3000"})
		}
	}
	e := New(g, Limits{}, nil, start)
	expect(t, "begin", e.Step(start, Wake{}), "run 2, run 1")
	expect(t, "demoted", e.Step(start, Done{2, true}), "run 5")
	expect(t, "migrated away", e.Step(start, Done{1, true}), "run 3")
	expect(t, "arrived", e.Step(start, Done{3, true}), "run 4")
}
