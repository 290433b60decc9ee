package script

import (
	"os"
	"os/exec"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/internal/proc"
)

// startByHand runs a shell command in the test's own session, and waits until it has reached its sleep.
func (l *lab) startByHand(line string) (pid, sleeper int) {
	l.t.Helper()
	time.Sleep(2 * proc.ClockTick) // start times have this resolution
	cmd := exec.Command("/bin/sh", "-c", line)
	cmd.Dir, cmd.Env = l.dir, []string{"PATH=" + os.Getenv("PATH")}
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if err := cmd.Start(); err != nil {
		l.t.Fatal(err)
	}
	pid = cmd.Process.Pid
	l.t.Cleanup(func() { syscall.Kill(-pid, syscall.SIGKILL); cmd.Wait() })
	return pid, l.awaitSleep(pid)
}

func (l *lab) awaitSleep(root int) (pid int) {
	l.t.Helper()
	l.eventually("the program sleeps", func() bool {
		for _, p := range proc.Tree(root, maxFamily) {
			if p.Comm == "sleep" && p.State == 'S' {
				pid = p.PID
			}
		}
		return pid != 0
	})
	return pid
}

// startAndKill has the agent start and monitor the program, and then kills it.
func (l *lab) startAndKill() {
	l.t.Helper()
	l.want(0, "", "start")
	l.awaitSleep(l.state().PID)
	l.want(0, "", "monitor")
	syscall.Kill(-l.state().PID, syscall.SIGKILL)
	l.eventually("the program has exited", func() bool { return len(l.state().family()) == 0 })
}

func TestProgram_RestartedByHandDoesNotRunTwice(t *testing.T) {
	for _, c := range []struct{ name, command, byHand, first string }{
		{"plain", "sleep 600", "exec /bin/sleep 600", "monitor"},
		{"shell syntax", "sleep '600' 2>&1", "exec sleep 600", "start"},
		{"script", "DIR/app", "exec ./app", "monitor"},
		{"wrapper", "DIR/app exec", "exec ./app exec", "monitor"},
		{"list", "sleep 600; true", "sleep 600; true", "monitor"},
		{"stop without a monitor", "DIR/app", "exec sh app", "stop"},
	} {
		t.Run(c.name, func(t *testing.T) {
			l := newLab(t, "command="+c.command, "stop_timeout=50ms")
			script := "#!/bin/sh\n$1 sh -c 'trap \"\" TERM; exec sleep 600'\nexit\n"
			if err := os.WriteFile(l.dir+"/app", []byte(script), 0o755); err != nil {
				t.Fatal(err)
			}
			l.startAndKill()
			pid, sleeper := l.startByHand(c.byHand)
			l.want(0, "", c.first)
			if s := l.state(); s != nil && s.PID != pid {
				t.Errorf("the program is process %d, want %d", s.PID, pid)
			}
			l.want(0, "", "stop")
			if alive(pid) || alive(sleeper) {
				t.Error("the copy survived the stop")
			}
		})
	}
}

func TestProgram_UnrelatedProcessIsNotAdopted(t *testing.T) {
	l := newLab(t, "command=sleep 600")
	others := map[string]int{}
	_, others["ran beside the program"] = l.startByHand("exec sleep 600")
	l.startAndKill()
	lines := []string{"exec sleep 601", "cd /; exec sleep 600", "exec env OCF_RESOURCE_INSTANCE=other sleep 600",
		"exec env " + markVariable + "=other sleep 600"}
	for _, wrapper := range []string{"unshare --pid --fork", "setpriv --reuid 65534"} {
		if exec.Command("sh", "-c", wrapper+" true").Run() == nil { // both need root
			lines = append(lines, "exec "+wrapper+" sleep 600")
		}
	}
	for _, line := range lines {
		_, others[line] = l.startByHand(line)
	}
	l.want(7, "", "monitor")
	l.want(0, "", "stop")
	for name, pid := range others {
		if !alive(pid) {
			t.Errorf("killed: %s", name)
		}
	}
}

func TestProgram_CopyOfAnotherResourceIsNotAdopted(t *testing.T) {
	l := newLab(t, "command=sleep 600")
	l.startAndKill()
	before := *l.state()
	l.startByHand("exec sleep 600")
	l.want(0, "", "monitor")
	if err := os.Rename(l.dir+"/script-app.json", l.dir+"/script-other.json"); err != nil {
		t.Fatal(err)
	}
	l.remember(before)
	l.want(7, "", "monitor")
}

func TestProgram_AmbiguousCopyIsNeitherStoppedNorKilled(t *testing.T) {
	for name, copies := range map[string]int{"never started here": 1, "restarted twice": 2} {
		t.Run(name, func(t *testing.T) {
			l := newLab(t, "command=sleep 600")
			if copies > 1 {
				l.startAndKill()
			}
			pids := make([]int, copies)
			for i := range pids {
				pids[i], _ = l.startByHand("exec sleep 600")
			}
			for _, pid := range pids {
				l.want(1, "running outside the cluster", "monitor", "interval=0")
				l.want(6, "running outside the cluster", "stop")
				if !alive(pid) {
					t.Fatal("the process was killed")
				}
				syscall.Kill(pid, syscall.SIGKILL)
				l.eventually("the copy has exited", func() bool { return !alive(pid) })
			}
			l.want(7, "", "monitor", "interval=0")
			l.want(0, "", "start")
			l.want(0, "", "stop")
		})
	}
}
