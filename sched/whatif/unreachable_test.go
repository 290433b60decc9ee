package whatif_test

import (
	"testing"

	"github.com/holdfast-ha/holdfast/sched"
	"github.com/holdfast-ha/holdfast/sched/whatif"
)

func TestPlan_PromotesWithoutAReplicaThatCannotBeConnected(t *testing.T) {
	for name, c := range map[string]struct {
		failCount, otherScore, promoted string
		connects                        bool
	}{
		"failed start":       {"INFINITY", "5", "db-0", false},
		"first attempt":      {"0", "5", "db-1", true},
		"no other candidate": {"INFINITY", "-1", "db-1", true},
	} {
		plan := whatif.Plan(cluster(t, `The preferred replica has no connection.
probed: no

-- nodes --
n1 master-pg=`+c.otherScore+`
n2 master-pg=10
db-0 remote
db-1 remote
-- resources --
<bundle id="db"><podman image="img" replicas="2" promoted-max="1"/>
<network ip-range-start="10.0.0.50"/><stateful id="pg" meta="container-attribute-target=host"/></bundle>
-- attributes --
n2 fail-count-db-1#start_0=`+c.failCount+`
-- history --
n1 db-podman-0 start
n2 db-podman-1 start
n1 db-ip-10.0.0.50 start
n2 db-ip-10.0.0.51 start
`), sched.Options{})
		promoted, connects := "", false
		for _, s := range plan.Transition.Graph(0).Synapses {
			if a := s.Action; a.Task == "promote" && a.Resource != nil {
				promoted = a.Node
			}
			connects = connects || s.Action.Key == "db-1_start_0"
		}
		if promoted != c.promoted || connects != c.connects {
			t.Errorf("%s: promotes on %q; connects db-1: %t", name, promoted, connects)
		}
	}
}
