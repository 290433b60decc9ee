package container

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/crmd/executor/opqueue"
	"github.com/holdfast-ha/holdfast/internal/proc"
)

const (
	exitPollInterval = 20 * time.Millisecond
	// daemonGrace is how long holdfast-remote may outlast the beginning of its container's stop.
	daemonGrace = 3 * time.Second
)

// Supervise asks the kernel whenever an agent says that a replica's container is down. The podman agent says so of any
// container in which it cannot run a command, and then skips the stop, although that stop is the replica's fence.
func (p *Preparer) Supervise(ctx context.Context, op opqueue.Op, run func() opqueue.Outcome) opqueue.Outcome {
	node := findReplica(op)
	if node == "" {
		return run()
	}
	switch op.Task {
	case "start":
		_ = proc.WriteService(filepath.Join(p.Dir, node), initRecord, proc.Service{}) // a stop has usually done that
	case "monitor":
		return p.superviseMonitor(node, run)
	case "stop":
		return p.superviseStop(ctx, node, time.Duration(op.TimeoutMs)*time.Millisecond, run)
	}
	return run()
}

func (p *Preparer) superviseMonitor(node string, run func() opqueue.Outcome) opqueue.Outcome {
	first, isKnown := p.findInit(node)
	out := run()
	if out.Status == lrm.Done && out.RC == lrm.RCNotRunning && isKnown && !hasExited(first) {
		p.Log.Warn("ignored a monitor that did not find a running container; check the container runtime",
			"replica", node, "pid", first.PID)
		out.RC, out.ExitReason = lrm.RCOK, ""
	}
	return out
}

func (p *Preparer) superviseStop(ctx context.Context, node string, timeout time.Duration,
	run func() opqueue.Outcome) opqueue.Outcome {
	before := p.listProcesses(node)
	defer time.AfterFunc(daemonGrace, func() { killDaemons(before) }).Stop()
	out := run()
	if out.Status != lrm.Done || out.RC != lrm.RCOK {
		return out
	}
	if left := slices.DeleteFunc(slices.Concat(before, p.listProcesses(node)), hasExited); len(left) > 0 {
		p.Log.Warn("killing a container that its agent has left running", "replica", node)
		ctx, cancel := context.WithTimeout(ctx, max(timeout-time.Duration(out.ExecMs)*time.Millisecond, time.Second))
		defer cancel()
		if err := killProcesses(ctx, left); err != nil {
			out.RC, out.ExitReason = lrm.RCError, err.Error()
			return out
		}
	}
	_ = os.RemoveAll(filepath.Join(p.Dir, node)) // otherwise the next start reuses it
	return out
}

// killDaemons keeps a hung or disconnected holdfast-remote from delaying its fence until the agent's timeout. It has no
// work left: the cluster has stopped its resources, or has given up on that.
func killDaemons(among []proc.Process) {
	for _, x := range among {
		program, _ := os.Readlink(fmt.Sprintf("/proc/%d/exe", x.PID)) // an upgrade appends "(deleted)"
		if strings.HasPrefix(program, daemonPath) && !hasExited(x) {
			_ = syscall.Kill(x.PID, syscall.SIGKILL) // otherwise the runtime kills it later
		}
	}
}

// killProcesses returns nil when all have exited.
func killProcesses(ctx context.Context, left []proc.Process) error {
	for _, x := range left {
		_ = syscall.Kill(x.PID, syscall.SIGKILL) // only its exit counts
	}
	for ; len(left) > 0; left = slices.DeleteFunc(left, hasExited) {
		select {
		case <-ctx.Done():
			return fmt.Errorf("cannot kill %s[%d] in the container", left[0].Comm, left[0].PID)
		case <-time.After(exitPollInterval):
		}
	}
	return nil
}
