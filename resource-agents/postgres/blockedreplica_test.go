package postgres

import (
	"fmt"
	"strings"
	"syscall"
	"testing"

	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
)

// openClient returns a function that runs statements in one session, which outlasts a lock on pg_authid.
func (c *testCluster) openClient(node string) func(statement string) string {
	conn := c.openSession(node)
	return func(statement string) string {
		c.t.Helper()
		rows, err := query(c.t.Context(), conn, statement)
		if err != nil {
			c.t.Fatalf("%s on %s: %v", statement, node, err)
		}
		return strings.Join(rows, "\n")
	}
}

// lockCatalog locks a catalog on nodeA, and waits until the replicas report that. It returns a client of nodeA, and
// the one that holds the lock.
func (c *testCluster) lockCatalog(catalog string) (writer, holder func(statement string) string) {
	c.t.Helper()
	writer, holder = c.openClient(nodeA), c.openClient(nodeA)
	writer("insert into t values (1)") // fills the session's catalog cache
	holder("begin; lock " + catalog)
	writer("insert into t values (2)") // flushes the lock's WAL record
	for _, node := range c.nodes[1:] {
		c.awaitUnmonitored(node+" has the lock", func() bool {
			c.must(node, "monitor")
			return c.health(node).Login == arbitration.LoginBlocked
		})
	}
	return writer, holder
}

func TestCatalogLock_PromotesOnlyTheReplicaWithEveryCommit(t *testing.T) {
	c := newCluster(t, "", nodeA, nodeB, nodeC)
	writer, _ := c.lockCatalog("pg_authid")
	for _, p := range childrenOf(c.process(nodeC).postmaster()) {
		if strings.Contains(readTitle(p.PID), "walreceiver") {
			_ = syscall.Kill(p.PID, syscall.SIGSTOP)
		}
	}
	writer("insert into t values (3)")
	c.powerOff(nodeA)
	if c.score(nodeB) <= 0 {
		t.Fatalf("%s is no candidate", nodeB)
	}
	c.notifyPromotion("pre", nodeC)
	wantText(t, "promote", fmt.Sprint(c.try(nodeC, "promote")), "may be acknowledged from "+nodeB)
	c.promote(nodeB)
	c.expect(nodeB, "select count(*), pg_is_in_recovery() from t", "3|f")
	c.powerOn(nodeA)
	c.awaitMembers(nodeA, nodeB, nodeC)
	c.awaitAnswer(nodeC, "select count(*) from t", "3")
}

func TestCatalogLock_RestartsALonePrimary(t *testing.T) {
	c := newCluster(t, "", nodeA)
	c.lockCatalog("pg_class")
	c.powerOff(nodeA)
	if c.powerOn(nodeA); c.member(nodeA).Term == 0 || c.score(nodeA) <= 0 {
		t.Fatalf("no candidate after the start: %v", c.attrs)
	}
	c.promote(nodeA)
	c.expect(nodeA, "insert into t values (3); select count(*) from t", "3")
}

func TestCatalogLock_NoPromotionWithAGapInTheWAL(t *testing.T) {
	c := newCluster(t, "", nodeA, nodeB)
	replica := c.openClient(nodeB)
	writer, _ := c.lockCatalog("pg_rewrite") // logins work, and the agent's queries time out
	replica("select pg_wal_replay_pause()")
	writer("insert into t values (3); select pg_switch_wal()")
	writer("insert into t values (4)")
	lost := writer("select pg_walfile_name(pg_switch_wal())")
	writer("insert into t values (5)")
	c.powerOff(nodeA)
	c.run("rm", c.data(nodeB)+"/pg_wal/"+lost)
	before := c.record()
	c.notifyPromotion("pre", nodeB)
	wantText(t, "promote", fmt.Sprint(c.try(nodeB, "promote")), errReplayStuck.Error())
	if after := c.record(); after.Generation != before.Generation {
		t.Errorf("the record has changed from %v to %v", before, after)
	}
}

// A replica that never replays the end of the lock, as after a loss of WAL, can only be replaced.
func TestCatalogLock_DoesNotPreventAReinit(t *testing.T) {
	c := newCluster(t, "", nodeA, nodeB)
	replica := c.openClient(nodeB)
	writer, holder := c.lockCatalog("pg_rewrite")
	replica("select pg_wal_replay_pause()")
	writer("insert into t values (3)")
	holder("rollback")
	request := c.member(nodeB)
	request.Renew = true
	c.attrs[[2]string{nodeB, arbitration.Property(testResource)}] = request.Text()
	if c.must(nodeB, "monitor"); c.member(nodeB).Renew {
		t.Fatal("the request is ignored")
	}
	c.awaitAnswer(nodeB, "select count(*) from t", "3")
}

func TestCatalogLock_RestartsNoReplicaWithABrokenConfiguration(t *testing.T) {
	c := newCluster(t, "", nodeA, nodeB)
	c.lockCatalog("pg_authid")
	c.configure(nodeB, "wrok_mem = 1")
	c.powerOff(nodeA)
	running := c.process(nodeB).postmaster()
	wantText(t, "promote", fmt.Sprint(c.try(nodeB, "promote")), "keeps failing")
	if c.process(nodeB).postmaster() != running {
		t.Error("the server was stopped, although it cannot start again")
	}
}
