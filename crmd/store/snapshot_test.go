package store

import (
	"errors"
	"testing"
)

// divergeAndRecover leaves n2 as the only voter of epoch 2, and n1 running with uncommitted entries of epoch 1.
func divergeAndRecover(t *testing.T, c *cluster) (n1, n2 *node) {
	split(t, c, 5)
	n2 = c.nodes["n2"]
	c.must(n2.Recover(t.Context(), 2))
	c.add(n2, "b")
	n1 = c.start("n1")
	c.net.set("n1", "n2", false)
	return n1, n2
}

func TestReplace_NodeHasTheConfigurationBeforeItIsAdded(t *testing.T) {
	inBubble(t, func(t *testing.T, c *cluster) {
		n1, n2 := divergeAndRecover(t, c)
		snapshot, err := n2.Export(t.Context(), "n1")
		c.must(err)
		c.must(n1.Replace(t.Context(), 2, snapshot))
		c.stop("n1")
		n1 = c.start("n1")
		want(t, ids(n1.Document()), []string{"a", "b"})
		c.eventually("n1 knows the voters", func() bool { return n1.Status().Role == Outsider })
		if st := n1.Status(); st.Fresh || n1.Epoch() != 2 || st.Term != snapshot.Term {
			t.Errorf("after the replacement: %+v, epoch %d", st, n1.Epoch())
		}

		c.add(n2, "c")
		c.must(n2.AddLearner(t.Context(), "n1"))
		c.must(n2.Promote(t.Context(), "n1"))
		c.add(n2, "d")
		c.leader()
		want(t, c.same(), []string{"a", "b", "c", "d"})
		c.powerCut("n2")
		c.must(n1.Recover(t.Context(), 3))
		want(t, ids(n1.Document()), []string{"a", "b", "c", "d"})
	})
}

func TestReplace_KeepsTheLogWhenTheSnapshotIsInvalid(t *testing.T) {
	inBubble(t, func(t *testing.T, c *cluster) {
		n1, n2 := divergeAndRecover(t, c)
		valid, err := n2.Export(t.Context(), "n1")
		c.must(err)
		truncated, leaderless, member := *valid, *valid, *valid
		truncated.Content = valid.Content[:len(valid.Content)/2]
		leaderless.Voters = nil
		member.Learners = []string{"n1"}
		for name, err := range map[string]error{
			"truncated":       n1.Replace(t.Context(), 2, &truncated),
			"without voters":  n1.Replace(t.Context(), 2, &leaderless),
			"lists this node": n1.Replace(t.Context(), 2, &member),
			"older epoch":     n1.Replace(t.Context(), 3, valid),
		} {
			if err == nil {
				t.Errorf("%s: the snapshot was accepted", name)
			}
		}
		if n1.Epoch() != 1 || n1.Document() == nil {
			t.Errorf("the old log is gone: epoch %d, %+v", n1.Epoch(), n1.Status())
		}
	})
}

func TestExport_RefusesAServerOfTheLog(t *testing.T) {
	inBubble(t, func(t *testing.T, c *cluster) {
		c.form(2)
		leader := c.leader()
		for _, name := range c.names() {
			if _, err := leader.Export(t.Context(), name); !errors.Is(err, ErrNoSnapshot) {
				t.Errorf("export for %s: %v", name, err)
			}
		}
	})
}
