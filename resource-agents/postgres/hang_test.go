package postgres

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/internal/proc"
	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
	"github.com/holdfast-ha/holdfast/resource-agents/ocf"
)

// stuck makes it look as if a write had waited for the disk for so long.
func (x *instance) stuck(t *testing.T, since time.Duration) {
	t.Helper()
	hung := exec.Command("sleep", "600")
	if err := hung.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = hung.Process.Kill(); _ = hung.Wait() })
	p, err := proc.Read(hung.Process.Pid)
	if err != nil {
		t.Fatal(err)
	}
	raw, err := json.Marshal(writing{PID: p.PID, Start: p.Start, Since: monotonic() - since})
	if err != nil {
		t.Fatal(err)
	}
	if err := leave(x.diskWatch().writingFile(), string(raw)); err != nil {
		t.Fatal(err)
	}
}

// All commits waited for ever for a disk that did not answer, and no other server took over.
func TestMonitor_TheDiskDoesNotAnswer(t *testing.T) {
	p := newLone(t)
	p.start(p.own, "''")
	p.within(time.Minute, func(ctx context.Context, x postgreSQL) error {
		// This disk works.
		if err := x.diskWatch().tryWriting(); err != nil {
			return err
		}
		for x.diskWatch().unanswered() > 0 && ctx.Err() == nil {
			time.Sleep(10 * time.Millisecond)
		}
		for _, dir := range []string{"pg_wal", "pg_stat_tmp"} {
			if exists(x.file(dir + "/" + written)) {
				t.Errorf("%s is left in %s", written, dir)
			}
		}
		alone := notes{"properties": `<nvpair name="replication-holdfast-test" value="4 n1 - 1 1 n1 ` +
			x.dir().system() + `"/>`}
		pair := notes{"properties": strings.Replace(alone["properties"], " 1 n1 ", " 2 n1,n2 ", 1), "n2 replication-holdfast-test": "standby 0 1 9 n1 - 0"}
		shared := maps.Clone(pair)
		shared["n2 "+arbitration.HealthAttribute(x.rsc)] = arbitration.Health{Disk: arbitration.DiskHung}.Text()
		for _, c := range []struct {
			what  string
			since time.Duration
			stack notes
			want  ocf.Code
		}{
			{"for a moment", 5 * time.Second, pair, ocf.DegradedPromoted},
			{"and nobody can take over", 25 * time.Second, alone, ocf.DegradedPromoted},
			{"on the other server too", 25 * time.Second, shared, ocf.DegradedPromoted},
			{"and another server can take over", 25 * time.Second, pair, ocf.ErrGeneric},
		} {
			x.stack = c.stack
			x.stuck(t, c.since)
			e := (*ocf.Error)(nil)
			if err := monitor(ctx, x.instance); !errors.As(err, &e) || e.Code != c.want ||
				!strings.Contains(err.Error(), "has not answered for") {
				t.Errorf("the disk hangs %s: %v", c.what, err)
			}
		}
		report, _ := arbitration.ParseHealth(shared["n1 "+arbitration.HealthAttribute(x.rsc)])
		if report.Disk != arbitration.DiskHung || report.Commits != arbitration.CommitsBlocked {
			t.Errorf("the other members see %+v", report)
		}
		if err := stop(ctx, x.instance); err != nil { // this one can be killed
			return err
		}
		if x.process().postmaster() != 0 {
			t.Error("the server still runs")
		}
		return os.Remove(x.file("postmaster.pid")) // a killed server leaves it
	})
}

// The lock of a replica waits for its disk, and no monitor runs during a notification.
func TestNotify_EndsWhenTheDiskHangs(t *testing.T) {
	defer func(d time.Duration) { connecting = d }(connecting)
	c := newCluster(t, "", nodeA, nodeB)
	c.powerOff(nodeA)
	postmaster := c.process(nodeB).postmaster()
	if err := syscall.Kill(postmaster, syscall.SIGSTOP); err != nil {
		t.Fatal(err)
	}
	defer func() { _ = syscall.Kill(postmaster, syscall.SIGCONT) }()
	connecting, c.params["disk_timeout"] = time.Hour, "4s"
	maps.Copy(c.meta, map[string]string{"notify_type": "pre", "notify_operation": "promote",
		"notify_promote_uname": nodeB})
	err := c.call(nodeB, "notify", func(ctx context.Context, x *instance) error {
		postgreSQL{x}.stuck(t, 0)
		return errors.Join(notify(ctx, x), ctx.Err())
	})
	if disk := c.health(nodeB).Disk; err != nil || disk != arbitration.DiskHung || c.score(nodeB) != 0 {
		t.Errorf("the notification: %v; the disk is %q, the score %d", err, disk, c.score(nodeB))
	}
}
