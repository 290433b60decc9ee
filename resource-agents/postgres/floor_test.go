package postgres

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"
)

// set has the agent's server start with further settings the next time.
func (p *pair) set(settings string) {
	p.t.Helper()
	if err := appendFile(p.own+"/postgresql.conf", settings); err != nil {
		p.t.Fatal(err)
	}
}

// A promotion failed where an administrator had limited how long statements may take.
func TestSQL_IsNotCutShort(t *testing.T) {
	p := newLone(t)
	p.set("statement_timeout=10ms\n")
	p.start(p.own, "''")
	p.within(time.Minute, func(ctx context.Context, x postgreSQL) error {
		if _, err := x.sql(ctx, "select pg_sleep(0.1)"); err != nil {
			return err
		}
		_, err := x.programs().remote(ctx, p.sockets(), "dbname=postgres", "select pg_sleep(0.1)")
		return err
	})
}

// No server started any more after somebody had lowered max_connections: a replica has to have as many as the primary had.
func TestServe_WithLowerSettingsThanBefore(t *testing.T) {
	p := newLone(t)
	p.set("max_connections=200\nmax_worker_processes=20\n")
	p.start(p.own, "''")
	p.stop(p.own)
	p.set("max_connections=50\nmax_worker_processes=4\nhot_standby=off\n")
	p.within(time.Minute, func(ctx context.Context, x postgreSQL) error {
		if err := x.serve(ctx, "", ""); err != nil {
			return err
		}
		if got, err := x.sql(ctx, "select current_setting('max_connections'), current_setting('max_worker_processes')"); got != "200|20" {
			return fmt.Errorf("%s, %v", got, err)
		}
		return nil
	})
}

// The primary was started with a larger max_connections. The replicas went on to receive and not to replay, and could not be promoted.
func TestFloor_RisesWithThePrimary(t *testing.T) {
	p := newPair(t)
	p.within(5*time.Minute, func(ctx context.Context, x postgreSQL) error {
		if err := x.repair(ctx, otherNode, ""); err != nil {
			return err
		}
		if err := x.receive(ctx, otherNode); err != nil {
			return err
		}
		p.stop(p.other)
		if err := appendFile(p.other+"/postgresql.conf", "max_connections=200\n"); err != nil {
			return err
		}
		p.start(p.other, otherNode)
		for {
			f, err := x.facts(ctx)
			if err != nil && x.dir().major() > 13 {
				return err
			}
			if f.paused || err != nil { // that of PostgreSQL 13 ends
				break
			}
			if err := pause(ctx, 50*time.Millisecond); err != nil {
				return err
			}
		}
		if got := x.config().runningFloor(ctx); x.dir().major() > 13 &&
			!slices.Equal(got, []string{"max_connections=200"}) {
			t.Errorf("it needs %v", got)
		}
		if err := x.process().halt(ctx, time.Minute); err != nil {
			return err
		}
		return x.serve(ctx, "", "")
	})
}
