package cluster

import (
	"testing"
	"time"
)

// seedOfShiftingLoad has the winner of the fence race stop resources while its fence fails.
const seedOfShiftingLoad = 202

// A partition of two nodes ends with one fence. If it includes the power switch, the nodes may rejoin without any.
func TestTwoNodes_OneSurvivesAPartition(t *testing.T) {
	keepIdle := func(*Cluster) {}
	checkPartitionOfTwo(t, seedOfShiftingLoad, keepIdle)
	checkPartitionsOfTwo(t, keepIdle)
}

// seedOfDivergingPlans has both sides of the partition find that they run more.
const seedOfDivergingPlans = 461

// During a transition, the sides of a partition can differ on what runs where.
func TestTwoNodes_OneSurvivesAPartitionDuringAMove(t *testing.T) {
	beginMove := func(c *Cluster) {
		drained := c.nodes[c.rng.IntN(2)]
		c.admin.standby(drained, "on")
		c.net.Run(c.between(50*time.Millisecond, time.Second))
		c.net.At(time.Minute, func() { c.admin.standby(drained, "off") })
	}
	checkPartitionOfTwo(t, seedOfDivergingPlans, beginMove)
	checkPartitionsOfTwo(t, beginMove)
}

func checkPartitionsOfTwo(t *testing.T, prepare func(*Cluster)) {
	left := number(t, "SIMULATE_RACES", 20)
	for seed := uint64(0); left > 0; seed++ {
		if s, _ := (&history{seed: seed}).site(); s.nodes == 2 && !s.harmless {
			checkPartitionOfTwo(t, seed, prepare)
			left--
		}
	}
}

func checkPartitionOfTwo(t *testing.T, seed uint64, prepare func(*Cluster)) {
	s, _ := (&history{seed: seed}).site()
	s.adaptsRaceDelay = true
	c := newCluster(seed, s, nil)
	c.form()
	c.net.Run(20 * time.Second)
	prepare(c)
	began, length := c.now(), c.between(3*time.Second, 40*time.Second)
	if seed%2 == 0 {
		c.supply.brokenUntil = began.Add(length)
	}
	c.disturb(c.apart(1), length)
	c.net.Run(length + 90*time.Second)
	fenced := 0
	for _, n := range c.nodes {
		if n.cutAt.After(began) {
			fenced++
		}
	}
	hasRejoined := fenced == 0 && !c.supply.brokenUntil.IsZero() && c.unsettled() == ""
	if fenced != 1 && !hasRejoined || len(c.broken) > 0 {
		t.Errorf("seed %d: %d nodes were fenced after a partition of %v: %v", seed, fenced, length, c.broken)
	}
}
