package postgres

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"
)

// The agent runs as root, and PostgreSQL lets in only its own user. Where it wants a password, psql looks for that.
func TestSQL_AsTheServersUser(t *testing.T) {
	p := newPair(t)
	access := func(method string) {
		if err := os.WriteFile(p.own+"/pg_hba.conf", []byte("local all all "+method+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	access("peer")
	p.within(time.Minute, func(ctx context.Context, x postgreSQL) error {
		if err := x.serve(ctx, "", ""); err != nil {
			return err
		}
		if out, err := x.sql(ctx, "select 1, null, 'ä' union all select 2, '', 'b'", "select true"); err != nil || out != "1||ä\n2||b\nt" {
			t.Errorf("%q, %v", out, err)
		}
		if out, err := x.sql(ctx, "select 1", "select nothing"); err == nil || !strings.Contains(err.Error(), `column "nothing" does not exist`) {
			t.Errorf("%q, %v", out, err)
		}
		short, cancel := context.WithTimeout(ctx, time.Millisecond)
		defer cancel()
		if _, err := x.sql(short, "select pg_sleep(600)"); err == nil {
			t.Error("a statement that takes longer than there is time succeeds")
		}
		access("scram-sha-256")
		if _, err := x.sql(ctx, "select pg_reload_conf()"); err != nil {
			return err
		}
		if _, err := x.sql(ctx, "select 1"); err == nil || !strings.Contains(err.Error(), "psql: ") || errors.Is(err, errPassword) {
			t.Errorf("psql is not asked for the password: %v", err)
		}
		access("reject")
		if err := x.process().signalReload(); err != nil {
			return err
		}
		for {
			_, err := x.sql(ctx, "select 1")
			if ctx.Err() != nil {
				return err
			} else if refusal(err) != "" {
				wantText(t, "the visible reason", fmt.Sprintf("%.128v", err), "pg_hba.conf rejects connection")
				return nil
			}
		}
	})
}
