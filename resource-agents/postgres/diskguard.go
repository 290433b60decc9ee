package postgres

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"syscall"
	"time"

	"github.com/holdfast-ha/holdfast/internal/proc"
	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
	"github.com/holdfast-ha/holdfast/resource-agents/ocf"
)

// diskGuard supervises the worker that runs an action, and answers in its place while the database's disks hang. Any
// access to those can block unkillably, even a read, so the guard uses only the cluster, /proc and /run.
type diskGuard struct{ *instance }

const (
	guardInterval = time.Second / 2
	// killGrace is how long a stop may take after the guard has killed the server.
	killGrace = 3 * time.Second
)

// guardActions runs each action of an agent in a worker.
func guardActions(a *ocf.Agent, start workerStarter) *ocf.Agent {
	for i, unguarded := range a.Actions {
		if unguarded.Run == nil {
			continue
		}
		a.Actions[i].Run = func(ctx context.Context, c *ocf.Call) error {
			if !isGuarded(c) {
				return unguarded.Run(ctx, c)
			}
			return diskGuard{newInstance(c)}.supervise(ctx, func(ctx context.Context) worker {
				return start(ctx, c, unguarded.Run)
			})
		}
	}
	return a
}

func isGuarded(c *ocf.Call) bool { return c.Duration("disk_timeout") > 0 }

// probeAction stands for a monitor that does not expect a running server.
const probeAction = "probe"

func (x diskGuard) classifyAction() string {
	if x.call.Probe || x.call.Action == "monitor" && x.call.Meta("role") == "Stopped" {
		return probeAction
	}
	return x.call.Action
}

// supervise returns the result of the worker, unless the disks hang and diskHang.endsAction says not to wait for it.
func (x diskGuard) supervise(ctx context.Context, start func(context.Context) worker) error {
	work, kill := context.WithCancel(ctx)
	defer kill()
	probe := x.diskProbe()
	if x.classifyAction() == "monitor" {
		x.testDisks(ctx)
	}
	var w worker
	var killedAt time.Time
	hasReported := false
	for {
		if probe.isHung() {
			o := x.observeCluster(ctx)
			x.reportHang(ctx, o)
			hasReported = true
			isEnded := x.assessHang(ctx, o, w).endsAction()
			if isEnded && x.call.Action == "stop" { // a server that is idle, or waits for NFS, needs no fence
				if killedAt.IsZero() {
					killedAt = time.Now()
					x.killServer()
				}
				isEnded = time.Since(killedAt) > killGrace
			}
			if isEnded {
				kill()
				if err := probe.recordPending(killedWorkerState, w.pid, probe.measureHang()); err != nil {
					return fmt.Errorf("cannot record a worker that waits for the disk: %w", err)
				}
				return x.answerForWorker(ctx, o)
			}
		}
		// A killed worker may still complete one system call, so it excludes the next one like any running action.
		if w.done == nil && probe.measurePending(killedWorkerState) == 0 {
			w = start(work)
		}
		select {
		case err := <-w.done:
			return x.conclude(ctx, err, hasReported)
		case <-time.After(guardInterval):
			if isBlocked(w.pid) || isAnyServerBlocked() {
				probe.startTestWrite()
			}
		}
	}
}

// conclude returns the result of an action whose worker has ended.
func (x diskGuard) conclude(ctx context.Context, result error, hasReported bool) error {
	var e *ocf.Error
	isSoftError := result != nil && (!errors.As(result, &e) || e.Code == ocf.ErrGeneric)
	// A server that is silent because of its disk would not be cured by a restart.
	if x.classifyAction() == "monitor" && isSoftError && x.diskProbe().awaitTestWrite(ctx) {
		o := x.observeCluster(ctx)
		x.reportHang(ctx, o)
		return x.answerForWorker(ctx, o)
	}
	x.diskProbe().forgetFinishedTest()
	if hasReported && !x.diskProbe().isHung() && x.peers().loadReports(ctx) == nil {
		if h := x.reports[x.node]; h.Disk == arbitration.DiskHung {
			h.Disk, h.Commits, h.Alarms = "", "", nil
			x.peers().publishHealth(ctx, h)
		}
	}
	return result
}

// testDisks waits for a test write if there is a sign of a hung disk. That includes another member's: the storage may
// be shared, and an idle server would not notice.
func (x diskGuard) testDisks(ctx context.Context) {
	// After a late answer one monitor runs without a test, so that a server with a slow disk is still managed.
	if !x.diskProbe().isTestRecorded() && (isAnyServerBlocked() || x.isAnyDiskReportedHung(ctx)) {
		x.diskProbe().startTestWrite()
	}
	x.diskProbe().awaitTestWrite(ctx)
}

func (x diskGuard) isAnyDiskReportedHung(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second) // the worker needs the rest of the monitor's timeout
	defer cancel()
	var all []arbitration.Member
	err := together(
		func() error { return x.peers().loadReports(ctx) },
		func() (err error) { all, err = x.peers().members(ctx); return err })
	return err == nil && slices.ContainsFunc(all, func(m arbitration.Member) bool {
		return !m.Dead && x.reports[m.Node].Disk == arbitration.DiskHung
	})
}

// findServer returns the server that the last worker has seen, 0 if that has exited.
func (x diskGuard) findServer() (pid int) {
	if s := x.call.ReportedService(); s.PID != 0 && proc.Alive(s.PID, s.Start) {
		return s.PID
	}
	return 0
}

func (x diskGuard) killServer() {
	pid := x.findServer()
	if pid == 0 {
		return
	}
	x.call.Logf("killing the server: %s", x.describeHang())
	for _, p := range append(childrenOf(pid), proc.Process{PID: pid}) {
		_ = syscall.Kill(p.PID, syscall.SIGKILL)
	}
}
