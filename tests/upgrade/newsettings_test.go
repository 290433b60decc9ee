package upgrade

import (
	"context"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/tests/lab/holdfast"
)

// An older node could not read a cluster file with these settings, and would stop following the cluster's file.
func TestMixed_NewSettingsWaitForTheLastNode(t *testing.T) {
	forEachBaseline(t, func(t *testing.T, baseline string) {
		w := form(t, baseline, 2)
		n1, n2 := w.Node("n1"), w.Node("n2")
		w.upgrade(n2, holdfast.Present)
		w.lead(n2)
		commands := []string{"hcs health-check enable", "hcs throttle set cluster_limit=true",
			"hcs throttle mode off --node n2"}
		if baseline != "9a184aae" { // which can read them, so they must work at once
			for _, command := range commands {
				r, err := n2.Run(w.Ctx, strings.Fields(command)...)
				if err != nil || r.Code == 0 || !strings.Contains(r.Stderr, "on n1 cannot read it") {
					t.Errorf("%s with an older member: %+v (%v)", command, r, err)
				}
			}
			w.upgrade(n1, holdfast.Present)
		}
		for _, command := range commands {
			w.sh(n2, command)
		}
		w.Until("both nodes answer", func(context.Context) (bool, error) {
			return strings.Count(w.sh(n1, "hcs health-check status /liveness"), " 200") == 2, nil
		})
	})
}
