package remote_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/crmd/attrs"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/attribute"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/effect"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/fixture"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/inflight"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/join"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/livestatus"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/ophistory"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/remote"
	"github.com/holdfast-ha/holdfast/crmd/incident"
	"github.com/holdfast-ha/holdfast/sched/graph"
)

// dc is the DC n1 with the remote node "far". It routes the outputs that the machine reads back.
type dc struct {
	*fixture.Cluster
	*remote.Machine
	now     time.Time
	outputs []effect.Output
	round   int
}

const token = time.Second

var far = remote.Config{Name: "far", Address: "far:3121"}

func newDC() *dc {
	c := fixture.NewLed()
	c.View.Token = token.Milliseconds()
	flights := inflight.New(c.State, c.Members)
	return &dc{Cluster: c, now: fixture.Now, Machine: remote.New(remote.Parts{Cluster: c.State, Role: c.Role,
		Members: c.Members, Flights: flights, Histories: ophistory.New(c.State, c.Members, flights),
		Attributes: attrs.New("n1")}, fixture.Grace)}
}

// newConnected returns a DC that a node has joined through n2.
func newConnected(c remote.Config) *dc {
	d := newDC()
	d.step(remote.Configured{Nodes: []remote.Config{c}})
	d.record("n2", "start")
	d.join()
	return d
}

func (d *dc) step(in remote.Input) {
	for _, o := range d.Machine.Step(d.now, in) {
		switch d.outputs = append(d.outputs, o); o := o.(type) {
		case join.Input:
			d.Cluster.Members.Step(d.now, o)
		case effect.SetAttribute:
			_, _ = d.Attributes.Update(d.now, o.Update, nil) // the tests read the result
		case attribute.End:
			d.Attributes.End(d.now, d.Attributes.Of(o.Node))
		case inflight.Launch:
			d.Flights.Step(d.now, o)
		case remote.Probe:
			d.round = o.Round
		}
	}
}

func (d *dc) record(host, task string) {
	r := livestatus.NewResource(cibxml.New("lrm_resource", "id", "far", "class", "ocf", "provider", "pacemaker",
		"type", "remote"))
	d.EditStatus(host).SetResource(r.WithOp(lrm.Op{ID: "far_last_0", Key: lrm.OpKey("far", task, 0), Task: task,
		CallID: 1, Status: lrm.Done}))
	d.step(remote.Recorded{Node: host, Resource: "far"})
}

func (d *dc) join() {
	d.Cluster.Members.Step(d.now, join.Joined{Node: "far", Answer: &api.Enlisted{Session: "s"}})
	d.step(remote.Joined{Node: "far"})
}

func (d *dc) wait(pause time.Duration) {
	d.now = d.now.Add(pause)
	d.step(remote.Wake{})
}

// answer gives the results of n1, n2 and n3 for the last round of probes.
func (d *dc) answer(results ...api.Reachability) {
	round := d.round
	for i, r := range results {
		d.step(remote.Probed{Node: "far", Via: d.View.Members[i].Name, Round: round,
			Result: api.RemoteProbeResult{Reachability: r}})
	}
}

// staySilent has the host report silence until it has lasted so long, while the probes give these results.
func (d *dc) staySilent(last time.Duration, results ...api.Reachability) {
	for silence := token / 2; silence <= last; silence += token / 10 {
		d.step(remote.Silence{Host: "n2", RemoteSilence: api.RemoteSilence{Node: "far", For: silence.Milliseconds()}})
		d.answer(results...)
		d.wait(token / 10)
	}
}

func has[T effect.Output](d *dc) bool {
	return slices.ContainsFunc(d.outputs, func(o effect.Output) bool { _, ok := o.(T); return ok })
}

func TestSilence_IsAFailureOnlyIfNobodyReachesTheNode(t *testing.T) {
	silent, refused := []api.Reachability{api.Silent, api.Silent, api.Silent},
		[]api.Reachability{api.Refused, api.Refused, api.Refused}
	for name, c := range map[string]struct {
		last        time.Duration
		results     []api.Reachability
		fails       bool
		unreachable []string
	}{
		"less than a token": {token * 9 / 10, silent, false, nil},
		"a token":           {token, silent, true, nil},
		"a broken path": {2 * token, []api.Reachability{api.Reachable, api.Silent, api.Reachable}, false,
			[]string{"n2"}},
		"a daemon that restarts":  {fixture.Grace - token, refused, false, nil},
		"a daemon that stays off": {fixture.Grace, refused, true, nil},
	} {
		d := newConnected(far)
		d.staySilent(c.last, c.results...)
		if why := d.ExplainFailure("far"); (why != "") != c.fails || has[effect.Send](d) != c.fails {
			t.Errorf("%s: the verdict is %q", name, why)
		}
		if got := d.StatusOf("far").UnreachableFrom(); !slices.Equal(got, c.unreachable) {
			t.Errorf("%s: it is unreachable from %v", name, got)
		}
	}
}

func TestSilence_HasAGracePeriodUnlessADeviceReadsOff(t *testing.T) {
	const grace = 7 * time.Second
	newSilent := func(last time.Duration) *dc {
		d := newConnected(far)
		d.View.Grace = grace.Milliseconds()
		d.staySilent(last, api.Silent, api.Silent, api.Silent)
		return d
	}
	if why := newSilent(token + grace).ExplainFailure("far"); why == "" {
		t.Error("it has not failed after its grace period")
	}
	d := newSilent(grace)
	d.outputs = nil
	if d.wait(token); d.ExplainFailure("far") != "" || !has[effect.Incident](d) {
		t.Errorf("its return led to %v, and the verdict %q", d.outputs, d.ExplainFailure("far"))
	}
	d = newSilent(token)
	d.step(remote.Probed{Node: "far", Via: "n1", Round: d.round,
		Result: api.RemoteProbeResult{Reachability: api.Silent, Down: "fence device bmc reads off"}})
	if why := d.ExplainFailure("far"); !strings.HasSuffix(why, "bmc reads off") {
		t.Errorf("with evidence, the verdict is %q", why)
	}
}

func TestGuest_HasNoProblemOnceItAnswersAgain(t *testing.T) {
	d := newConnected(remote.Config{Name: "far", Container: "vm"})
	if d.staySilent(2*token, api.Stalled, api.Stalled, api.Stalled); len(d.Problems()) != 1 {
		t.Fatalf("the problems are %v", d.Problems())
	}
	if d.wait(2 * token); len(d.Problems()) != 0 || !d.Deadline().IsZero() {
		t.Errorf("the problems are %v, and the deadline is %v", d.Problems(), d.Deadline())
	}
}

func TestConnection_StartsWhenItsHostReachesTheNodeAndNoFenceIsInFlight(t *testing.T) {
	d := newDC()
	d.step(remote.Configured{Nodes: []remote.Config{far}})
	start := &graph.Action{ID: 1, Kind: graph.Resource, Task: "start", Node: "n2",
		Resource: &graph.Primitive{ID: "far", Class: "ocf", Provider: "pacemaker", Type: "remote"}}
	d.step(remote.Begin{Action: start})
	if d.answer(api.Reachable, api.Silent, api.Reachable); !d.Delays(start) || has[remote.Run](d) {
		t.Fatal("it was started on a host that does not reach the node")
	}
	fence := inflight.Action{Node: "far", Task: graph.TaskFence, Order: api.Order{Key: "fence"}}
	d.Flights.Step(d.now, inflight.Track{Action: fence})
	d.wait(time.Second)
	if d.answer(api.Reachable, api.Reachable, api.Reachable); has[remote.Run](d) {
		t.Fatal("it was started during a fence")
	}
	d.Flights.Step(d.now, inflight.Untrack{Key: "fence"})
	d.wait(time.Second)
	if d.answer(api.Reachable, api.Reachable, api.Reachable); !has[remote.Run](d) {
		t.Error("it was not started")
	}
}

func TestNewDC_TrustsANodeOnlyAfterItHasJoinedOrWasFenced(t *testing.T) {
	for name, end := range map[string]func(*dc){
		"joined": func(d *dc) { d.step(remote.HostJoined{Node: "n2"}); d.join() },
		"fenced": func(d *dc) { d.step(remote.Fenced{Node: "far"}) },
	} {
		d := newConnected(far)
		if d.step(remote.Reset{}); len(d.ListUnconfirmed()) != 1 {
			t.Errorf("%s: it is confirmed from the start", name)
		}
		if end(d); len(d.ListUnconfirmed()) != 0 {
			t.Errorf("%s: it stays unconfirmed", name)
		}
	}
}

func TestNewDC_KnowsOfACleanStopWithoutTheStatusSection(t *testing.T) {
	d := newConnected(far)
	d.record("n2", "stop")
	d.Status.Load(nil)
	d.step(remote.Reset{})
	if d.step(remote.Configured{Nodes: []remote.Config{far}}); d.StatusOf("far").State().Presence != livestatus.Absent {
		t.Error("the node has no state, so startup fencing applies")
	}
}

func TestDeletedConnection_IsStartedUnlessItsIDIsTaken(t *testing.T) {
	for _, isTaken := range []bool{false, true} {
		d := newConnected(far)
		if isTaken {
			d.Config = cibxml.New("cib").Append(cibxml.New("configuration").Append(cibxml.New("resources").Append(
				cibxml.New("primitive", "id", "far", "class", "ocf", "provider", "pacemaker", "type", "Dummy"))))
		}
		d.EditStatus("n2").DeleteResource("far")
		d.step(remote.Reset{})
		d.step(remote.Configured{})
		d.step(remote.Planned{Graph: &graph.Graph{}})
		d.wait(0)
		d.answer(api.Silent, api.Silent, api.Reachable)
		isStart := func(o effect.Output) bool {
			l, ok := o.(inflight.Launch)
			return ok && l.Action.Node == "n3" && l.Action.Task == "start" && l.Action.Order.Params["server"] == "far"
		}
		if slices.ContainsFunc(d.outputs, isStart) == isTaken || d.DoubtOf("far") == remote.NoDoubt {
			t.Errorf("id taken: %t; the doubt is %d, after %v", isTaken, d.DoubtOf("far"), d.outputs)
		}
	}
}

func TestCleanNode_IsConnectedOnlyIfItsRecordCanBeStored(t *testing.T) {
	d := newConnected(far)
	d.record("n2", "stop")
	d.step(remote.Begin{Action: &graph.Action{ID: 1, Kind: graph.Resource, Task: "start", Node: "n2",
		Resource: &graph.Primitive{ID: "far", Class: "ocf", Provider: "pacemaker", Type: "remote"}}})
	for _, failed := range []int{2, 2, 1} {
		round := d.round
		for i, m := range d.View.Members {
			d.step(remote.Probed{Node: "far", Via: m.Name, Round: round,
				Result: api.RemoteProbeResult{Reachability: api.Reachable, DiskFailed: i < failed}})
		}
		if banned := d.StatusOf("far").UnreachableFrom(); has[remote.Run](d) != (failed == 1) ||
			(len(banned) == 3) != (failed == 2) {
			t.Fatalf("with %d failed disks, it is banned from %v after %v", failed, banned, d.outputs)
		}
		d.wait(time.Second)
	}
}

func TestDisconnect_DuringAStopLeavesTheNodeUnconfirmed(t *testing.T) {
	d := newConnected(far)
	d.EditStatus("far").SetResource(livestatus.NewResource(cibxml.New("lrm_resource", "id", "db")).WithOp(
		lrm.Op{ID: "db_last_0", Key: "db_stop_0", Task: "stop", CallID: -1, Status: lrm.Pending}))
	if d.record("n2", "stop"); len(d.ListUnconfirmed()) != 1 {
		t.Error("its resources would be started elsewhere without a fence")
	}
}

func TestShutdownRequest_IsDroppedWithTheHost(t *testing.T) {
	d := newConnected(far)
	d.EditStatus("far").SetAttribute("", "shutdown", "1")
	d.outputs = nil
	if d.step(remote.Configured{Nodes: []remote.Config{far}}); has[effect.SetAttribute](d) {
		t.Fatal("the request of a connected node was dropped")
	}
	d.step(remote.Fenced{Node: "n2"})
	if d.step(remote.Configured{Nodes: []remote.Config{far}}); !has[effect.SetAttribute](d) {
		t.Error("the request stays, so the node is fenced instead of connected")
	}
}

func TestSilence_OfAStalledDaemonIsRecordedAlsoAfterTheGracePeriod(t *testing.T) {
	d := newConnected(far)
	d.staySilent(fixture.Grace/2, api.Stalled, api.Stalled, api.Stalled)
	d.outputs = nil
	d.wait(token)
	recorded := effect.Of[effect.Incident](d.outputs)
	if len(recorded) != 1 {
		t.Fatalf("its return led to %v", d.outputs)
	}
	if pause := recorded[0].Event.(incident.Paused); !pause.IsRemoteStall || pause.Pauses[0].Margin <= 0 {
		t.Errorf("recorded %+v", pause)
	}
}

// The host is lost during a round of probes, which then does not end. Without a host, the plan would drain the node.
func TestLostHost_DoesNotDelayLiftingTheBansOfOthers(t *testing.T) {
	d := newDC()
	d.step(remote.Configured{Nodes: []remote.Config{far}})
	d.step(remote.Begin{Action: &graph.Action{ID: 1, Kind: graph.Resource, Task: "start", Node: "n3",
		Resource: &graph.Primitive{ID: "far", Class: "ocf", Provider: "pacemaker", Type: "remote"}}})
	d.answer(api.Refused, api.Refused, api.Reachable) // its daemon has started during the round
	d.record("n3", "start")
	d.join()
	d.wait(time.Second)
	if d.answer(api.Reachable, api.Reachable); len(d.StatusOf("far").UnreachableFrom()) != 2 {
		t.Fatalf("the bans are %v before the round has ended", d.StatusOf("far").UnreachableFrom())
	}
	d.step(remote.Fenced{Node: "n3"})
	if d.wait(time.Second); len(d.StatusOf("far").UnreachableFrom()) > 0 {
		t.Errorf("%v are still banned", d.StatusOf("far").UnreachableFrom())
	}
}

// No member's probe has a result here. A lost node that cannot be fenced prevents the connection in the same way.
func TestGuest_DelaysTheStopOfItsContainerForTheGracePeriodAtMost(t *testing.T) {
	d := newDC()
	d.step(remote.Configured{Nodes: []remote.Config{{Name: "far", Container: "vm"}}})
	d.EditStatus("n2").SetResource(livestatus.NewResource(cibxml.New("lrm_resource", "id", "vm")).
		WithOp(lrm.Op{ID: "vm_last_0", Key: "vm_start_0", Task: "start", CallID: 1, Status: lrm.Done}))
	stop := &graph.Action{ID: 1, Kind: graph.Resource, Task: "stop", Node: "n2", Resource: &graph.Primitive{ID: "vm"}}
	plan := remote.Planned{Graph: &graph.Graph{Synapses: []*graph.Synapse{{Action: stop}}}}
	for waited := time.Duration(0); waited <= fixture.Grace; waited += time.Second {
		if d.step(plan); d.DoubtOf("far") != remote.Awaited {
			t.Fatalf("after %v, the stop no longer waits", waited)
		}
		d.wait(time.Second)
	}
	if d.step(plan); d.DoubtOf("far") != remote.Unfenced {
		t.Errorf("after the grace period, the doubt is %v", d.DoubtOf("far"))
	}
}

func TestDetachedGuest_KeepsNoResultThatAnActionInFlightOutdates(t *testing.T) {
	d := newConnected(remote.Config{Name: "far", Container: "vm"})
	for id, task := range map[string]string{"vm": "start", "running": "start", "starting": "stop", "stopped": "stop"} {
		node := "far"
		if id == "vm" {
			node = "n2"
		}
		d.EditStatus(node).SetResource(livestatus.NewResource(cibxml.New("lrm_resource", "id", id)).
			WithOp(lrm.Op{ID: id + "_last_0", Key: lrm.OpKey(id, task, 0), Task: task, CallID: 1, Status: lrm.Done}))
	}
	d.step(remote.Planned{Graph: &graph.Graph{}})
	d.Flights.Step(d.now, inflight.Launch{Action: inflight.Unplanned("far",
		api.Order{Kind: api.OrderOp, Key: "1:1:0:uuid", Rsc: "starting", Task: "start"})})
	d.record("n2", "stop")
	if kept := d.StatusOf("far").Resources(); len(kept) != 1 || kept[0].ID() != "stopped" {
		t.Errorf("%d histories are left, want only that of the stopped resource", len(kept))
	}
	if doubt := d.DoubtOf("far"); doubt != remote.Unfenced {
		t.Errorf("the doubt is %v", doubt)
	}
}
