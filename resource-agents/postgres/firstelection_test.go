package postgres

import (
	"context"
	"errors"
	"testing"

	"github.com/holdfast-ha/holdfast/resource-agents/ocf"
)

// probeStopped is the cluster's probe of a node that runs no server.
func (c *testCluster) probeStopped(node string) {
	c.t.Helper()
	c.meta["interval"] = "0"
	defer delete(c.meta, "interval")
	if err := c.try(node, "monitor"); !errors.Is(err, ocf.ErrNotRunning) {
		c.t.Fatalf("probe on %s: %v", node, err)
	}
}

// newStaleCopy gives nodeA a database with a row, and nodeB a copy without it. Nothing runs.
func newStaleCopy(t *testing.T, nodes ...string) *testCluster {
	t.Helper()
	c := newMachines(t, "wal_keep_size=64MB\n", nodes...)
	socket := c.startByHand(c.data(nodeA), "")
	c.ask(socket, "create table t (n int)")
	c.run("pg_basebackup", "-h", socket, "-p", c.port, "-U", "postgres", "-D", c.data(nodeB), "-c", "fast", "-N")
	c.ask(socket, "insert into t values (1)")
	c.stop(c.data(nodeA))
	return c
}

func TestFirstPromotion_WaitsForTheNodeWithTheNewestCommits(t *testing.T) {
	c := newStaleCopy(t, nodeA, nodeB, nodeC)
	c.meta["clone_max"] = "3"
	c.must(nodeB, "start")
	c.must(nodeC, "start")
	for _, state := range []string{"unknown", "stopped"} {
		if state == "stopped" {
			c.probeStopped(nodeA)
		}
		wantText(t, state, c.must(nodeB, "monitor"), nodeA+" may have newer data")
		if score := c.score(nodeB); score != 0 {
			t.Errorf("%s: the stale copy has the score %d", state, score)
		}
	}
	c.notifyPromotion("pre", nodeB)
	if err := c.try(nodeB, "promote"); err == nil || c.record().Generation != 0 {
		t.Fatal("the stale copy was promoted")
	}

	c.must(nodeA, "start")
	c.await("the copy is a candidate", func() bool { return c.score(nodeB) != 0 })
	c.promote(nodeB)
	c.expect(nodeB, "select count(*) from t", "1")
}

func TestFirstPromotion_NeedsOnlyNodesThatMayHaveData(t *testing.T) {
	c := newMachines(t, "", nodeA, nodeB)
	isAwaited := func() bool {
		return errors.Is(c.call(nodeA, "check", func(ctx context.Context, x *instance) error {
			return x.peers().checkAbsentData(ctx, configuration{}, nil)
		}), errAbsentData)
	}
	for _, step := range []struct {
		name   string
		change func()
		want   bool
	}{
		{"no report", func() {}, true},
		{"an empty directory", func() { c.probeStopped(nodeB) }, false},
		{"a start that has failed on new data", func() {
			c.run("cp", "-a", c.data(nodeA), c.data(nodeB))
			c.must(nodeB, "stop")
		}, true},
		{"clone-max", func() { c.meta["clone_max"] = "1" }, false},
		{"a higher clone-max", func() { c.meta["clone_max"] = "2" }, true},
		{"a ban", func() { c.constraints = `<rsc_location rsc="c" node="` + nodeB + `" score="-INFINITY"/>` }, false},
	} {
		if step.change(); isAwaited() != step.want {
			t.Errorf("after %s, the node is awaited: %t", step.name, !step.want)
		}
	}
}

// The other node is a witness without PostgreSQL, whose failed start is cleaned up beside the promotion.
func TestFirstPromotion_DoesNotWaitForAFailedStartWithoutData(t *testing.T) {
	c := newMachines(t, "", nodeA, nodeB)
	c.meta["notify_active_uname"] = nodeA + " " + nodeB
	c.must(nodeA, "start")
	c.must(nodeB, "stop")
	c.promote(nodeA)
}

// Otherwise the server that starts last would be the only candidate, and the unlogged tables would be lost.
func TestFirstPromotion_DoesNotDependOnTheOrderOfStarts(t *testing.T) {
	c := newMachines(t, "", nodeA, nodeB)
	c.ask(c.startByHand(c.data(nodeA), ""), "create unlogged table u as select 1")
	c.stop(c.data(nodeA))
	c.must(nodeA, "start")
	wantText(t, "alone", c.must(nodeA, "monitor"), nodeB+" may have newer data")
	c.must(nodeA, "stop")

	c.meta["notify_start_uname"] = nodeA + " " + nodeB
	c.must(nodeA, "start")
	delete(c.meta, "notify_start_uname")
	if alarm := c.must(nodeA, "monitor"); alarm != "" || c.score(nodeA) == 0 {
		t.Errorf("beside a starting node, the score is %d and the alarm %q", c.score(nodeA), alarm)
	}
	c.must(nodeB, "start")
	c.promote(nodeA)
	c.expect(nodeA, "select count(*) from u", "1")
}
