package worker

import (
	"testing"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/lrm"
)

func TestStop_DisownedByOurOwnAgentIsNoReasonToFence(t *testing.T) {
	for provider, want := range map[string]bool{"holdfast": true, "heartbeat": false} {
		n := newNode(t)
		from := func(o *api.Order) { o.Provider = provider }
		n.run("start", "script", "wrong", from)
		n.refuses["stop"] = lrm.RCNotConfigured
		n.run("stop", "script", "wrong", from)
		op := lrm.ParseOp(n.w.hist.Element("d1").Find("lrm_rsc_op", "d1_last_0"))
		if got := op.Origin == lrm.OriginNeverRan; got != want {
			t.Errorf("provider %s: blocked instead of fenced = %v, want %v", provider, got, want)
		}
		if want {
			if got := n.run("monitor", "script", "corrected", from); got != "monitor script corrected" {
				t.Errorf("the probe after the correction ran %q", got)
			}
		}
	}
}

func TestStop_TimeoutAfterAFailedStartIsAReasonToFence(t *testing.T) {
	for rc, want := range map[lrm.RC]bool{lrm.RCError: true, lrm.RCNotConfigured: false} {
		n, start, stop := newNode(t), op(1, "start", 0), op(2, "stop", 0)
		give(t, n.w, start)
		n.act(n.w.Result(Result{Order: start, CallID: 1, RC: rc}))
		give(t, n.w, stop)
		n.act(n.w.Result(Result{Order: stop, CallID: 2, Status: lrm.Timeout, RC: lrm.RCError}))
		last := lrm.ParseOp(n.w.hist.Element("d1").Find("lrm_rsc_op", "d1_last_0"))
		if got := last.Origin != lrm.OriginNeverRan; got != want {
			t.Errorf("after a start with %s: fenced instead of blocked = %t", rc, got)
		}
	}
}

func TestTryAgain_RepeatsAFailedStop(t *testing.T) {
	for stopRC, want := range map[lrm.RC]bool{lrm.RCError: true, lrm.RCOK: false} {
		n := newNode(t)
		n.refuses["start"], n.refuses["stop"] = lrm.RCError, stopRC
		n.run("start", "IPaddr2", "10.0.0.1")
		n.run("stop", "IPaddr2", "10.0.0.1")
		n.w.Arrived()
		if retried := n.w.TryAgain(1, func(string) bool { return false }); len(retried) != 1 {
			t.Fatalf("retried %v", retried)
		}
		n.run("monitor", "IPaddr2", "10.0.0.1")
		last := lrm.ParseOp(n.w.hist.Element("d1").Find("lrm_rsc_op", "d1_last_0"))
		if got := last.Origin == lrm.OriginInconclusive; got != want {
			t.Errorf("after a stop with %s: the probe is inconclusive = %t", stopRC, got)
		}
	}
}

func TestRestart_RepeatsAFailedStopAfterAFailedStart(t *testing.T) {
	n := newNode(t)
	n.refuses["start"], n.refuses["stop"] = lrm.RCError, lrm.RCError
	n.run("start", "IPaddr2", "10.0.0.1")
	n.run("stop", "IPaddr2", "10.0.0.1")
	n.restart()
	n.run("monitor", "IPaddr2", "10.0.0.1")
	last := lrm.ParseOp(n.w.hist.Element("d1").Find("lrm_rsc_op", "d1_last_0"))
	if last.Origin != lrm.OriginInconclusive {
		t.Errorf("the probe counts: %+v", last)
	}
}

func TestProbe_IsInconclusiveBetweenAFailedStartAndItsStop(t *testing.T) {
	for event, loseHistory := range map[string]func(*node){
		"restart": (*node).restart,
		"cleanup": func(n *node) { n.act(n.w.order(api.Order{Kind: api.OrderDelete, Rsc: "d1"})) },
	} {
		for rc, want := range map[lrm.RC]bool{lrm.RCError: true, lrm.RCNotConfigured: false} {
			n := newNode(t)
			n.refuses["start"] = rc
			n.run("start", "IPaddr2", "10.0.0.1")
			loseHistory(n)
			n.run("monitor", "IPaddr2", "10.0.0.1")
			last := lrm.ParseOp(n.w.hist.Element("d1").Find("lrm_rsc_op", "d1_last_0"))
			if got := last.Origin == lrm.OriginInconclusive; got != want {
				t.Errorf("after a start with %s and a %s: inconclusive = %t", rc, event, got)
			}
		}
	}
}

func TestStop_TimeoutWithoutAStartIsNoReasonToFence(t *testing.T) {
	n, stop := newNode(t), op(9, "stop", 0)
	n.refuses["monitor"] = lrm.RCError
	n.run("monitor", "IPaddr2", "10.0.0.1")
	give(t, n.w, stop)
	n.act(n.w.Result(Result{Order: stop, CallID: 9, Status: lrm.Timeout, RC: lrm.RCError}))
	if last := lrm.ParseOp(n.w.hist.Element("d1").Find("lrm_rsc_op", "d1_last_0")); last.Origin != lrm.OriginNeverRan {
		t.Errorf("the stop is recorded as %+v", last)
	}
}

func TestCleanup_LeavesNoFailureAfterARepairOrACorrection(t *testing.T) {
	for _, address := range []string{"10.0.0.1", "corrected"} {
		n := newNode(t)
		n.refuses["start"], n.refuses["stop"] = lrm.RCError, lrm.RCError
		n.run("start", "IPaddr2", "10.0.0.1")
		n.run("stop", "IPaddr2", "10.0.0.1")
		n.refresh()
		n.run("monitor", "IPaddr2", address)
		clear(n.refuses)
		n.run("stop", "IPaddr2", address)
		failure := lrm.ParseOp(n.w.hist.Element("d1").Find("lrm_rsc_op", "d1_last_failure_0"))
		if failure.RC == lrm.RCError || n.kept["d1"].Unfinished != "" {
			t.Errorf("%s: the failure is %+v, and the record %+v", address, failure, n.kept["d1"])
		}
	}
}

// The probe was trusted, so a process that the failed start had left behind ran beside the new instance.
func TestCorrection_RepeatsTheFailedStopWithTheNewParameters(t *testing.T) {
	n := newNode(t)
	n.refuses["start"], n.refuses["stop"] = lrm.RCError, lrm.RCError
	n.run("start", "IPaddr2", "wrong")
	n.run("stop", "IPaddr2", "wrong")
	lastOrigin := func() string { return lrm.ParseOp(n.w.hist.Element("d1").Find("lrm_rsc_op", "d1_last_0")).Origin }
	isProbeTrusted := func(address string) bool {
		n.refresh()
		n.run("monitor", "IPaddr2", address)
		return lastOrigin() != lrm.OriginInconclusive
	}
	for _, address := range []string{"still wrong", "corrected"} {
		if isProbeTrusted(address) {
			t.Fatalf("%s: the resource counts as stopped", address)
		}
		if got := n.run("stop", "IPaddr2", address); got != "stop IPaddr2 "+address {
			t.Errorf("ran %q", got)
		}
		if lastOrigin() != lrm.OriginNeverRan {
			t.Errorf("%s: the failed stop gets the node fenced", address)
		}
	}
	if !isProbeTrusted("corrected") {
		t.Error("a cleanup does not end the block")
	}
}
