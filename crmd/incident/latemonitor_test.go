package incident

import (
	"fmt"
	"testing"
)

// The list of incidents named only the first resource whose monitor was late.
func TestMonitor_TheFirstResourcesGetTheirOwnRecords(t *testing.T) {
	s := newScript(t, "n1", false)
	for range 2 {
		for i := range 6 {
			s.step(MonitorHeld{Resource: fmt.Sprint("r", i), Text: "no answer"})
		}
	}
	var resources [][]string
	for _, r := range s.m.open {
		resources = append(resources, r.Resources)
	}
	if got := fmt.Sprint(resources); got != "[[r0] [r1] [r2] [r3 r4 r5]]" {
		t.Errorf("the records are about %s", got)
	}
}
