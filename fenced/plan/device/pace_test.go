package device

import (
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/api"
)

// answers has the device's monitor answer n times after d each.
func answers(t *testing.T, e *Executor, n int, d time.Duration) {
	t.Helper()
	now := start
	for range n {
		c, called := find[Call](e.Step(now, Check{ID: "c", Check: api.FenceCheck{Device: "d1", Action: Monitor}}))
		if !called {
			t.Fatal("the monitor does not run")
		}
		now = now.Add(d)
		e.Step(now, Returned{Call: c.ID})
	}
}

func TestPace_IsKeptOverARestartForTheSameDevice(t *testing.T) {
	e := ready(t)
	e.agents["/fence_x"].caps.Notice = 5000
	if got, measured := e.Effect("d1"); got != 5*time.Second || measured {
		t.Errorf("before any answer: %v, %v", got, measured)
	}
	answers(t, e, leastAnswers, 100*time.Millisecond)
	if got, measured := e.Effect("d1"); got != switchTime || measured {
		t.Errorf("after fast answers: %v, %v", got, measured)
	}
	answers(t, e, 1, time.Second)
	want := 3*time.Second + effectMargin
	if got, measured := e.Effect("d1"); got != want || !measured {
		t.Errorf("after some answers: %v, %v, want %v", got, measured, want)
	}
	for _, c := range []struct {
		name   string
		params []string
		want   time.Duration
	}{{"the same device", nil, want}, {"another address", []string{"ip", "10.0.0.9"}, 5 * time.Second}} {
		next := ready(t, c.params...)
		next.agents["/fence_x"].caps.Notice = 5000
		next.Step(start, Recall{Paces: e.Paces()})
		if got := next.Reach()["n2"]; got != c.want {
			t.Errorf("%s after a restart: %v, want %v", c.name, got, c.want)
		}
	}
}

func TestPace_FollowsADeviceThatBecomesSlow(t *testing.T) {
	e := ready(t)
	e.agents["/fence_x"].caps.Notice = 5000
	answers(t, e, paceKept, 50*time.Millisecond)
	answers(t, e, 1, 4*time.Second)
	if got, _ := e.Effect("d1"); got < 12*time.Second {
		t.Errorf("one slow answer among many: %v", got)
	}
	answers(t, e, paceKept, 50*time.Millisecond)
	if got, _ := e.Effect("d1"); got != switchTime {
		t.Errorf("fast again for long: %v", got)
	}
}

func TestPace_ASlowRebootCountsAndAFastOneDoesNot(t *testing.T) {
	for took, want := range map[time.Duration]time.Duration{
		100 * time.Millisecond: switchTime, 8 * time.Second: 8*time.Second + effectMargin} {
		e := ready(t)
		e.agents["/fence_x"].caps.Notice = 5000
		answers(t, e, leastAnswers, 10*time.Millisecond)
		o := order(0)
		o.Order.HeadStart = false
		c, _ := find[Call](e.Step(start, o))
		e.Step(start.Add(took), Returned{Call: c.ID})
		if got, _ := e.Effect("d1"); c.Action != Reboot || got != want {
			t.Errorf("after a %s of %v: %v, want %v", c.Action, took, got, want)
		}
	}
}
