package controller

import (
	"strings"
	"testing"
	"time"
)

// Some actions of a plan wait for each other. What was done beside them may have changed that, so there is another plan; but not a
// third one that would be the same.
func TestPlan_ACircleIsPlannedAnewAfterProgress(t *testing.T) {
	w := &world{t: t, now: time.Unix(100000, 0), keys: make(map[string]string)}
	plans := func(line string) (n int) {
		for _, o := range w.verb(strings.Fields(line)) {
			w.describe(o)
			if _, ok := o.(Plan); ok {
				n++
			}
		}
		return n
	}
	circle := func(actions ...string) (n int) {
		g := w.graph(actions)
		a, b := g.Synapses[0], g.Synapses[1]
		a.Inputs, b.Inputs = append(a.Inputs, b.Action), append(b.Inputs, a.Action)
		for _, o := range w.m.Step(w.now, Planned{Run: w.run(), Graph: g}) {
			w.describe(o)
			if _, ok := o.(Plan); ok {
				n++
			}
		}
		return n
	}
	for _, line := range []string{"cluster n1 n1 n2", "raft leader=n1", "view ring=1 members=n1,n2", "enlisted n1 n2"} {
		plans(line)
	}
	if n := circle("start:d1@n1", "start:d2@n1", "start:d3@n2"); n != 0 {
		t.Errorf("%d plans while d3 starts", n)
	}
	if n := plans("result n2 d3_start_0"); n != 1 {
		t.Errorf("%d plans after d3 has started, want 1", n)
	}
	if n := circle("start:d1@n1", "start:d2@n1"); n != 0 {
		t.Errorf("%d plans although nothing has changed", n)
	}
	// A circle with a live migration is tried without it, once.
	plans("property cluster-delay 50s")
	if n := plans("committed"); n != 1 {
		t.Fatalf("%d plans after a change", n)
	}
	if n := circle("migrate_to:d1@n1", "start:d2@n1"); n != 1 {
		t.Errorf("%d plans without live migrations, want 1", n)
	}
	if n := circle("stop:d1@n1", "start:d2@n1"); n != 0 {
		t.Errorf("%d more plans, want none", n)
	}
}
