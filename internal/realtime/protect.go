// Package realtime makes sure that a process runs in time. It sets its priority, keeps its memory from being paged out, and
// provides a log that never makes it wait.
package realtime

import (
	"errors"
	"fmt"
	"os"
	"runtime"
	"runtime/debug"
	"strconv"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/internal/prealloc"
)

// Protection says which protections are active.
type Protection struct {
	Realtime     bool // SCHED_RR or SCHED_FIFO for every thread
	Locked       bool // memory is not paged out
	OOMProtected bool
}

const (
	// priority is the realtime priority if systemd has not set one. Any realtime priority comes before all normal
	// processes. A low one leaves room for processes that an administrator considers more important.
	priority = 10
	// mostUrgent is the nice value of a process that may not have realtime priority.
	mostUrgent = -20
	// marker is an environment variable which says that the process has already replaced itself. If realtime priority was
	// refused, it contains the reason.
	marker = "HOLDFAST_REALTIME"
	// memoryLimit makes the garbage collector work harder when the daemon approaches the memory use that is documented for
	// it.
	memoryLimit = 32 << 20
	// maxThreads bounds the threads that run Go code at the same time. One thread is enough for heartbeats and requests.
	// More threads wake each other for every packet, which made an idle node use a seventh more CPU time.
	maxThreads = 1
)

// Scheduling is the scheduling that an administrator has configured.
type Scheduling struct {
	Realtime bool
	Nice     int // used without realtime priority
}

// Protect protects this process. If the process does not have the wanted scheduling yet, Protect sets it for one thread and
// then replaces the process with the same program, so that every thread has it. In that case Protect does not return.
// problems lists what was not permitted; the daemon works without it.
func Protect(want Scheduling) (p Protection, problems []error) {
	runtime.GOMAXPROCS(min(runtime.GOMAXPROCS(0), maxThreads))
	debug.SetMemoryLimit(memoryLimit)
	if err := protectFromOOM(); err != nil {
		problems = append(problems, fmt.Errorf(
			"cannot protect from the OOM killer: %w; raise OOMScoreAdjust in the unit or CAP_SYS_RESOURCE", err))
	} else {
		p.OOMProtected = true
	}
	if problem := schedule(want, &p); problem != nil {
		problems = append(problems, problem)
	}
	prealloc.Reserve()
	if err := unix.Mlockall(unix.MCL_CURRENT | unix.MCL_FUTURE | unix.MCL_ONFAULT); err != nil {
		problems = append(problems, fmt.Errorf("cannot lock memory: %w; set LimitMEMLOCK=infinity in the unit", err))
	} else {
		p.Locked = true
	}
	return p, problems
}

const (
	oomScore     = "/proc/self/oom_score_adj"
	oomProtected = -1000
)

func protectFromOOM() error {
	raw, err := os.ReadFile(oomScore)
	if err == nil {
		if n, err := strconv.Atoi(string(raw[:max(len(raw)-1, 0)])); err == nil && n == oomProtected {
			return nil
		}
	}
	return os.WriteFile(oomScore, []byte(strconv.Itoa(oomProtected)), 0)
}

// schedule sets the scheduling class of the process.
func schedule(want Scheduling, p *Protection) error {
	if !want.Realtime {
		if err := become(unix.SCHED_NORMAL, want.Nice, "1"); err != nil {
			return fmt.Errorf("nice value %d: %w", want.Nice, err)
		}
		return nil
	}
	err := become(unix.SCHED_RR, 0, "1")
	if err == nil {
		p.Realtime = true
		return nil
	}
	// This is the second-best choice, and may be refused too. The first refusal is the one that is reported.
	_ = become(unix.SCHED_NORMAL, mostUrgent, err.Error())
	return fmt.Errorf("cannot get realtime priority: %w; allow it with LimitRTPRIO=99 in the unit", err)
}

// become sets a policy. It returns nil only when every thread of the process already has it. why is passed to the new
// process image in the marker.
func become(policy uint32, nice int, why string) error {
	now, err := unix.SchedGetAttr(0, 0)
	if err != nil {
		return err
	}
	if policy == unix.SCHED_NORMAL && now.Policy == policy && int(now.Nice) == nice ||
		policy == unix.SCHED_RR && (now.Policy == policy || now.Policy == unix.SCHED_FIFO) {
		return nil
	}
	switch before := os.Getenv(marker); before {
	case "":
	case "1":
		return errors.New("it was revoked")
	default:
		return errors.New(before)
	}
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	err = setPolicy(policy, nice)
	if errors.Is(err, unix.EPERM) && policy == unix.SCHED_RR && leaveCgroup() == nil {
		err = setPolicy(policy, nice)
	}
	if err != nil {
		return err
	}
	exe, err := os.Executable()
	if err != nil {
		return err
	}
	return syscall.Exec(exe, os.Args, append(os.Environ(), marker+"="+why))
}

// leaveCgroup moves the process to the root of the cgroup v1 cpu hierarchy. On kernels with CONFIG_RT_GROUP_SCHED, a group
// below the root has no realtime budget unless somebody has set one.
func leaveCgroup() error {
	return os.WriteFile("/sys/fs/cgroup/cpu/tasks", []byte("0"), 0)
}

// setPolicy sets the policy of the calling thread.
func setPolicy(policy uint32, nice int) error {
	attr := unix.SchedAttr{Size: unix.SizeofSchedAttr, Policy: policy, Nice: int32(nice)}
	if policy == unix.SCHED_RR {
		attr.Priority = priority
	}
	return unix.SchedSetAttr(0, &attr, 0)
}
