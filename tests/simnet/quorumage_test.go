package simnet

import (
	"slices"
	"testing"
	"time"
)

// A watchdog resets an isolated node just in time if that doubts its quorum as soon as the others go on without it.
func TestQuorumAge_ReachesBackToTheOthersTakeover(t *testing.T) {
	const step, margin = 20 * ms, 600 * ms
	late := 0
	for seed := range countRuns() {
		g := newGradualFailure(seed, 2800*ms)
		for _, peer := range g.peers {
			g.within(5*time.Second, func() { g.Cut(g.victim.Index, peer) })
			g.within(5*time.Second, func() { g.Cut(peer, g.victim.Index) })
		}
		goesOn := func(n *Node) bool { return n.View.Quorum.Quorate && !n.View.Has(g.victim.ID) }
		var takeover, quorate, certain time.Time
		for range 15 * time.Second / step {
			g.Run(step)
			if takeover.IsZero() && slices.ContainsFunc(g.Nodes, goesOn) {
				takeover = g.Now
			}
			if g.victim.View.Quorum.Quorate {
				quorate = g.Now
				if at := g.Now.Add(-g.victim.Engine.QuorumAge(g.Now)); at.After(certain) {
					certain = at
				}
			}
		}
		if takeover.IsZero() || certain.Sub(takeover) > margin {
			t.Errorf("seed %d: n%d was certain of its quorum %v after the others had gone on",
				seed, g.victim.ID, certain.Sub(takeover))
		}
		if quorate.Sub(takeover) > time.Second {
			late++
		}
	}
	if late == 0 {
		t.Error("no node kept its view for long after the takeover, so nothing was tested")
	}
}

func TestQuorumAge_StaysShortWhileAMajorityAnswers(t *testing.T) {
	w := formedWithGrace(t, 5)
	w.Nodes[3].Crash()
	w.At(grace, w.Nodes[4].Crash)
	for range 400 {
		w.Run(50 * ms)
		if age := w.Nodes[0].Engine.QuorumAge(w.Now); age > 500*ms {
			t.Fatalf("after %v, the quorum is %v old", w.Since(), age)
		}
	}
}

// n4 cannot know whether n1 has adopted a view without it: n2 and n3 keep it only until they hear each other again.
func TestQuorumAge_GrowsWhileANodeExpectsToBeDropped(t *testing.T) {
	w := formedWithGrace(t, 4)
	n4 := w.Nodes[3]
	w.Cut(0, 3)
	w.Cut(3, 0)
	w.Run(grace + 1100*ms)
	w.Cut(2, 1)
	w.Cut(1, 2)
	w.Run(3 * time.Second)
	if w.Nodes[0].View.Has(n4.ID) || !n4.View.Quorum.Quorate {
		t.Fatalf("n1 has the view %+v, and n4 %+v", w.Nodes[0].View, n4.View)
	}
	if age := n4.Engine.QuorumAge(w.Now); age < 2*time.Second {
		t.Errorf("the quorum of n4 is only %v old", age)
	}
}
