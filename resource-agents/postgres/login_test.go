package postgres

import (
	"context"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
)

func TestClassifyRefusal(t *testing.T) {
	for want, errs := range map[arbitration.Login][]error{
		arbitration.LoginFull:    {&pgconn.PgError{Code: tooManyClients}},
		arbitration.LoginBlocked: {errLoginBlocked, &pgconn.PgError{Code: lockNotAvailable}},
		arbitration.LoginRefused: {errPsqlRefused, &pgconn.PgError{Code: "28000"}, &pgconn.PgError{Code: "3D000"},
			&pgconn.PgError{Code: "58P01", File: "dfmgr.c"}},
		"": {nil, context.DeadlineExceeded, &pgconn.PgError{Code: notNow}, &pgconn.PgError{Code: "XX001"},
			&pgconn.PgError{Code: "58P01", File: "relmapper.c"}, &pgconn.PgError{Code: "53200", File: "lock.c"}},
	} {
		for _, err := range errs {
			if got := classifyRefusal(err); got != want {
				t.Errorf("%#v: got %q, want %q", err, got, want)
			}
		}
	}
}

// Working servers were restarted when they refused the agent, and a full replica blocked the failover.
func TestRefusedLogins_StopNoServer(t *testing.T) {
	c := newCluster(t, "max_connections=8\n", nodeA, nodeB)
	c.await("the replica reports", func() bool { return c.health(nodeB).Config.Digest != "" })
	c.params["settings"] = "session_preload_libraries=auto_explian"
	if alarms := c.must(nodeA, "monitor"); alarms != "" || exists(c.dir(nodeA)+"/"+managedName) {
		t.Errorf("the primary does not wait for the canary: %s", alarms)
	}
	wantText(t, "the canary", c.must(nodeB, "monitor"), "auto_explian")
	wantText(t, "the primary", c.must(nodeA, "monitor"), "they failed on "+nodeB)
	c.expect(nodeB, "show session_preload_libraries", "")
	delete(c.params, "settings")

	c.useUnprivilegedReplication()
	hba := c.data(nodeA) + "/pg_hba.conf"
	c.run("sed", "-i", "1i local all all reject", hba)
	c.ask(nodeA, "select pg_reload_conf()")
	c.await("the refusal is reported", func() bool { return c.health(nodeA).Login == arbitration.LoginRefused })
	c.ask(nodeA, "insert into t values (1)")
	c.run("sed", "-i", "1d", hba) // or it could not add the replica to its quorum again
	c.ask(nodeA, "select pg_reload_conf()")

	c.must(nodeB, "stop")
	c.run("sed", "-i", "1i local all all reject", c.data(nodeB)+"/pg_hba.conf")
	c.must(nodeB, "start")
	wantText(t, "monitor", c.must(nodeB, "monitor"), "refuses the agent's login: pg_hba.conf")
	c.run("sed", "-i", "1d", c.data(nodeB)+"/pg_hba.conf")
	c.ask(nodeB, "select pg_reload_conf()")
	c.await("the replica counts again", func() bool { return c.score(nodeB) != 0 })

	c.fillConnections(nodeB)
	c.powerOff(nodeA)
	c.promote(nodeB)
	c.awaitAnswer(nodeB, "select count(*), pg_is_in_recovery() from t", "1|f")
}

// useUnprivilegedReplication leaves the agent no superuser's login over the network.
func (c *testCluster) useUnprivilegedReplication() {
	c.t.Helper()
	c.ask(nodeA, "create role replicator replication login; grant execute on function "+
		"pg_read_binary_file(text), pg_read_binary_file(text, bigint, bigint, boolean) to replicator")
	c.params["replication_user"] = "replicator"
	c.awaitAnswer(nodeA, "select count(*) from pg_stat_replication where usename = 'replicator' and sync_state = "+
		"'quorum'", fmt.Sprint(len(c.nodes)-1))
	c.awaitMembers(c.nodes...)
}

// A pg_hba.conf that was rolled out to all nodes left no primary after the next failure.
func TestRefusedLocalLogin_DoesNotPreventAFailover(t *testing.T) {
	for _, method := range []string{"reject", "scram-sha-256"} {
		t.Run(method, func(t *testing.T) {
			c := newCluster(t, "", nodeA, nodeB, nodeC)
			c.ask(nodeA, "insert into t values (1)")
			for _, node := range c.nodes {
				c.run("sed", "-i", "1i local all all "+method, c.data(node)+"/pg_hba.conf")
				c.alterSystem(node, "work_mem", "5MB") // waits for the reload
			}
			for _, node := range c.nodes {
				if c.must(node, "monitor"); c.health(node).Login != "" || c.health(node).ClientRefusal() != "" {
					t.Errorf("%s reports %+v", node, c.health(node))
				}
			}
			c.powerOff(nodeA)
			c.promote(nodeB)
			c.powerOn(nodeA)
			c.awaitMembers(nodeA, nodeB, nodeC)
			c.expect(nodeB, "insert into t values (2); select count(*) from t", "2")
		})
	}
}

// These statements reach every replica through the WAL, and only a primary can undo them.
func TestClosedDatabase_DoesNotPreventAFailover(t *testing.T) {
	for name, tc := range map[string]struct {
		close, reopen string
		needsPassword bool
	}{
		"dropped": {close: "drop database postgres with (force)", reopen: "create database postgres"},
		"no connections": {close: "alter database postgres allow_connections false",
			reopen: "alter database postgres allow_connections true"},
		"renamed, with a password": {close: "alter database postgres rename to old",
			reopen: "alter database old rename to postgres", needsPassword: true},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t, "", nodeA, nodeB, nodeC)
			if tc.needsPassword {
				c.requireLocalPassword()
			}
			askShop := func(node, statement string) string {
				return c.run("psql", "-XAtqw", "-h", node, "-p", c.port, "-U", "postgres", "-c", statement, "shop")
			}
			c.ask(nodeA, "create database shop")
			askShop(nodeA, "create table orders as select 1")
			askShop(nodeA, tc.close)
			c.powerOff(nodeA) // before any monitor
			c.promote(nodeB)
			c.awaitMembers(nodeB, nodeC)
			if got := askShop(nodeB, "insert into orders values (2); select count(*) from orders"); got != "2" {
				t.Errorf("the new primary has %s orders, want 2", got)
			}
			wantText(t, "the primary", c.must(nodeB, "monitor"), "cannot log in to the database postgres")

			c.powerOn(nodeA)
			c.must(nodeA, "monitor")
			askShop(nodeB, tc.reopen)
			c.awaitMembers(nodeA, nodeB, nodeC)
			c.await("the alarm ends", func() bool { return c.must(nodeB, "monitor") == "" })
		})
	}
}

// PostgreSQL reports a database whose files are missing with the same code as a dropped one.
func TestDamagedDatabase_IsNotTakenForADroppedOne(t *testing.T) {
	for _, needsPassword := range []bool{false, true} {
		t.Run(fmt.Sprint("password=", needsPassword), func(t *testing.T) {
			c := newCluster(t, "", nodeA, nodeB)
			if needsPassword {
				c.requireLocalPassword()
			}
			dir := c.data(nodeB) + "/base/" + c.ask(nodeA, "select oid from pg_database where datname = 'postgres'")
			c.awaitAnswer(nodeB, "select count(*) from t", "0")
			c.run("mv", dir, dir+".lost")
			wantText(t, "the replica", c.must(nodeB, "monitor"), `database "postgres" does not exist`)
			if got := c.health(nodeB).Login; got != arbitration.LoginRefused {
				t.Errorf("the replica reports the login as %q, want it refused", got)
			}
		})
	}
}

// requireLocalPassword makes the agent use psql on the unix socket.
func (c *testCluster) requireLocalPassword() {
	c.t.Helper()
	c.ask(nodeA, "alter role postgres password 'secret'")
	c.run("sh", "-ec", "umask 77; echo '*:*:*:postgres:secret' >"+c.other+".pgpass; echo PGPASSFILE="+c.other+
		".pgpass >"+c.other+".env")
	c.params["environment_file"] = c.other + ".env"
	for _, node := range c.nodes {
		c.awaitAnswer(node, "select rolpassword is not null from pg_authid where rolname = 'postgres'", "t")
		c.run("sed", "-i", "1i local all all md5", c.data(node)+"/pg_hba.conf")
		c.alterSystem(node, "work_mem", "5MB") // waits for the reload
	}
}

// The node's name may lead to another server, which must not get this node's promotion or settings.
func TestRefusedLocalLogin_QueriesNoOtherServer(t *testing.T) {
	c := newCluster(t, "", nodeA, nodeB)
	c.run("sed", "-i", "1i local all all reject", c.data(nodeB)+"/pg_hba.conf")
	c.alterSystem(nodeB, "work_mem", "5MB")
	c.fallbacks = map[string]string{nodeB: nodeA}
	err := c.call(nodeB, "monitor", func(ctx context.Context, x *instance) error {
		_, err := x.engine.sql(ctx, "insert into public.t values (1)")
		return err
	})
	if classifyRefusal(err) != arbitration.LoginRefused {
		t.Errorf("got %v, want a refusal", err)
	}
	c.expect(nodeA, "select count(*) from t", "0")
}

func (c *testCluster) fillConnections(node string) {
	c.t.Helper()
	for {
		conn, err := pgconn.Connect(c.t.Context(), fmt.Sprintf("host=%s port=%s user=postgres", node, c.port))
		if refusal(err) == tooManyClients {
			return
		} else if err != nil {
			c.t.Fatal(err)
		}
		c.t.Cleanup(func() { hangUp(conn) })
	}
}

// openSession connects as a client, until the end of the test.
func (c *testCluster) openSession(node string) *pgconn.PgConn {
	c.t.Helper()
	conn, err := pgconn.Connect(c.t.Context(), fmt.Sprintf("host=%s port=%s user=postgres", node, c.port))
	if err != nil {
		c.t.Fatal(err)
	}
	c.t.Cleanup(func() { hangUp(conn) })
	return conn
}

func TestLocksOfAClient_StopNoServer(t *testing.T) {
	c := newCluster(t, "", nodeA)
	for statement, alarm := range map[string]string{
		"begin; lock pg_authid":  "a system catalog is locked",
		"begin; lock pg_rewrite": "lock timeout",
	} {
		client := c.openSession(nodeA)
		if _, err := query(t.Context(), client, statement); err != nil {
			t.Fatal(err)
		}
		wantText(t, statement, c.must(nodeA, "monitor"), alarm)
		for end := time.Now().Add(30 * time.Second); c.process(nodeA).hasTitle(" waiting"); {
			if time.Sleep(10 * time.Millisecond); time.Now().After(end) {
				t.Fatalf("%s: the agent's session still waits", statement)
			}
		}
		hangUp(client)
		c.await("the agent logs in again", func() bool { return c.health(nodeA).Login == "" })
	}
}

func (c *testCluster) process(node string) process { return process{&instance{data: c.data(node)}} }

func (x process) hasTitle(text string) bool {
	for _, p := range childrenOf(x.postmaster()) {
		if strings.Contains(readTitle(p.PID), text) {
			return true
		}
	}
	return false
}

// flakyServer fails its first query.
type flakyServer struct {
	engine
	failure error
}

func (s *flakyServer) facts(context.Context) (f facts, err error) {
	err, s.failure = s.failure, nil
	return f, err
}

// A job that terminates sessions hit that of a monitor, and the primary was restarted.
func TestMonitor_RetriesAnInterruptedQuery(t *testing.T) {
	c := newMachines(t, "", nodeA)
	for _, failure := range []error{&pgconn.PgError{Code: "57P01"}, &pgconn.PgError{Code: "57014"}, io.EOF} {
		if err := c.call(nodeA, "monitor", func(ctx context.Context, x *instance) error {
			x.engine = &flakyServer{x.engine, failure}
			_, err := x.supervisor().awake(ctx)
			return err
		}); err != nil {
			t.Error(err)
		}
	}
}
