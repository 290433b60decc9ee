package remote_test

import (
	"slices"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/effect"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/inflight"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/remote"
	"github.com/holdfast-ha/holdfast/sched/graph"
)

// reportMonitor has n2 report a monitor of the connection. Without an interval it is a probe.
func (d *dc) reportMonitor(intervalMs int64, call int, rc lrm.RC) {
	key := lrm.OpKey("far", "monitor", intervalMs)
	op := lrm.Op{ID: key, Key: key, Task: "monitor", IntervalMs: intervalMs, CallID: call, Status: lrm.Done, RC: rc}
	d.EditStatus("n2").SetResource(d.StatusOf("n2").Resource("far").WithOp(op))
	d.step(remote.Recorded{Node: "n2", Resource: "far"})
	d.step(remote.Result{Node: "n2", OK: rc == lrm.RCOK, Event: api.OpEvent{Rsc: "far", Op: op, Recorded: true}})
}

func TestFailure_IsRecordedAgainWhenASuccessReplacesIt(t *testing.T) {
	for name, intervalMs := range map[string]int64{"a probe": 0, "a new monitor": 60000} {
		d := newConnected(far)
		d.reportMonitor(60000, 2, lrm.RCError)
		d.step(remote.Recorded{Node: "n2", Resource: "far"})
		if d.wait(time.Second); has[effect.Send](d) {
			t.Fatal("a failure that the history still has was recorded again")
		}
		d.reportMonitor(intervalMs, 3, lrm.RCOK)
		if d.wait(time.Second); !has[effect.Send](d) {
			t.Errorf("after %s the node counts as failed, but no plan would stop its connection", name)
		}
	}
}

func TestFailure_ThatThePlanIgnoresLeavesAnUnconfirmedNodeInDoubt(t *testing.T) {
	d := newConnected(far)
	d.step(remote.Rejoin{})
	d.reportMonitor(60000, 2, lrm.RCError)
	if d.step(remote.Planned{Graph: &graph.Graph{}}); d.DoubtOf("far") != remote.Unfenced {
		t.Errorf("the doubt is %v, so its resources would start elsewhere without a fence", d.DoubtOf("far"))
	}
	d.outputs = nil
	if d.record("n2", "stop"); !has[effect.Replan](d) {
		t.Error("no plan follows the stop of the connection, so nothing fences the node")
	}
}

func TestConnectionStart_IsCancelledOnceIfItsHostLosesTheNode(t *testing.T) {
	for result, wanted := range map[api.Reachability][]string{api.Reachable: nil, api.Silent: {"stop on n2"}} {
		d := newConnected(far)
		d.record("n2", "stop")
		d.Flights.Step(d.now, inflight.Launch{Action: inflight.Unplanned("n2",
			api.Order{Kind: api.OrderOp, Key: "1:1:0:uuid", Rsc: "far", Task: "start"})})
		d.step(remote.Recorded{Node: "n2", Resource: "far"})
		for range 3 {
			d.wait(time.Second)
			d.answer(api.Reachable, result, api.Reachable)
		}
		var launched []string
		for _, l := range effect.Of[inflight.Launch](d.outputs) {
			launched = append(launched, l.Action.Task+" on "+l.Action.Node)
		}
		if !slices.Equal(launched, wanted) {
			t.Errorf("the probe of n2 is %v: launched %v, want %v", result, launched, wanted)
		}
	}
}
