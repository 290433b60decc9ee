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
	"github.com/holdfast-ha/holdfast/crmd/worker"
)

// services is a cluster whose agents fail now and then. They set no node attributes, which would cause new plans.
type services struct {
	replans
	monitors map[string]submitted // the recurring monitors, by "RSC@NODE"
}

func newServices(t rapid.TB) *services {
	s := &services{replans: replans{simulation: simulate(t, noResources)}, monitors: map[string]submitted{}}
	s.lasts = func(api.Order) bool { return true }
	return s
}

// endOperation has the agent return rc, or do its work if that is OK.
func (s *services) endOperation(op submitted, rc lrm.RC) {
	key := op.order.Rsc + "@" + op.node
	if delete(s.monitors, key); op.order.Interval > 0 {
		s.monitors[key] = op
	}
	s.refuses = func(api.Order) lrm.RC { return rc }
	s.end(op)
}

// crash ends a service, and has its monitor report that.
func (s *services) crash(key string) {
	op := s.monitors[key]
	s.log("%s crashes", key)
	delete(s.active, key)
	delete(s.promoted, key)
	s.calls++
	s.workers[op.node].Result(worker.Result{Order: op.order, CallID: s.calls, Status: lrm.Done, RC: lrm.RCNotRunning,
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
				<op id="%[1]s-m" name="monitor" interval="10s" on-fail="%s"/>%s</operations></primitive>`,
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
			resources += `<clone id="` + top + `">` + primitive(id) + formatMeta(id, "interleave="+pick("true", "false"),
				"clone-max="+pick("3", "2"), fmt.Sprint("promotable=", kind == "promotable")) + `</clone>`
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
			if rapid.Bool().Draw(t, "crash") && len(s.monitors) > 0 {
				s.crash(rapid.SampledFrom(slices.Sorted(maps.Keys(s.monitors))).Draw(t, "instance"))
			} else {
				s.attribute(rapid.SampledFrom(hypervisorNames).Draw(t, "node"), "standby",
					rapid.SampledFrom([]string{"on", "off"}).Draw(t, "standby"))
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

// With these constraints, every plan restarts c and then waits for a promotion that cannot run.
func TestRecovery_DoesNotRepeatADeadlockedPlan(t *testing.T) {
	s, resources := newServices(t), ""
	for _, id := range []string{"a", "b", "c"} {
		s.clones[id] = true
		resources += fmt.Sprintf(`<clone id="%[1]s-clone">
			<primitive id="%[1]s" class="ocf" provider="pacemaker" type="Stateful"/>%s</clone>`,
			id, formatMeta(id, "clone-max=2", "interleave=true", fmt.Sprint("promotable=", id == "c")))
	}
	s.attribute("n2", "master-c", "10")
	s.attribute("n3", "master-c", "10")
	s.configure(`<resources>` + resources + `</resources><constraints>
		<rsc_location id="c-on" rsc="c-clone" node="n3" score="50"/>
		<rsc_location id="a-off" rsc="a-clone" node="n3" score="-INFINITY"/>
		<rsc_location id="b-off" rsc="b-clone" node="n3" score="-INFINITY"/>
		<rsc_order id="c-after-a" first="a-clone" then="c-clone"/>
		<rsc_colocation id="c-without-b" rsc="c-clone" with-rsc="b-clone" score="-INFINITY"/></constraints>`)
	s.settle(failOnce(""))
	s.attribute("n1", "irrelevant", "1")
	s.settle(failOnce(""))
}
