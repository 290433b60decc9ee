package simnet

import (
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/corosyncd/frame"
)

// pathMTU returns what a node reports about the path to another one.
func (n *Node) pathMTU(to int) int {
	for _, l := range n.Engine.Links() {
		if l.Node == n.world.Nodes[to].ID {
			return l.MTU + frame.Overhead
		}
	}
	return 0
}

// TCP connections hang until the smaller size is known, and the DC waits for a node for CRMGrace only.
func TestPathMTU_ANarrowerPathIsFoundWithinTenSeconds(t *testing.T) {
	for wait := 3 * time.Second; wait < 40*time.Second; wait += 7 * time.Second {
		w := New(Options{Nodes: 2, Seed: 3, MaxPacket: 1472})
		w.Form()
		w.Run(wait)
		w.Faults.MTU = 1172
		w.Run(10 * time.Second)
		if l := w.Nodes[1].Engine.Links()[0]; l.PathMTU > 1200 || l.PathMTU < 1184 {
			t.Errorf("a path that narrowed after %v has an MTU of %d", wait, l.PathMTU)
		}
	}
}

func TestPathMTU_IsFoundFollowedAndCostsNoMember(t *testing.T) {
	w := New(Options{Nodes: 3, Seed: 3, MaxPacket: 1472})
	w.Form()
	w.Run(3 * time.Second)
	views := w.Nodes[0].Views
	for _, step := range []struct {
		mtu, want int
		loss      float64
	}{{0, 1472, 0}, {1252, 1252, 0}, {0, 1472, 0}, {900, 900, 0.05}} {
		w.Faults.MTU, w.Faults.Loss = step.mtu, step.loss
		w.Run(2 * time.Minute)
		for _, n := range w.Nodes[1:] {
			if got := n.pathMTU(0); got > step.want || got < step.want-16 {
				t.Errorf("path of %d: n%d says %d", step.want, n.Index+1, got)
			}
		}
	}
	for _, l := range w.Nodes[0].Engine.Links() {
		if share := float64(l.Lost) / float64(l.Lost+l.Received+1); share > 0.02 { // 5 % for a quarter of the time
			t.Errorf("%d of %d heartbeats count as lost", l.Lost, l.Received+l.Lost)
		}
	}
	if w.Nodes[0].Views != views {
		t.Errorf("%d views", w.Nodes[0].Views-views)
	}
	expectSound(t, w)
}

// A lower MTU resets the TCP connections, which are hard to set up again on such a path.
func TestPathMTU_IsNotLoweredByLossOrLatency(t *testing.T) {
	for _, how := range []Degradation{{Loss: 0.4}, {Delay: time.Second}} {
		w := formed(t, Options{Nodes: 2, Seed: 3, MaxPacket: 1472, Suspicion: grace})
		w.Degrade(0, 1, how)
		w.Degrade(1, 0, how)
		isLowered := func() bool { return w.Nodes[1].Engine.Links()[0].PathMTU != 0 }
		if w.RunUntil(w.Now.Add(10*time.Minute), isLowered) {
			t.Errorf("%+v: the MTU was lowered after %v", how, w.Since())
		}
		if w.Faults.MTU = 1172; !w.RunUntil(w.Now.Add(20*time.Second), isLowered) {
			t.Errorf("%+v: a narrower path was not found", how)
		}
	}
}

// The peer is heard all the time, but no packet of any size reaches it.
func TestPathMTU_IsNotLoweredByAOneWayOutage(t *testing.T) {
	for outage := time.Second; outage < 12*time.Second; outage += 700 * time.Millisecond {
		w := formed(t, Options{Nodes: 3, Seed: 3, MaxPacket: 1472, Suspicion: grace})
		w.Run(5*time.Second + outage) // varies the phase of the probes
		w.Cut(1, 0)
		w.At(outage, w.Heal)
		if w.RunUntil(w.Now.Add(time.Minute), func() bool { return w.Nodes[1].Engine.Links()[0].PathMTU != 0 }) {
			t.Errorf("an outage of %v lowered the MTU to %d", outage, w.Nodes[1].Engine.Links()[0].PathMTU)
		}
	}
}
