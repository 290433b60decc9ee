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
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/internal/atomicfile"
	"github.com/holdfast-ha/holdfast/internal/proc"
)

// A server with a hung disk commits nothing, but may still answer queries. So when a process waits for a disk, another
// process makes a test write. The disk is hung for as long as that is pending.

// diskGrace is how long a test write may take before the disk counts as hung.
const diskGrace = 3 * time.Second

// written is the file of the test write. It is in directories that a base backup leaves out.
const written = "holdfast.written"

// pendingIO is a process that may be waiting for the disks, and may be unkillable.
type pendingIO struct {
	PID   int
	Start uint64
	Since time.Duration // on the monotonic clock
}

// The state files with a pendingIO.
const (
	testWriteState    = ".writing"
	killedWorkerState = ".killed"
)

// recordPending stores a process that has been waiting for some time.
func (x diskProbe) recordPending(state string, pid int, waited time.Duration) error {
	p, err := proc.Read(pid)
	if err != nil {
		return nil // it has exited
	}
	raw, err := json.Marshal(pendingIO{PID: p.PID, Start: p.Start, Since: monotonic() - waited})
	if err != nil {
		return err
	}
	file := x.call.StateFile(state)
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		return err
	}
	return atomicfile.Replace(file, raw, 0o600)
}

// measurePending returns how long a recorded process has been waiting, 0 if it has exited.
func (x diskProbe) measurePending(state string) time.Duration {
	var w pendingIO
	raw, err := os.ReadFile(x.call.StateFile(state))
	if err != nil || json.Unmarshal(raw, &w) != nil {
		return 0
	}
	if p, err := proc.Read(w.PID); err != nil || p.Start != w.Start || p.HasExited() {
		return 0
	}
	return monotonic() - w.Since
}

// measureHang returns how long the disks have not answered, 0 if nothing waits for them.
func (x diskProbe) measureHang() time.Duration {
	return max(x.measurePending(testWriteState), x.measurePending(killedWorkerState))
}

func (x diskProbe) isHung() bool {
	return x.measureHang() >= min(diskGrace, x.call.Duration("disk_timeout"))
}

// awaitTestWrite reports whether the disks are hung, once that is known.
func (x diskProbe) awaitTestWrite(ctx context.Context) (isHung bool) {
	for x.measureHang() > 0 && !x.isHung() && pause(ctx, 10*time.Millisecond) == nil {
	}
	return x.isHung()
}

// isTestRecorded reports whether a test write is pending, or has ended since the last worker did.
func (x diskProbe) isTestRecorded() bool { return exists(x.call.StateFile(testWriteState)) }

func (x diskProbe) forgetFinishedTest() {
	if x.measurePending(testWriteState) == 0 {
		removeIfExists(x.call.StateFile(testWriteState))
	}
}

// startTestWrite does nothing while one is pending, or during a resync, which must not find foreign files.
func (x diskProbe) startTestWrite() {
	if x.measureHang() > 0 || x.resyncer().mending() != nil {
		return
	}
	if err := x.spawnTestWrite(); err != nil {
		x.call.Logf("cannot tell whether the disk responds: %v", err)
	}
}

const testWriteScript = `for dir; do
	dd if=/dev/zero of="$dir/` + written + `" bs=512 count=1 conv=fsync 2>/dev/null; rm -f "$dir/` + written + `"
done`

// spawnTestWrite starts the process, and does not wait for it. It skips the WAL directory of the other engine.
func (x diskProbe) spawnTestWrite() error {
	who, err := x.dir().account()
	if err != nil {
		return err
	}
	cmd := exec.Command("/bin/sh", "-c", testWriteScript, "sh",
		x.file(postgreSQL{}.traits().log), x.file(openGauss{}.traits().log), x.file("pg_stat_tmp"))
	cmd.Dir, cmd.Env = "/", []string{"PATH=/usr/bin:/bin"} // with the agent's, crmd would take it for the service
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: who, Setsid: true}
	if err := cmd.Start(); err != nil {
		return err
	}
	return x.recordPending(testWriteState, cmd.Process.Pid, 0)
}

// isAnyServerBlocked reports whether a process of a database server waits for a disk. To tell whose server that is
// would need the data directory.
func isAnyServerBlocked() bool {
	return len(proc.Find(1, func(p proc.Process) bool {
		return strings.HasPrefix(p.Comm, postgreSQL{}.traits().server) && p.State == 'D' ||
			strings.HasPrefix(p.Comm, gaussServer) && isBlocked(p.PID)
	})) > 0
}

// isBlocked reports whether a thread or a child of a process waits for a disk at this moment.
func isBlocked(pid int) bool {
	all := proc.Children(pid)
	threads, _ := os.ReadDir(fmt.Sprintf("/proc/%d/task", pid))
	for _, t := range threads {
		if id, err := strconv.Atoi(t.Name()); err == nil {
			all = append(all, id)
		}
	}
	return slices.ContainsFunc(all, func(id int) bool {
		p, err := proc.Read(id)
		return err == nil && p.State == 'D'
	})
}

func monotonic() time.Duration {
	var t unix.Timespec
	if err := unix.ClockGettime(unix.CLOCK_MONOTONIC, &t); err != nil {
		return 0
	}
	return time.Duration(t.Nano())
}
