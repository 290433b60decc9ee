package postgres

import (
	"context"
	"errors"
	"maps"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/internal/proc"
	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
	"github.com/holdfast-ha/holdfast/resource-agents/ocf"
)

func TestDiskHang_EndsAction(t *testing.T) {
	for want, hangs := range map[bool][]diskHang{
		true: {
			{action: "monitor"},
			{action: "monitor", hasWorker: true, hasTimedOut: true},
			{action: "monitor", hasWorker: true, isLastChance: true},
			{action: "monitor", hasWorker: true, isReplicaStuck: true},
			{action: "notify", isLock: true},
			{action: "notify", hasWorker: true},
			{action: "start", hasTimedOut: true, blocksElection: true},
			{action: "promote", hasWorker: true, hasTimedOut: true, blocksElection: true},
			{action: "demote", hasTimedOut: true, hasFencing: true},
			{action: "stop", hasTimedOut: true, hasFencing: true},
			{action: probeAction, isOverdue: true, isRoleKnown: true},
		},
		false: {
			{action: "monitor", hasWorker: true},
			{action: "notify", hasWorker: true, isLock: true, isReplicaStuck: true},
			{action: "start", hasTimedOut: true, hasFencing: true, isLastChance: true},
			{action: "promote", blocksElection: true},
			{action: "demote", hasFencing: true},
			{action: probeAction, isRoleKnown: true, hasTimedOut: true},
			{action: probeAction, isOverdue: true, hasTimedOut: true, isLastChance: true},
			{action: "stop", hasTimedOut: true, isLastChance: true},
		},
	} {
		for _, h := range hangs {
			if h.endsAction() != want {
				t.Errorf("%+v: want %v", h, want)
			}
		}
	}
}

// guardRig calls the guard of n1, whose set has the members n1 and n2. No server runs.
type guardRig struct {
	*testing.T
	stack notes
	env   map[string]string
}

const guardedResource = "db"

// newGuardRig takes the states of the members: primary or standby.
func newGuardRig(t *testing.T, n1, n2 string) guardRig {
	primary := map[bool]string{true: "n1", false: "n2"}[n1 == "primary"]
	name := arbitration.Property(guardedResource)
	return guardRig{T: t,
		stack: notes{"properties": `<nvpair name="` + name + `" value="4 ` + primary + ` - 1 2 n1,n2 77"/>`,
			"n1 " + name: n1 + " 0 1 9 - - 0", "n2 " + name: n2 + " 0 1 9 - - 0", "n1 master-db": "5",
			"n1 " + arbitration.HealthAttribute(guardedResource): arbitration.Health{}.Text()},
		env: map[string]string{"OCF_RESOURCE_INSTANCE": guardedResource, "HA_RSCTMP": t.TempDir(),
			"OCF_RESKEY_pgdata": "/nonexistent", "OCF_RESKEY_CRM_meta_on_node": "n1",
			"OCF_RESKEY_CRM_meta_interval": "5000", "OCF_RESKEY_CRM_meta_timeout": "3600000"}}
}

func (r guardRig) call(action string, run func(context.Context, diskGuard) error) (result error) {
	r.Helper()
	began = time.Now()
	a := describeAgent()
	a.Validate, a.Actions = nil, []ocf.Action{{Name: action, Run: func(ctx context.Context, c *ocf.Call) error {
		x := newInstance(c)
		x.stack = r.stack
		result = run(ctx, diskGuard{x})
		return nil
	}}}
	if code := ocf.Main(r.Context(), a, ocf.Process{Args: []string{action}, Stderr: r.Output(),
		Env: func(name string) (string, bool) { v, ok := r.env[name]; return v, ok }}); code != 0 {
		r.Fatalf("%s: exit status %d", action, code)
	}
	return result
}

// startSleeper returns a process that stands for one in state D, and a function that ends it.
func (r guardRig) startSleeper() (pid int, end func()) {
	r.Helper()
	cmd := exec.Command("sleep", "600")
	if err := cmd.Start(); err != nil {
		r.Fatal(err)
	}
	end = func() { _ = cmd.Process.Kill(); _ = cmd.Wait() }
	r.Cleanup(end)
	return cmd.Process.Pid, end
}

// hang makes it look as if a test write had been pending for some time.
func (r guardRig) hang(waited time.Duration) (end func()) {
	r.Helper()
	pid, end := r.startSleeper()
	if err := r.call("hang", func(_ context.Context, x diskGuard) error {
		return x.diskProbe().recordPending(testWriteState, pid, waited)
	}); err != nil {
		r.Fatal(err)
	}
	return end
}

// supervise runs an action whose worker is a function.
func (r guardRig) supervise(name string, work func(context.Context) error) error {
	r.Helper()
	return r.call(name, func(ctx context.Context, x diskGuard) error {
		return x.supervise(ctx, func(ctx context.Context) worker {
			return startGoroutine(ctx, x.call, func(ctx context.Context, _ *ocf.Call) error { return work(ctx) })
		})
	})
}

func (r guardRig) refuseWork(context.Context) error {
	r.Error("a worker was started")
	return nil
}

func blockUntilKilled(ctx context.Context) error {
	<-ctx.Done()
	return nil
}

func (r guardRig) readReport() arbitration.Health {
	noting.Lock()
	defer noting.Unlock()
	h, _ := arbitration.ParseHealth(r.stack["n1 "+arbitration.HealthAttribute(guardedResource)])
	return h
}

func (r guardRig) wantHangResult(err error, want ocf.Code) {
	r.Helper()
	if e := (*ocf.Error)(nil); !errors.As(err, &e) || e.Code != want ||
		!strings.Contains(e.Reason, "has not answered") {
		r.Errorf("got %#v, want exit status %d because of the disk", err, want)
	}
}

func TestDiskGuard_FailsAPrimaryOnlyIfAFenceHelps(t *testing.T) {
	hung := arbitration.Health{Disk: arbitration.DiskHung}.Text()
	for name, c := range map[string]struct {
		waited  time.Duration
		changes notes
		want    ocf.Code
		commits arbitration.Commits
	}{
		"a short hang": {4 * time.Second, nil, ocf.DegradedPromoted, arbitration.CommitsUncertain},
		"a long one":   {2 * time.Hour, nil, ocf.ErrGeneric, arbitration.CommitsBlocked},
		"no replica": {2 * time.Hour, notes{"n2 replication-db": ""},
			ocf.DegradedPromoted, arbitration.CommitsBlocked},
		"a shared outage": {2 * time.Hour, notes{"n2 " + arbitration.HealthAttribute(guardedResource): hung},
			ocf.DegradedPromoted, arbitration.CommitsBlocked},
	} {
		t.Run(name, func(t *testing.T) {
			r := newGuardRig(t, "primary", "standby")
			r.env["OCF_RESKEY_disk_timeout"] = "1h"
			maps.Copy(r.stack, c.changes)
			r.hang(c.waited)
			r.wantHangResult(r.supervise("monitor", r.refuseWork), c.want)
			if h := r.readReport(); h.Disk != arbitration.DiskHung || h.Commits != c.commits {
				t.Errorf("the other members see %+v", h)
			}
		})
	}
}

func TestDiskGuard_KeepsTheRoleWithoutTheCluster(t *testing.T) {
	r := newGuardRig(t, "primary", "standby")
	r.stack["properties"], r.stack["n1 replication-db"], r.env["OCF_RESKEY_CRM_meta_role"] = "<", "", "Promoted"
	r.hang(time.Hour)
	r.wantHangResult(r.supervise("monitor", r.refuseWork), ocf.DegradedPromoted)
}

func TestDiskGuard_OverrulesTheFailureOfASilentServer(t *testing.T) {
	r := newGuardRig(t, "standby", "primary")
	r.env["OCF_RESKEY_disk_timeout"] = "1h"
	r.wantHangResult(r.supervise("monitor", func(context.Context) error {
		r.hang(diskGrace - 100*time.Millisecond)
		return errors.New("PostgreSQL is running but does not answer")
	}), ocf.Degraded)
}

func TestDiskGuard_EndsANotificationAndWithdrawsTheScore(t *testing.T) {
	r := newGuardRig(t, "standby", "primary")
	r.env["OCF_RESKEY_CRM_meta_notify_type"], r.env["OCF_RESKEY_CRM_meta_notify_operation"] = "pre", "promote"
	err := r.supervise("notify", func(ctx context.Context) error {
		r.hang(time.Hour)
		return blockUntilKilled(ctx)
	})
	if h := r.readReport(); err != nil || h.Disk != arbitration.DiskHung ||
		r.stack["n1 master-db"] != arbitration.NoPromotion {
		t.Errorf("the result is %v, the disk %q and the score %s", err, h.Disk, r.stack["n1 master-db"])
	}
}

func TestDiskGuard_EndsWhatBlocksAnElection(t *testing.T) {
	for _, action := range []string{"start", "promote"} {
		r := newGuardRig(t, "standby", "standby")
		r.hang(time.Hour)
		r.wantHangResult(r.supervise(action, r.refuseWork), ocf.ErrGeneric)
	}
}

func TestDiskGuard_WithdrawsItsReportWhenTheDiskAnswers(t *testing.T) {
	r := newGuardRig(t, "standby", "primary")
	end := r.hang(time.Hour)
	err := r.supervise("start", func(context.Context) error {
		if h := r.readReport(); h.Disk != arbitration.DiskHung {
			t.Errorf("during the hang, the other members see %+v", h)
		}
		end()
		return nil
	})
	if h := r.readReport(); err != nil || h.Disk != "" || h.Alarms != nil {
		t.Errorf("the result is %v, and the other members see %+v", err, h)
	}
}

// startServer starts a process, and reports it as a worker does.
func (r guardRig) startServer() proc.Process {
	r.Helper()
	pid, _ := r.startSleeper()
	server, err := proc.Read(pid)
	if err == nil {
		err = proc.WriteService(r.env["HA_RSCTMP"], guardedResource, proc.Service{PID: pid, Start: server.Start})
	}
	if err != nil {
		r.Fatal(err)
	}
	return server
}

// A cleanup during a shared outage must not get the primary fenced.
func TestDiskGuard_AnswersAProbeOfARunningServer(t *testing.T) {
	r := newGuardRig(t, "primary", "standby")
	r.env["OCF_RESKEY_CRM_meta_interval"] = "0"
	r.startServer()
	r.hang(time.Hour)
	if e, ok := r.supervise("monitor", blockUntilKilled).(*ocf.Error); !ok || e.Code != ocf.RunningPromoted {
		t.Errorf("got %#v, want a primary", e)
	}
}

func TestDiskGuard_StopsAServerThatCanBeKilled(t *testing.T) {
	r := newGuardRig(t, "standby", "primary")
	server := r.startServer()
	r.hang(time.Hour)
	if err := r.supervise("stop", func(ctx context.Context) error {
		for proc.Alive(server.PID, server.Start) && pause(ctx, time.Millisecond) == nil {
		}
		return nil
	}); err != nil {
		t.Error(err)
	}
}

// The killed worker might still start a server.
func TestDiskGuard_FailsAStopWhileAKilledWorkerExists(t *testing.T) {
	r := newGuardRig(t, "standby", "standby")
	pid, endWorker := r.startSleeper()
	var endHang func()
	r.wantHangResult(r.call("promote", func(ctx context.Context, x diskGuard) error {
		return x.supervise(ctx, func(context.Context) worker {
			endHang = r.hang(time.Hour)
			return worker{pid: pid, done: make(chan error)}
		})
	}), ocf.ErrGeneric)
	endHang()
	r.wantHangResult(r.supervise("stop", r.refuseWork), ocf.ErrGeneric)
	endWorker()
	if err := r.supervise("stop", func(context.Context) error { return nil }); err != nil {
		t.Errorf("after the worker has exited: %v", err)
	}
}

func TestDiskProbe_LeavesNothingOnAWorkingDisk(t *testing.T) {
	p := newLone(t)
	p.within(time.Minute, func(ctx context.Context, x postgreSQL) error {
		if err := x.diskProbe().spawnTestWrite(); err != nil {
			return err
		}
		for x.diskProbe().measureHang() > 0 && pause(ctx, 10*time.Millisecond) == nil {
		}
		for _, path := range []string{"pg_wal/" + written, "pg_stat_tmp/" + written, "pg_xlog"} {
			if exists(x.file(path)) {
				t.Errorf("%s exists", path)
			}
		}
		return ctx.Err()
	})
}
