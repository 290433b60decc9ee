package failover

import (
	"strings"
	"testing"
)

// A script retries a command whose change is in the configuration already. It must not go on while the service runs.
func TestWait_ARetryWaitsForTheFirstAttempt(t *testing.T) {
	w := start(t, 2, 1)
	w.Must(w.Fault("j1", "stop", "", "delay 5000"))
	for _, command := range []string{"hcs node standby", "hcs resource disable j1"} {
		w.Idle()
		out := w.runShell(w.WaitRunning("j1"), command+"; "+command+" --wait=60s; cat /run/lab-state/j1 || true")
		if strings.Contains(out, "started") {
			t.Fatalf("%s --wait has returned while j1 runs:\n%s", command, out)
		}
	}
}

func TestWait_ARetryFailsLikeTheFirstAttempt(t *testing.T) {
	w := start(t, 2, 1)
	n1 := w.Node("n1")
	w.runShell(n1, "hcs resource unmanage j1")
	for attempt := range 2 {
		out := w.runShell(n1, "hcs resource disable j1 --wait=60s 2>&1 || echo exit $?")
		if !strings.Contains(out, "j1 still runs on") || !strings.Contains(out, "exit 1") {
			t.Errorf("attempt %d:\n%s", attempt+1, out)
		}
	}
}
