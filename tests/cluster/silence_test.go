package cluster

import (
	"slices"
	"strings"
	"testing"
	"time"
)

// TestGraceHistories checks clusters with the default grace period, long pauses, and a switch that wrongly reads off.
func TestGraceHistories(t *testing.T) { checkSeeds(t, firstGraceSeed, 16) }

// forEachFormed runs a check on settled clusters with a grace period, if their size is wanted.
func forEachFormed(t *testing.T, wants func(size int) bool, check func(seed uint64, c *Cluster)) {
	left := number(t, "SIMULATE_RACES", 10)
	for seed := uint64(firstGraceSeed); left > 0 && !t.Failed(); seed++ {
		s, _ := (&history{seed: seed}).site()
		if s.nodes != s.size || !wants(s.size) {
			continue
		}
		left--
		c := newCluster(seed, s, nil)
		c.form()
		c.net.Run(20 * time.Second)
		check(seed, c)
		for _, b := range c.broken {
			t.Errorf("seed %d: %s", seed, b)
		}
	}
}

func anySize(int) bool { return true }

func (c *Cluster) countCutSince(at time.Time) int {
	return len(slices.DeleteFunc(slices.Clone(c.nodes), func(n *node) bool { return !n.cutAt.After(at) }))
}

func TestSilence_WithinTheGracePeriodChangesNothing(t *testing.T) {
	forEachFormed(t, anySize, func(seed uint64, c *Cluster) {
		began, services := c.now(), slices.Clone(c.agents.services)
		for range 2 {
			c.pauseFor(c.rng.IntN(c.size), c.between(token, defaultGrace))
			c.net.Run(defaultGrace + c.between(time.Second, 20*time.Second))
			c.disturb(c.blackout(), c.between(token, defaultGrace))
			c.net.Run(defaultGrace + c.between(time.Second, 20*time.Second))
		}
		c.net.Run(time.Minute)
		if c.countCutSince(began) > 0 || !slices.Equal(services, c.agents.services) || c.unsettled() != "" {
			t.Errorf("seed %d: %d nodes were fenced, or a resource was restarted; %s",
				seed, c.countCutSince(began), c.unsettled())
		}
	})
}

func TestSilence_OffEndsTheWaitOnEveryNode(t *testing.T) {
	forEachFormed(t, anySize, func(seed uint64, c *Cluster) {
		victim := c.nodes[c.rng.IntN(c.size)]
		victim.staysOff = true
		victim.cut("an accident")
		c.net.Run(3500 * time.Millisecond) // three calls of the switch at most
		for _, n := range c.nodes {
			if n == victim {
				continue
			}
			if gone := n.net.View.Departed; len(gone) != 1 ||
				!strings.Contains(gone[0].Reason, "reads off") && !strings.Contains(gone[0].Reason, "has evidence") {
				t.Errorf("seed %d: on %s, the departed nodes are %+v", seed, n.name, gone)
			}
		}
	})
}

func TestTwoNodes_OneSurvivesAPartitionWhileTheSwitchReadsOff(t *testing.T) {
	forEachFormed(t, func(size int) bool { return size == 2 }, func(seed uint64, c *Cluster) {
		began, length := c.now(), c.between(token+defaultGrace+time.Second, 40*time.Second)
		c.net.At(c.between(0, 10*time.Second), func() { c.misread(-1, c.between(0, 10*time.Second)) })
		c.disturb(c.apart(1), length)
		c.net.Run(length + 90*time.Second)
		if fenced := c.countCutSince(began); fenced != 1 {
			t.Errorf("seed %d: %d nodes were fenced after a partition of %v", seed, fenced, length)
		}
	})
}
