package crmd

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/crmd/controller"
	"github.com/holdfast-ha/holdfast/crmd/planner"
	"github.com/holdfast-ha/holdfast/crmd/worker"
	"github.com/holdfast-ha/holdfast/sched/graph"
)

// services is a cluster whose agents fail now and then. They set no node attributes, which would cause new plans.
type services struct {
	replans
	monitors map[string]recurringMonitor // by "RSC@NODE"
}

type recurringMonitor struct {
	submitted
	call int
}

func newServices(t rapid.TB) *services {
	s := &services{replans: replans{simulation: simulate(t, noResources)}, monitors: map[string]recurringMonitor{}}
	s.agent.Reloads = true
	s.lasts = func(api.Order) bool { return true }
	return s
}

// endOperation has the agent return rc, or do its work if that is OK.
func (s *services) endOperation(op submitted, rc lrm.RC) {
	key := op.order.Rsc + "@" + op.node
	if delete(s.monitors, key); op.order.Interval > 0 {
		s.monitors[key] = recurringMonitor{op, s.calls + 1}
	}
	s.refuses = func(api.Order) lrm.RC { return rc }
	s.end(op)
}

// failMonitor has a later run of a recurring monitor fail.
func (s *services) failMonitor(key string) { s.repeatMonitor(key, lrm.RCError) }

func (s *services) repeatMonitor(key string, rc lrm.RC) {
	op := s.monitors[key]
	s.log("the monitor of %s returns: %s", key, rc)
	s.workers[op.node].Result(worker.Result{Order: op.order, CallID: op.call, Status: lrm.Done, RC: rc,
		LastChange: s.now.Unix(), Again: true})
	s.report(op.node)
}

// settle ends operations until the cluster is idle.
func (s *services) settle(fails func(submitted) bool) {
	for range 400 {
		for quiet := 0; len(s.running) == 0; quiet++ {
			if quiet == 40 { // longer than the failure-timeout
				return
			}
			s.pass(time.Second)
		}
		if op := s.running[0]; fails(op) {
			s.endOperation(op, lrm.RCError)
		} else {
			s.endOperation(op, lrm.RCOK)
		}
	}
	s.t.Fatal("the cluster does not become idle")
}

func failOnce(task string) func(submitted) bool {
	return func(op submitted) (fails bool) {
		if fails = op.order.Task == task; fails {
			task = ""
		}
		return fails
	}
}

func drawServices(t *rapid.T, s *services) string {
	pick := func(values ...string) string { return rapid.SampledFrom(values).Draw(t, "choice") }
	var resources, constraints string
	var tops, kinds []string
	for _, id := range []string{"a", "b", "c", "d"}[:rapid.IntRange(1, 4).Draw(t, "resources")] {
		kind, top, operations := pick("primitive", "group", "clone", "promotable"), id, ""
		if kind == "promotable" {
			operations = fmt.Sprintf(`<op id="%[1]s-p" name="monitor" interval="11s" role="Promoted" on-fail="%s"/>
				<op id="%[1]s-promote" name="promote" interval="0" on-fail="%s"/>`,
				id, pick("restart", "demote"), pick("restart", "demote"))
			for _, node := range hypervisorNames {
				s.attribute(node, "master-"+id, pick("10", "5", "-INFINITY"))
			}
		}
		primitive := func(id string) string {
			return fmt.Sprintf(`<primitive id="%[1]s" class="ocf" provider="pacemaker" type="Stateful"><operations>
				<op id="%[1]s-m" name="monitor" interval="10s" on-fail="%s"/>%s</operations>
				<instance_attributes id="%[1]s-parameters"><nvpair id="%[1]s-log" name="log" value="info"/>
				</instance_attributes></primitive>`,
				id, pick("restart", "restart", "restart", "standby", "stop"), operations)
		}
		switch kind {
		case "primitive":
			resources += primitive(id)
		case "group":
			top += "-group"
			resources += `<group id="` + top + `">` + primitive(id) + primitive(id+"2") + `</group>`
		default:
			top, s.clones[id] = id+"-clone", true
			resources += `<clone id="` + top + `">` + primitive(id) + formatMeta(id, "clone-max="+pick("3", "2"),
				"interleave="+pick("true", "false"), fmt.Sprint("promotable=", kind == "promotable")) + `</clone>`
		}
		constraints += fmt.Sprintf(`<rsc_location id="%s-on" rsc="%s" node="%s" score="%s"/>`,
			id, top, pick(hypervisorNames...), pick("0", "50", "-INFINITY"))
		for i, first := range tops {
			role, action := "Started", "start"
			if kinds[i] == "promotable" && pick("started", "promoted") == "promoted" {
				role, action = "Promoted", "promote"
			}
			if score := pick("", "", "INFINITY", "100", "-INFINITY"); score != "" {
				constraints += fmt.Sprintf(`<rsc_colocation id="%[1]s-with-%[2]s" rsc="%[1]s" with-rsc="%[2]s"
					with-rsc-role="%s" score="%s"/>`, top, first, role, score)
			}
			if pick("unordered", "ordered") == "ordered" {
				constraints += fmt.Sprintf(`<rsc_order id="%[1]s-after-%[2]s" first="%[2]s" first-action="%[3]s"
					then="%[1]s" then-action="start"/>`, top, first, action)
			}
		}
		tops, kinds = append(tops, top), append(kinds, kind)
	}
	return "<resources>" + resources + "</resources><constraints>" + constraints + "</constraints><rsc_defaults>" +
		formatMeta("default", "resource-stickiness="+pick("0", "1", "100"), "migration-threshold="+pick("100", "1"),
			"failure-timeout="+pick("0", "30")) + "</rsc_defaults>"
}

func formatMeta(id string, pairs ...string) string {
	text := `<meta_attributes id="` + id + `-meta">`
	for _, pair := range pairs {
		name, value, _ := strings.Cut(pair, "=")
		text += fmt.Sprintf(`<nvpair id="%s-%[2]s" name="%[2]s" value="%s"/>`, id, name, value)
	}
	return text + `</meta_attributes>`
}

// countActive counts the instances and the promotions.
func (s *services) countActive() int { return len(s.active) + len(s.promoted) }

// An idle cluster must not have a service down that the next recheck would bring back.
func TestRecovery_LeavesNothingToTheRecheck(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := newServices(t)
		configuration := drawServices(t, s)
		t.Log(configuration)
		s.configure(configuration)
		for step := range rapid.IntRange(1, 6).Draw(t, "steps") {
			s.settle(failOnce(rapid.SampledFrom([]string{"", "promote", "start", "demote"}).Draw(t, "failing task")))
			before := s.countActive()
			s.attribute("n1", "irrelevant", fmt.Sprint(step))
			for transition := s.m.Status().Transition; len(s.running) > 0 && s.m.Status().Transition == transition; {
				s.endOperation(s.running[0], lrm.RCOK)
			}
			if s.countActive() > before {
				t.Fatalf("an irrelevant change has brought back a service: %v, promoted %v", s.active, s.promoted)
			}
			s.settle(failOnce(""))
			s.disturb(t)
		}
	})
}

func (s *services) disturb(t *rapid.T) {
	if rapid.Bool().Draw(t, "failure") && len(s.monitors) > 0 {
		s.failMonitor(rapid.SampledFrom(slices.Sorted(maps.Keys(s.monitors))).Draw(t, "instance"))
	} else {
		s.attribute(rapid.SampledFrom(hypervisorNames).Draw(t, "node"), "standby",
			rapid.SampledFrom([]string{"on", "off"}).Draw(t, "standby"))
	}
}

// Every change of state ends a resource's monitors. However a transition is interrupted, they must come back.
func TestRecovery_LeavesNothingUnmonitored(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := newServices(t)
		configuration := drawServices(t, s)
		t.Log(configuration)
		s.configure(configuration)
		s.settle(failOnce(""))
		for range rapid.IntRange(1, 6).Draw(t, "steps") {
			event := rapid.SampledFrom([]string{"", "", "debug", "info", "DC", "cleanup"}).Draw(t, "event")
			switch event {
			case "":
				s.disturb(t)
			case "DC":
				s.takeOver(hypervisorNames[(slices.Index(hypervisorNames, s.dc)+1)%3])
			case "cleanup":
				s.step(controller.Cleanup{})
			default:
				s.configure(strings.Replace(configuration, `value="info"`, `value="`+event+`"`, 1))
			}
			s.pass(time.Duration(rapid.IntRange(0, 2).Draw(t, "seconds")) * time.Second)
			for n := rapid.IntRange(0, 8).Draw(t, "operations"); n > 0 && len(s.running) > 0; n-- {
				s.endOperation(s.running[0], lrm.RCOK)
			}
		}
		s.settle(failOnce(rapid.SampledFrom([]string{"", "promote", "reload-agent"}).Draw(t, "failing task")))
		if len(planner.Schedule(s.m.Document(), s.now).Changes) > 0 {
			return // as in Pacemaker, a monitor waits for a blocked promotion
		}
		for _, key := range slices.Sorted(maps.Keys(s.active)) {
			if resource, node, _ := strings.Cut(key, "@"); !s.workers[node].Monitored(resource) {
				t.Fatalf("%s is not monitored", key)
			}
		}
	})
}

// newDatabase has one promotable clone, with a promotion score for the first nodes.
func newDatabase(t *testing.T, scores ...string) *services {
	s := newServices(t)
	s.rscs, s.clones["db"] = []*randomResource{{id: "db", clone: true, promotable: true}}, true
	for i, score := range scores {
		s.attribute(hypervisorNames[i], "master-db", score)
	}
	s.apply()
	return s
}

func TestRecovery_RetriesTheOnlyCandidateWithBackoff(t *testing.T) {
	s := newDatabase(t, "10")
	attempts, repair := 0, s.now.Add(10*time.Minute)
	for s.now.Before(repair.Add(2 * time.Minute)) {
		s.settle(func(op submitted) bool {
			if op.order.Task == "promote" {
				attempts++
			}
			return op.order.Task == "promote" && s.now.Before(repair)
		})
	}
	if !s.promoted["db@n1"] || attempts > 20 {
		t.Errorf("promoted after %d attempts: %v", attempts, s.promoted)
	}
}

func TestRecovery_DoesNotFailBackToTheFailedCandidate(t *testing.T) {
	s := newDatabase(t, "10", "5")
	s.attribute("n3", "standby", "on") // every plan leaves an instance stopped
	s.settle(failOnce("promote"))
	if s.pass(5 * time.Minute); !s.promoted["db@n2"] || len(s.running) > 0 {
		t.Errorf("promoted: %v; in flight: %v", s.promoted, s.running)
	}
}

func TestRecovery_MonitorsAfterARepeatedPromotion(t *testing.T) {
	s := newServices(t)
	s.clones["db"] = true
	s.attribute("n1", "master-db", "10")
	s.configure(`<resources><clone id="db-clone"><primitive id="db" class="ocf" provider="pacemaker" type="Stateful">
		<operations><op id="db-p" name="monitor" interval="11s" role="Promoted" on-fail="demote"/></operations>
		</primitive>` + formatMeta("db", "promotable=true") + `</clone>
		<primitive id="ip" class="ocf" provider="pacemaker" type="Dummy">
		<operations><op id="ip-m" name="monitor" interval="10s"/></operations></primitive></resources>
		<constraints><rsc_order id="o" first="ip" then="db-clone" then-action="promote"/></constraints>`)
	s.settle(failOnce(""))
	for _, key := range []string{"db@n1", "ip@" + s.where("ip")[0]} {
		s.failMonitor(key)
		if s.settle(failOnce("")); !s.promoted["db@n1"] || !s.workers["n1"].Monitored("db") {
			t.Fatalf("no monitored primary after a failure of %s", key)
		}
	}
}

func TestRecovery_KeepsTheRoleDuringAReload(t *testing.T) {
	for _, pending := range []string{"true", "false"} {
		s := newServices(t)
		s.clones["db"] = true
		s.attribute("n1", "master-db", "10")
		configuration := `<resources><clone id="db-clone">
			<primitive id="db" class="ocf" provider="pacemaker" type="Stateful">
			<instance_attributes id="db-i"><nvpair id="db-log" name="log" value="info"/></instance_attributes>
			</primitive>` + formatMeta("db", "promotable=true") + `</clone></resources><constraints/>
			<op_defaults>` + formatMeta("ops", "record-pending="+pending) + `</op_defaults>`
		s.configure(configuration)
		s.settle(failOnce(""))
		s.configure(strings.Replace(configuration, "info", "debug", 1))
		s.attribute("n2", "master-db", "20")
		s.pass(controller.DefaultTimes().AbortWait)
		s.settle(func(submitted) bool {
			if len(s.promoted) > 1 {
				t.Fatalf("record-pending=%s: promoted are %v", pending, s.promoted)
			}
			return false
		})
		if len(s.promoted) != 1 || !s.promoted["db@n2"] {
			t.Errorf("record-pending=%s: promoted are %v", pending, s.promoted)
		}
	}
}

func (s *services) configureApp(meta string) {
	s.configure(`<resources><primitive id="app" class="ocf" provider="pacemaker" type="Dummy">
		<operations><op id="app-m" name="monitor" interval="10s"/></operations>` + formatMeta("app", meta) +
		`</primitive></resources><constraints/>`)
}

func newFailedUnmanagedApp(t *testing.T) *services {
	s := newServices(t)
	s.configureApp("is-managed=true")
	s.settle(failOnce(""))
	s.configureApp("is-managed=false")
	s.failMonitor("app@n1")
	s.pass(time.Minute)
	return s
}

func TestRecovery_MaintenanceDoesNotReviveAResolvedFailure(t *testing.T) {
	for rc, want := range map[lrm.RC]string{lrm.RCOK: "monitor", lrm.RCNotRunning: "stop"} {
		s := newFailedUnmanagedApp(t)
		s.repeatMonitor("app@n1", rc)
		s.configureApp("maintenance=true")
		s.settle(failOnce(""))
		if s.configureApp("maintenance=false"); len(s.running) != 1 || s.running[0].order.Task != want {
			t.Errorf("after %s, in flight: %v", rc, s.running)
		}
	}
}

// A monitor reports only changes. So the expiry of its failure must restart it, even if that transition is aborted.
func TestRecovery_RestartsAMonitorWhoseFailureIsCleared(t *testing.T) {
	s := newFailedUnmanagedApp(t)
	s.thinks = true
	s.configureApp("failure-timeout=30")
	expiry := planner.Schedule(s.plan.Doc, s.now)
	expiry.Graph.Synapses = slices.DeleteFunc(expiry.Graph.Synapses,
		func(x *graph.Synapse) bool { return x.Action.Task != graph.TaskClearFailCount })
	s.step(expiry.Answer(s.plan.Run))
	s.thinks = false
	if s.decide(); len(s.running) != 1 || s.running[0].order.Interval != 10000 {
		t.Errorf("in flight: %v", s.running)
	}
}

// Some constraints between clones make every plan restart a resource, and then wait for an action that cannot run.
func TestRecovery_DoesNotRepeatADeadlockedPlan(t *testing.T) {
	s := newDatabase(t, "10")
	s.settle(failOnce(""))
	s.thinks = true
	s.failMonitor("db@n2")
	restart := planner.Schedule(s.plan.Doc, s.now)
	restart.Graph.Synapses = append(restart.Graph.Synapses, &graph.Synapse{ID: len(restart.Graph.Synapses),
		Action: &graph.Action{ID: 1000, Kind: graph.Pseudo}, Inputs: []*graph.Action{{ID: 1001, Kind: graph.Pseudo}}})
	for plans := 1; s.plan != nil; plans++ {
		if plans > 2 {
			t.Fatal("the same plan is requested again and again")
		}
		run := s.plan.Run
		s.plan = nil
		s.step(restart.Answer(run))
		s.settle(failOnce(""))
	}
}
