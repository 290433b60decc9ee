package simnet

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/corosyncd/engine"
)

// gradualFailure is a cluster in which one node, the victim, fails for each of its peers at a different time.
type gradualFailure struct {
	*World
	victim *Node
	peers  []int // in random order
	random *rand.Rand
}

func newGradualFailure(seed uint64, grace time.Duration) gradualFailure {
	return formGradualFailure(Options{Nodes: 3 + int(seed%4), Seed: seed, Grace: 3 * time.Second, Suspicion: grace})
}

func formGradualFailure(o Options) gradualFailure {
	w := New(o)
	w.Form()
	w.Run(2 * time.Second)
	random := rand.New(rand.NewPCG(o.Seed, 1))
	order := random.Perm(len(w.Nodes))
	return gradualFailure{w, w.Nodes[order[0]], order[1:], random}
}

// within runs a function at a random time before the limit.
func (g gradualFailure) within(limit time.Duration, do func()) {
	g.At(time.Duration(g.random.Int64N(int64(limit))), do)
}

// cutSomePaths cuts at least two of the victim's paths within one grace period.
func (g gradualFailure) cutSomePaths(isInbound, isOutbound bool) {
	for _, peer := range g.peers[:2+g.random.IntN(len(g.peers)-1)] {
		g.within(grace, func() {
			if isInbound {
				g.Cut(peer, g.victim.Index)
			}
			if isOutbound {
				g.Cut(g.victim.Index, peer)
			}
		})
	}
}

// cutOppositeDirections makes the victim deaf for one peer, and mute for another.
func (g gradualFailure) cutOppositeDirections() {
	g.within(grace-time.Second, func() { g.Cut(g.peers[0], g.victim.Index) })
	g.within(grace-time.Second, func() { g.Cut(g.victim.Index, g.peers[1]) })
}

// crashBesideAPause makes one observer's grace period end later than the others'.
func (g gradualFailure) crashBesideAPause() {
	g.victim.Crash()
	g.within(grace, g.pausePeer)
}

func (g gradualFailure) pausePeer() {
	peer := g.Nodes[g.peers[0]]
	peer.Pause()
	g.within(4*time.Second, peer.Resume)
}

// restartBesideAPause starts a corosyncd that has never heard the paused node, and has no checkpoint.
func (g gradualFailure) restartBesideAPause() {
	g.victim.Kill()
	g.victim.checkpoint = nil
	g.pausePeer()
	g.within(time.Second, g.victim.Start)
}

// leaveUnheard lets one peer learn of the leave message from another.
func (g gradualFailure) leaveUnheard() {
	for _, peer := range g.peers[1:] {
		g.Cut(g.victim.Index, peer)
	}
	g.victim.Do(engine.Leave{})
	g.At(time.Second, g.victim.Crash)
}

func TestGradualFailure_CostsNoOtherNodeItsQuorum(t *testing.T) {
	for name, fail := range map[string]func(gradualFailure){
		"both directions":   func(g gradualFailure) { g.cutSomePaths(true, true) },
		"inbound":           func(g gradualFailure) { g.cutSomePaths(true, false) },
		"outbound":          func(g gradualFailure) { g.cutSomePaths(false, true) },
		"opposite":          gradualFailure.cutOppositeDirections,
		"crash and pause":   gradualFailure.crashBesideAPause,
		"restart and pause": gradualFailure.restartBesideAPause,
		"leave":             gradualFailure.leaveUnheard,
	} {
		for seed := range countRuns() / 5 {
			g := newGradualFailure(seed, grace)
			var harmed *Node
			g.Published = func(n *Node) {
				if n != g.victim && !n.View.Quorum.Quorate {
					harmed = n
				}
			}
			fail(g)
			g.Run(3 * grace)
			if harmed != nil {
				t.Errorf("%s, seed %d: n%d failed, and n%d lost its quorum", name, seed, g.victim.ID, harmed.ID)
			} else if !g.Agreed(g.peers...) && !g.Agreed(g.All()...) {
				t.Errorf("%s, seed %d: n%d failed, and the others have no common view", name, seed, g.victim.ID)
			}
		}
	}
}
