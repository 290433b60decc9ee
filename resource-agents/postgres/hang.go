package postgres

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/internal/atomicfile"
	"github.com/holdfast-ha/holdfast/internal/proc"
	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
	"github.com/holdfast-ha/holdfast/resource-agents/ocf"
)

// A server whose disk does not answer any more commits nothing, and cannot even be killed. It does not notice that itself, and still answers
// questions. So when one of its processes waits for a disk, a process of the agent tries to write there.

// writing is that process.
type writing struct {
	PID   int
	Start uint64
	Since time.Duration // on the monotonic clock
}

func (x diskWatch) writingFile() string { return x.call.StateFile(".writing") }

// written is a file in each directory of a server that a base backup leaves out.
const written = "holdfast.written"

// hangs reports whether the server's disks have not answered for longer than disk_timeout.
func (x diskWatch) hangs() bool {
	limit := x.call.Duration("disk_timeout")
	return limit > 0 && x.unanswered() >= limit
}

// unending reports whether there is no use in waiting for the server's end: its disks hang, and the node can be fenced instead.
func (x diskWatch) unending(ctx context.Context) bool {
	if !x.hangs() {
		return false
	}
	c, err := x.peers().configured(ctx)
	return err == nil && c.fencing
}

// unanswered is how long a write has been waiting, 0 when none is.
func (x diskWatch) unanswered() time.Duration {
	var w writing
	raw, err := os.ReadFile(x.writingFile())
	if err != nil || json.Unmarshal(raw, &w) != nil || !proc.Alive(w.PID, w.Start) {
		return 0
	}
	return monotonic() - w.Since
}

func monotonic() time.Duration {
	var t unix.Timespec
	if err := unix.ClockGettime(unix.CLOCK_MONOTONIC, &t); err != nil {
		return 0
	}
	return time.Duration(t.Nano())
}

// diskGrace is how long a test write may take before the disk counts as hung.
const diskGrace = 3 * time.Second

// isHung reports whether an action has to keep away from the server and its files. It would block unkillably, and its
// timeout would get the node fenced.
func (x diskWatch) isHung() bool { return x.unanswered() >= diskGrace || x.hangs() }

// runUntil tests the disks while an action runs, and cancels it when isHung says so.
func (x diskWatch) runUntil(ctx context.Context, isHung func() bool, action func(context.Context, *instance) error,
) (hasHung bool, err error) {
	ctx, cancel := context.WithCancel(ctx)
	var watcher sync.WaitGroup
	watcher.Go(func() {
		defer cancel()
		for !hasHung && pause(ctx, time.Second/2) == nil {
			if hasHung = isHung(); !hasHung && x.waits() {
				x.suspectDisks()
			}
		}
	})
	err = action(ctx, x.instance)
	cancel()
	watcher.Wait()
	return hasHung, err
}

// testDisks waits for a test write if there is a sign of a hung disk. That includes another member's: the storage may
// be shared, and an idle server would not notice.
func (x diskWatch) testDisks(ctx context.Context, o observation) {
	isSuspected := x.waits() || slices.ContainsFunc(o.members, func(m arbitration.Member) bool {
		return !m.Dead && x.reports[m.Node].Disk == arbitration.DiskHung
	})
	// After a late answer one monitor runs without a test, so that a server with a slow disk is still managed.
	if isSuspected && !exists(x.writingFile()) {
		x.suspectDisks()
	}
	for x.unanswered() > 0 {
		if x.isHung() || pause(ctx, 10*time.Millisecond) != nil {
			return
		}
	}
	removeIfExists(x.writingFile())
}

// attendHungDisk only reports the fault, until disk_timeout has passed and a fence would help.
func (x supervisor) attendHungDisk(ctx context.Context, o observation) error {
	alarm := fmt.Sprintf("the disk of %s has not answered for %v", x.data, x.diskWatch().unanswered().Round(time.Second))
	h, hasTimedOut := x.reports[x.node], x.diskWatch().hangs()
	h.Disk, h.Alarms = arbitration.DiskHung, []string{alarm}
	switch {
	case hasTimedOut && x.call.Action != "notify" && o.clusterErr == nil && // the cluster ignores a failed notification
		x.snapshot(o.config, o.members).WouldFenceHelp(x.node):
		return ocf.Errorf(ocf.ErrGeneric, "%s", alarm)
	case !x.isPostgres(): // it publishes no reports
		return degraded(!x.engine.standby(), h.Alarms)
	case x.engine.standby():
	case hasTimedOut:
		h.Commits = arbitration.CommitsBlocked
	default:
		h.Commits = arbitration.CommitsUncertain
	}
	return x.attendWithoutQueries(ctx, o, h)
}

// suspectDisks begins to write, unless a write is under way.
func (x diskWatch) suspectDisks() {
	if x.call.Duration("disk_timeout") == 0 || x.unanswered() > 0 {
		return
	}
	if err := x.tryWriting(); err != nil {
		x.call.Logf("cannot tell whether the disk responds: %v", err)
	}
}

// waits reports whether a process or a thread of the server waits for a disk at this moment.
func (x diskWatch) waits() bool {
	first := x.process().postmaster()
	all := proc.Children(first)
	threads, _ := os.ReadDir(fmt.Sprintf("/proc/%d/task", first))
	for _, t := range threads {
		if id, err := strconv.Atoi(t.Name()); err == nil {
			all = append(all, id)
		}
	}
	for _, pid := range all {
		if p, err := proc.Read(pid); err == nil && p.State == 'D' {
			return true
		}
	}
	return false
}

// tryWriting starts the process. Nobody waits for it, because nobody may be able to end it.
func (x diskWatch) tryWriting() error {
	who, err := x.dir().account()
	if err != nil {
		return err
	}
	const script = `for dir; do dd if=/dev/zero of="$dir/` + written + `" bs=512 count=1 conv=fsync 2>/dev/null; rm -f "$dir/` + written + `"; done`
	cmd := exec.Command("/bin/sh", "-c", script, "sh", x.file(x.engine.traits().log), x.file("pg_stat_tmp"))
	cmd.Dir = "/"
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: who, Setsid: true}
	if err := cmd.Start(); err != nil {
		return err
	}
	p, err := proc.Read(cmd.Process.Pid)
	if err != nil {
		return err
	}
	raw, err := json.Marshal(writing{PID: p.PID, Start: p.Start, Since: monotonic()})
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(x.writingFile()), 0o755); err != nil {
		return err
	}
	return atomicfile.Replace(x.writingFile(), raw, 0o600)
}
