package postgres

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
)

func (c *testCluster) member(node string) arbitration.Member {
	m, _ := arbitration.ParseMember(node, c.attr(node, arbitration.Property(testResource)))
	return m
}

// shutDown stops the cluster's two servers cleanly.
func (c *testCluster) shutDown() {
	c.t.Helper()
	c.must(nodeA, "demote")
	c.must(nodeA, "stop")
	c.must(nodeB, "stop")
}

func (c *testCluster) putBack(node, backup string) {
	c.t.Helper()
	c.run("sh", "-ec", "rm -r "+c.data(node)+"; cp -a "+backup+" "+c.data(node))
}

func (c *testCluster) forgetWatermark(node string) {
	c.t.Helper()
	if err := os.RemoveAll(c.dir(node) + "/postgres"); err != nil {
		c.t.Fatal(err)
	}
}

// A primary that was put back to a snapshot was promoted, and the replica with the commits was overwritten.
func TestRestoredPrimary_DiscardsNoCommit(t *testing.T) {
	c := newCluster(t, "restore_command=''\n", nodeA, nodeB)
	c.snapshot(nodeA)
	c.ask(nodeA, "insert into t values (1)")
	c.shutDown()
	c.putBack(nodeA, c.other)
	c.must(nodeA, "start")
	c.await("the restore is noticed", func() bool { return c.member(nodeA).IsRestored() })
	wantText(t, "monitor", c.must(nodeA, "monitor"), "but had reached")
	if c.notifyPromotion("pre", nodeA); c.score(nodeA) != 0 || c.try(nodeA, "promote") == nil {
		t.Fatalf("it is promoted, or has the score %d", c.score(nodeA))
	}

	// A snapshot of the whole machine takes the watermark back too, but the cluster knows where the server stopped.
	c.must(nodeA, "stop")
	c.forgetWatermark(nodeA)
	c.must(nodeA, "start")
	c.await("the snapshot is noticed", func() bool { return c.member(nodeA).IsRestored() })
	if c.notifyPromotion("pre", nodeA); c.score(nodeA) != 0 || c.try(nodeA, "promote") == nil {
		t.Fatalf("it is promoted, or has the score %d", c.score(nodeA))
	}

	// If that knowledge is gone too, the replica keeps its data.
	c.forgetWatermark(nodeA)
	c.promote(nodeA)
	c.must(nodeB, "start")
	c.await("the replica keeps its data", func() bool { return c.health(nodeB).Retained })
	wantText(t, "monitor", c.must(nodeB, "monitor"), "commits that the primary has lost")
	c.expect(nodeB, "select count(*) from t", "1")
}

// A replica at the end of its WAL runs restore_command again and again, and looks busy meanwhile.
func TestShortfall_IsReportedDuringARetry(t *testing.T) {
	c := newCluster(t, "restore_command=''\n", nodeA)
	c.snapshot(nodeA)
	c.ask(nodeA, "insert into t values (1)")
	c.must(nodeA, "demote")
	c.must(nodeA, "stop")
	c.putBack(nodeA, c.other)
	c.must(nodeA, "start")
	c.await("the restore is noticed", func() bool { return c.member(nodeA).IsRestored() })
	for replayed, wantAlarms := range []int{1, 0} {
		err := c.call(nodeA, "monitor", func(ctx context.Context, x *instance) error {
			f, err := x.engine.facts(ctx)
			f.whole, f.position = false, f.position+uint64(replayed)
			all := []arbitration.Member{c.member(nodeA)}
			_, got := x.supervisor().trackData(ctx, configuration{record: c.record()}, f, all)
			if len(got) != wantAlarms {
				t.Errorf("after %d more bytes: got the alarms %q", replayed, got)
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
}

func TestRestoredMachine_OfTheReplicaIsNotPromoted(t *testing.T) {
	c := newCluster(t, "restore_command=''\n", nodeA, nodeB)
	c.must(nodeB, "stop")
	c.run("cp", "-a", c.data(nodeB), c.other)
	c.must(nodeB, "start")
	c.awaitAnswer(nodeB, "select status from pg_stat_wal_receiver", "streaming")
	c.awaitMembers(nodeA, nodeB)
	c.ask(nodeA, "insert into t values (1)")
	c.awaitAnswer(nodeB, "select count(*) from t", "1")
	c.shutDown()
	c.powerOff(nodeA)
	c.putBack(nodeB, c.other)
	c.forgetWatermark(nodeB)
	c.must(nodeB, "start")
	c.await("the snapshot is noticed", func() bool { return c.member(nodeB).IsRestored() })
	if c.notifyPromotion("pre", nodeB); c.try(nodeB, "promote") == nil {
		t.Fatal("it is promoted")
	}
	c.powerOn(nodeA)
	c.promote(nodeA)
	c.awaitAnswer(nodeB, "select count(*) from t", "1")
	c.await("it has caught up", func() bool { return !c.member(nodeB).IsRestored() })
}

// A snapshot of a whole machine looks like the disk after a crash, and the only other copy is down.
func TestRestoredMachine_AfterACrashIsNotPromoted(t *testing.T) {
	for _, restored := range []string{nodeA, nodeB} {
		c := newCluster(t, "restore_command=''\n", nodeA, nodeB)
		c.snapshot(restored)
		c.ask(nodeA, "insert into t values (1)")
		c.must(nodeA, "monitor")
		c.powerOff(nodeB)
		c.params["min_standbys"] = "1" // so that it stays a member, and this monitor has to keep its position
		c.must(nodeA, "monitor")
		c.powerOff(nodeA)
		c.putBack(restored, c.other)
		c.forgetWatermark(restored)
		c.powerOn(restored)
		c.await("the snapshot is noticed", func() bool { return c.member(restored).IsRestored() })
		if c.notifyPromotion("pre", restored); c.score(restored) != 0 || c.try(restored, "promote") == nil {
			t.Fatalf("%s is promoted, or has the score %d", restored, c.score(restored))
		}
		intact := map[string]string{nodeA: nodeB, nodeB: nodeA}[restored]
		c.powerOn(intact)
		c.promote(intact)
		c.awaitAnswer(restored, "select count(*) from t", "1")
	}
}

// snapshot copies the data of a running server to c.other so that nothing marks it as a copy.
func (c *testCluster) snapshot(node string) {
	c.t.Helper()
	c.awaitAnswer(node, "select count(*) from pg_tables where tablename = 't'", "1")
	c.run("pg_basebackup", "-D", c.other, "-h", node, "-p", c.port, "-c", "fast", "--no-sync")
	c.run("rm", "-f", c.other+"/backup_label", c.other+"/standby.signal")
}

// loseEvidence cuts all power, and reverts a machine to the snapshot. The other nodes have no WAL position for it, as
// if they had been down since then.
func (c *testCluster) loseEvidence(reverted string) {
	c.t.Helper()
	for _, node := range c.nodes {
		c.powerOff(node)
	}
	c.putBack(reverted, c.other)
	c.forgetWatermark(reverted)
	clear(c.attrs)
}

func (c *testCluster) wantNoPromotion(node string) {
	c.t.Helper()
	if c.notifyPromotion("pre", node); c.try(node, "promote") == nil {
		c.t.Fatalf("%s is promoted", node)
	}
}

// A reverted replica was promoted, and the former primary was rewound with the only copy of the commits.
func TestRewind_KeepsAcknowledgedCommits(t *testing.T) {
	c := newCluster(t, "restore_command=''\n", nodeA, nodeB)
	c.snapshot(nodeB)
	c.ask(nodeA, "insert into t values (1)")
	c.must(nodeA, "monitor")
	c.must(nodeA, "monitor")
	c.loseEvidence(nodeB)
	c.powerOn(nodeB)
	c.promote(nodeB)
	c.powerOn(nodeA)
	c.await("the former primary decides", func() bool {
		return c.health(nodeA).Retained || c.health(nodeA).Stream == arbitration.Streaming
	})
	c.expect(nodeA, "select count(*) from t", "1")
	wantText(t, "monitor", c.must(nodeA, "monitor"), "commits that the primary has lost")

	renew := c.member(nodeA)
	renew.Renew = true // hcs database reinit
	c.attrs[[2]string{nodeA, arbitration.Property(testResource)}] = renew.Text()
	c.awaitMembers(nodeA, nodeB)
	c.expect(nodeA, "select count(*) from t", "0")
}

// The former primary fetched what one replica had, and was promoted without the newer commits of the other.
func TestRevertedPrimary_IsRevealedByItsReplica(t *testing.T) {
	c := newCluster(t, "restore_command=''\n", nodeA, nodeB, nodeC)
	c.snapshot(nodeA)
	c.ask(nodeA, "insert into t values (1)")
	c.awaitAnswer(nodeC, "select count(*) from t", "1")
	c.powerOff(nodeC)
	c.ask(nodeA, "insert into t values (2)")
	c.loseEvidence(nodeA)
	c.powerOn(nodeA)
	c.powerOn(nodeC)
	c.wantNoPromotion(nodeA)
	c.wantNoPromotion(nodeC)
	c.powerOn(nodeB)
	c.promote(nodeB)
	c.awaitAnswer(nodeA, "select count(*) from t", "2")
}

// A restore of all files of a machine brings a watermark that fits the old data.
func TestRestoredFiles_AreNotPromoted(t *testing.T) {
	c := newCluster(t, "restore_command=''\n", nodeA, nodeB)
	watermarks := c.dir(nodeA) + "/postgres"
	if birthTime(watermarks) == 0 {
		t.Skip("the file system has no birth times")
	}
	copyFiles := func(from, to string) {
		if out, err := exec.Command("cp", "-a", from, to).CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
	}
	copyFiles(watermarks, watermarks+".moved")
	c.forgetWatermark(nodeA)
	copyFiles(watermarks+".moved", watermarks)
	c.ask(nodeA, "insert into t values (0); delete from t")
	c.must(nodeA, "monitor") // a running server is not restored if only the state directory is moved

	copyFiles(watermarks, watermarks+".backup")
	c.snapshot(nodeA)
	c.ask(nodeA, "insert into t values (1)")
	c.loseEvidence(nodeA)
	copyFiles(watermarks+".backup", watermarks)
	c.powerOn(nodeA)
	c.wantNoPromotion(nodeA)
	c.powerOn(nodeB)
	c.promote(nodeB)
	c.awaitAnswer(nodeA, "select count(*) from t", "1")
	c.await("it has caught up", func() bool { return !c.member(nodeA).IsRestored() })
}

func TestWatermark_WithoutABirthTimeIsNotACopy(t *testing.T) {
	x := bare(instance{data: t.TempDir(), varDir: t.TempDir(), rsc: testResource}).watermarks()
	if err := leave(x.watermarkFile(), "none 3 4 100 true false\n"); err != nil {
		t.Fatal(err)
	}
	want := arbitration.Watermark{Generation: 3, Horizon: arbitration.Horizon{Timeline: 4, Position: 100}, Final: true}
	if err := x.distrustCopiedWatermark(arbitration.Record{Generation: 3}); err != nil || x.readWatermark() != want {
		t.Errorf("got %+v, %v", x.readWatermark(), err)
	}
}

func TestStaleTablespace_IsNotStarted(t *testing.T) {
	c := newCluster(t, "restore_command=''\n", nodeA)
	space := c.dir(nodeA) + "/space"
	c.run("mkdir", space)
	c.ask(nodeA, "create tablespace space location '"+space+"'")
	c.ask(nodeA, "create table s (n int) tablespace space")
	for rows, stop := range []func(){
		func() { c.must(nodeA, "demote"); c.must(nodeA, "stop") },
		func() { c.ask(nodeA, "checkpoint"); c.must(nodeA, "monitor"); c.powerOff(nodeA) },
	} {
		c.must(nodeA, "monitor")
		c.run("cp", "-a", space, space+".old")
		c.ask(nodeA, "insert into s values (1)")
		stop()
		c.run("sh", "-ec", `mv "$0" "$0.new"; mv "$0.old" "$0"`, space)
		wantText(t, "start", fmt.Sprint(c.try(nodeA, "start")), "the tablespace in "+space+" is older")
		c.must(nodeA, "stop")
		wantText(t, "second start", fmt.Sprint(c.try(nodeA, "start")), "is older")
		c.run("sh", "-ec", `rm -r "$0"; mv "$0.new" "$0"`, space)
		c.online = nil
		c.powerOn(nodeA)
		c.promote(nodeA)
		c.expect(nodeA, "select count(*) from s", strconv.Itoa(rows+1))
	}
	c.must(nodeA, "monitor")
	c.ask(nodeA, "drop table s")
	c.ask(nodeA, "drop tablespace space")
	c.run("rmdir", space) // no stamp is left
}

// A restart closed the archive, and the server was promoted with a part of it.
func TestRestore_ReachesTheEndOfTheArchive(t *testing.T) {
	c := newCluster(t, "", nodeA, nodeB)
	c.run("pg_basebackup", "-D", c.other, "-h", nodeA, "-p", c.port, "-c", "fast", "--no-sync")
	gap := c.ask(nodeA, "insert into t values (1); select pg_walfile_name(pg_switch_wal())")
	last := c.ask(nodeA, "insert into t values (2); select pg_walfile_name(pg_switch_wal())")
	c.await("the WAL is archived", func() bool { return exists(c.archive() + "/" + last) })
	c.shutDown()
	clear(c.properties) // the cluster is new too, so only the archive can tell where the WAL ends
	c.putBack(nodeA, c.other)
	c.run("rm", "-r", c.data(nodeB))
	c.probeStopped(nodeB)
	c.run("mv", c.archive()+"/"+gap, c.other+".gap")
	c.must(nodeA, "start")
	c.await("the gap is reported", func() bool {
		return strings.Contains(c.must(nodeA, "monitor"), "the archive has "+last)
	})
	if c.score(nodeA) != 0 || c.try(nodeA, "promote") == nil {
		t.Fatalf("it is promoted, or has the score %d", c.score(nodeA))
	}
	c.must(nodeA, "stop")
	c.run("mv", c.other+".gap", c.archive()+"/"+gap)
	c.must(nodeA, "start")
	c.await("it may be promoted", func() bool { return c.score(nodeA) != 0 })
	c.promote(nodeA)
	c.expect(nodeA, "select count(*) from t", "2")
}

// Until a replica has WAL of the new timeline, a member with a timeline in between would still win an election.
func TestAcknowledged_ExcludesInheritedWAL(t *testing.T) {
	c := newCluster(t, "", nodeA, nodeB)
	for _, flushed := range []struct {
		sinceFork int64
		isNoted   bool
	}{{-8, false}, {8, true}} {
		err := c.call(nodeA, "monitor", func(ctx context.Context, x *instance) error {
			f, err := x.engine.facts(ctx)
			r := c.record()
			fork := postgreSQL{x}.wal().listWAL().forks(r.Term)[0].at
			x.reports = map[string]arbitration.Health{nodeA: {Primary: true, Position: f.position,
				Senders: []arbitration.Sender{{Node: nodeB, Flushed: uint64(int64(fork) + flushed.sinceFork)}}}}
			_ = os.Remove(x.watermarks().acknowledgedFile())
			x.watermarks().noteAcknowledged(r, f)
			if got := exists(x.watermarks().acknowledgedFile()); got != flushed.isNoted {
				t.Errorf("%d bytes after the fork: noted is %v", flushed.sinceFork, got)
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
}
