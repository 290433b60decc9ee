package postgres

import (
	"context"
	"errors"
	"testing"

	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
	"github.com/holdfast-ha/holdfast/resource-agents/ocf"
)

func (c *testCluster) probe(node string) error {
	c.t.Helper()
	c.meta["interval"] = "0"
	defer delete(c.meta, "interval")
	return c.try(node, "monitor")
}

func (c *testCluster) probeStopped(node string) {
	c.t.Helper()
	if err := c.probe(node); !errors.Is(err, ocf.ErrNotRunning) {
		c.t.Fatalf("probe on %s: %v", node, err)
	}
}

// newStaleCopy gives nodeA a database with a row, and nodeB a copy without it. Nothing runs.
func newStaleCopy(t *testing.T, nodes ...string) *testCluster {
	t.Helper()
	c := newMachines(t, "wal_keep_size=64MB\nrestore_command=''\n", nodes...)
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

// A replica was promoted for a trial, while the primary kept committing.
func TestFirstPromotion_LeavesDivergedDataToTheAdministrator(t *testing.T) {
	c := newStaleCopy(t, nodeA, nodeB)
	c.run("touch", c.data(nodeB)+"/standby.signal")
	c.ask(c.startByHand(c.data(nodeB), ""), "select pg_promote()")
	c.stop(c.data(nodeB))
	c.must(nodeA, "start")
	c.must(nodeB, "start")
	for _, node := range c.nodes {
		wantText(t, node, c.must(node, "monitor"), nodeA+" and "+nodeB+" have diverged")
		if c.score(node) != 0 || c.try(node, "promote") == nil {
			t.Fatalf("%s is a candidate, or was promoted", node)
		}
	}

	c.must(nodeA, "stop")
	c.constraints = `<rsc_location rsc="c" node="` + nodeA + `" score="-INFINITY"/>`
	c.promote(nodeB)
	c.must(nodeA, "start")
	c.await("the data is kept", func() bool { return c.health(nodeA).Retained })
	c.expect(nodeA, "select count(*) from t", "1")
	c.expect(nodeB, "select count(*) from t", "0")
}

// The cluster demotes a primary that it finds running, because that has no promotion score.
func TestFirstPromotion_KeepsTheUnloggedTablesOfARunningPrimary(t *testing.T) {
	c := newStaleCopy(t, nodeA, nodeB)
	c.startOnAddress(nodeA)
	c.ask(nodeA, "create unlogged table u as select 1")
	c.meta["notify_start_uname"] = nodeB
	c.must(nodeA, "demote")
	c.must(nodeB, "start")
	if c.score(nodeA) <= c.score(nodeB) {
		t.Errorf("the primary has the score %d, and its copy %d", c.score(nodeA), c.score(nodeB))
	}
	c.promote(nodeA)
	c.expect(nodeA, "select count(*) from u", "1")
	c.awaitMembers(nodeA, nodeB)
}

func TestProbe_WithdrawsTheScoreOfADeletedDatabase(t *testing.T) {
	c := newCluster(t, "", nodeA)
	if err := c.probe(nodeA); !isWorking(err) || c.score(nodeA) == 0 {
		t.Fatalf("the probe of the recorded primary: %v, score %d", err, c.score(nodeA))
	}
	clear(c.properties)
	if err := c.probe(nodeA); !isWorking(err) || c.score(nodeA) != 0 {
		t.Errorf("the probe without a record: %v, score %d", err, c.score(nodeA))
	}
}

func TestCheckHistories(t *testing.T) {
	reports := map[string]arbitration.Health{"n2": {Forks: []arbitration.Horizon{
		{Timeline: 2, Position: 100}, {Timeline: 4, Position: 200}}}}
	for name, c := range map[string]struct {
		other      arbitration.Member
		isDiverged bool
	}{
		"at the fork":             {arbitration.Member{Term: 2, Position: 100}, false},
		"past the fork":           {arbitration.Member{Term: 2, Position: 101}, true},
		"on a sibling timeline":   {arbitration.Member{Term: 3, Position: 150}, true},
		"before the known forks":  {arbitration.Member{Term: 1, Position: 150}, false},
		"on the same timeline":    {arbitration.Member{Term: 5, Position: 900}, false},
		"a member without a copy": {arbitration.Member{Position: 900}, false},
	} {
		all := []arbitration.Member{c.other, {Node: "n2", Term: 5, Position: 300}}
		if err := checkHistories(all, reports); (err != nil) != c.isDiverged {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestFirstPromotion_NeedsOnlyNodesThatMayHaveData(t *testing.T) {
	c := newMachines(t, "", nodeA, nodeB)
	isAwaited := func() bool {
		return errors.Is(c.call(nodeA, "check", func(ctx context.Context, x *instance) error {
			all, err := x.peers().members(ctx)
			return errors.Join(err, x.peers().checkAbsentData(ctx, all, nil))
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
		{"a start with a long crash recovery", func() {
			c.constraints = ""
			_ = c.call(nodeB, "start", func(ctx context.Context, x *instance) error {
				return x.lifecycle().replay(ctx, arbitration.Member{Node: nodeB})
			})
		}, true},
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
