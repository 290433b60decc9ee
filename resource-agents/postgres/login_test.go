package postgres

import (
	"context"
	"fmt"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
)

func TestClassifyRefusal(t *testing.T) {
	for want, errs := range map[arbitration.Login][]error{
		arbitration.LoginFull: {&pgconn.PgError{Code: tooManyClients}},
		arbitration.LoginRefused: {errPsqlRefused, &pgconn.PgError{Code: "28000"}, &pgconn.PgError{Code: "3D000"},
			&pgconn.PgError{Code: "58P01", File: "dfmgr.c"}},
		"": {nil, context.DeadlineExceeded, &pgconn.PgError{Code: notNow}, &pgconn.PgError{Code: "XX001"},
			&pgconn.PgError{Code: "58P01", File: "relmapper.c"}},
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

	hba := c.data(nodeA) + "/pg_hba.conf"
	c.run("sed", "-i", "1i local all all reject", hba)
	c.ask(nodeA, "select pg_reload_conf()")
	c.await("the refusal is reported", func() bool { return c.health(nodeA).Login == arbitration.LoginRefused })
	c.ask(nodeA, "insert into t values (1)")

	c.must(nodeB, "stop")
	c.run("sed", "-i", "1i local all all reject", c.data(nodeB)+"/pg_hba.conf")
	c.must(nodeB, "start")
	wantText(t, "monitor", c.must(nodeB, "monitor"), "refuses the agent's login: pg_hba.conf")
	c.run("sed", "-i", "1d", c.data(nodeB)+"/pg_hba.conf")
	c.ask(nodeB, "select pg_reload_conf()")
	c.await("the replica counts again", func() bool { return c.score(nodeB) != 0 })

	for {
		conn, err := pgconn.Connect(t.Context(), fmt.Sprintf("host=%s port=%s user=postgres", nodeB, c.port))
		if refusal(err) == tooManyClients {
			break
		} else if err != nil {
			t.Fatal(err)
		}
		defer hangUp(conn)
	}
	c.powerOff(nodeA)
	c.promote(nodeB)
	c.awaitAnswer(nodeB, "select count(*), pg_is_in_recovery() from t", "1|f")
}
