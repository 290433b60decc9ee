package postgres

import (
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
)

// newResetCluster commits a row, crashes the primary, and starts it by hand after pg_resetwal has discarded the row.
func newResetCluster(t *testing.T, nodes ...string) *testCluster {
	t.Helper()
	c := newCluster(t, "restore_command=''\narchive_mode=off\nbgwriter_lru_maxpages=0\n", nodes...)
	c.ask(nodeA, "checkpoint")
	c.must(nodeA, "monitor")
	c.ask(nodeA, "insert into t values (1)")
	c.run("pg_ctl", "-D", c.data(nodeA), "-w", "-t", "120", "-m", "immediate", "stop")
	c.run("pg_resetwal", "-f", c.data(nodeA))
	c.startOnAddress(nodeA)
	c.expect(nodeA, "table t", "")
	return c
}

// The server stayed the primary, and the replica with the row was replaced by a base backup of it.
func TestResetPrimary_LosesNoCommit(t *testing.T) {
	c := newResetCluster(t, nodeA, nodeB)
	c.awaitUnmonitored("the replica asks for the removed WAL", func() bool {
		return strings.Contains(c.readLog(nodeB), "has already been removed")
	})
	for range 5 { // its monitor may come first
		c.must(nodeB, "monitor")
	}
	c.expect(nodeB, "table t", "1")
	c.wantStepDown()
	c.wantFailoverWithRow()
}

func TestResetPrimary_WaitsForAnAbsentReplicaOrAForcedFailover(t *testing.T) {
	c := newResetCluster(t, nodeA, nodeB)
	c.powerOff(nodeB)
	c.must(nodeA, "stop")
	c.must(nodeA, "start")
	c.wantNoPromotion(nodeA)

	property := c.properties[arbitration.Property(testResource)]
	r, system, _ := arbitration.ParseRecord(property.Get("value"))
	property.Set("value", r.Without(c.member(nodeA).Actual()).Text(system))
	c.promote(nodeA)
	c.powerOn(nodeB)
	c.awaitMembers(nodeA, nodeB)
}

// newRestoredCluster commits a row, and replaces the primary with an earlier base backup, which does not run yet.
func newRestoredCluster(t *testing.T) *testCluster {
	t.Helper()
	c := newCluster(t, "restore_command=''\narchive_mode=off\n", nodeA, nodeB)
	c.run("pg_basebackup", "-D", c.other, "-h", nodeA, "-p", c.port, "-c", "fast", "--no-sync")
	c.ask(nodeA, "insert into t values (1)")
	c.must(nodeA, "monitor")
	c.run("pg_ctl", "-D", c.data(nodeA), "-w", "-t", "120", "-m", "immediate", "stop")
	c.putBack(nodeA, c.other)
	return c
}

// The WAL that conflicted was gone, so the backup stayed the primary, and replaced the replica that had the row.
func TestBackupStartedByHand_LosesNoCommitAfterItHasRecycledItsWAL(t *testing.T) {
	c := newRestoredCluster(t)
	c.startOnAddress(nodeA)
	for range 4 {
		c.ask(nodeA, "select pg_switch_wal()")
		c.ask(nodeA, "checkpoint")
	}
	c.must(nodeB, "monitor")
	c.wantStepDown()
	c.wantFailoverWithRow()
	c.must(nodeA, "stop")
	c.must(nodeA, "start")
	wantText(t, "after a restart", c.must(nodeA, "monitor"), "hcs database reinit")
}

// An empty database stayed the primary, and the replica's alarm advised deleting the only copy of the data.
func TestNewDatabaseStartedByHand_DoesNotStayThePrimary(t *testing.T) {
	c := newCluster(t, "restore_command=''\narchive_mode=off\n", nodeA, nodeB)
	c.ask(nodeA, "insert into t values (1)")
	c.run("pg_ctl", "-D", c.data(nodeA), "-w", "-t", "120", "-m", "immediate", "stop")
	c.run("initdb", "-D", c.other, "-A", "trust", "--no-sync", "--wal-segsize=1")
	c.putBack(nodeA, c.other)
	c.startOnAddress(nodeA)
	c.wantStepDown()
	c.notifyPromotion("pre", nodeB)
	c.must(nodeB, "promote")
	c.expect(nodeB, "table t", "1")
}

// The server was demoted, but stored its own position in the shutdown marks. Those vouched for it at its next start.
func TestBackupPromotedByHand_LosesNoCommit(t *testing.T) {
	c := newRestoredCluster(t)
	c.run("touch", c.data(nodeA)+"/standby.signal")
	c.startOnAddress(nodeA)
	c.ask(nodeA, "select pg_promote()")
	c.ask(nodeA, manyWrites)
	c.wantStepDown()
	c.promote(nodeB)
	c.expect(nodeB, "table t", "1")
}

// promoteByHand lets nodeB acknowledge a row alone, and then has the cluster recover it as after maintenance mode.
func (c *testCluster) promoteByHand() {
	c.t.Helper()
	c.ask(nodeB, "select pg_promote()")
	c.alterSystem(nodeB, "synchronous_standby_names", "")
	c.ask(nodeB, "insert into t values (1)")
	for _, action := range []string{"demote", "stop", "start"} {
		c.must(nodeB, action)
	}
}

// The former primary was promoted again, without any commit since the switchover.
func TestSwitchoverByHand_KeepsItsCommits(t *testing.T) {
	c := newCluster(t, "restore_command=''\narchive_mode=off\n", nodeA, nodeB)
	c.run("pg_ctl", "-D", c.data(nodeA), "-w", "-t", "120", "stop")
	c.promoteByHand()
	c.must(nodeA, "start")
	c.promote(nodeA)
	c.expect(nodeA, "table t", "1")
	c.awaitMembers(nodeA, nodeB)
}

// Both servers have acknowledged commits. Those of the second one were rewound.
func TestSecondPrimaryByHand_KeepsItsData(t *testing.T) {
	c := newCluster(t, "restore_command=''\narchive_mode=off\n", nodeA, nodeB)
	c.promoteByHand()
	c.alterSystem(nodeA, "synchronous_standby_names", "")
	c.ask(nodeA, "insert into t values (2)")
	wantText(t, "beside the running primary", c.must(nodeB, "monitor"), "hcs database reinit")
	c.powerOff(nodeA)
	c.powerOn(nodeA)
	c.promote(nodeA)
	wantText(t, "after an election", c.must(nodeB, "monitor"), "hcs database reinit")
	c.expect(nodeA, "table t", "2")
	c.expect(nodeB, "table t", "1")
}
