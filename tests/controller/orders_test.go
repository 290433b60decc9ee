package controller_test

import (
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/controller"
)

const (
	noResources = `<resources/><constraints/>`
	dummy       = `<resources><primitive id="d1" class="ocf" provider="pacemaker" type="Dummy"><operations>` +
		`<op id="d1-start" name="start" interval="0" timeout="60s"/><op id="d1-mon" name="monitor" interval="10s" timeout="20s"/></operations></primitive></resources>`
)

// The order to start d1 is slow to reach its node. Meanwhile d1 is kept away from there, and a plan is made that starts it
// elsewhere.
func TestOrders_StartOnItsWayIsStoppedFirst(t *testing.T) {
	for name, broken := range map[string]bool{"it arrives late": false, "it is repeated": true} {
		t.Run(name, func(t *testing.T) {
			s := simulate(t, noResources)
			s.holds = func(node string, o api.Order) bool { // what comes behind it waits, too
				return o.Task == "start" && len(s.late) == 0 || len(s.late) > 0 && s.late[0].Node == node
			}
			s.configure(dummy + `<constraints/>`)
			if len(s.late) != 1 {
				t.Fatal("no start was ordered")
			}
			node := s.late[0].Node
			s.configure(dummy + `<constraints><rsc_location id="l" rsc="d1" node="` + node + `" score="-INFINITY"/></constraints>`)
			s.pass(2 * time.Second)
			late := s.late
			s.holds, s.late = func(string, api.Order) bool { return false }, nil
			if broken {
				s.step(controller.CRMGone{Node: node, Session: s.workers[node].Unsent().Session, Reason: "timeout"})
			} else {
				for _, o := range late {
					s.deliver(o)
				}
			}
			s.pass(time.Minute)
			if on := s.where("d1"); len(on) != 1 || on[0] == node {
				t.Errorf("d1 runs on %v", on)
			}
		})
	}
}

// A parameter of d1 changes while d1 starts: the start that is under way is not the one that follows the stop.
func TestOrders_ParameterChangeDuringAStart(t *testing.T) {
	for _, conf := range []string{dummy, strings.Replace(dummy, `<op id="d1-mon" name="monitor" interval="10s" timeout="20s"/>`, "", 1)} {
		s := simulate(t, noResources)
		s.lasts = func(o api.Order) bool { return o.Task == "start" }
		s.configure(conf + `<constraints/>`)
		s.configure(strings.Replace(conf, "<operations>", `<instance_attributes id="i"><nvpair id="i-s" name="state" value="/run/x"/></instance_attributes><operations>`, 1) + `<constraints/>`)
		s.pass(3 * time.Second)
		s.lasts = func(api.Order) bool { return false }
		for len(s.running) > 0 {
			op := s.running[0]
			s.running = s.running[1:]
			s.pass(time.Second)
			s.finish(op)
		}
		s.pass(time.Minute)
		if on := s.where("d1"); len(on) != 1 {
			t.Errorf("a minute later d1 runs on %v", on)
		}
		if failures, _ := s.m.Attrs("fail-count-d1#monitor_10000", ""); len(failures) != 0 {
			t.Errorf("a failure was counted: %v", failures)
		}
	}
}

// Maintenance mode is over before the hung monitor that it cancels has died.
func TestOrders_MonitorAfterAShortMaintenance(t *testing.T) {
	s := simulate(t, dummy+`<constraints/>`)
	node := s.where("d1")[0]
	s.hung = true
	s.options = `<nvpair id="m" name="maintenance-mode" value="true"/>`
	s.configure(dummy + `<constraints/>`)
	s.pass(500 * time.Millisecond)
	s.options = ""
	s.configure(dummy + `<constraints/>`)
	s.pass(2 * time.Second)
	s.hung = false
	s.die(node)
	s.pass(time.Second)
	if !s.workers[node].Monitored("d1") {
		t.Errorf("nobody monitors d1 on %s", node)
	}
}

// Resources of a serialized order do not start at the same moment. One that cannot start holds up nobody.
func TestOrders_ASerializedStartWaitsForNoneThatCannotCome(t *testing.T) {
	rsc := func(id, role string) string {
		return `<primitive id="` + id + `" class="ocf" provider="pacemaker" type="Dummy"><meta_attributes id="` + id + `-m"><nvpair id="` + id + `-r" name="target-role" value="` + role + `"/></meta_attributes></primitive>`
	}
	for name, c := range map[string]struct{ before, after, orders string }{
		"it is switched off": {rsc("a", "Started") + rsc("b", "Stopped"), rsc("a", "Stopped") + rsc("b", "Started"), ``},
		"it waits itself":    {rsc("c", "Stopped"), rsc("c", "Stopped") + rsc("a", "Started") + rsc("b", "Started"), `<rsc_order id="o2" first="c" then="a"/>`},
	} {
		t.Run(name, func(t *testing.T) {
			s := simulate(t, `<resources>`+c.before+`</resources><constraints/>`)
			s.configure(`<resources>` + c.after + `</resources><constraints><rsc_order id="o" first="a" then="b" kind="Serialize"/>` + c.orders + `</constraints>`)
			s.pass(time.Second)
			if a, b := s.where("a"), s.where("b"); len(a) != 0 || len(b) != 1 {
				t.Errorf("a second later a runs on %v and b on %v", a, b)
			}
		})
	}
}

// b is being started when a is switched on. They must not start at the same moment, whichever of them the order names first.
func TestOrders_SerializedStartsStayApart(t *testing.T) {
	conf := func(role string) string {
		return `<resources><clone id="a-clone"><meta_attributes id="a-m"><nvpair id="a-r" name="target-role" value="` + role + `"/></meta_attributes><primitive id="a" class="ocf" provider="pacemaker" type="Dummy"/></clone>` +
			`<primitive id="b" class="ocf" provider="pacemaker" type="Dummy"/></resources><constraints><rsc_order id="o" first="a-clone" then="b" kind="Serialize"/></constraints>`
	}
	s := simulate(t, noResources)
	s.clones["a"] = true
	s.lasts = func(o api.Order) bool { return o.Rsc == "b" && o.Task == "start" }
	s.configure(conf("Stopped"))
	s.configure(conf("Started"))
	s.pass(3 * time.Second)
	if on := s.where("a"); len(s.running) != 1 || len(on) > 0 {
		t.Fatalf("%d starts of b are under way, and a runs on %v", len(s.running), on)
	}
	op := s.running[0]
	s.running = nil
	s.finish(op)
	if a, b := s.where("a"), s.where("b"); len(a) != 3 || len(b) != 1 {
		t.Errorf("afterwards a runs on %v and b on %v", a, b)
	}
}
