package postgres

import (
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
)

func (c *testCluster) switchWAL(node string) string {
	c.t.Helper()
	return c.ask(node, "begin; insert into t values (1); commit; select pg_walfile_name(pg_switch_wal())")
}

func (c *testCluster) awaitArchived(names ...string) {
	c.t.Helper()
	c.await(strings.Join(names, " ")+" are archived", func() bool {
		return !slices.ContainsFunc(names, func(name string) bool { return !exists(c.archive() + "/" + name) })
	})
}

// WAL that a lost primary had not archived was deleted by the replicas, and no backup could be rolled forward.
func TestArchive_HasNoGapAfterAFailover(t *testing.T) {
	c := newCluster(t, "restore_command=''\nmin_wal_size=2MB\nmax_wal_size=2MB\n", nodeA, nodeB)
	c.run("pg_basebackup", "-D", c.other, "-h", nodeA, "-p", c.port, "-c", "fast", "--no-sync")
	c.awaitArchived(c.switchWAL(nodeA))
	c.must(nodeB, "monitor")
	c.switchWAL(nodeA) // archived after the last report, so the archive will refuse it
	for c.ask(nodeA, "select count(*) from pg_ls_archive_statusdir() where name like '%.ready'") != "0" {
	}
	c.run("touch", c.archive()+"/away")
	var due []string
	for range 4 {
		due = append(due, c.switchWAL(nodeA))
		c.ask(nodeA, "checkpoint")
		c.ask(nodeB, "checkpoint")
	}
	c.powerOff(nodeA)
	c.promote(nodeB)
	c.await("the alarm", func() bool { return strings.Contains(c.must(nodeB, "monitor"), "WAL archiving fails") })
	c.run("rm", c.archive()+"/away")
	c.awaitArchived(due...) // although the database is idle
	c.powerOn(nodeA)
	c.awaitMembers(nodeA, nodeB)
	c.await("nothing is pending", func() bool {
		c.awaitArchived(c.switchWAL(nodeB))
		return c.health(nodeB).Archive.Pending == 0
	})
	// The former primary still has those files as .ready, and its archiver must not block on them.
	c.must(nodeB, "demote")
	c.promote(nodeA)
	c.awaitArchived(c.switchWAL(nodeA))

	c.run("touch", c.other+"/recovery.signal")
	c.run("sh", "-c", `echo "restore_command='cp `+c.archive()+`/%f %p'" >`+c.other+"/postgresql.auto.conf")
	restored := c.startByHand(c.other, "-c archive_mode=off -c hot_standby=off")
	c.await("the restore has ended", func() bool { return !exists(c.other + "/recovery.signal") })
	c.run("sh", "-c", "until "+c.programs+"/pg_isready -q -h "+restored+" -p "+c.port+"; do :; done")
	c.expect(restored, "select count(*) from t", c.ask(nodeA, "select count(*) from t"))
}

// After a trial restore had archived its timeline, no server started any more.
func TestArchive_ForeignTimelineIsIgnoredAndNotReused(t *testing.T) {
	c := newCluster(t, "", nodeA, nodeB)
	c.run("pg_basebackup", "-D", c.other, "-h", nodeA, "-p", c.port, "-c", "fast", "--no-sync")
	c.run("touch", c.other+"/recovery.signal")
	c.startByHand(c.other, "-c recovery_target=immediate -c recovery_target_action=promote")
	c.awaitArchived(historyName(3))
	c.stop(c.other)
	c.switchWAL(nodeA)
	c.run("cp", c.archive()+"/"+historyName(3), c.data(nodeA)+"/pg_wal") // as an earlier version has fetched it
	c.must(nodeA, "demote")
	for _, action := range []string{"stop", "start"} {
		c.must(nodeA, action)
		c.must(nodeB, action)
	}
	c.promote(nodeA)
	c.awaitMembers(nodeA, nodeB)
	c.awaitArchived(historyName(4), c.switchWAL(nodeA))
	c.awaitAnswer(nodeB, "select count(*) from t", "2")

	// A replica still gets from the archive what the primary has removed.
	c.must(nodeB, "stop")
	c.awaitMembers(nodeA)
	c.ask(nodeA, "select pg_drop_replication_slot('"+slot(nodeB)+"')")
	for range 3 {
		c.awaitArchived(c.switchWAL(nodeA))
		c.must(nodeA, "monitor")
		c.ask(nodeA, "checkpoint")
	}
	c.run("touch", c.data(nodeB)+"/not-copied")
	c.must(nodeB, "start")
	c.awaitMembers(nodeA, nodeB)
	if !exists(c.data(nodeB) + "/not-copied") {
		t.Error("the replica was copied")
	}
}

func TestStart_RefusesARestoreThatHasNotRun(t *testing.T) {
	c := newMachines(t, "recovery_target_name='before'\n", nodeA)
	c.run("touch", c.data(nodeA)+"/recovery.signal")
	if err := c.try(nodeA, "start"); err == nil || !strings.Contains(err.Error(), "recovery_target_name = 'before'") {
		t.Errorf("start: %v", err)
	}
}

func TestInheritedFiles_AcrossASkippedTimeline(t *testing.T) {
	w := walDirectory{path: t.TempDir(), segmentSize: 16 << 20}
	if err := leave(w.path+"/"+historyName(5), "1\t0/2000100\tx\n2\t0/4000100\tx\n4\t0/5000000\tx\n"); err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, f := range w.inheritedFiles(5, arbitration.Horizon{Timeline: 2, Position: 3 << 24}) {
		got = append(got, f.name)
	}
	want := []string{"000000020000000000000003", "00000003.history", "00000004.history", "000000040000000000000004"}
	if !slices.Equal(got, want) {
		t.Errorf("got %v", got)
	}
	// A former primary has archived WAL beyond the point at which its timeline was left.
	later := w.laterHorizon(5, arbitration.Horizon{Timeline: 1, Position: 1},
		arbitration.Horizon{Timeline: 2, Position: 9 << 24})
	if later != (arbitration.Horizon{Timeline: 2, Position: 4 << 24}) {
		t.Errorf("got %+v", later)
	}
}
