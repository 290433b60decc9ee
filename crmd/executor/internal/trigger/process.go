package trigger

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/internal/proc"
)

// Process watches for the exit of a process, which is identified by its PID and start time.
func Process(pid int, start uint64) Source {
	return Source{ID: fmt.Sprintf("process %d (start time %d)", pid, start),
		Watch: func(ctx context.Context, notify func()) error {
			if err := awaitExit(ctx, pid, start); err != nil {
				return err
			}
			notify()
			return nil
		}}
}

// Crash is Process for one that removes a lock file when it exits cleanly. That exit is ignored, so that a recovery
// does not race with every restart by hand.
func Crash(pid int, start uint64, lockFile string) Source {
	exit := Process(pid, start)
	return Source{ID: exit.ID, Watch: func(ctx context.Context, notify func()) error {
		return exit.Watch(ctx, func() {
			if _, err := os.Lstat(lockFile); err == nil {
				notify()
			}
		})
	}}
}

// PIDFile watches the process that a PID file names now. It returns false if the file names none.
func PIDFile(path string) (Source, bool) {
	raw, err := os.ReadFile(path)
	if err != nil {
		return Source{}, false
	}
	pid, err := strconv.Atoi(strings.TrimSpace(string(raw)))
	if err != nil || pid <= 1 {
		return Source{}, false
	}
	p, _ := proc.Read(pid) // a process that has just exited has no start time, and is reported once
	return Process(pid, p.Start), true
}

// awaitExit waits on a pidfd in Go's poller, so it needs no thread.
func awaitExit(ctx context.Context, pid int, start uint64) error {
	fd, err := unix.PidfdOpen(pid, 0)
	if errors.Is(err, unix.ESRCH) {
		return nil
	}
	if err != nil {
		return os.NewSyscallError("pidfd_open", err)
	}
	if err := unix.SetNonblock(fd, true); err != nil {
		unix.Close(fd)
		return os.NewSyscallError("fcntl", err)
	}
	f := os.NewFile(uintptr(fd), "pidfd")
	defer f.Close()
	if !proc.Alive(pid, start) { // checked after the open, so the pidfd is not that of a reused PID
		return nil
	}
	defer context.AfterFunc(ctx, func() { f.Close() })()
	raw, err := f.SyscallConn()
	if err != nil {
		return err
	}
	return raw.Read(func(fd uintptr) bool {
		for {
			n, err := unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}}, 0)
			if !errors.Is(err, unix.EINTR) {
				return n > 0
			}
		}
	})
}
