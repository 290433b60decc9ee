package databases

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/holdfast"
	"github.com/holdfast-ha/holdfast/tests/lab/postgres"
	"github.com/holdfast-ha/holdfast/tests/lab/power"
	"github.com/holdfast-ha/holdfast/tests/lab/trial"
)

// hcs types a command, and fails the test if it does not succeed.
func (w *world) hcs(n *lab.Node, args ...string) string {
	w.T.Helper()
	out, err := n.Exec(w.Ctx, append([]string{"hcs"}, args...)...)
	w.Must(err)
	return out
}

// settles waits for something that the servers' next monitors bring about.
func (w *world) settles(what string, holds func() (bool, error)) {
	w.T.Helper()
	w.Must(holdfast.Poll(w.Ctx, what, patience, func(context.Context) (bool, error) { return holds() }))
}

// An administrator moves the primary, copies a replica anew, and pauses the failover. Writers notice only the first for a moment.
func TestPlannedWork(t *testing.T) {
	w := start(t, 2, "")
	writers := w.write()
	first := w.primary()
	second := trial.Others(w.Nodes(), first)[0]
	w.hcs(first, "resource", "create", "pooler", "ocf:lab:journal", "--disabled")
	w.hcs(first, "constraint", "colocation", "add", "pooler", "with", "Promoted", "db-clone")
	w.hcs(first, "constraint", "order", "promote", "db-clone", "then", "start", "pooler")
	w.hcs(first, "resource", "enable", "pooler")

	writers.begin()
	w.hcs(second, "database", "switchover", "db")
	writers.goOn("switchover")
	if at := w.primary(); at != second {
		t.Errorf("the primary is on %s after a switchover from %s", at.Name, first.Name)
	}
	w.whole(2)
	w.settles("the pooler has followed the primary", func() (bool, error) { return w.Running(w.Ctx)["pooler"] == second.Name, nil })

	if r, err := first.Run(w.Ctx, "hcs", "database", "reinit", "db", second.Name, "--yes"); err != nil || r.Code == 0 || !strings.Contains(r.Stderr, "is the primary") {
		t.Errorf("the primary's database would be deleted: %v, %+v", err, r)
	}
	_, err := first.Exec(w.Ctx, "touch", data+"/of-before")
	w.Must(err)
	w.hcs(first, "database", "reinit", "db", first.Name, "--yes")
	w.settles("the replica has no files of the time before it was copied", func() (bool, error) { // until then it replicates
		r, err := first.Run(w.Ctx, "test", "-e", data+"/of-before")
		return err == nil && r.Code != 0, err
	})
	w.whole(2)

	w.hcs(first, "database", "pause", "db")
	w.hcs(first, "database", "switchover", "db", first.Name) // a pause stops only automatic failovers
	w.whole(2)
	first, second = second, first
	w.Power.Behave(second.Name, power.Behaviour{KeepOff: true})
	w.Must(second.PowerOff())
	w.settles(second.Name+" is fenced", func() (bool, error) {
		return slices.ContainsFunc(w.Power.Events(), func(e power.Event) bool {
			return e.Target == second.Name && e.Verb != "status" && e.Verb != "on" && e.Answer == power.OK
		}), nil
	})
	w.Idle()
	if out, err := postgres.Ask(w.Ctx, first.Addr(0).String(), "select pg_is_in_recovery()"); out != "t" {
		t.Errorf("a replica was promoted during a pause: %s (%v)", out, err)
	}
	w.Must(second.PowerOn(w.Ctx))
	writers.goOn("the primary is back")
	w.hcs(first, "database", "resume", "db")
	w.whole(2)
	writers.check()

	history := w.hcs(first, "database", "history", "db")
	t.Logf("\n%s", history)
	for _, want := range []string{"the first primary", "it took over from " + first.Name, "the server was started again"} {
		if !strings.Contains(history, want) {
			t.Errorf("the history does not say: %s", want)
		}
	}
}

// One command makes replicas of a database of 1 GB, and those have all of it.
func TestCreate_CopiesALargeDatabase(t *testing.T) {
	if trial.Runs(0) == 0 {
		t.Skip("part of make databases")
	}
	const rows = 1_000_000
	w := machines(t, 2, holdfast.Options{})
	first := w.Node("n1")
	w.initdb()
	_, err := first.Exec(w.Ctx, "sh", "-ec", `echo "$3" | setpriv --reuid=postgres --regid=postgres --clear-groups "$1/postgres" --single -D "$2" -c exit_on_error=on postgres`,
		"fill", postgres.Programs(), data, fmt.Sprintf("create table large as select n, repeat('x', 1000) from generate_series(1, %d) n", rows))
	w.Must(err)
	began := time.Now()
	w.create("")
	t.Logf("the replica counted for commits after %.0f s", time.Since(began).Seconds())
	out, err := postgres.Shell(w.Ctx, w.Node("n2"), `psql -XAtc "$1"`, "select count(*), pg_table_size('large') > 1e9 from large")
	if want := fmt.Sprintf("%d|t", rows); strings.TrimSpace(out) != want {
		t.Errorf("the replica has %s of %s (%v)", out, want, err)
	}
}

// The disk of a replica fills up. Nobody writes any more before that server would end, and everybody does again when there is room.
func TestFullDisk_ReadOnlyUntilThereIsRoom(t *testing.T) {
	w := form(t, 2, "", holdfast.Options{Before: "mkdir -p /var/lib/postgresql; mount -t tmpfs -o size=400m,mode=755 tmpfs /var/lib/postgresql"}, "disk_limit=80")
	primary := w.primary()
	replica := trial.Others(w.Nodes(), primary)[0]
	write := func() (string, error) {
		return postgres.Ask(w.Ctx, w.vip, "create table if not exists noted (n int); insert into noted values (1)")
	}
	if out, err := write(); err != nil {
		t.Fatalf("an empty disk: %s %v", out, err)
	}
	_, err := replica.Exec(w.Ctx, "sh", "-c", "fallocate -l 290m /var/lib/postgresql/other")
	w.Must(err)
	w.settles("the database is read-only", func() (bool, error) {
		_, err := write()
		return err != nil && strings.Contains(err.Error(), "read-only transaction"), err
	})
	for _, command := range [][]string{{"database", "status"}, {"status"}} {
		w.settles("hcs "+strings.Join(command, " ")+" says why", func() (bool, error) {
			out := w.hcs(primary, command...)
			return strings.Contains(out, "read-only") && strings.Contains(out, replica.Name), fmt.Errorf("%s", out)
		})
	}
	w.settles("the metrics show the outage", func() (bool, error) {
		out, err := primary.Exec(w.Ctx, "curl", "-s", "--unix-socket", "/run/holdfast/crmd.sock", "http://crmd/metrics")
		return strings.Contains(out, `holdfast_availability{state="unavailable"} 1`), err
	})
	_, err = replica.Exec(w.Ctx, "rm", "/var/lib/postgresql/other")
	w.Must(err)
	w.settles("the database is writable", func() (bool, error) { _, err := write(); return err == nil, err })
}
