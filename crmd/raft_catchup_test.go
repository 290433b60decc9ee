package crmd

import "testing"

func TestCatchUp_ReturningNodeAlwaysHasAConfiguration(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 2)
	c.up()
	n1, n2 := c.node("n1"), c.node("n2")
	c.configure(t, n1)
	c.until("d1 runs on n2", func() bool { return c.journalText() == "start d1 n2" })
	n2.powerOff()
	c.views("n1")
	c.until("n1 has re-bootstrapped raft", func() bool {
		s := n1.status()
		return s.ReadOnly == "" && s.ClusterEpoch == 2
	})

	// Without a view, n1 does not add n2 to raft. So n2 has only what catchUp gives it.
	n2.start()
	raft, epoch := &n2.d.raft, n1.d.raft.store.Epoch()
	c.until("n2 runs raft", func() bool { return len(raft.store.Status().Voters) == 2 })
	if err := raft.catchUp("n3", epoch); err == nil || raft.store.Document() == nil || raft.store.Epoch() == epoch {
		t.Fatalf("the old log did not survive an unreachable DC: %v, %+v", err, raft.store.Status())
	}
	c.until("n2 fetches the snapshot", func() bool { return raft.catchUp("n1", epoch) == nil })
	if raft.store.Document() == nil || raft.store.Epoch() != epoch {
		t.Fatalf("n2 lacks the configuration of the new epoch: %+v", raft.store.Status())
	}

	c.views("n1", "n2")
	c.until("n2 votes again", func() bool { return len(n1.status().Voters) == 2 })
}
