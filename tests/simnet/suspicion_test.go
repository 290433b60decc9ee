package simnet

import (
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/corosyncd/engine"
)

const grace = 7 * time.Second

func formedWithGrace(t *testing.T, nodes int) *World {
	return formed(t, Options{Nodes: nodes, Seed: 1, Grace: 3 * time.Second, Suspicion: grace})
}

// awaitSuspect returns what the first node would ask a fence device about.
func awaitSuspect(t *testing.T, w *World) api.DownNode {
	t.Helper()
	within(t, w, 510*ms, "a suspect", func() bool { return len(w.Nodes[0].View.Suspects) == 1 })
	return api.DownNode{Suspect: w.Nodes[0].View.Suspects[0], Reason: "its outlet reads off"}
}

func TestSuspicion_APauseIsReportedWithItsMargin(t *testing.T) {
	w := formedWithGrace(t, 3)
	ring := w.Nodes[0].View.Ring
	w.Nodes[2].Pause()
	w.Run(grace)
	w.Nodes[2].Resume()
	w.Run(time.Second)
	v := w.Nodes[0].View
	if !w.Agreed(0, 1, 2) || v.Ring != ring || len(v.Suspects) > 0 || len(v.Pauses) != 1 {
		t.Fatalf("the view is %+v", v)
	}
	if p := v.Pauses[0]; p.Name != "n3" || p.For < 7000 || p.For > 7210 || p.For+p.Margin < 7999 || p.Margin > 1000 {
		t.Errorf("the pause is %+v", p)
	}

	w.Partition(0)
	w.Run(600 * ms)
	w.Heal()
	if w.Run(time.Second); len(w.Nodes[0].View.Pauses) > 0 {
		t.Errorf("after a silence within the token, the pauses are %+v", w.Nodes[0].View.Pauses)
	}
}

func TestSuspicion_EvidenceEndsTheWaitWithOneReason(t *testing.T) {
	w := formedWithGrace(t, 5)
	w.Nodes[4].Crash()
	w.Nodes[0].Do(engine.Down{DownNode: awaitSuspect(t, w)})
	within(t, w, 30*ms, "the loss", func() bool { return w.Agreed(0, 1, 2, 3) })
	for _, n := range w.Nodes[:4] {
		if d := departure(n, 5); d.How != api.DepartureLost || d.Code != api.LossReportedDown {
			t.Errorf("on n%d: %+v", n.ID, d)
		}
	}
}

func TestSuspicion_EvidenceAboutAnEarlierSilenceIsIgnored(t *testing.T) {
	w := formedWithGrace(t, 3)
	w.Nodes[2].Pause()
	late := awaitSuspect(t, w)
	w.Nodes[2].Resume()
	w.Run(time.Second)
	w.Nodes[2].Pause()
	awaitSuspect(t, w)
	w.Nodes[0].Do(engine.Down{DownNode: late})
	if w.Run(5 * time.Second); !w.Nodes[0].View.Has(3) {
		t.Errorf("n3 was lost: %+v", departure(w.Nodes[0], 3))
	}
}

// A departure would have the DC fence the machine that has just booted.
func TestSuspicion_ANewBootReplacesTheSuspect(t *testing.T) {
	w := formedWithGrace(t, 3)
	old := *w.Nodes[0].View.Member(3)
	w.Published = func(n *Node) {
		if len(n.View.Departed)+len(n.View.Pauses) > 0 {
			t.Errorf("node %d has the departures %+v and the pauses %+v", n.View.Local, n.View.Departed, n.View.Pauses)
		}
	}
	w.Nodes[2].Crash()
	w.Run(3 * time.Second)
	w.Nodes[2].Start()
	within(t, w, time.Second, "the return", func() bool { return w.Agreed(0, 1, 2) })
	if x := w.Nodes[0].View.Member(3); x.Incarnation == old.Incarnation || x.Boot == old.Boot {
		t.Errorf("n3 was %+v, and is %+v", old, x)
	}
}

func TestSuspicion_AFenceEndsTheWait(t *testing.T) {
	w := formedWithGrace(t, 3)
	w.Nodes[0].Do(engine.Fenced{ID: 3, Incarnation: w.Nodes[0].View.Member(3).Incarnation})
	w.Run(time.Second) // as after the removal of its SCSI key
	w.Nodes[2].Crash()
	within(t, w, 530*ms, "the loss of a fenced node", func() bool { return w.Agreed(0, 1) })
}

func TestRestartWithinTheToken_ViewsHaveTheBootOfEachIncarnation(t *testing.T) {
	w := formedWithGrace(t, 3)
	n3 := w.Nodes[2]
	boots := map[api.Incarnation]uint32{n3.lived: 1}
	check := func(v *api.View) {
		if x := v.Member(3); x != nil && x.Boot != boots[x.Incarnation] {
			t.Fatalf("node %d has the boot %d for n3, want %d", v.Local, x.Boot, boots[x.Incarnation])
		}
	}
	w.Published = func(n *Node) { check(n.View) }
	for _, stop := range []func(){n3.Crash, n3.Kill, n3.Crash} {
		stop()
		boots[api.Incarnation(w.Now.Add(n3.Skew).UnixMicro())] = 1 + n3.crashes
		n3.Start()
		for range 2000 {
			w.Run(ms)
			check(w.Nodes[0].Engine.View(w.Now)) // also between the new heartbeats and the new ring
		}
		if x := w.Nodes[0].View.Member(3); x == nil || x.Incarnation != n3.lived {
			t.Fatalf("n3 is in the view as %+v, want the incarnation %d", x, n3.lived)
		}
	}
}

func TestSuspicion_ADeathDoesNotShortenAnotherNodesGrace(t *testing.T) {
	w := formedWithGrace(t, 5)
	w.Nodes[4].Crash()
	down := awaitSuspect(t, w)
	w.Nodes[3].Pause()
	w.Nodes[0].Do(engine.Down{DownNode: down})
	w.Run(grace)
	w.Nodes[3].Resume()
	within(t, w, time.Second, "a view with the node that paused", func() bool { return w.Agreed(0, 1, 2, 3) })
}

// An isolated node that waited longer than the others would keep its resources running while they take over.
func TestSuspicion_TheShortestGraceOfAllMembersIsInForce(t *testing.T) {
	w := formedWithGrace(t, 3)
	w.Nodes[0].Do(engine.LimitGrace{GraceLimit: api.GraceLimit{IsSet: true}}) // as an older version announces
	w.Run(100 * ms)
	w.Partition(2)
	within(t, w, 1300*ms, "the loss of quorum", func() bool { return !w.Nodes[2].View.Quorum.Quorate })
}
