package simnet

import (
	"math"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/corosyncd/engine"
)

// degradedFor is how long the victim's paths stay degraded.
const degradedFor = 30 * time.Second

// pickLoss prefers the rates at which some of the victim's paths time out, and others do not.
func (g gradualFailure) pickLoss() Degradation {
	return Degradation{Loss: 1 - math.Pow(g.random.Float64(), 3)}
}

func (g gradualFailure) pickDelay() Degradation {
	return Degradation{Delay: time.Duration(g.random.Int64N(int64(2 * time.Second)))}
}

func (g gradualFailure) pickAny() Degradation {
	return []Degradation{{}, {Loss: 1}, g.pickLoss(), g.pickDelay()}[g.random.IntN(4)]
}

// degradePaths impairs all paths of the victim alike, as a bad port or a congested uplink does. The severity varies.
func (g gradualFailure) degradePaths(pick func(gradualFailure) Degradation) {
	degrade := func() {
		inbound, outbound := pick(g), pick(g)
		for _, peer := range g.peers {
			g.Degrade(peer, g.victim.Index, inbound)
			g.Degrade(g.victim.Index, peer, outbound)
		}
	}
	degrade()
	for range g.random.IntN(10) {
		g.within(degradedFor, degrade)
	}
}

func (g gradualFailure) restartLater(n *Node) {
	g.within(degradedFor/2, func() {
		n.Kill()
		g.within(time.Second, n.Start)
	})
}

func TestDegradedNode_CostsNoOtherNodeItsQuorum(t *testing.T) {
	picks := []func(gradualFailure) Degradation{
		gradualFailure.pickLoss, gradualFailure.pickDelay, gradualFailure.pickAny,
	}
	for name, addEvent := range map[string]func(gradualFailure){
		"no event":        func(gradualFailure) {},
		"its reboot":      func(g gradualFailure) { g.victim.Crash(); g.within(2*grace, g.victim.Start) },
		"its restart":     func(g gradualFailure) { g.restartLater(g.victim) },
		"another restart": func(g gradualFailure) { g.restartLater(g.Nodes[g.peers[0]]) },
	} {
		for seed := range countRuns() / 10 {
			g := newGradualFailure(seed, grace)
			var harmed *Node
			g.Published = func(n *Node) {
				if n != g.victim && !n.View.Quorum.Quorate && n.View.Ring.Seq > 0 {
					harmed = n
				}
			}
			g.degradePaths(picks[seed%3])
			addEvent(g)
			g.Run(degradedFor)
			g.Heal()
			g.Run(3 * time.Second) // for the packets in flight
			if !g.RunUntil(g.Now.Add(g.agreement()), func() bool { return g.Agreed(g.All()...) }) {
				t.Errorf("%s, seed %d: there is no common view after the fault", name, seed)
			}
			if harmed != nil {
				t.Errorf("%s, seed %d: n%d was degraded, and n%d lost its quorum", name, seed, g.victim.ID, harmed.ID)
			}
			expectSound(t, g.World)
		}
	}
}

func TestBrokenPath_CostsTheDegradedEndItsPlace(t *testing.T) {
	for _, cut := range [][2]int{{0, 2}, {2, 0}} {
		w := formedWithGrace(t, 3)
		w.Degrade(0, 1, Degradation{Delay: 1100 * ms})
		w.Cut(cut[0], cut[1])
		within(t, w, 2*grace, "a view without n1, despite its lower id", func() bool { return w.Agreed(1, 2) })
	}
}

func TestSlowMember_StaysWhileAnotherRestarts(t *testing.T) {
	for seed := range countRuns() / 10 {
		g := newGradualFailure(seed, grace)
		var disturbed *Node
		g.Published = func(n *Node) {
			if len(n.View.Departed) > 0 || n.View.Stale { // a node that takes itself for a clone is stale
				disturbed = n
			}
		}
		g.degradePaths(gradualFailure.pickDelay)
		g.restartLater(g.Nodes[g.peers[0]])
		g.Run(degradedFor)
		if disturbed != nil {
			t.Errorf("seed %d: n%d lost a member, or doubted its view", seed, disturbed.ID)
		}
	}
}

// The members may adopt the view first. If the joining node then excluded the slow one, they would have to fence it.
func TestJoiningNode_WaitsForASlowMember(t *testing.T) {
	for seed := range countRuns() / 10 {
		g := newGradualFailure(seed, grace)
		joining := g.Nodes[g.peers[0]]
		joining.Do(engine.Leave{})
		g.At(time.Second, joining.Crash)
		g.Run(2 * time.Second)
		var lost api.Departed
		g.Published = func(n *Node) {
			for _, d := range n.View.Departed {
				if d.How == api.DepartureLost && n.View.Quorum.Quorate {
					lost = d
				}
			}
		}
		g.degradePaths(gradualFailure.pickDelay)
		g.At(grace, joining.Start)
		g.Run(degradedFor)
		if lost.ID != 0 || !g.Agreed(g.All()...) {
			t.Errorf("seed %d: n%d could not join beside n%d; lost: %+v", seed, joining.ID, g.victim.ID, lost)
		}
	}
}
