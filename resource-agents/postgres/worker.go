package postgres

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"syscall"
	"time"

	"github.com/holdfast-ha/holdfast/resource-agents/ocf"
)

// WorkerFlag makes this program do the work of one action. RunWorker reads the arguments after it.
const WorkerFlag = "--postgres-worker"

// worker is an action in progress.
type worker struct {
	pid  int // 0 if it runs in this process
	done <-chan error
}

type action = func(context.Context, *ocf.Call) error

// workerStarter starts an action, which ends with its context.
type workerStarter func(context.Context, *ocf.Call, action) worker

// Main runs one action, and returns the exit code. With p.Environ the work is done in a child process, so that this one
// can exit while a hung disk makes that unkillable.
func Main(ctx context.Context, p ocf.Process) int {
	if p.Environ == nil || len(p.Args) == 0 {
		return ocf.Main(ctx, Agent(), p)
	}
	a := guardActions(describeAgent(), func(ctx context.Context, c *ocf.Call, _ action) worker {
		return startProcess(ctx, c, p)
	})
	a.Validate = func(c *ocf.Call) error {
		if c.Action != "validate-all" && isGuarded(c) {
			return nil // validate reads the data directory, so the worker calls it
		}
		return validate(c)
	}
	return ocf.Main(ctx, a, p)
}

// RunWorker is the work of that child process.
func RunWorker(ctx context.Context, p ocf.Process) int { return ocf.Main(ctx, describeAgent(), p) }

func startGoroutine(ctx context.Context, c *ocf.Call, run action) worker {
	done := make(chan error, 1)
	go func() { done <- run(ctx, c) }()
	return worker{done: done}
}

// goCrashCode is the exit status of a Go program that lacks threads or memory.
const goCrashCode = 2

// startProcess falls back to this process if the host cannot run another one. The worker prints its own exit reason.
func startProcess(ctx context.Context, c *ocf.Call, p ocf.Process) worker {
	cmd := exec.CommandContext(ctx, "/proc/self/exe") // the same version, also during a package upgrade
	cmd.Args = []string{"holdfast-agents", WorkerFlag, c.Action}
	timeLeft := max(c.Timeout()-time.Since(began), time.Millisecond)
	cmd.Env = append(slices.Clone(p.Environ), fmt.Sprint("OCF_RESKEY_CRM_meta_timeout=", timeLeft.Milliseconds()))
	cmd.Stdout, cmd.Stderr = p.Stdout, p.Stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	pid, done := make(chan int, 1), make(chan error, 1)
	go func() {
		runtime.LockOSThread() // Pdeathsig is sent when the thread that has forked exits
		defer runtime.UnlockOSThread()
		code := goCrashCode
		if err := cmd.Start(); err == nil {
			pid <- cmd.Process.Pid
			_ = cmd.Wait()
			code = cmd.ProcessState.ExitCode()
		}
		close(pid)
		switch {
		case ctx.Err() != nil:
		case code == goCrashCode:
			code = RunWorker(ctx, p)
		case code < 0: // the cluster retries some actions that a signal has killed
			_ = syscall.Kill(os.Getpid(), syscall.SIGKILL)
		}
		done <- &ocf.Error{Code: ocf.Code(code)}
	}()
	return worker{pid: <-pid, done: done}
}
