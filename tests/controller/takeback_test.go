package controller_test

import (
	"slices"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/lrm"
)

// The instances of c are being started when a may start on one more node, for which b is restarted. They have to make way for that also when
// another plan is made before a has started there.
func TestReplan_WhatIsStartedMakesWayForARestart(t *testing.T) {
	clone := func(id string) string {
		return `<clone id="` + id + `-clone"><meta_attributes id="` + id + `-m"><nvpair id="` + id + `-n" name="notify" value="true"/></meta_attributes>` + service(id, 1) + `</clone>`
	}
	const order, ban = `<rsc_order id="o1" first="a-clone" then="b"/>`, `<rsc_location id="l" rsc="a-clone" node="n1" score="-INFINITY"/>`
	s := simulate(t, noResources)
	s.clones = map[string]bool{"a": true, "c": true}
	s.configure("<resources>" + clone("a") + service("b", 2) + "</resources><constraints>" + order + ban + "</constraints>")
	s.pass(10 * time.Second)
	s.lasts = func(o api.Order) bool { return o.Task == "start" && o.Rsc != "b" }
	s.refuses = func(o api.Order) lrm.RC {
		if o.Rsc == "b" && o.Task == "stop" && len(s.where("c")) > 0 {
			t.Errorf("b is stopped while c runs on %v", s.where("c"))
		}
		return lrm.RCOK
	}
	all := "<resources>" + clone("a") + service("b", 2) + clone("c") + "</resources><constraints>" + order + `<rsc_order id="o2" first="b" then="c-clone"/>`
	s.configure(all + ban + "</constraints>")
	s.pass(2 * time.Second)
	s.configure(all + "</constraints>")
	s.pass(2 * time.Second)
	first := slices.IndexFunc(s.running, func(op submitted) bool { return op.order.Rsc == "c" })
	op := s.running[first]
	s.running = slices.Delete(s.running, first, first+1)
	s.finish(op)
	s.pass(2 * time.Second)
	s.answer()
	s.pass(10 * time.Second)
	if len(s.where("a")) != 3 || len(s.where("b")) != 1 || len(s.where("c")) != 3 {
		t.Errorf("in the end a runs on %v, b on %v, c on %v", s.where("a"), s.where("b"), s.where("c"))
	}
}
