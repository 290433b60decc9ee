package postgres

import (
	"context"
	"maps"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
)

// The writes of a reverted primary. With the second, its position passes that of the replicas.
const (
	noWrites   = "select 1"
	manyWrites = "set synchronous_commit = local; insert into t select -1 from generate_series(1, 500)"
)

const nodeD, nodeE = "127.0.0.4", "127.0.0.5"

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

// wantStepDown expects the monitor of nodeA to fail, and the server to be ineligible after its recovery.
func (c *testCluster) wantStepDown() {
	c.t.Helper()
	if err := c.try(nodeA, "monitor"); isWorking(err) {
		c.t.Fatalf("it stays the primary with %v: %v", c.record(), err)
	}
	for _, action := range []string{"demote", "stop", "start"} {
		c.must(nodeA, action)
	}
	c.wantNoPromotion(nodeA)
}

// The replicas reconnected, overwrote their WAL, and confirmed commits with their old positions.
func TestResumedPrimary_LosesNoCommit(t *testing.T) {
	for name, writes := range map[string]string{"behind": noWrites, "ahead": manyWrites} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t, "restore_command=''\narchive_mode=off\n", nodeA, nodeB)
			c.commitAfterSnapshot()
			c.resumeSnapshot(writes)
			c.awaitRefusal()
			c.wantStepDown()
			c.wantFailoverWithRow()
		})
	}
}

// The comparison was skipped without the privilege to read files, and each of the two settings disabled it.
func TestResumedPrimary_LosesNoCommitWithAnyLogin(t *testing.T) {
	c := newMachines(t, "restore_command=''\narchive_mode=off\n", nodeA, nodeB)
	c.ask(c.startByHand(c.data(nodeA), ""), "create table t (n int); create role streamer login replication "+
		"password 'secret'")
	c.stop(c.data(nodeA))
	c.run("sed", "-i", "1i host all,replication streamer 127.0.0.0/8 md5", c.data(nodeA)+"/pg_hba.conf")
	c.run("sh", "-ec", "printf '[own]\\npassword=secret\\n[next]\\npassword=wrong\\n' >"+c.other+".conf; "+
		"echo PGSERVICEFILE="+c.other+".conf >"+c.other+".env")
	c.params["replication_user"], c.params["environment_file"] = "streamer", c.other+".env"
	c.params["conninfo"] = "service = 'own' target_session_attrs=read-write"
	c.form()
	c.commitAfterSnapshot()
	c.resumeSnapshot(manyWrites)
	c.awaitRefusal()
	c.wantStepDown()
	c.wantFailoverWithRow()
}

// No replica could tell that it had streamed its WAL, so the primary continued without them and without the row.
func TestResumedPrimary_IsNoticedAfterAllReplicasHaveRestarted(t *testing.T) {
	c := newCluster(t, "restore_command=''\narchive_mode=off\n", nodeA, nodeB)
	c.commitAfterSnapshot()
	c.must(nodeA, "monitor")
	c.powerOff(nodeB)
	c.resumeSnapshot(manyWrites)
	c.powerOn(nodeB)
	c.wantStepDown()
	c.wantFailoverWithRow()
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

// rejectLogins makes a node refuse the other servers from its next start on.
func (c *testCluster) rejectLogins(node string) {
	c.t.Helper()
	c.run("sed", "-i", "1i host all,replication all 127.0.0.0/8 reject", c.data(node)+"/pg_hba.conf")
}

// A replica from before the fork has no conflict with that WAL. It fetched it, and then passed for having streamed it.
func TestWrittenReplica_PassesItsWALToNoCandidate(t *testing.T) {
	c := newCluster(t, "archive_mode=off\n", nodeA, nodeB, nodeC, nodeD, nodeE)
	c.awaitAnswer(nodeB, "select count(*) from t", "0")
	c.powerOff(nodeC)
	c.writeOnReplica()()
	c.powerOff(nodeA)
	c.powerOff(nodeE)
	c.powerOn(nodeC)
	c.notifyPromotion("pre", nodeB)
	c.expect(nodeC, "show primary_conninfo", "")
	c.wantNoPromotion(nodeC)
}

// The candidate fetched that WAL first, and passed it on to the locked replicas, which overwrote their row with it.
func TestWrittenReplica_OverwritesNoReplicaThroughTheCandidate(t *testing.T) {
	for name, isRestarted := range map[string]bool{"the others have streamed": false, "all have restarted": true} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t, "archive_mode=off\n", nodeA, nodeB, nodeC, nodeD, nodeE)
			c.awaitAnswer(nodeB, "select count(*) from t", "0")
			c.awaitAnswer(nodeC, "select count(*) from t", "0")
			c.must(nodeA, "monitor")
			c.ask(nodeC, "alter system set primary_conninfo = ''")
			c.ask(nodeC, "select pg_reload_conf()")
			c.awaitUnmonitored("it has disconnected", func() bool {
				return c.ask(nodeC, "select count(*) from pg_stat_wal_receiver") == "0"
			})
			c.writeOnReplica()()
			c.powerOff(nodeA)
			if isRestarted {
				for _, node := range []string{nodeD, nodeE} {
					c.powerOff(node)
					c.powerOn(node)
				}
			}
			maps.Copy(c.meta, map[string]string{"notify_type": "pre", "notify_operation": "stop",
				"notify_promote_uname": nodeC})
			c.must(nodeC, "notify") // creates the slots through which the others stream from it
			c.promote(nodeC)
			c.expect(nodeC, "table t", "1")
			c.awaitAnswer(nodeD, "table t", "1")
		})
	}
}

// Neither replica could tell that it had streamed its WAL, so the one with the highest position was promoted.
func TestWrittenReplica_IsNotPromotedAfterAllReplicasHaveRestarted(t *testing.T) {
	c := newCluster(t, "archive_mode=off\n", nodeA, nodeB, nodeC)
	c.writeOnReplica()()
	c.powerOff(nodeC)
	c.powerOff(nodeA)
	c.powerOn(nodeC)
	c.wantNoPromotion(nodeB)

	c.powerOff(nodeC)
	c.rejectLogins(nodeC)
	c.powerOn(nodeC)
	c.wantNoPromotion(nodeB) // a comparison that fails proves nothing

	c.must(nodeB, "stop")
	c.powerOn(nodeA)
	c.promote(nodeA)
	c.expect(nodeA, "table t", "1")
}

// The primary's last monitor vouches for the WAL of a restarted replica, so it needs no comparison.
func TestRestartedReplica_IsPromotedAlthoughItCannotReachTheOther(t *testing.T) {
	c := newCluster(t, "archive_mode=off\n", nodeA, nodeB, nodeC)
	c.ask(nodeA, "insert into t values (1)")
	c.must(nodeA, "monitor")
	c.powerOff(nodeC)
	c.ask(nodeA, "insert into t values (2)")
	c.rejectLogins(nodeC)
	c.powerOff(nodeA)
	c.powerOff(nodeB)
	c.powerOn(nodeB)
	c.powerOn(nodeC)
	c.promote(nodeB)
	c.expect(nodeB, "select count(*) from t", "2")
}

func TestCheckMatches(t *testing.T) {
	rule := arbitration.Rule{Copies: 3, Members: []string{"n1", "n2", "n3", "n4", "n5"}}
	for name, c := range map[string]struct {
		results []comparison
		want    string
	}{
		"nothing to compare": {},
		"enough matches":     {results: []comparison{{"n3", nil}, {"n4", errWALMismatch}, {"n5", nil}}},
		"too few matches": {[]comparison{{"n3", nil}, {"n4", errWALMismatch}, {"n5", context.DeadlineExceeded}},
			"it may lack the commits of n4: WAL mismatch on one timeline; n5: context deadline exceeded"},
	} {
		got := ""
		if err := checkMatches(rule, []string{"n2"}, c.results); err != nil {
			got = err.Error()
		}
		if got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
