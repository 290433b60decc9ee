package executor

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/cib/lrm"
)

func TestEvents_ProcessExitRunsTheMonitorBeforeItsInterval(t *testing.T) {
	l := newLab(t, nil)
	l.installAgents()
	pid, log := filepath.Join(l.dir, "pid"), filepath.Join(l.dir, "log")
	for rsc, params := range map[string]map[string]string{
		"command": {"command": "echo $$ >" + pid + "; exec sleep 600", "log": log, "probe": "test -s " + pid},
		"pidfile": {"start": "sleep 600 & echo $! >" + pid, "pidfile": pid, "log": log,
			"stop": "rm -f " + pid, "status": "grep -qs . /proc/$(cat " + pid + " || echo 0)/cmdline || exit 7"},
	} {
		op := Op{Rsc: rsc, Class: "ocf", Provider: "holdfast", Type: "script", TimeoutMs: 60000, Params: params}
		monitor := op
		monitor.Task, monitor.IntervalMs = "monitor", time.Hour.Milliseconds()
		for range 2 { // the second process has to be watched too
			l.steps(op, "start", 0)
			id := l.submit(monitor)
			l.result(func(r Result) bool { return r.CallID == id && r.First && r.RC == lrm.RCOK })
			if out, err := exec.Command("sh", "-c", "kill -KILL $(cat "+pid+")").CombinedOutput(); err != nil {
				t.Fatalf("%s: %s", rsc, out)
			}
			if r := l.result(func(r Result) bool { return r.CallID == id && r.Changed }); r.RC != lrm.RCNotRunning {
				t.Errorf("%s: monitor after the exit: %v rc %d", rsc, r.Status, r.RC)
			}
			l.steps(op, "stop", 0)
			os.Remove(pid) // the next start must not find the old PID
		}
	}
}
