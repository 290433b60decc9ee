package postgres

import (
	"context"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
)

// The cluster emptied unlogged tables when it took a database over and at each restart, and left a server behind that
// acknowledged no commit.
func TestLifecycle_IntoTheClusterAndOutOfIt(t *testing.T) {
	c := newMachines(t, "", nodeA, nodeB)
	c.ask(c.startByHand(c.data(nodeA), ""),
		"create unlogged table u as select generate_series(1, 9) n; create table t (n int)")
	c.stop(c.data(nodeA))
	c.form()
	c.expect(nodeA, "select count(*) from u", "9")
	c.must(nodeA, "demote")
	for _, action := range []string{"stop", "start", "monitor"} {
		c.must(nodeA, action)
		c.must(nodeB, action)
	}
	c.promote(nodeA)
	c.expect(nodeA, "select count(*) from u", "9")
	c.awaitMembers(nodeA, nodeB)
	c.ask(nodeA, "insert into t values (1)")

	// If another server is chosen, the parked one starts as a replica.
	for _, action := range []string{"demote", "stop", "start"} {
		c.must(nodeA, action)
	}
	c.promote(nodeB)
	c.awaitMembers(nodeA, nodeB)
	c.awaitAnswer(nodeA, "select count(*) from t", "1")

	c.removed = true
	c.must(nodeB, "demote")
	c.must(nodeB, "stop")
	c.must(nodeA, "stop")
	alone := c.startByHand(c.data(nodeB), "")
	c.expect(alone, `select pg_is_in_recovery(), current_setting('synchronous_standby_names'), count(*)
 from pg_replication_slots`, "f||0")
	if !exists(c.data(nodeA) + "/standby.signal") {
		t.Error("the replica would start as a second primary")
	}
}

// Every node had the database of its package, and the promotion of an empty one hung.
func TestFirstStart_WithDifferentDatabases(t *testing.T) {
	c := newMachines(t, "", nodeA, nodeB)
	c.run("initdb", "-D", c.data(nodeB), "-A", "trust", "-U", "postgres", "--no-sync", "--wal-segsize=1")
	c.ask(c.startByHand(c.data(nodeA), ""), "create table orders ()")
	c.stop(c.data(nodeA))
	c.must(nodeB, "start")
	c.must(nodeA, "start")
	wantText(t, "monitor", c.must(nodeB, "monitor"), "different database")
	if c.score(nodeA) == 0 || c.score(nodeB) != 0 || c.try(nodeB, "promote") == nil {
		t.Errorf("the scores are %d and %d, or the unused database is promoted", c.score(nodeA), c.score(nodeB))
	}
	c.must(nodeA, "promote") // although the other database is further in its WAL

	_, err := chooseSystem([]arbitration.Member{{Node: "n1", Term: 1}, {Node: "n2", Term: 1}},
		map[string]arbitration.Health{"n1": {System: "7"}, "n2": {System: "8"}})
	if err == nil || !strings.Contains(err.Error(), "n1 (7), n2 (8)") {
		t.Errorf("two used databases: %v", err)
	}
}

func TestReplication_WithoutASuperuser(t *testing.T) {
	c := newMachines(t, "", nodeA, nodeB)
	c.ask(c.startByHand(c.data(nodeA), ""), `create table t (n int);
 create role replicator login replication password 'secret';
 grant execute on function pg_ls_dir(text, boolean, boolean), pg_stat_file(text, boolean), pg_read_binary_file(text),
 pg_read_binary_file(text, bigint, bigint, boolean) to replicator`)
	c.stop(c.data(nodeA))
	c.run("sh", "-ec", `umask 77; printf '*:*:%s:replicator:secret\n' replication postgres >"$0.pgpass"
echo PGPASSFILE="$0.pgpass" >"$0.env"`, c.other)
	c.params["conninfo"] = "application_name=standby" // as in a primary_conninfo that was copied
	c.run("sed", "-i", "1i host all,replication replicator 127.0.0.0/8 md5", c.data(nodeA)+"/pg_hba.conf")
	c.params["replication_user"], c.params["environment_file"] = "replicator", c.other+".env"
	c.form()
	c.notifyPromotion("pre", nodeB)
	c.ask(nodeA, "set synchronous_commit = local; insert into t values (1)")
	c.powerOff(nodeA)
	c.promote(nodeB)
	c.powerOn(nodeA)
	done := make(chan struct{})
	defer close(done)
	go func() { // the primary's monitor, which cannot run during the rewind here
		for name := arbitration.FlushAttribute(testResource); c.attr(nodeB, name) == ""; {
			select {
			case <-done:
				return
			case <-time.After(20 * time.Millisecond):
			}
		}
		c.ask(nodeB, "checkpoint")
		_ = c.publish(context.Background(), nodeB, arbitration.FlushAttribute(testResource), "", true)
	}()
	before, _ := os.Stat(c.data(nodeA) + "/base")
	keep, _ := os.Open(c.data(nodeA) + "/base") // so that a copy cannot get the same inode
	defer keep.Close()
	c.awaitMembers(nodeA, nodeB)
	c.awaitAnswer(nodeA, "select count(*) from t", "0")
	if after, _ := os.Stat(c.data(nodeA) + "/base"); !os.SameFile(before, after) {
		t.Error("it was copied instead of rewound")
	}
}

// The database was deleted, and then pg_basebackup refused the directory of the WAL.
func TestCopy_DeletesNothingUnlessItCanSucceed(t *testing.T) {
	p := newLone(t)
	p.start(p.own, "''")
	wal := p.other + ".wal"
	p.run("sh", "-ec", "mkdir -p "+p.other+" "+wal+"/lost+found; cp "+p.own+"/PG_VERSION "+p.other+"; ln -s "+wal+" "+
		p.other+"/pg_wal")
	p.within(3*time.Minute, func(ctx context.Context, x postgreSQL) error {
		replica := bare(*x.instance)
		replica.node, replica.data = "n2", p.other
		for _, file := range []string{wal + "/notes", wal + "/lost+found/#12", p.own + "/left-by-root"} {
			if err := os.WriteFile(file, nil, 0o600); err != nil {
				return err
			}
			if err := replica.backup().copy(ctx, p.sockets()); err == nil || replica.dir().empty() {
				t.Errorf("with %s the database is deleted (%v)", file, err)
			}
			_ = os.Remove(file)
		}
		return replica.backup().copy(ctx, p.sockets())
	})
}

// archive_command failed under the cluster, and a database outside /var/lib/postgresql did not start.
func TestStart_WithDebiansFiles(t *testing.T) {
	defer func(dir string) { debianConfig = dir }(debianConfig)
	p := newLone(t)
	debianConfig = p.other
	dir := p.other + "/15/shop"
	p.set("data_directory = '" + p.own + "' # on its own volume\n")
	p.run("sh", "-ec", "mkdir -p "+dir+"; mv "+p.own+"/postgresql.conf "+dir+`; echo "TARGET = 'a #1' # bucket" >`+
		dir+"/environment")
	p.within(time.Minute, func(ctx context.Context, x postgreSQL) error {
		if err := x.start(ctx); err != nil {
			return err
		}
		raw, err := os.ReadFile(fmt.Sprintf("/proc/%d/environ", x.process().postmaster()))
		wantText(t, "the environment", string(raw), "TARGET=a #1\x00")
		wantText(t, "the environment", string(raw), ":/usr/local/bin:")
		return err
	})
}

func TestLastFatal_SkipsRefusedClients(t *testing.T) {
	const log = `2026-01-01 [1] FATAL:  requested timeline 3 is not a child of this server's history
2026-01-01 [1] DETAIL:  Latest checkpoint is at 0/5000060.
2026-01-01 [2] postgres@postgres FATAL:  the database system is starting up
2026-01-01 [3] LOG:  database system is shut down
`
	want := "FATAL: requested timeline 3 is not a child of this server's history " +
		"DETAIL: Latest checkpoint is at 0/5000060."
	if got := lastFatal(log); got != want {
		t.Errorf("got %q", got)
	}
}

// The agent's login to template1 does not show the tables of the renamed database.
func TestFirstStart_RenamedDatabaseCountsAsUsed(t *testing.T) {
	c := newMachines(t, "", nodeA)
	sockets := c.startByHand(c.data(nodeA), "")
	c.ask(sockets, "create table orders ()")
	c.run("psql", "-Xqw", "-h", sockets, "-p", c.port, "-U", "postgres", "-c", "alter database postgres rename to shop",
		"template1")
	c.stop(c.data(nodeA))
	c.must(nodeA, "start")
	c.must(nodeA, "monitor")
	if h := c.health(nodeA); h.Login != "" || h.System == "" || h.Unused {
		t.Errorf("got %+v, want the report of a used database", h)
	}
}
