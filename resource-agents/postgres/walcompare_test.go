package postgres

import (
	"context"
	"os"
	"strings"
	"testing"
	"time"
)

// The writes of a reverted primary. With the second, its position passes that of the replicas.
const (
	noWrites   = "select 1"
	manyWrites = "set synchronous_commit = local; insert into t select -1 from generate_series(1, 500)"
)

// commitAfterSnapshot takes a snapshot of nodeA, and commits one row on all nodes.
func (c *testCluster) commitAfterSnapshot() {
	c.t.Helper()
	c.snapshot(nodeA)
	c.run("cp", "-a", c.data(nodeA)+"/pg_replslot", c.other)
	c.ask(nodeA, "insert into t values (1)")
	for _, node := range c.nodes {
		c.awaitUnmonitored(node+" has the row", func() bool { return c.ask(node, "select count(*) from t") == "1" })
	}
}

// resumeSnapshot runs the snapshot as the primary without any action of the agent, like a machine that resumes from a
// snapshot of its memory. It makes its writes before any replica connects.
func (c *testCluster) resumeSnapshot(writes string) {
	c.t.Helper()
	data := c.data(nodeA)
	c.run("pg_ctl", "-D", data, "-w", "-t", "120", "-m", "immediate", "stop")
	c.putBack(nodeA, c.other)
	c.forgetWatermark(nodeA)
	c.ask(c.startByHand(data, ""), writes)
	c.run("pg_ctl", "-D", data, "-w", "-t", "120", "-m", "immediate", "stop")
	c.startOnAddress(nodeA)
}

// startOnAddress starts the server of a node without the agent.
func (c *testCluster) startOnAddress(node string) {
	c.t.Helper()
	c.run("pg_ctl", "-D", c.data(node), "-w", "-t", "120", "-l", c.other+".log", "start", "-o",
		"-c config_file="+c.conf(node)+" -p "+c.port)
}

// awaitUnmonitored waits without running any action, as in maintenance mode.
func (c *testCluster) awaitUnmonitored(what string, holds func() bool) {
	c.t.Helper()
	for deadline := time.Now().Add(2 * time.Minute); !holds(); time.Sleep(20 * time.Millisecond) {
		if time.Now().After(deadline) {
			c.t.Fatalf("timed out: %s", what)
		}
	}
}

func (c *testCluster) readLog(node string) string {
	var log []byte
	_ = c.call(node, "log", func(_ context.Context, x *instance) (err error) {
		log, err = os.ReadFile(x.process().logFile())
		return err
	})
	return string(log)
}

// awaitRefusal returns when a replica has refused to reconnect, and fails if one has connected to nodeA.
func (c *testCluster) awaitRefusal() {
	c.t.Helper()
	c.awaitUnmonitored("a replica refuses the primary", func() bool {
		if n := c.ask(nodeA, "select count(flush_lsn) from pg_stat_replication"); n != "0" {
			c.t.Fatalf("%s replicas confirm the WAL of the reverted primary", n)
		}
		return strings.Count(c.readLog(nodeB), errWALMismatch.Error()) > 2*len(c.nodes)
	})
}

// wantFailoverWithRow promotes nodeB. The reverted server must neither follow it nor be overwritten.
func (c *testCluster) wantFailoverWithRow() {
	c.t.Helper()
	c.promote(nodeB)
	c.expect(nodeB, "table t", "1")
	c.await("the reverted server keeps its data", func() bool { return c.health(nodeA).Retained })
	wantText(c.t, "monitor", c.must(nodeA, "monitor"), "hcs database reinit")
	c.expect(nodeA, "select count(*) from t where n = 1", "0")
}

// The replicas reconnected, overwrote their WAL, and confirmed commits with their old positions.
func TestResumedPrimary_LosesNoCommit(t *testing.T) {
	for name, writes := range map[string]string{"behind": noWrites, "ahead": manyWrites} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t, "restore_command=''\narchive_mode=off\n", nodeA, nodeB)
			c.commitAfterSnapshot()
			c.resumeSnapshot(writes)
			c.awaitRefusal()
			if err := c.try(nodeA, "monitor"); isWorking(err) {
				t.Fatalf("it stays the primary with %v: %v", c.record(), err)
			}
			for _, action := range []string{"demote", "stop", "start"} {
				c.must(nodeA, action)
			}
			c.wantNoPromotion(nodeA)
			c.wantFailoverWithRow()
		})
	}
}

// The reverted server has the highest position, and is back before any monitor has noticed the revert.
func TestResumedPrimary_LosesTheElectionAfterItsFence(t *testing.T) {
	for _, first := range []string{nodeA, nodeB} {
		t.Run(first+" is chosen first", func(t *testing.T) {
			c := newCluster(t, "restore_command=''\narchive_mode=off\n", nodeA, nodeB, nodeC)
			c.commitAfterSnapshot()
			c.resumeSnapshot(manyWrites)
			c.awaitRefusal()
			c.powerOff(nodeA)
			c.powerOn(nodeA)
			if first == nodeA {
				c.wantNoPromotion(nodeA)
			}
			c.wantFailoverWithRow()
			c.awaitMembers(nodeB, nodeC)
		})
	}
}

// The replica has another timeline, so there is no WAL to compare. The primary must not continue without it.
func TestResumedPrimary_OfAnEarlierTimelineStepsDown(t *testing.T) {
	c := newCluster(t, "restore_command=''\narchive_mode=off\n", nodeA, nodeB)
	c.commitAfterSnapshot()
	c.must(nodeA, "demote")
	c.promote(nodeA)
	c.awaitMembers(nodeA, nodeB)
	c.must(nodeB, "monitor")
	c.resumeSnapshot(manyWrites)
	if err := c.try(nodeA, "monitor"); isWorking(err) {
		t.Fatalf("it stays the primary with %v: %v", c.record(), err)
	}
}

// writeOnReplica starts nodeB without standby.signal, so that it continues the primary's timeline on its own. Then
// nodeA commits a row with nodeC.
func (c *testCluster) writeOnReplica() (restartAsStandby func()) {
	c.t.Helper()
	c.awaitAnswer(nodeB, "select count(*) from t", "0")
	data := c.data(nodeB)
	c.stop(data)
	c.run("rm", data+"/standby.signal")
	c.startOnAddress(nodeB)
	c.ask(nodeB, manyWrites)
	c.ask(nodeA, "insert into t values (1)")
	return func() {
		c.stop(data)
		c.run("touch", data+"/standby.signal")
		c.startOnAddress(nodeB)
	}
}

// The replica has WAL of the primary's timeline that the primary lacks, but the primary has never had it.
func TestWrittenReplica_DoesNotDeposeThePrimary(t *testing.T) {
	c := newCluster(t, "", nodeA, nodeB, nodeC)
	c.params["min_standbys"] = "2" // keeps nodeB in the record
	restart := c.writeOnReplica()
	c.must(nodeA, "monitor")
	restart()
	c.must(nodeA, "monitor")
}

// It had the highest position, and was promoted without the row.
func TestWrittenReplica_IsNotPromoted(t *testing.T) {
	for name, isConcealed := range map[string]bool{"all servers restart": false, "it is a standby again": true} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t, "archive_mode=off\n", nodeA, nodeB, nodeC)
			if restartAsStandby := c.writeOnReplica(); isConcealed {
				restartAsStandby()
			} else {
				c.powerOff(nodeC)
				c.powerOn(nodeC)
			}
			c.powerOff(nodeA)
			for _, action := range []string{"demote", "stop", "start"} {
				c.must(nodeB, action)
			}
			c.wantNoPromotion(nodeB)
			c.powerOn(nodeA)
			c.promote(nodeA)
			c.awaitAnswer(nodeC, "table t", "1")
			c.await("its data is kept", func() bool { return c.health(nodeB).Retained })
		})
	}
}
