package controller

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/sched/graph"
)

// migrate has a graph carried out. The targets of its migrations answer that they expect them.
func (w *world) migrate(g *graph.Graph) (out []Output) {
	for _, o := range w.m.Step(w.now, Planned{Run: w.run(), Graph: g}) {
		s, ok := o.(Send)
		if !ok || s.Order.Kind != api.OrderExpect {
			out = append(out, o)
			continue
		}
		w.runs++
		answer := api.NodeUpdate{Seq: uint64(w.runs), Event: &api.OpEvent{Key: s.Order.Key}}
		out = append(out, w.m.Step(w.now, NodeReported{api.Updates{Node: s.Node, Session: s.Session, Updates: []api.NodeUpdate{answer}}})...)
	}
	return out
}

// sendAway has n2 begin to send d1 to n3.
func (w *world) sendAway() []Output {
	g := w.graph([]string{"migrate_to:d1@n2"})
	a := g.Synapses[0].Action
	a.Attrs = append(a.Attrs, cibxml.Attr{Name: "CRM_meta_migrate_source", Value: "n2"}, cibxml.Attr{Name: "CRM_meta_migrate_target", Value: "n3"})
	return w.migrate(g)
}

func TestMigration_BeginsWhenItsTargetExpectsIt(t *testing.T) {
	w := &world{t: t, now: time.Unix(100000, 0), keys: make(map[string]string)}
	for _, line := range []string{"cluster n1 n1 n2", "raft leader=n1", "view ring=1 members=n1,n2", "enlisted n1 n2"} {
		w.verb(strings.Fields(line))
	}
	orders := func(in Input) (sent []api.Order) {
		for _, o := range w.m.Step(w.now, in) {
			if s, ok := o.(Send); ok {
				sent = append(sent, s.Order)
			}
		}
		return sent
	}
	g := w.graph([]string{"migrate_to:d1@n1"})
	g.Synapses[0].Action.Attrs = append(g.Synapses[0].Action.Attrs, cibxml.Attr{Name: "CRM_meta_migrate_target", Value: "n2"})
	first := orders(Planned{Run: w.run(), Graph: g})
	if len(first) != 1 || first[0].Kind != api.OrderExpect {
		t.Fatalf("at first: %+v", first)
	}
	older := api.NodeUpdate{Seq: 1, Event: &api.OpEvent{Key: first[0].Key, Rsc: "d1", Op: lrm.Op{Status: lrm.NotSupported, RC: lrm.RCUnimplemented}}}
	if then := orders(NodeReported{api.Updates{Node: "n2", Session: "s1", Updates: []api.NodeUpdate{older}}}); len(then) != 1 || then[0].Task != "migrate_to" {
		t.Errorf("after the answer of an older version: %+v", then)
	}
}

// The agent and the address of a resource are changed while it is on its way from n1 to n2. It arrives with the old ones, and n2 has to remember that: a stop
// with the new ones would find nothing, and the resource would stay.
func TestMigration_EndsWithTheParametersWithWhichItBegan(t *testing.T) {
	for _, next := range []string{"migrate_from", "stop"} {
		w := &world{t: t, now: time.Unix(100000, 0), keys: make(map[string]string)}
		step := func(line string) {
			for _, o := range w.verb(strings.Fields(line)) {
				w.describe(o)
			}
		}
		plan := func(action, agent, address string) (orders []string) {
			g := w.graph([]string{action})
			a := g.Synapses[0].Action
			a.Resource.Type = agent
			a.Attrs = append(a.Attrs, cibxml.Attr{Name: "address", Value: address},
				cibxml.Attr{Name: "CRM_meta_migrate_source", Value: "n1"}, cibxml.Attr{Name: "CRM_meta_migrate_target", Value: "n2"})
			for _, o := range w.migrate(g) {
				w.describe(o)
				if s, ok := o.(Send); ok {
					orders = append(orders, fmt.Sprintf("%s %s %s %s", s.Node, s.Order.Task, s.Order.Type, s.Order.Params["address"]))
				}
			}
			return orders
		}
		want := func(got []string, order string) {
			t.Helper()
			if len(got) != 1 || got[0] != order {
				t.Errorf("ordered %q, want %q", got, order)
			}
		}
		step("cluster n1 n1 n2")
		step("raft leader=n1")
		step("view ring=1 members=n1,n2")
		step("enlisted n1 n2")
		// It was changed before as well, and n1 sends it as it was started.
		want(plan("migrate_to:d1@n1", "Old", "newer"), "n1 migrate_to Old newer")
		sent := w.result(strings.Fields("result n1 d1_migrate_to_0"))
		sent.Updates[0].Event.Params = map[string]string{"address": "old"}
		w.m.Step(w.now, NodeReported{sent})
		step("options a=b")
		want(plan(next+":d1@n2", "New", "new"), "n2 "+next+" Old old")
		step("result n2 d1_" + next + "_0")
		step("options a=c")
		want(plan("stop:d1@n2", "New", "new"), "n2 stop New new") // n2 knows by itself now
	}
}

// The DC leaves while it moves r1 live, and the next one wants to stop it. It has to know first where it is.
func TestMigration_IsNotStoppedHalfWay(t *testing.T) {
	w := &world{t: t, now: time.Unix(100000, 0), keys: make(map[string]string)}
	var sent []string
	step := func(line string) {
		for _, o := range w.verb(strings.Fields(line)) {
			w.describe(o)
			if s, ok := o.(Send); ok {
				sent = append(sent, s.Order.Task+" "+s.Node)
			}
		}
	}
	for _, line := range []string{"cluster n1 n1 n2", "raft leader=n1", "view ring=1 members=n1,n2", "enlisted n1 n2",
		"planned migrate_to:d1@n2", "options a=b", "after 2s", "planned stop:d1@n2"} {
		step(line)
	}
	if got := strings.Join(sent, ", "); got != "migrate_to n2" {
		t.Errorf("while it is on its way: %s", got)
	}
	step("result n2 d1_migrate_to_0")
	step("planned stop:d1@n1 stop:d1@n2")
	if got := strings.Join(sent, ", "); got != "migrate_to n2, stop n1, stop n2" {
		t.Errorf("afterwards: %s", got)
	}
}

// The configuration changes while r1 moves live, and what r1 needs is to be stopped where it goes. Until the new node has taken it over, the
// scheduler would stop r1 only where it was.
func TestMigration_IsCompletedBeforeSomethingElseIsPlanned(t *testing.T) {
	w := &world{t: t, now: time.Unix(100000, 0), keys: make(map[string]string)}
	var sent []string
	take := func(out []Output) {
		for _, o := range out {
			w.describe(o)
			if s, ok := o.(Send); ok {
				sent = append(sent, s.Order.Task+" "+s.Node)
			}
		}
	}
	step := func(line string) { take(w.verb(strings.Fields(line))) }
	want := func(when, orders string) {
		t.Helper()
		if got := strings.Join(sent, ", "); got != orders {
			t.Errorf("%s: ordered %q, want %q", when, got, orders)
		}
		sent = nil
	}
	for _, line := range []string{"cluster n1 n1 n2 n3", "raft leader=n1", "view ring=1 members=n1,n2,n3", "enlisted n1 n2 n3"} {
		step(line)
	}
	g := w.graph([]string{"migrate_to:d1@n2", "migrate_from:d1@n3<1", "stop:d1@n2<2"})
	for _, s := range g.Synapses[:2] {
		s.Action.Attrs = append(s.Action.Attrs, cibxml.Attr{Name: "CRM_meta_migrate_source", Value: "n2"}, cibxml.Attr{Name: "CRM_meta_migrate_target", Value: "n3"})
	}
	take(w.migrate(g))
	want("at first", "migrate_to n2")
	step("options a=b")
	step("result n2 d1_migrate_to_0")
	want("after a change", "migrate_from n3")
	step("planned stop:d1@n2 stop:needed@n3<1")
	want("while n3 takes it over", "")
	step("result n3 d1_migrate_from_0")
	step("planned stop:d1@n2 stop:d1@n3 stop:needed@n3<1+2")
	want("afterwards", "stop n2, stop n3")
}

// n2 has begun to send r1 to n3 when its crmd ends, or its power. What n3 has said of r1 before does not count then.
func TestMigration_WithoutAnAnswerIsLookedForOnTheOtherNode(t *testing.T) {
	for _, end := range []string{"crmd", "power"} {
		w := &world{t: t, now: time.Unix(100000, 0), keys: make(map[string]string)}
		for _, line := range []string{"cluster n1 n1 n2 n3", "raft leader=n1", "view ring=1 members=n1,n2,n3", "enlisted n1 n2 n3", "planned monitor:d1@n3"} {
			for _, o := range w.verb(strings.Fields(line)) {
				w.describe(o)
			}
		}
		for _, o := range w.verb(strings.Fields("result n3 d1_monitor_0 rc=7")) {
			w.describe(o)
		}
		w.m.Step(w.now, Planned{Run: w.run(), Graph: w.graph(nil)})
		w.verb(strings.Fields("options a=b"))
		g := w.graph([]string{"migrate_to:d1@n2"})
		g.Synapses[0].Action.Attrs = append(g.Synapses[0].Action.Attrs, cibxml.Attr{Name: "CRM_meta_migrate_source", Value: "n2"}, cibxml.Attr{Name: "CRM_meta_migrate_target", Value: "n3"})
		w.migrate(g)
		var out []Output
		if end == "crmd" {
			w.verb(strings.Fields("crm-gone n2 it has ended"))
			out = w.m.Step(w.now, EnlistResult{Node: "n2", Answer: api.Enlisted{Node: "n2", Session: "s2", Sent: map[string]string{"d1": "n3"}}})
		} else {
			w.verb(strings.Fields("view ring=2 members=n1,n3 lost=n2"))
			for _, o := range w.verb(strings.Fields("planned stonith:off@n2")) {
				w.describe(o)
			}
			out = w.verb(strings.Fields("fence-done n2 ok"))
		}
		out = append(out, w.pass(w.now.Add(5*time.Second))...)
		if !slices.ContainsFunc(out, func(o Output) bool {
			s, ok := o.(Send)
			return ok && s.Node == "n3" && s.Order.Kind == api.OrderDelete && s.Order.Rsc == "d1"
		}) {
			t.Errorf("after the end of its %s nobody looks for it on n3", end)
		}
	}
}

// n2 led, and has sent d1 to n3. Both were lost before n3 heard of it. Now n1 leads, and n3 is back: it says what it said before, but d1 may be there.
func TestMigration_ThatTheNewNodeHasNotHeardOf(t *testing.T) {
	w := &world{t: t, now: time.Unix(100000, 0), keys: make(map[string]string)}
	const probe = `<lrm_resource id="d1" type="Dummy" class="ocf" provider="pacemaker"><lrm_rsc_op id="d1_last_0" operation="monitor" transition-key="1:1:7:u" op-status="0" rc-code="7" interval="0"/>%s</lrm_resource>`
	const sent = `<lrm_rsc_op id="d1_migrate_from_0" operation="migrate_from" transition-key="5:3:0:u" op-status="-1" rc-code="193" interval="0"/>`
	for _, line := range []string{"cluster n1 n1 n2 n3", "raft leader=n2", "view ring=1 members=n1,n2,n3"} {
		w.verb(strings.Fields(line))
	}
	mirror, err := cibxml.Parse(`<status><node_state id="3" uname="n3" in_ccm="true" crmd="online" join="member" expected="member"><lrm id="3"><lrm_resources>` +
		fmt.Sprintf(probe, sent) + `</lrm_resources></lrm></node_state></status>`)
	if err != nil {
		t.Fatal(err)
	}
	w.m.Step(w.now, Mirrored{DC: "n2", Status: mirror})
	w.verb(strings.Fields("view ring=2 members=n1,n3 lost=n2"))
	w.verb(strings.Fields("raft leader=n1"))
	w.verb(strings.Fields("enlisted n1"))
	out := w.m.Step(w.now, EnlistResult{Node: "n3", Answer: api.Enlisted{Node: "n3", Session: "s1", History: []string{fmt.Sprintf(probe, "")}}})
	out = append(out, w.pass(w.now.Add(5*time.Second))...)
	if !slices.ContainsFunc(out, func(o Output) bool {
		s, ok := o.(Send)
		return ok && s.Node == "n3" && s.Order.Kind == api.OrderDelete && s.Order.Rsc == "d1"
	}) {
		t.Errorf("nobody looks for it on n3: %v", out)
	}
}

// n3 is told to leave while r1 is sent to it. It left with r1 running there, which was then started a second time.
func TestMigration_KeepsItsTargetFromLeaving(t *testing.T) {
	w := &world{t: t, now: time.Unix(100000, 0), keys: make(map[string]string)}
	leaves := false
	take := func(out []Output) {
		for _, o := range out {
			w.describe(o)
			if s, ok := o.(Send); ok && s.Order.Kind == api.OrderShutdown {
				leaves = true
			}
		}
	}
	steps := func(lines ...string) {
		for _, line := range lines {
			take(w.verb(strings.Fields(line)))
		}
	}
	steps("cluster n1 n1 n2 n3", "raft leader=n1", "view ring=1 members=n1,n2,n3", "enlisted n1 n2 n3")
	take(w.sendAway())
	if steps("options a=b", "after 2s", "planned do_shutdown:@n3"); leaves {
		t.Fatal("n3 leaves while d1 is on its way")
	}
	if steps("result n2 d1_migrate_to_0 rc=1", "planned do_shutdown:@n3"); !leaves {
		t.Error("n3 does not leave afterwards")
	}
}

// n2 stood still while it sent d1 to n3, and went on after d1 had been stopped there. So d1 may run on n3 when n2 has been fenced.
func TestMigration_OfAFencedNodeIsLookedForBeforeAStart(t *testing.T) {
	w := &world{t: t, now: time.Unix(100000, 0), keys: make(map[string]string)}
	var orders []string
	take := func(out []Output) {
		for _, o := range out {
			if text := w.describe(o); strings.HasPrefix(text, "order ") {
				orders = append(orders, strings.TrimSpace(text))
			}
		}
	}
	steps := func(lines ...string) {
		for _, line := range lines {
			take(w.verb(strings.Fields(line)))
		}
	}
	steps("cluster n1 n1 n2 n3", "raft leader=n1", "view ring=1 members=n1,n2,n3", "enlisted n1 n2 n3")
	take(w.sendAway())
	steps("view ring=2 members=n1,n3 lost=n2", "planned stonith:off@n2 stop:d1@n3 start:d1@n1<1+2", "result n3 d1_stop_0")
	orders = nil
	if steps("fence-done n2 ok"); !slices.Equal(orders, []string{"order n3: delete d1"}) {
		t.Errorf("after the fence: %q", orders)
	}
}
