package controller_test

import (
	"slices"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/lrm"
)

// A start takes its time. It was taken back, and the stop waits behind it, when another node becomes the DC and the resource is wanted
// again. What comes after the resource waits until it has been started anew.
func TestTakeover_KnowsInWhichOrderItsPredecessorHasOrdered(t *testing.T) {
	conf := func(role string) string {
		return `<resources><primitive id="a" class="ocf" provider="pacemaker" type="Dummy"><meta_attributes id="am"><nvpair id="amr" name="target-role" value="` + role + `"/></meta_attributes></primitive>` +
			`<primitive id="b" class="ocf" provider="pacemaker" type="Dummy"/></resources><constraints><rsc_order id="o" first="a" then="b"/></constraints>`
	}
	s := simulate(t, noResources)
	s.lasts = func(o api.Order) bool { return o.Rsc == "a" && o.Task != "monitor" }
	s.holds = func(_ string, o api.Order) bool { return o.Task == "start" && s.dc == "n1" }
	s.configure(conf("Started"))
	sent := s.late[0]
	s.deliver(sent)
	s.configure(conf("Stopped"))
	s.pass(2 * time.Second)
	key, _ := lrm.ParseKey(sent.Order.Key)
	key.Action, key.Transition = 1, key.Transition+1
	sent.Order.Task, sent.Order.Key = "stop", key.String() // as an older version queues it
	s.deliver(sent)
	if len(s.running) != 2 || s.running[0].order.Task != "start" || s.running[1].order.Task != "stop" {
		t.Fatalf("got %+v, want a start and the stop behind it", s.running)
	}
	s.configure(conf("Started"))
	s.takeOver("n2")
	for len(s.running) > 0 {
		op := s.running[0]
		s.running = slices.Clone(s.running[1:])
		s.finish(op)
		if len(s.where("b")) > 0 && len(s.where("a")) == 0 {
			t.Fatal("b runs without a")
		}
		if op.order.Task == "start" && len(s.running) > 0 && len(s.where("b")) > 0 {
			t.Fatal("b is started while a is about to be stopped")
		}
		s.pass(2 * time.Second)
	}
	if len(s.where("a")) != 1 || len(s.where("b")) != 1 {
		t.Errorf("in the end a runs on %v and b on %v", s.where("a"), s.where("b"))
	}
}

// The DC dies during a promotion, or before it has told the other instances of it. The replicas of a database follow their new primary only when
// they are told.
func TestTakeover_TellsOfThePromotionThatItsPredecessorHasOrdered(t *testing.T) {
	for _, during := range []bool{true, false} {
		t.Run(map[bool]string{true: "during", false: "after"}[during], func(t *testing.T) {
			r := &replans{simulation: simulate(t, noResources), told: make(map[string]string), owed: make(map[string]bool)}
			r.lasts = func(o api.Order) bool { return o.Task != "monitor" }
			r.holds = func(_ string, o api.Order) bool {
				return o.Meta["notify_type"] == "post" && o.Meta["notify_operation"] == "promote"
			}
			r.rscs, r.clones["a"] = []*randomResource{{id: "a", clone: true, promotable: true, notify: true}}, true
			r.attribute("n3", "master-a", "10")
			r.apply()
			for ops := r.first(); len(ops) > 0; ops = r.first() {
				if ops[0].order.Task == "promote" {
					if !during {
						r.end(ops[0])
					}
					r.holds = func(string, api.Order) bool { return false }
					r.takeOver("n2")
					if !during {
						continue
					}
				}
				r.end(ops[0])
			}
			if len(r.promoted) != 1 || len(r.owed) > 0 {
				t.Errorf("promoted are %v, and were not told: %v", r.promoted, r.owed)
			}
		})
	}
}
