package container

import (
	"context"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/crmd/executor/opqueue"
	"github.com/holdfast-ha/holdfast/internal/proc"
)

const (
	// markerVariable is in the environment of every replica. A container that only borrows its volumes lacks it.
	markerVariable = "PCMK_remote_port"
	environTimeout = 100 * time.Millisecond
	exitInterval   = 20 * time.Millisecond
)

// Verify asks the kernel whenever an agent says that a replica's container is down. The podman agent says so of any
// container in which it cannot run a command, and then skips the stop, although that stop is the replica's fence.
func (p *Preparer) Verify(ctx context.Context, op opqueue.Op, out opqueue.Outcome) opqueue.Outcome {
	switch node := findReplica(op); {
	case node == "" || out.Status != lrm.Done:
	case op.Task == "monitor" && out.RC == lrm.RCNotRunning && len(p.listProcesses(node)) > 0:
		p.Log.Warn("ignored a monitor that did not find a running container; check the container runtime",
			"resource", op.Rsc)
		out.RC, out.ExitReason = lrm.RCOK, ""
	case op.Task == "stop" && out.RC == lrm.RCOK:
		ctx, cancel := context.WithTimeout(ctx, max(time.Duration(op.TimeoutMs-out.ExecMs)*time.Millisecond, time.Second))
		defer cancel()
		if err := p.killProcesses(ctx, node); err != nil {
			out.RC, out.ExitReason = lrm.RCError, err.Error()
		}
	}
	return out
}

// killProcesses returns nil when no process of a replica is left.
func (p *Preparer) killProcesses(ctx context.Context, node string) error {
	for left := p.listProcesses(node); len(left) > 0; left = p.listProcesses(node) {
		p.Log.Warn("killing a container that its agent has left running", "replica", node, "processes", len(left))
		for len(left) > 0 {
			for _, x := range left {
				_ = syscall.Kill(x.PID, syscall.SIGKILL) // only its exit counts
			}
			select {
			case <-ctx.Done():
				return fmt.Errorf("cannot kill process %d in the container of %s", left[0].PID, node)
			case <-time.After(exitInterval):
			}
			left = slices.DeleteFunc(left, hasExited)
		}
	}
	return nil
}

func hasExited(x proc.Process) bool { return !proc.Alive(x.PID, x.Start) }

// listProcesses returns the processes in the mount namespaces to which Prepare has added a replica's commands.
func (p *Preparer) listProcesses(node string) (found []proc.Process) {
	source, err := os.Stat(filepath.Join(p.Dir, node, "sbin"))
	if err != nil {
		return nil // it has not been started here since the boot
	}
	isMarked := func(x proc.Process) bool {
		if _, isSet, err := proc.EnvironWithin(x.PID, markerVariable, environTimeout); err == nil && !isSet {
			return false
		}
		mounted, err := os.Stat(fmt.Sprintf("/proc/%d/root%s", x.PID, commandDir))
		return err == nil && os.SameFile(source, mounted)
	}
	host, namespaces := readMountNamespace(os.Getpid()), make(map[string][]proc.Process)
	for _, x := range proc.Find(math.MaxInt, func(proc.Process) bool { return true }) {
		if id := readMountNamespace(x.PID); id != "" && id != host {
			namespaces[id] = append(namespaces[id], x)
		}
	}
	for _, members := range namespaces {
		if slices.ContainsFunc(members, isMarked) {
			found = append(found, members...)
		}
	}
	return slices.DeleteFunc(found, hasExited)
}

// readMountNamespace returns "" for a process that has exited.
func readMountNamespace(pid int) string {
	id, _ := os.Readlink(fmt.Sprintf("/proc/%d/ns/mnt", pid))
	return id
}
