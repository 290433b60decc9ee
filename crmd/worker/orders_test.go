package worker

import (
	"slices"
	"testing"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/lrm"
)

// Nobody else may be left who knows that a resource was sent here.
func TestEnlist_NamesWhatIsExpectedUntilItIsTakenOver(t *testing.T) {
	w := enlisted(t)
	expected := func() string {
		a, err := w.Enlist(api.Enlist{DC: w.DC(), Generation: gen})
		if err != nil {
			t.Fatal(err)
		}
		return a.Sent["d1"]
	}
	give(t, w, api.Order{Kind: api.OrderExpect, Key: "1:1:0:u", Rsc: "d1"})
	if got := expected(); got != w.node {
		t.Errorf("it may have been sent to %q", got)
	}
	give(t, w, api.Order{Kind: api.OrderOp, Key: "2:1:0:u", Rsc: "d1", Task: "migrate_from"})
	if got := expected(); got != "" {
		t.Errorf("it is still looked for on %q", got)
	}
}

func TestDelete_EndsAnExpectationOnlyForItsProbe(t *testing.T) {
	w := enlisted(t)
	give(t, w, api.Order{Kind: api.OrderExpect, Key: "1:1:0:u", Rsc: "d1"})
	if give(t, w, api.Order{Kind: api.OrderDelete, Rsc: "d1"}); w.sent()["d1"] != w.node {
		t.Error("a refresh has ended the expectation")
	}
	give(t, w, api.Order{Kind: api.OrderDelete, Rsc: "d1", Meta: map[string]string{"migrate_target": w.node}})
	if len(w.sent()) > 0 {
		t.Error("every new DC would probe the resource again")
	}
}

func TestWithdraw_KeepsALateOrderFromBeingCarriedOut(t *testing.T) {
	w := enlisted(t)
	start := api.Order{Kind: api.OrderOp, Key: "1:1:0:u", Rsc: "d1", Task: "start"}
	withdrawal := api.Order{Kind: api.OrderWithdraw, Key: start.Key, Rsc: "d1", Task: "start"}
	out, err := w.Orders(api.Orders{DC: w.DC(), Generation: gen, Orders: []api.Order{withdrawal, start}})
	if up := w.Unsent().Updates; err != nil || len(out) > 0 || len(up) != 1 || !up[0].Event.Cancelled || up[0].Event.Key != start.Key {
		t.Errorf("it does %+v and reports %+v: %v", out, up, err)
	}
}

// The result has gone to another DC. The one that asks again would wait until its timeout.
func TestOrders_AnOperationThatHasEndedIsNotWaitedFor(t *testing.T) {
	w := enlisted(t)
	stop := api.Order{Kind: api.OrderOp, Key: "1:1:0:u", Rsc: "d1", Task: "stop"}
	give(t, w, stop)
	w.Result(Result{Order: stop, Status: lrm.Done})
	w.Sent(w.seq)
	out, err := w.Orders(api.Orders{DC: w.DC(), Generation: gen, Orders: []api.Order{stop}})
	if up := w.Unsent().Updates; err != nil || len(out) > 0 || len(up) != 1 || !up[0].Event.Cancelled {
		t.Errorf("it does %+v and reports %+v: %v", out, up, err)
	}
}

func TestExpect_OutlastsARestartUntilItEnds(t *testing.T) {
	for _, end := range []api.Order{
		{Kind: api.OrderOp, Key: "2:1:0:u", Rsc: "d1", Task: "migrate_from"},
		{Kind: api.OrderOp, Key: "2:1:0:u", Rsc: "d1", Task: "start"},
		{Kind: api.OrderOp, Key: "2:1:0:u", Rsc: "d1", Task: "stop"},
		{Kind: api.OrderDelete, Rsc: "d1", Meta: map[string]string{"migrate_target": enlisted(t).node}},
	} {
		out := give(t, enlisted(t), api.Order{Kind: api.OrderExpect, Key: "1:1:0:u", Rsc: "d1", Class: "ocf",
			Provider: "heartbeat", Type: "VirtualDomain"})
		if len(out) != 1 {
			t.Fatalf("the expectation is not stored: %+v", out)
		}
		restarted := enlisted(t)
		restarted.RecallArrivals([]Started{out[0].(RememberArrival).Started})
		if restarted.sent()["d1"] != restarted.node {
			t.Fatal("a new DC would not learn of the migration")
		}
		if !slices.Contains(give(t, restarted, end), Output(ForgetArrival{"d1"})) || len(restarted.sent()) > 0 {
			t.Errorf("the expectation outlasts %+v", end)
		}
	}
}
