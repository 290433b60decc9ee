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
