package failover

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/tests/lab/trial"
)

// A firewall that was set up for Corosync lets only heartbeats through. The node behind it stays a member and leads too. It is the one that is fenced, and
// no service runs twice.
func TestFirewall_ThatLetsOnlyHeartbeatsThrough(t *testing.T) {
	for round := range trial.Runs(1) {
		w := start(t, 3, 3)
		victim := w.Idle()
		if round%2 == 1 {
			victim = trial.Others(w.Nodes(), victim)[0]
		}
		boot := victim.Boot()
		w.Firewall(victim)
		w.Until("a node is fenced", func(context.Context) (bool, error) {
			return victim.Boot() > boot, fmt.Errorf("switched %v", w.switched())
		})
		w.Must(w.Net.Heal())
		w.Must(w.WaitMembers(w.Ctx, w.Nodes(), w.Nodes()))
		w.Idle()
		w.AllRun(3)
		w.Once()
		if got := w.switched(); len(got) != 1 || !strings.HasSuffix(got[0], " "+victim.Name) {
			t.Errorf("%s is behind the firewall, and the switch was told %v", victim.Name, got)
		}
	}
}
