package postgres

import (
	"context"
	"os"
	"os/exec"
	"strings"
	"testing"
)

// translateMessages has the servers write their messages in a language. They get a copy of C.UTF-8 under the name of
// its locale, which need not be installed.
func (c *testCluster) translateMessages(locale string) {
	c.t.Helper()
	locale += ".UTF-8"
	dir, env := c.other+".locales", []string{"LOCPATH=" + c.other + ".locales", "LANG=" + locale}
	c.run("mkdir", "-p", dir)
	c.run("cp", "-r", "/usr/lib/locale/C.utf8", dir+"/"+locale)
	help := exec.Command(c.programs+"/postgres", "--help")
	help.Env = env
	if out, err := help.Output(); err != nil {
		c.t.Fatal(err)
	} else if strings.Contains(string(out), "is the PostgreSQL server") {
		c.t.Skip("PostgreSQL has no translations")
	}
	c.params["environment_file"] = c.other + ".env"
	if err := os.WriteFile(c.other+".env", []byte(strings.Join(env, "\n")+"\n"), 0o644); err != nil {
		c.t.Fatal(err)
	}
	for _, node := range c.nodes {
		c.configure(node, "lc_messages='"+locale+"'")
	}
}

func TestLanguage_StartIsRetryableUnlessTheDataIsDamaged(t *testing.T) {
	for _, locale := range []string{"de_DE", "ru_RU", "zh_CN"} {
		t.Run(locale, func(t *testing.T) {
			c := newMachines(t, "", nodeA)
			c.translateMessages(locale)
			c.checkFailedStarts()
		})
	}
}

// restartWithoutWAL stops the only replica while the primary inserts three rows, and removes their WAL.
func (c *testCluster) restartWithoutWAL(replica, primary string) {
	c.t.Helper()
	c.must(replica, "stop")
	c.awaitMembers(primary)
	c.ask(primary, "alter system set wal_keep_size = 0")
	c.ask(primary, "select pg_reload_conf(), pg_drop_replication_slot("+quote(slot(replica))+")")
	for range 3 {
		c.ask(primary, "insert into t values (1); select pg_switch_wal()")
		c.ask(primary, "checkpoint")
	}
	c.must(replica, "start")
}

// The role may not list the primary's WAL, and the replica's log does not say in English that some is missing.
func TestLanguage_ReplicaWithRemovedWALIsResynced(t *testing.T) {
	c := newMachines(t, "restore_command=''\narchive_mode=off\n", nodeA, nodeB)
	c.ask(c.startByHand(c.data(nodeA), ""), "create table t (n int); create role replicator login replication")
	c.stop(c.data(nodeA))
	c.params["replication_user"] = "replicator"
	c.translateMessages("de_DE")
	c.form()
	c.restartWithoutWAL(nodeB, nodeA)
	c.awaitMembers(nodeA, nodeB)
	c.awaitAnswer(nodeB, "select count(*) from t", "3")
}

func TestLanguage_FileOfRootPreventsABaseBackupBeforeAnythingIsDeleted(t *testing.T) {
	c := newMachines(t, "", nodeA, nodeB)
	c.translateMessages("de_DE")
	c.form()
	c.must(nodeB, "stop")
	if err := os.WriteFile(c.data(nodeA)+"/left-by-root", nil, 0o600); err != nil {
		t.Fatal(err)
	}
	err := c.call(nodeB, "monitor", func(ctx context.Context, x *instance) error { return x.backup().copy(ctx, nodeA) })
	if err == nil || !exists(c.data(nodeB)+"/PG_VERSION") {
		t.Fatalf("the database is deleted (%v)", err)
	}
	wantText(t, "the error", err.Error(), "left-by-root")
}

func TestLanguage_ConfigurationErrorNamesTheSetting(t *testing.T) {
	c := newMachines(t, "", nodeA)
	c.translateMessages("ru_RU")
	c.configure(nodeA, "work_men = 1MB")
	err := c.call(nodeA, "monitor", func(ctx context.Context, x *instance) error { return x.config().checkConfig(ctx) })
	if err == nil {
		t.Fatal("the configuration is accepted")
	}
	wantText(t, "the error", err.Error(), "work_men")
}

func TestFindStartFailure_PrefersTheChildThatFailed(t *testing.T) {
	const log = `2026-01-01 [12] PANIK:  kein Checkpoint
2026-01-01 [120] FATAL:  ein Client muss warten
2026-01-01 [10] LOG:  ein Prozess (PID 12) ist beendet
`
	if got := findStartFailure(log); got != "FATAL: kein Checkpoint" {
		t.Errorf("got %q", got)
	}
}
