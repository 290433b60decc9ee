package postgres

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
)

// After a typo in postgresql.conf the server ignored every reload. The replicas were recorded as synchronous, although
// no commit waited for them.
func TestEnforce_FailsWhileTheServerIgnoresReloads(t *testing.T) {
	p := newLone(t)
	p.start(p.own, "''")
	extra := p.own + "/extra.conf"
	p.run("touch", extra)
	if err := appendFile(p.own+"/postgresql.conf", "include 'extra.conf'\n"); err != nil {
		t.Fatal(err)
	}
	rule := arbitration.Rule{Copies: 2, Members: []string{"n1", "n2"}}
	p.within(2*time.Minute, func(ctx context.Context, x postgreSQL) error {
		for _, mistake := range []string{"work_mme = 8MB", "work_mem = '8MB"} {
			if err := appendFile(extra, mistake+"\n"); err != nil {
				return err
			}
			err := x.quorum().enforce(ctx, rule)
			if !errors.Is(err, errNotApplied) || !strings.Contains(err.Error(), "extra.conf:1 ") {
				t.Errorf("%s: got %v, want an error that names the line", mistake, err)
			}
			p.run("truncate", "-s", "0", extra)
		}
		// A setting that needs a restart is an error in pg_file_settings too, but does not block the others.
		if err := appendFile(extra, "max_connections = 77\n"); err != nil {
			return err
		}
		return x.quorum().enforce(ctx, rule)
	})
	if got := p.ask(p.sockets(), "show synchronous_standby_names"); got != `ANY 1 ("n2")` {
		t.Errorf("after the correction the server has %q", got)
	}
}

// Backup tools leave the target of a restore in postgresql.auto.conf. A server that was started as a standby stopped
// replaying there, and lost every later commit when it was promoted.
func TestServe_ReplaysPastALeftoverRecoveryTarget(t *testing.T) {
	for name, query := range map[string]string{
		"time": "select now()",
		"lsn":  "select pg_current_wal_lsn()",
		"name": "select 'before' from pg_create_restore_point('before')",
	} {
		t.Run(name, func(t *testing.T) {
			p := newLone(t)
			p.start(p.own, "''")
			target := fmt.Sprintf("recovery_target_%s = '%s'\n", name, p.ask(p.sockets(), query))
			p.ask(p.sockets(), "create table later as select generate_series(1, 100) as n")
			p.run("pg_ctl", "-D", p.own, "-w", "-t", "120", "-m", "immediate", "stop")
			if err := appendFile(p.own+"/postgresql.auto.conf", target); err != nil {
				t.Fatal(err)
			}
			p.within(2*time.Minute, func(ctx context.Context, x postgreSQL) error {
				if err := x.start(ctx); err != nil {
					return err
				}
				if _, err := x.sql(ctx, "select pg_promote()"); err != nil {
					return err
				}
				if rows, err := x.sql(ctx, "select count(*) from public.later"); rows != "100" {
					t.Errorf("%s of 100 rows are left (%v)", rows, err)
				}
				return nil
			})
		})
	}
}
