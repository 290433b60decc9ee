package controller_test

import (
	"slices"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/controller"
)

// The plans after a refresh notify only the instances that were probed again by then.
func TestNotification_OutlastsARefreshDuringItsOperation(t *testing.T) {
	r := &replans{simulation: simulate(t, noResources), told: make(map[string]string), owed: make(map[string]bool)}
	clone := &randomResource{id: "a", clone: true, notify: true}
	r.rscs, r.clones["a"] = []*randomResource{clone}, true
	r.apply()
	r.lasts = func(api.Order) bool { return true }
	clone.avoid = "n1"
	r.apply()
	for r.first()[0].order.Task == "notify" {
		r.end(r.first()[0])
	}
	r.step(controller.Cleanup{Request: api.CleanupRequest{Resource: "a", Refresh: true}})
	r.pass(2 * time.Second)
	if r.end(r.first()[0]); len(r.owed) != 2 {
		t.Fatalf("after the stop, a notification is owed to %v, want n2 and n3", r.owed)
	}
	for len(r.running) > 0 {
		r.end(r.first()[0])
	}
	if on := r.where("a"); !slices.Equal(on, []string{"n2", "n3"}) || len(r.owed) > 0 {
		t.Errorf("the clone runs on %v, and a notification is owed to %v", on, r.owed)
	}
}
