package worker

import (
	"slices"
	"testing"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/crmd/executor/opqueue"
)

// Something that a resource needs may appear on a node later: an interface, a mount, a disk.
func TestTryAgain_WhenSomethingHasCome(t *testing.T) {
	n := newNode(t)
	n.run("monitor", "vip", "10.0.0.1")
	n.refuses["start"] = lrm.RCError
	elsewhere := false
	again := func(now int64, want ...string) {
		t.Helper()
		if got := n.w.TryAgain(now, func(string) bool { return elsewhere }); !slices.Equal(got, want) {
			t.Errorf("at %d s %q are tried again, want %q", now, got, want)
		}
	}
	for i := range 2 {
		n.run("start", "vip", "10.0.0.1")
		n.run("stop", "vip", "10.0.0.1")
		sent(n.w)
		again(int64(5 + 100*i))
		n.w.Arrived()
		elsewhere = true // it works there, and must not be taken away from there
		again(int64(5 + 100*i))
		elsewhere = false
		again(int64(5+100*i), "d1")
		if got := sent(n.w); got != "delete:/0" || n.w.hist.Element("d1") != nil {
			t.Errorf("the DC hears %q and the history is %v; it has to probe", got, n.w.hist.Element("d1"))
		}
	}
	n.run("start", "vip", "10.0.0.1")
	n.w.Arrived()
	again(106)
	again(126, "d1") // the second try was at 105, the next waits twice as long as the one before
	delete(n.refuses, "start")
	n.run("start", "vip", "10.0.0.1")
	n.w.Arrived()
	again(9999)
	n.run("stop", "vip", "10.0.0.1")
	n.refuses["monitor"] = lrm.RCNotInstalled
	n.run("monitor", "vip", "10.0.0.1")
	n.w.Arrived()
	again(20000, "d1")
}

// A mount from a server that cannot be reached yet ends by its timeout. It may have had an effect, so it has to be stopped
// before the next attempt.
func TestTryAgain_AfterAStartWithoutAnAnswer(t *testing.T) {
	w := enlisted(t)
	start, stop := op(1, "start", 0), op(2, "stop", 0)
	give(t, w, start)
	w.Result(Result{Order: start, CallID: 1, Status: lrm.Timeout, RC: lrm.RCError})
	w.Arrived()
	nowhere := func(string) bool { return false }
	if got := w.TryAgain(1, nowhere); len(got) > 0 {
		t.Errorf("%q are tried again before they are stopped", got)
	}
	give(t, w, stop)
	w.Result(Result{Order: stop, CallID: 2})
	if got := w.TryAgain(2, nowhere); !slices.Equal(got, []string{"d1"}) {
		t.Errorf("after the stop %q are tried again", got)
	}
}

// An interface comes while crmd is restarted. The fail counts of before would keep the resource away until a cleanup.
func TestTryAgain_AfterARestart(t *testing.T) {
	n := newNode(t)
	again := func(when string, want ...string) {
		t.Helper()
		if got := n.w.TryAgain(1, func(string) bool { return false }); !slices.Equal(got, want) {
			t.Errorf("%s %q are tried again, want %q", when, got, want)
		}
	}
	n.run("monitor", "vip", "10.0.0.1")
	n.refuses["start"] = lrm.RCError
	n.run("start", "vip", "10.0.0.1")
	n.run("stop", "vip", "10.0.0.1")
	n.restart()
	again("before the probe")
	n.run("monitor", "vip", "10.0.0.1")
	again("after the probe", "d1")
	delete(n.refuses, "start")
	n.run("start", "vip", "10.0.0.1")
	n.run("stop", "vip", "10.0.0.1")
	n.restart()
	n.run("monitor", "vip", "10.0.0.1")
	again("after it has run")
}

func TestTryAgain_CountsWhatCameDuringTheAttempt(t *testing.T) {
	w := enlisted(t)
	start := op(1, "start", 0)
	start.Meta = map[string]string{"clone_max": "2"}
	give(t, w, start)
	w.Arrived()
	w.Result(Result{Order: start, CallID: 1, RC: lrm.RCError})
	if got := w.TryAgain(1, func(string) bool { return true }); !slices.Equal(got, []string{"d1"}) {
		t.Errorf("%q are tried again; the other instances of a clone do not matter", got)
	}
}

func TestTryAgain_RetryableStartsWithBackoff(t *testing.T) {
	const marked = "ocf-retryable\nocf-exit-reason:port in use\n"
	backoff := []int64{11, 32, 73, 154, 315, 616, 917}
	for name, c := range map[string]struct {
		first, later, onFail string
		arrival              int64
		status               lrm.Status
		state, starved       string // of the agent and of the host, at a timeout
		want                 []int64
	}{
		"marked":              {first: marked, later: marked, want: backoff},
		"execution error":     {status: lrm.Error, want: backoff},
		"timeout":             {status: lrm.Timeout, state: "S"},
		"marked timeout":      {first: marked, later: marked, status: lrm.Timeout, want: backoff},
		"hung disk":           {status: lrm.Timeout, state: "D", want: backoff},
		"overloaded host":     {status: lrm.Timeout, state: "R", starved: "load 9.0 per core", want: backoff},
		"unmarked":            {first: "ocf-exit-reason:ocf-retryable\n"},
		"another cause later": {first: marked, want: []int64{11}},
		"on-fail=standby":     {first: marked, later: marked, onFail: "standby"},
		"an arrival":          {first: marked, later: marked, arrival: 620, want: []int64{11, 32, 73, 154, 315, 616, 620, 921}},
	} {
		w := enlisted(t)
		var retries []int64
		fail := func(output string) {
			start := op(len(retries)+1, "start", 0)
			start.Meta = map[string]string{"on_fail": c.onFail}
			give(t, w, start)
			r := NewResult(opqueue.Result{First: true, Outcome: opqueue.Outcome{Status: c.status, RC: lrm.RCError,
				Output: output, Hang: []opqueue.HungProcess{{State: c.state}}}}, nil)
			r.Order, r.CallID, r.Hang = start, len(retries)+1, &api.Hang{Starved: c.starved}
			w.Result(r)
			if c.status != lrm.Done { // without an answer, only a stop shows that nothing runs
				stop := op(100+len(retries), "stop", 0)
				give(t, w, stop)
				w.Result(Result{Order: stop, CallID: len(retries) + 2})
			}
		}
		fail(c.first)
		for now := int64(1); now < 1000; now++ {
			if now == c.arrival {
				w.Arrived()
			}
			if len(w.TryAgain(now, func(string) bool { return false })) > 0 {
				retries = append(retries, now)
				fail(c.later)
			}
		}
		if !slices.Equal(retries, c.want) {
			t.Errorf("%s: retried at %v, want %v", name, retries, c.want)
		}
	}
}

// The software is installed on other nodes only. A probe does not need it, start and stop do.
func TestRefused_ForTheSameReasonIsStopped(t *testing.T) {
	for _, c := range []struct {
		ran         bool
		start, stop lrm.RC
		stopped     bool
	}{
		{false, lrm.RCNotInstalled, lrm.RCNotInstalled, true},
		{false, lrm.RCNotConfigured, lrm.RCNotConfigured, true},
		{false, lrm.RCNotInstalled, lrm.RCError, false},
		{false, lrm.RCError, lrm.RCError, false},
		{true, lrm.RCNotInstalled, lrm.RCNotInstalled, false},
	} {
		n := newNode(t)
		n.run("monitor", "vip", "10.0.0.1")
		if c.ran {
			n.run("start", "vip", "10.0.0.1")
		}
		n.refuses["start"], n.refuses["stop"] = c.start, c.stop
		n.run("start", "vip", "10.0.0.1")
		n.run("stop", "vip", "10.0.0.1")
		if got := !n.w.hist.Active("d1"); got != c.stopped {
			t.Errorf("%+v: stopped %v", c, got)
		}
	}
}
