package store

import (
	"sync"
	"testing"
	"time"
)

// After the token was raised, a leader that was silent for twice the old token was still replaced.
func TestSetHeartbeat_KeepsTheLeaderAndChangesTheTimeouts(t *testing.T) {
	inBubble(t, func(t *testing.T, c *cluster) {
		c.form(3)
		for i, heartbeat := range []time.Duration{30 * time.Second, time.Second, 30 * time.Second} {
			var all sync.WaitGroup
			for _, n := range c.nodes {
				all.Go(func() {
					if err := n.SetHeartbeat(t.Context(), heartbeat); err != nil || n.Leader() != "n1" {
						t.Errorf("%s at %s: leader %q, %v", n.name, heartbeat, n.Leader(), err)
					}
				})
			}
			all.Wait()
			term := c.leader().Status().Term
			time.Sleep(2 * time.Minute)
			if st := c.leader().Status(); st.Leader != "n1" || st.Term != term {
				t.Errorf("at %s: %+v, want n1 in term %d", heartbeat, st, term)
			}
			c.add(c.leader(), string(rune('a'+i)))
		}
		want(t, c.same(), []string{"a", "b", "c"})
		c.powerCut("n1")
		time.Sleep(10 * time.Second)
		if leader := c.nodes["n2"].Leader(); leader != "n1" {
			t.Errorf("after 10 s of silence n2 follows %q", leader)
		}
	})
}
