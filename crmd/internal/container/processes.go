package container

import (
	"bytes"
	"cmp"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"

	"github.com/holdfast-ha/holdfast/internal/proc"
)

// initRecord names the record of a container's first process, in the directory of its replica.
const initRecord = "init"

// listProcesses returns those in the mount namespace of a replica's container.
func (p *Preparer) listProcesses(node string) []proc.Process {
	first, isKnown := p.findInit(node)
	namespace := readMountNamespace(first.PID)
	if !isKnown || namespace == "" || hasExited(first) {
		return nil
	}
	return proc.Find(math.MaxInt, func(x proc.Process) bool { return readMountNamespace(x.PID) == namespace })
}

// findInit returns the oldest process that has a replica's commands mounted. It records the answer, because podman can
// delete the mounts of a running container, and a container that borrows them can outlive it.
func (p *Preparer) findInit(node string) (first proc.Process, isKnown bool) {
	dir := filepath.Join(p.Dir, node)
	if record, ok := proc.ReadService(dir, initRecord); ok {
		return proc.Process{PID: record.PID, Start: record.Start}, true
	}
	commands, err := os.Stat(filepath.Join(dir, "sbin"))
	if err != nil {
		return first, false // it was not started here
	}
	host := readMountNamespace(os.Getpid())
	found := proc.Find(math.MaxInt, func(x proc.Process) bool {
		return readMountNamespace(x.PID) != host && hasCommands(x.PID, commands)
	})
	if len(found) == 0 {
		return first, false
	}
	first = slices.MinFunc(found, func(a, b proc.Process) int { return cmp.Compare(a.Start, b.Start) })
	if err := proc.WriteService(dir, initRecord, proc.Service{PID: first.PID, Start: first.Start}); err != nil {
		p.Log.Warn("cannot record the process of a container", "replica", node, "err", err)
	}
	return first, true
}

// hasCommands reads the mount table first, because the root file system of an unrelated container may hang.
func hasCommands(pid int, commands os.FileInfo) bool {
	mounts, _ := os.ReadFile(fmt.Sprintf("/proc/%d/mountinfo", pid)) // empty after its exit
	if !bytes.Contains(mounts, []byte(commandDir+" ")) {
		return false
	}
	mounted, err := os.Stat(fmt.Sprintf("/proc/%d/root%s", pid, commandDir))
	return err == nil && os.SameFile(commands, mounted)
}

func hasExited(x proc.Process) bool { return !proc.Alive(x.PID, x.Start) }

// readMountNamespace returns "" for a process that has exited.
func readMountNamespace(pid int) string {
	id, _ := os.Readlink(fmt.Sprintf("/proc/%d/ns/mnt", pid))
	return id
}
