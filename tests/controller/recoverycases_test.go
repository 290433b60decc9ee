package controller_test

import (
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/crmd/controller"
	"github.com/holdfast-ha/holdfast/crmd/planner"
	"github.com/holdfast-ha/holdfast/sched/graph"
)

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
		if !s.workers["n1"].Promoted("db") {
			t.Errorf("record-pending=%s: n1 has forgotten its role", pending)
		}
		s.step(controller.Cleanup{Request: api.CleanupRequest{Refresh: true}})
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

func TestRecovery_FailureTimeoutDoesNotCancelIt(t *testing.T) {
	s := newFailedUnmanagedApp(t)
	if s.configureApp("failure-timeout=30"); len(s.running) != 1 || s.running[0].order.Task != "stop" {
		t.Errorf("in flight: %v", s.running)
	}
}

// A monitor reports only changes. So the expiry of its failure must restart it, even if that transition is aborted.
func TestRecovery_RestartsAMonitorWhoseFailureIsCleared(t *testing.T) {
	s := newFailedUnmanagedApp(t)
	s.thinks = true
	s.configure(`<resources><primitive id="app" class="ocf" provider="pacemaker" type="Dummy">
		<operations><op id="app-m" name="monitor" interval="10s" on-fail="ignore"/></operations>` +
		formatMeta("app", "failure-timeout=30") + `</primitive></resources><constraints/>`)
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

func TestRecovery_ProbesABlockedResourceAfterItsParametersChange(t *testing.T) {
	s := newServices(t)
	configuration := `<resources><primitive id="app" class="ocf" provider="pacemaker" type="Dummy">
		<instance_attributes id="app-i"><nvpair id="app-log" name="log" value="info"/></instance_attributes>
		</primitive></resources><constraints/>`
	s.configure(configuration)
	s.settle(func(op submitted) bool { return op.order.Task != "monitor" })
	s.active["app@n1"] = true // it has come up after all
	s.configure(strings.Replace(configuration, "info", "debug", 1))
	if s.settle(failOnce("")); len(s.where("app")) != 1 {
		t.Errorf("app runs on %v", s.where("app"))
	}
}

// A restart of crmd deletes a node's history, but not its fail counts.
func TestRecovery_ExpiresAFailCountWithoutItsFailure(t *testing.T) {
	s := newServices(t)
	for _, node := range hypervisorNames {
		s.attribute(node, "fail-count-app#start_0", "INFINITY")
		s.attribute(node, "last-failure-app#start_0", strconv.FormatInt(s.now.Unix(), 10))
	}
	s.configureApp("failure-timeout=30")
	if s.settle(failOnce("")); len(s.where("app")) != 1 {
		t.Errorf("app runs on %v", s.where("app"))
	}
}

func newPromotableGroup(t *testing.T) *services {
	s := newServices(t)
	s.clones["data"], s.clones["wal"] = true, true
	s.attribute("n1", "master-data", "10")
	s.attribute("n2", "master-data", "5")
	s.configure(`<resources><clone id="volumes-clone"><group id="volumes">
		<primitive id="data" class="ocf" provider="pacemaker" type="Stateful">
		<operations><op id="data-p" name="promote" interval="0" on-fail="demote"/></operations></primitive>
		<primitive id="wal" class="ocf" provider="pacemaker" type="Stateful"/></group>` +
		formatMeta("volumes", "promotable=true") + `</clone></resources><constraints/>`)
	return s
}

func TestRecovery_DemotesAHalfPromotedGroupFirst(t *testing.T) {
	s, fails := newPromotableGroup(t), failOnce("promote")
	s.settle(func(op submitted) bool {
		isPromotion := func(x submitted) bool { return x.order.Task == "promote" }
		if op.order.Task == "demote" && slices.ContainsFunc(s.running, isPromotion) {
			t.Fatal("a promotion has begun during the demotion")
		}
		return fails(op)
	})
	if len(s.promoted) != 2 {
		t.Errorf("promoted are %v", s.promoted)
	}
}

func TestMaintenance_PromotesNoSecondGroup(t *testing.T) {
	s := newPromotableGroup(t)
	s.settle(failOnce(""))
	for _, value := range []string{"on", "off"} {
		if s.attribute("n1", "maintenance", value); len(s.running) > 0 || !s.promoted["wal@n1"] {
			t.Fatalf("maintenance %s: promoted are %v; in flight: %v", value, s.promoted, s.running)
		}
	}
}

// The record of these failures replaces that of the promotion.
func TestRecovery_DemotesAFailedPrimaryAfterItsDependents(t *testing.T) {
	configuration := `<resources><clone id="db-clone">
		<primitive id="db" class="ocf" provider="pacemaker" type="Stateful">
		<instance_attributes id="db-i"><nvpair id="db-log" name="log" value="info"/></instance_attributes>
		</primitive>` + formatMeta("db", "promotable=true", "clone-max=1") + `</clone>` + listDummies("fs") +
		`</resources><constraints>
		<rsc_colocation id="c" rsc="fs" with-rsc="db-clone" with-rsc-role="Promoted" score="INFINITY"/>
		<rsc_order id="o" first="db-clone" first-action="promote" then="fs" then-action="start"/></constraints>`
	for name, fail := range map[string]func(*services){
		"crm_resource --fail": func(s *services) {
			if err := s.workers["n1"].Fail("db", s.now.Unix()); err != nil {
				t.Fatal(err)
			}
			s.report("n1")
		},
		"failed reload": func(s *services) {
			s.configure(strings.Replace(configuration, "info", "debug", 1))
			s.endOperation(s.running[0], lrm.RCError)
		},
	} {
		s := newServices(t)
		s.attribute("n1", "master-db", "10")
		s.configure(configuration)
		s.settle(failOnce(""))
		fail(s)
		var operations string
		s.settle(func(op submitted) bool {
			operations += op.order.Task + " " + op.order.Rsc + ", "
			return false
		})
		if !strings.HasPrefix(operations, "stop fs, demote db, stop db, ") {
			t.Errorf("%s: %s", name, operations)
		}
	}
}

// The pending record of a reload would replace that of the promotion.
func TestRecovery_ReloadDoesNotHideAPromotionInFlight(t *testing.T) {
	s := newServices(t)
	s.clones["db"] = true
	configuration := `<resources><clone id="db-clone">
		<primitive id="db" class="ocf" provider="pacemaker" type="Stateful">
		<instance_attributes id="db-i"><nvpair id="db-log" name="log" value="info"/></instance_attributes>
		</primitive>` + formatMeta("db", "promotable=true", "target-role=Unpromoted") +
		`</clone></resources><constraints/>`
	s.attribute("n1", "master-db", "10")
	s.configure(configuration)
	s.settle(failOnce(""))
	s.configure(strings.NewReplacer("info", "debug", "Unpromoted", "Promoted").Replace(configuration))
	s.attribute("n2", "master-db", "20")
	s.pass(controller.DefaultTimes().AbortWait)
	s.settle(func(submitted) bool {
		if len(s.promoted) > 1 {
			t.Fatalf("promoted are %v", s.promoted)
		}
		return false
	})
	if len(s.promoted) != 1 || !s.promoted["db@n2"] {
		t.Errorf("promoted are %v", s.promoted)
	}
}

// The scheduler assigns this instance to no node, although it cannot demote it.
func TestMaintenance_UnmanagedPrimaryKeepsItsPromotion(t *testing.T) {
	s := newServices(t)
	s.clones["db"], s.clones["fs"] = true, true
	s.attribute("n1", "master-db", "10")
	s.attribute("n2", "master-db", "5")
	resources := `<resources><clone id="db-clone">` + listDummies("db") +
		formatMeta("db", "promotable=true", "interleave=true") + `</clone>`
	s.configure(resources + `</resources><constraints/>`)
	s.settle(failOnce(""))
	s.attribute("n1", "maintenance", "on")
	s.configure(resources + `<clone id="fs-clone">` + listDummies("fs") + `</clone></resources><constraints>
		<rsc_colocation id="c" rsc="db-clone" with-rsc="fs-clone" score="INFINITY"/></constraints>`)
	for _, maintenance := range []string{"on", "off"} {
		s.attribute("n1", "maintenance", maintenance)
		if s.settle(failOnce("")); len(s.promoted) != 1 || !s.promoted["db@n1"] {
			t.Fatalf("maintenance %s: promoted are %v", maintenance, s.promoted)
		}
	}
}
