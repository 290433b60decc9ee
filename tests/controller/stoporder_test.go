package controller_test

import (
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/controller"
)

// After the refresh the plan takes b for stopped. The scheduler orders a stop after the probes of a dependent
// primitive, but not after those of a clone.
func TestRefresh_ForcedStopWaitsForTheDependentResource(t *testing.T) {
	r := &replans{simulation: simulate(t, noResources), begun: make(map[string]bool), told: make(map[string]string),
		owed: make(map[string]bool)}
	r.lasts = func(o api.Order) bool { return o.Task != "monitor" }
	a, b := &randomResource{id: "a"}, &randomResource{id: "b", clone: true}
	r.clones[b.id] = true
	r.rscs, r.orders = []*randomResource{a, b}, []randomOrder{{first: a, then: b}}
	settle := func() {
		for range 10 {
			r.pass(time.Second)
			r.check()
			for _, op := range r.first() {
				r.end(op)
			}
		}
	}
	r.apply()
	settle()
	if len(r.active) != 4 {
		t.Fatalf("active: %v", r.active)
	}
	r.thinks, a.disabled = true, true
	r.step(controller.Cleanup{Request: api.CleanupRequest{Resource: b.id, Refresh: true}})
	r.apply()
	r.thinks = false
	r.decide()
	settle()
	if len(r.active) != 0 {
		t.Errorf("still active: %v", r.active)
	}
}
