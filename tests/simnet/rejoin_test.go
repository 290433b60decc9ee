package simnet

import (
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/corosyncd/engine"
	"github.com/holdfast-ha/holdfast/corosyncd/quorum"
)

// bootFencedNode returns a two-node cluster whose fenced victim has just started again, and the other node.
func bootFencedNode(seed uint64) (g gradualFailure, survivor *Node) {
	g = formGradualFailure(Options{Nodes: 2, Seed: seed,
		Quorum: func(q *quorum.Config) { q.TwoNode, q.WaitForAll = true, true }})
	survivor = g.Nodes[g.peers[0]]
	g.victim.Crash()
	g.Run(3 * time.Second)
	survivor.Do(engine.Fenced{ID: g.victim.ID})
	g.Run(time.Duration(g.random.Int64N(int64(time.Second))))
	g.victim.Start()
	return g, survivor
}

// A survivor that has not adopted the common view does not lose the joining node, and so does not fence it.
func TestRejoin_PartitionLeavesNoQuorateNodeUnnoticed(t *testing.T) {
	const step, handshake = 250 * time.Microsecond, 20 * time.Millisecond
	halfJoined := 0
	for seed := range uint64(8) {
		for delay := time.Duration(0); delay < handshake; delay += step {
			g, survivor := bootFencedNode(seed)
			g.Run(delay)
			g.Partition(g.victim.Index)
			g.Run(100 * time.Millisecond)
			if len(g.victim.View.Members) < 2 || len(survivor.View.Members) == 2 {
				continue
			}
			halfJoined++
			if seed%2 == 1 {
				g.victim.Kill()
				g.victim.Start()
			}
			if g.Run(5 * time.Second); g.victim.View.Quorum.Quorate || !survivor.View.Quorum.Quorate {
				t.Fatalf("seed %d, partition after %v: the joining node has %q, the survivor %q", seed, delay,
					g.victim.View.Quorum.Reason, survivor.View.Quorum.Reason)
			}
		}
	}
	if halfJoined == 0 {
		t.Error("no partition fell between the two nodes' adoptions of the view")
	}
}

func TestRejoin_NodeCanTakeOverBeforeTheNextRegularHeartbeat(t *testing.T) {
	for seed := range countRuns() {
		g, survivor := bootFencedNode(seed)
		g.RunUntil(g.Now.Add(time.Minute), func() bool { return g.Agreed(g.All()...) })
		g.Run(20 * time.Millisecond)
		survivor.Crash()
		if seed%2 == 1 {
			g.victim.Kill()
			g.victim.Start()
		}
		if g.Run(5 * time.Second); !g.Agreed(g.victim.Index) || !g.victim.View.Quorum.Quorate {
			t.Errorf("seed %d: the view is %v (%s)", seed, ids(g.victim.View), g.victim.View.Quorum.Reason)
		}
	}
}

// The tie-breaker moves to n1 when that joins, and the members that have not adopted that view still go by n2.
func TestRejoin_OfTheTieBreakerLeavesAtMostOneHalfQuorate(t *testing.T) {
	const step, handshake = 250 * time.Microsecond, 10 * time.Millisecond
	halfJoined := 0
	for seed := range uint64(6) {
		for delay := time.Duration(0); delay < handshake; delay += step {
			g := formGradualFailure(Options{Nodes: 4, Seed: seed,
				Quorum: func(q *quorum.Config) { q.AutoTieBreaker, q.WaitForAll = true, true }})
			n1, n2, n3, n4 := g.Nodes[0], g.Nodes[1], g.Nodes[2], g.Nodes[3]
			n1.Crash()
			g.Run(3 * time.Second)
			n1.Start()
			g.Run(delay)
			g.Partition(n1.Index, n3.Index)
			g.Run(100 * time.Millisecond)
			if len(n3.View.Members) == 4 && min(len(n2.View.Members), len(n4.View.Members)) == 3 {
				halfJoined++
			}
			g.Run(5 * time.Second)
			if (n1.View.Quorum.Quorate || n3.View.Quorum.Quorate) &&
				(n2.View.Quorum.Quorate || n4.View.Quorum.Quorate) {
				t.Fatalf("seed %d, partition after %v: both halves are quorate", seed, delay)
			}
		}
	}
	if halfJoined == 0 {
		t.Error("no partition fell between two nodes' adoptions of the view")
	}
}
