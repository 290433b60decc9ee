package proc

import (
	"os"
	"os/exec"
	"syscall"
	"testing"
	"time"
)

const exitMainThread = "HOLDFAST_TEST_EXIT_MAIN_THREAD"

// init runs on the main thread.
func init() {
	if os.Getenv(exitMainThread) != "" {
		_, _, _ = syscall.RawSyscall(syscall.SYS_EXIT, 0, 0, 0)
	}
}

func TestGroup_ListsAZombieUntilItsLastThreadExits(t *testing.T) {
	cmd := exec.Command(os.Args[0])
	cmd.Env = []string{exitMainThread + "=1"}
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() { _ = cmd.Process.Kill(); _ = cmd.Wait() }()
	pid := cmd.Process.Pid
	await := func(what string, holds func() bool) {
		for deadline := time.Now().Add(time.Minute); !holds(); time.Sleep(time.Millisecond) {
			if time.Now().After(deadline) {
				t.Fatalf("timed out: %s", what)
			}
		}
	}
	await("the main thread exits", func() bool { p, err := Read(pid); return err == nil && p.Gone() })
	if group := Group(pid, 10); len(group) != 1 {
		t.Errorf("the group is %v while the runtime's other threads exist", group)
	}
	if err := cmd.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	await("the group is empty before the zombie is reaped", func() bool { return len(Group(pid, 10)) == 0 })
}
