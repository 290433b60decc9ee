package upgrade

import (
	"context"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/tests/lab/holdfast"
)

// An older node could not read a cluster file with [health_check], and would stop following the cluster's file.
func TestMixed_HealthChecksWaitForTheLastNode(t *testing.T) {
	forEachBaseline(t, func(t *testing.T, baseline string) {
		w := form(t, baseline, 2)
		n1, n2 := w.Node("n1"), w.Node("n2")
		w.upgrade(n2, holdfast.Present)
		w.lead(n2)
		r, err := n2.Run(w.Ctx, "hcs", "health-check", "enable")
		if err != nil || r.Code == 0 || !strings.Contains(r.Stderr, "on n1 has no health checks") {
			t.Errorf("with an older member: %+v (%v)", r, err)
		}
		w.upgrade(n1, holdfast.Present)
		w.sh(n2, "hcs health-check enable")
		w.Until("both nodes answer", func(context.Context) (bool, error) {
			return strings.Count(w.sh(n1, "hcs health-check status /liveness"), " 200") == 2, nil
		})
	})
}
