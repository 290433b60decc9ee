// Package proc reads information about processes from /proc.
package proc

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/holdfast-ha/holdfast/internal/patience"
)

// Process describes one process at one moment. A pid alone does not identify a process, because pids are reused. PID and
// Start together do, until the next reboot.
type Process struct {
	PID     int
	PPID    int
	Group   int
	Session int
	Start   uint64 // clock ticks after boot
	// State is the kernel's letter: R running, S sleeping, D uninterruptible, T stopped, t traced, Z zombie.
	State byte
	Comm  string // the name that the kernel has for it, at most 15 bytes
	// WChan is the kernel function in which the process sleeps. It is "" when the process is running or the kernel does not
	// tell.
	WChan string
	// Stack is its kernel stack, innermost function first. Tree sets it, and only root can read it.
	Stack []string

	threads int
}

// String returns a text such as "mount.nfs[812] D in nfs_wait_bit_killable".
func (p Process) String() string {
	s := fmt.Sprintf("%s[%d] %c", p.Comm, p.PID, p.State)
	if p.WChan != "" {
		s += " in " + p.WChan
	}
	return s
}

// Gone reports whether the process runs no more code: it is a zombie or dead.
func (p Process) Gone() bool { return p.State == 'Z' || p.State == 'X' }

// HasExited is Gone for all threads. A process is a zombie as soon as its main thread has exited, while another one may
// be stuck in a system call.
func (p Process) HasExited() bool { return p.Gone() && p.threads <= 1 }

// Read reads one process. The error is os.ErrNotExist when it does not exist. Read uses only files for which the kernel
// does not need the lock of the process's memory. So a process that hangs cannot make the reader hang.
func Read(pid int) (Process, error) { return ReadIn("/proc", pid) }

// ReadIn is like Read, but with another directory than /proc, for recorded input.
func ReadIn(root string, pid int) (Process, error) {
	raw, err := os.ReadFile(root + "/" + strconv.Itoa(pid) + "/stat")
	if err != nil {
		if errors.Is(err, os.ErrNotExist) || errors.Is(err, syscall.ESRCH) {
			err = os.ErrNotExist
		}
		return Process{}, fmt.Errorf("process %d: %w", pid, err)
	}
	return parseStat(pid, raw)
}

// parseStat reads /proc/PID/stat. The name in parentheses may contain blanks and parentheses itself.
func parseStat(pid int, raw []byte) (Process, error) {
	open, end := bytes.IndexByte(raw, '('), bytes.LastIndexByte(raw, ')')
	if open < 0 || end < open {
		return Process{}, fmt.Errorf("process %d: /proc stat has no name: %q", pid, raw)
	}
	f := strings.Fields(string(raw[end+1:]))
	if len(f) < 20 {
		return Process{}, fmt.Errorf("process %d: /proc stat has %d fields after the name", pid, len(f))
	}
	p := Process{PID: pid, Comm: string(raw[open+1 : end]), State: f[0][0]}
	for _, field := range []struct {
		at  int
		dst *int
	}{{1, &p.PPID}, {2, &p.Group}, {3, &p.Session}, {17, &p.threads}} {
		n, err := strconv.Atoi(f[field.at])
		if err != nil {
			return Process{}, fmt.Errorf("process %d: /proc stat: %w", pid, err)
		}
		*field.dst = n
	}
	start, err := strconv.ParseUint(f[19], 10, 64)
	if err != nil {
		return Process{}, fmt.Errorf("process %d: /proc stat: %w", pid, err)
	}
	p.Start = start
	return p, nil
}

// Alive reports whether the process with that pid and start time is still running code.
func Alive(pid int, start uint64) bool {
	p, err := Read(pid)
	return err == nil && p.Start == start && !p.Gone()
}

// PIDs lists the pids of all processes. This is fast, because it reads nothing about them.
func PIDs() []int {
	dir, err := os.Open("/proc")
	if err != nil {
		return nil
	}
	defer dir.Close()
	names, err := dir.Readdirnames(-1)
	if err != nil {
		return nil
	}
	pids := make([]int, 0, len(names))
	for _, name := range names {
		if pid, err := strconv.Atoi(name); err == nil {
			pids = append(pids, pid)
		}
	}
	return pids
}

// Find lists at most limit processes for which keep returns true.
func Find(limit int, keep func(Process) bool) []Process {
	var found []Process
	for _, pid := range PIDs() {
		if len(found) >= limit {
			break
		}
		if p, err := Read(pid); err == nil && keep(p) {
			found = append(found, p)
		}
	}
	return found
}

// Tree lists a process and its descendants that are still running code, with what they are waiting for. The process itself
// comes first. Tree reads only these processes, so it is fast even on a host with many. It does not find a descendant whose
// parent has ended.
func Tree(pid, limit int) []Process {
	var found []Process
	for queue := []int{pid}; len(queue) > 0 && len(found) < limit; queue = queue[1:] {
		p, err := Read(queue[0])
		if err != nil {
			continue
		}
		queue = append(queue, Children(p.PID)...)
		if !p.Gone() {
			p.WChan, p.Stack = WChan("/proc", p.PID), Stack("/proc", p.PID)
			found = append(found, p)
		}
	}
	return found
}

// Children lists the children of a process. The list is empty on a kernel without CONFIG_PROC_CHILDREN.
func Children(pid int) []int {
	dir := "/proc/" + strconv.Itoa(pid) + "/task"
	tasks, err := os.ReadDir(dir)
	if err != nil {
		return nil
	}
	var children []int
	for _, t := range tasks {
		raw, err := os.ReadFile(dir + "/" + t.Name() + "/children")
		if err != nil {
			continue
		}
		for _, f := range strings.Fields(string(raw)) {
			if child, err := strconv.Atoi(f); err == nil {
				children = append(children, child)
			}
		}
	}
	return children
}

// Group lists the processes of a process group that are still running code. It reads every process of the host.
func Group(group, limit int) []Process {
	return Find(limit, func(p Process) bool { return p.Group == group && !p.HasExited() })
}

// WChan returns the kernel function in which a process sleeps. root is normally /proc.
func WChan(root string, pid int) string {
	raw, err := os.ReadFile(root + "/" + strconv.Itoa(pid) + "/wchan")
	if s := string(raw); err == nil && s != "0" {
		return s
	}
	return ""
}

// maxStack bounds the functions that Stack returns. stackPatience is how long it waits for the kernel: reading the stack
// needs a lock, which a process that hangs in exec holds.
const (
	maxStack      = 16
	stackPatience = 200 * time.Millisecond
)

// Stack returns the functions on the kernel stack of a process, innermost first. root is normally /proc. The result is
// empty when the kernel does not tell, does not answer, or does not allow this user to read it.
func Stack(root string, pid int) []string {
	raw, err := patience.ReadFile(root+"/"+strconv.Itoa(pid)+"/stack", stackPatience)
	if err != nil {
		return nil
	}
	var out []string
	for line := range strings.Lines(string(raw)) {
		_, f, ok := strings.Cut(strings.TrimSpace(line), "] ") // [<0>] do_signal_stop+0x1b0/0x290
		f, _, _ = strings.Cut(f, "+")
		if ok && f != "" && len(out) < maxStack {
			out = append(out, f)
		}
	}
	return out
}

// Environ reads a variable from the environment that a process had when it was started. Unlike Read, it can block if the
// process is stuck in memory management.
func Environ(pid int, name string) (string, bool) {
	value, ok, _ := find(pid, name, time.Second, func() ([]byte, error) { return os.ReadFile(environ(pid)) })
	return value, ok
}

// EnvironWithin is like Environ, but waits at most for the given time. The error is patience.ErrStuck when the process does
// not answer in that time, or when an earlier read still hangs.
func EnvironWithin(pid int, name string, wait time.Duration) (string, bool, error) {
	until := time.Now().Add(wait)
	return find(pid, name, wait, func() ([]byte, error) { return patience.ReadFile(environ(pid), time.Until(until)) })
}

// find looks for a variable. While a process starts another program, its environment is empty or incomplete, so it is read again.
func find(pid int, name string, wait time.Duration, read func() ([]byte, error)) (string, bool, error) {
	until := time.Now().Add(wait)
	var previous []byte
	for {
		raw, err := read()
		if err != nil {
			return "", false, err
		}
		if value, ok := variable(raw, name); ok {
			return value, true, nil
		}
		p, err := Read(pid)
		sleeps := err != nil || p.Gone() || p.State == 'S' || p.State == 'I' // it is not about to start a program
		if sleeps || len(raw) > 0 && bytes.Equal(raw, previous) || time.Until(until) < 2*time.Millisecond {
			return "", false, nil
		}
		previous = raw
		time.Sleep(time.Millisecond)
	}
}

func environ(pid int) string { return "/proc/" + strconv.Itoa(pid) + "/environ" }

// variable finds a variable in an environment in the kernel's format. An exec can cut the last entry short, so one
// without its terminator is ignored.
func variable(raw []byte, name string) (string, bool) {
	for v := range bytes.SplitSeq(raw[:bytes.LastIndexByte(raw, 0)+1], []byte{0}) {
		if val, ok := bytes.CutPrefix(v, []byte(name+"=")); ok {
			return string(val), true
		}
	}
	return "", false
}

// Cmdline returns the program and the arguments of a process. It is empty when the process is gone. Like Environ, it can
// block.
func Cmdline(pid int) []string {
	raw, err := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/cmdline")
	if err != nil || len(raw) == 0 {
		return nil
	}
	return strings.Split(strings.TrimSuffix(string(raw), "\x00"), "\x00")
}

// BootID identifies the present boot of the kernel. It is "" when it cannot be read.
func BootID() string {
	raw, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	if err != nil {
		return ""
	}
	return strings.TrimSpace(string(raw))
}
