package cluster

import (
	"slices"
	"time"
)

// wire is a fault of the network.
type wire struct {
	cut    [][2]int // from, to
	loss   float64
	jitter time.Duration
}

// disturb lets the network have a fault for a while.
func (c *Cluster) disturb(w wire, last time.Duration) {
	own := &w
	c.wires = append(c.wires, own)
	c.rewire()
	c.net.At(last, func() {
		c.wires = slices.DeleteFunc(c.wires, func(x *wire) bool { return x == own })
		c.rewire()
	})
}

// rewire gives the network the faults that it has now.
func (c *Cluster) rewire() {
	c.net.Heal()
	for _, w := range c.wires {
		for _, x := range w.cut {
			c.net.Cut(x[0], x[1])
		}
		c.net.Faults.Loss = max(c.net.Faults.Loss, w.loss)
		c.net.Faults.Jitter = max(c.net.Faults.Jitter, w.jitter)
	}
}

// apart are the connections between the nodes of a group, given as bits, and all others.
func (c *Cluster) apart(group int) wire {
	var w wire
	for a := range c.nodes {
		for b := range c.nodes {
			if a != b && group>>a&1 != group>>b&1 {
				w.cut = append(w.cut, [2]int{a, b})
			}
		}
	}
	return w
}
