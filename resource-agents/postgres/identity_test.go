package postgres

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
)

// A started backup of a replica took its name and its slot, and confirmed commits that the replica never got.
func TestIdentity_OnlyTheClustersServerConfirmsCommits(t *testing.T) {
	c := newCluster(t, "", nodeA, nodeB)
	c.run("pg_basebackup", "-D", c.other, "-h", nodeB, "-p", c.port, "-c", "fast", "--no-sync")
	c.must(nodeB, "stop")
	c.awaitMembers(nodeA)
	backup := c.startByHand(c.other, "-c restore_command=")
	c.await("the backup fails to connect", func() bool {
		return strings.Contains(readTail(c.other+".log", 0), `service "`+serviceName+`" not found`)
	})
	c.must(nodeB, "start")
	c.awaitMembers(nodeA, nodeB)

	// A standby that is set up by hand can have any name.
	c.ask(backup, "alter system set primary_slot_name = ''")
	c.ask(backup, "alter system set primary_conninfo = 'host="+nodeA+" port="+c.port+" application_name="+nodeB+"'")
	c.ask(backup, "select pg_reload_conf()")
	c.awaitMembers(nodeA)
	wantText(t, "the primary's monitor", c.must(nodeA, "monitor"), "uses the name of "+nodeB)
	c.stop(c.other)
	c.awaitMembers(nodeA, nodeB)
}

// A backup from before the service file has name and slot. Only the replica's own report gives it away.
func TestIdentity_AConnectionThatTheReplicaDenies(t *testing.T) {
	x := &instance{node: "n1", reports: map[string]arbitration.Health{
		"n2": {Source: "n1", Stream: arbitration.Disconnected, Position: 100}}}
	sender := receiver{node: "n2", pid: 7, slot: slot("n2"), flushed: 200}
	if !x.quorum().contradicts(sender, true) || x.quorum().isImpostor(sender, "n2") {
		t.Error("a new connection must not count yet, but may be the replica's own")
	}
	if sender.age = 2 * reportAge; !x.quorum().isImpostor(sender, "n2") {
		t.Error("a connection that is older than the report is taken for the replica")
	}
	if x.reports = nil; x.quorum().isImpostor(sender, "n2") ||
		!x.quorum().isImpostor(receiver{node: "N2", pid: 8}, "n2") {
		t.Error("without a report, the slot has to decide")
	}
}

// The record and the status went on to promise two copies of each commit.
func TestMonitor_ReportsWhatEndangersCommits(t *testing.T) {
	c := newCluster(t, "", nodeA, nodeB)
	if alarms := c.must(nodeA, "monitor") + c.must(nodeB, "monitor"); alarms != "" {
		t.Errorf("a healthy cluster has alarms: %s", alarms)
	}
	c.alterSystem(nodeA, "synchronous_commit", "local")
	wantText(t, "monitor", c.must(nodeA, "monitor"),
		"cannot fail over without loss: synchronous_commit is off or local")
	c.alterSystem(nodeA, "synchronous_commit", "on")
	c.ask(nodeA, "alter database template1 set synchronous_commit = off")
	wantText(t, "monitor", c.must(nodeA, "monitor"), "in the database template1")
	c.ask(nodeA, "alter database template1 reset synchronous_commit")
	c.ask(nodeA, "set client_min_messages = error; create subscription feed connection 'host=/nonexistent' "+
		"publication p with (connect = false); alter subscription feed enable")
	c.alterSystem(nodeA, "synchronous_commit", "remote_write")
	c.must(nodeA, "monitor")
	for _, risk := range []string{"the subscription feed", "is remote_write", "fsync is off"} {
		wantText(t, "the notes", strings.Join(c.health(nodeA).Notes, "; "), risk)
	}
	c.ask(nodeA, "alter subscription feed disable")
	c.alterSystem(nodeA, "synchronous_commit", "on")

	c.configure(nodeB, "work_mme = 1")
	wantText(t, "monitor", c.must(nodeB, "monitor"), "ignores every reload: correct "+c.conf(nodeB))
	wantText(t, "monitor", c.must(nodeA, "monitor"), "cannot fail over without loss: "+nodeB+" has an error")
	c.run("sed", "-i", "/work_mme/d", c.conf(nodeB))

	c.run("sed", "-i", "1i host replication all 127.0.0.0/8 reject", c.data(nodeA)+"/pg_hba.conf")
	c.alterSystem(nodeA, "synchronous_standby_names", "")
	c.ask(nodeA, "select pg_terminate_backend(pid) from pg_stat_replication")
	c.ask(nodeA, "insert into t values (1)")
	c.params["min_standbys"] = "1"
	if c.must(nodeA, "monitor"); slices.Contains(c.record().Members, nodeB) {
		t.Errorf("a replica that lacks an acknowledged commit is recorded: %v", c.record())
	}
	c.await("the replica reports", func() bool { return c.health(nodeB).Stream == arbitration.Disconnected })
	wantText(t, "monitor", c.must(nodeB, "monitor"), "pg_hba.conf rejects replication connection")
}

func TestMembers_AsynchronousDelayedAndNeverPromoted(t *testing.T) {
	c := newCluster(t, "", nodeA, nodeB, nodeC)
	c.params["never_promote"], c.params["delayed_nodes"] = nodeB, nodeC
	c.awaitMembers(nodeA, nodeB)
	c.awaitAnswer(nodeC, "show recovery_min_apply_delay", "1h")
	c.ask(nodeA, "insert into t values (1)")
	c.await("replay is delayed", func() bool { return c.health(nodeC).Replay == arbitration.ReplayDelayed })
	if c.score(nodeB) != 0 || c.score(nodeC) != 0 {
		t.Errorf("the scores are %d and %d", c.score(nodeB), c.score(nodeC))
	}
	wantText(t, "monitor", c.must(nodeA, "monitor"), nodeB+" is configured as never promoted")

	c.params["never_promote"] = "n9"
	wantText(t, "monitor", c.must(nodeA, "monitor"), "n9 is configured as never promoted, but is not a node")
	c.must(nodeC, "stop")
	c.must(nodeC, "start") // it cannot tell its position until the delay is over, and nobody may wait for that
	c.powerOff(nodeA)
	c.promote(nodeB)
	c.expect(nodeB, "select count(*) from t", "1")
	c.expect(nodeC, "select count(*) from t", "0")
}

func TestImpostor_IsNoServerThatHasStartedDuringTheMonitor(t *testing.T) {
	for report, want := range map[string]int{"standby 0 7 50 n1 - 0": 0, "stopped 0 0 0 - - 0": 1} {
		x := bare(instance{stack: notes{"n2 replication-db": report}, node: "n1", rsc: "db"})
		terminated := 0
		x.engine = countingEngine{x.engine, &terminated}
		alarms := x.quorum().evictImpostors(t.Context(), arbitration.Rule{},
			[]arbitration.Member{{Node: "n2", Dead: true}}, []receiver{{node: "n2", pid: 7, slot: slot("n2")}})
		if len(alarms) != want || terminated != want {
			t.Errorf("n2 is now %q: %d connections ended, alarms %q", report, terminated, alarms)
		}
	}
}

// countingEngine counts statements instead of running them.
type countingEngine struct {
	engine
	statements *int
}

func (e countingEngine) sql(context.Context, ...string) (string, error) {
	*e.statements++
	return "", nil
}

// Without a slot, such a connection would be taken for an impostor.
func TestParseReceivers_SkipsAReplicaBetweenTwoTimelines(t *testing.T) {
	_, list := parseReceivers("0/20\nn2|startup|0/10|0/10|async|7||10.0.0.2|1\n" +
		"n3|streaming|0/20|0/20|quorum|8|holdfast_n3|10.0.0.3|60")
	if len(list) != 1 || list[0].node != "n3" {
		t.Errorf("got %+v, want only n3", list)
	}
}
