package store

import (
	"errors"
	"fmt"
	"testing"

	"github.com/holdfast-ha/holdfast/crmd/store/content"
)

// Who repeats a request after the leader is lost is told that it is done already, also when the survivor has not heard yet that it was committed.
func TestMade_FindsRequestsAfterTheLeaderIsLost(t *testing.T) {
	inBubble(t, func(t *testing.T, c *cluster) {
		c.form(2)
		n1, n2 := c.nodes["n1"], c.nodes["n2"]
		c.same()
		c.must(n1.ProposeFor(t.Context(), "mine", add(n1.Document(), "a")))
		if _, heard := n2.Made("mine"); heard {
			t.Fatal("the follower knows at once what is committed: this test shows nothing")
		}
		c.powerCut("n1")
		c.must(n2.Recover(t.Context(), 2))
		if version, made := n2.Made("mine"); !made || version != "0.0.1" {
			t.Errorf("the survivor says %q, %v", version, made)
		}
		if err := n2.ProposeFor(t.Context(), "late", add(emptyDoc(), "b")); err == nil {
			t.Error("a change of an old version was made")
		}
		if _, made := n2.Made("late"); made {
			t.Error("a change that was refused counts as made")
		}
		c.must(n2.ProposeFor(t.Context(), "next", add(n2.Document(), "c")))
		c.stop("n2")
		n2 = c.start("n2")
		if _, made := n2.Made("next"); !made {
			t.Error("a restart has forgotten what is in the log")
		}
		c.must(n2.Reset(t.Context()))
		if _, made := n2.Made("next"); made {
			t.Error("what was discarded counts as made")
		}
	})
}

func TestFate_IsToldOnlyByALeaderThatHasSeenTheEntries(t *testing.T) {
	inBubble(t, func(t *testing.T, c *cluster) {
		fate := func(n *node, request string, sent Point, want string) {
			t.Helper()
			_, made, err := n.Fate(t.Context(), request, sent)
			got := fmt.Sprint(made)
			if errors.Is(err, ErrUncertain) {
				got = "uncertain"
			} else {
				c.must(err)
			}
			if got != want {
				t.Errorf("%s says of %s: %s, want %s", n.cfg.Node, request, got, want)
			}
		}
		c.form(1)
		n1 := c.nodes["n1"]
		early := n1.Point()
		c.must(n1.ProposeFor(t.Context(), "early", add(n1.Document(), "a")))
		fill(t, n1, trailingLogs+200)
		c.must(n1.inst.Load().raft.Snapshot().Error())
		fate(n1, "early", early, "true")
		fate(n1, "never", early, "false")

		n2 := c.start("n2")
		c.must(n1.AddLearner(t.Context(), "n2"))
		c.must(n1.Promote(t.Context(), "n2"))
		c.same()
		late := n2.Point()
		n1.SubmitFor("late", add(n1.Document(), "b"))
		fate(n1, "late", late, "true")
		fate(n2, "never", late, "uncertain") // it does not lead

		c.powerCut("n1")
		c.must(n2.Recover(t.Context(), 2))
		fate(n2, "late", late, "true")
		fate(n2, "never", late, "false")
		fate(n2, "early", early, "uncertain") // it has that from a snapshot

		for i := range maxRequests {
			c.must(n2.ProposeFor(t.Context(), fmt.Sprint(i), content.SetEpoch{}))
		}
		fate(n2, "late", late, "uncertain")
	})
}
