package systemd

import (
	"math"
	"os/exec"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/cib/lrm"
)

func TestMonitor_SilenceOfSystemdIsNoFailureOfTheUnit(t *testing.T) {
	service := exec.CommandContext(t.Context(), "sleep", "600")
	if err := service.Start(); err != nil {
		t.Fatal(err)
	}
	f, c := startFake(t, map[string]*fakeUnit{"app.service": {active: "active", mainPID: uint32(service.Process.Pid)},
		"data.mount": {active: "active"}, "stopped.service": {active: "active"}})
	for _, unit := range []string{"app", "data.mount", "stopped"} {
		wantAnswer(t, unit, c.Monitor(within(t, time.Minute), unit), answerOK)
	}
	wantAnswer(t, "stop", c.Stop(within(t, time.Minute), "stopped"), answerOK)

	f.drops.Store(math.MaxInt32)
	wantRC := func(unit string, want lrm.RC) {
		t.Helper()
		if a := c.Monitor(within(t, 50*time.Millisecond), unit); a.RC != want {
			t.Errorf("%s: got %+v, want %s", unit, a, want)
		}
	}
	wantRC("app", lrm.RCDegraded)
	wantRC("data.mount", lrm.RCDegraded)
	wantRC("stopped", lrm.RCError)
	wantRC("unseen", lrm.RCError)
	service.Process.Kill()
	service.Wait()
	wantRC("app", lrm.RCError)
}
