package ocfexec

import (
	"context"
	"fmt"
	"os"
	"runtime"
	"strconv"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/internal/proc"
)

// spawnRequest asks the forking thread to start a child.
type spawnRequest struct {
	argv  []string
	env   []string
	files [3]uintptr
	as    *syscall.Credential
	reply chan spawnReply
}

type spawnReply struct {
	pid, pidfd int // pidfd is -1 when the kernel does not support it (before 5.4)
	err        error
}

// spawnLoop forks every child from one thread. A child inherits the scheduling class and the nice value of the *thread*
// that forks it. So the children of a daemon with realtime priority are ordinary processes, and no helper program is needed
// between the daemon and the agent. The thread ends with the loop, because it must not go back to Go's pool.
func (r *Runner) spawnLoop(ctx context.Context) {
	runtime.LockOSThread()
	if err := ordinaryPriority(); err != nil {
		r.log.Warn("agents run with this daemon's scheduling priority", "err", err)
	}
	for {
		select {
		case req := <-r.spawns:
			pidfd := -1
			pid, err := syscall.ForkExec(req.argv[0], req.argv, &syscall.ProcAttr{
				Dir: "/", Env: req.env, Files: req.files[:],
				Sys: &syscall.SysProcAttr{Setpgid: true, PidFD: &pidfd, Credential: req.as},
			})
			if err == nil && r.oomReset {
				resetOOM(pid)
			}
			req.reply <- spawnReply{pid: pid, pidfd: pidfd, err: err}
		case <-ctx.Done():
			return
		}
	}
}

// ordinaryPriority sets the calling thread to SCHED_OTHER with nice 0.
func ordinaryPriority() error {
	attr, err := unix.SchedGetAttr(0, 0)
	if err != nil {
		return fmt.Errorf("cannot read the scheduling class: %w", err)
	}
	if attr.Policy == unix.SCHED_NORMAL && attr.Nice == 0 {
		return nil
	}
	plain := unix.SchedAttr{Size: unix.SizeofSchedAttr, Policy: unix.SCHED_NORMAL}
	if err := unix.SchedSetAttr(0, &plain, 0); err != nil {
		return fmt.Errorf("cannot set SCHED_OTHER and nice 0: %w", err)
	}
	return nil
}

// protectedFromOOM reports whether this process has a lower oom_score_adj than its children should have.
func protectedFromOOM() bool {
	raw, err := os.ReadFile("/proc/self/oom_score_adj")
	if err != nil {
		return false
	}
	n, err := strconv.Atoi(strings.TrimSpace(string(raw)))
	return err == nil && n < 0
}

// resetOOM gives a new child the ordinary OOM score. The child is already running and may have forked, so its own children
// get the ordinary score too.
func resetOOM(pid int) {
	// The process may be gone. If it is there and the write fails, nothing can be done about it.
	_ = os.WriteFile("/proc/"+strconv.Itoa(pid)+"/oom_score_adj", []byte("0"), 0)
	for _, child := range proc.Children(pid) {
		resetOOM(child)
	}
}

// closeOnExec makes sure that agents do not inherit descriptors that this daemon got from its own parent. Go has already
// marked its own descriptors.
func closeOnExec() error {
	err := unix.CloseRange(3, ^uint(0), unix.CLOSE_RANGE_CLOEXEC)
	if err == unix.ENOSYS || err == unix.EINVAL { // before Linux 5.11
		return closeOnExecByList()
	}
	return err
}

func closeOnExecByList() error {
	entries, err := os.ReadDir("/proc/self/fd")
	if err != nil {
		return err
	}
	for _, e := range entries {
		if fd, err := strconv.Atoi(e.Name()); err == nil && fd > 2 {
			syscall.CloseOnExec(fd)
		}
	}
	return nil
}
