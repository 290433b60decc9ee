package controller_test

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
