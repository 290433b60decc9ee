package simnet

import (
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/corosyncd/engine"
	"github.com/holdfast-ha/holdfast/corosyncd/quorum"
)

// restartAtRandom kills corosyncd on a node within a second, and starts it again within another.
func (g gradualFailure) restartAtRandom(n *Node) {
	g.within(time.Second, func() {
		n.Kill()
		g.within(time.Second, n.Start)
	})
}

// newRestartCluster has two to five nodes. Two use two_node.
func newRestartCluster(seed uint64) gradualFailure {
	nodes := 2 + int(seed%4)
	return formGradualFailure(Options{Nodes: nodes, Seed: seed, Grace: 3 * time.Second, Suspicion: grace,
		Quorum: func(q *quorum.Config) { q.TwoNode, q.WaitForAll = nodes == 2, nodes == 2 }})
}

func TestRestart_APausedMemberKeepsItsGracePeriod(t *testing.T) {
	for seed := range countRuns() {
		g := newRestartCluster(seed)
		g.Published = func(n *Node) {
			if v := n.View; v.Ring.Seq != 0 && (len(v.Members) < len(g.Nodes) || !v.Quorum.Quorate) {
				t.Fatalf("seed %d: n%d has the view %v (%s)", seed, n.ID, ids(v), v.Quorum.Reason)
			}
		}
		g.within(time.Second, g.victim.Pause)
		g.At(4*time.Second, g.victim.Resume)
		for _, peer := range g.peers[:1+g.random.IntN(len(g.peers))] {
			g.restartAtRandom(g.Nodes[peer])
		}
		if g.Run(3 * grace); !g.Agreed(g.All()...) {
			t.Errorf("seed %d: there is no common view", seed)
		}
	}
}

// A node that boots has never heard the paused member, so its proposal must not end the wait of a restarted daemon.
func TestRestart_ABootingNodeDoesNotShortenTheGracePeriod(t *testing.T) {
	for seed := range countRuns() {
		g := newRestartCluster(seed)
		if len(g.peers) < 2 {
			continue
		}
		booting := g.Nodes[g.peers[0]]
		if g.random.IntN(2) == 0 {
			booting.Do(engine.Leave{})
			g.Run(2 * time.Second)
		}
		booting.Crash()
		g.victim.Pause()
		g.Published = func(n *Node) {
			if v := n.View; v.Quorum.Quorate && !v.Has(g.victim.ID) {
				t.Fatalf("seed %d: n%d has the view %v (%s)", seed, n.ID, ids(v), v.Quorum.Reason)
			}
		}
		g.within(2*time.Second, booting.Start)
		for _, peer := range g.peers[1 : 2+g.random.IntN(len(g.peers)-1)] {
			g.restartAtRandom(g.Nodes[peer])
		}
		g.Run(5 * time.Second)
		want := g.All()
		if g.random.IntN(2) == 0 {
			g.victim.Resume()
		} else {
			g.Published, want = nil, g.peers
		}
		if g.Run(grace + time.Second); !g.Agreed(want...) {
			t.Errorf("seed %d: the nodes %v have no common view", seed, want)
		}
	}
}

func TestRestart_ACrashedMemberIsLostAndCostsNoQuorum(t *testing.T) {
	for seed := range countRuns() {
		g := newRestartCluster(seed)
		g.Published = func(n *Node) {
			if v := n.View; v.Ring.Seq != 0 && !v.Quorum.Quorate {
				t.Fatalf("seed %d: n%d has the view %v (%s)", seed, n.ID, ids(v), v.Quorum.Reason)
			}
		}
		for _, peer := range g.peers { // their grace periods end at different times
			g.within(time.Second, func() { g.Cut(g.victim.Index, peer) })
		}
		g.At(time.Second, g.victim.Crash)
		for _, peer := range g.peers[:1+g.random.IntN(len(g.peers))] {
			g.restartAtRandom(g.Nodes[peer])
		}
		g.Run(2 * grace)
		for _, peer := range g.peers {
			if v := g.Nodes[peer].View; len(v.Departed) != 1 || v.Departed[0].How != api.DepartureLost {
				t.Errorf("seed %d: n%d has the view %v, departed: %v", seed, peer+1, ids(v), departed(v))
			}
		}
	}
}
