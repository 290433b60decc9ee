package remote_test

import (
	"testing"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/fixture"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/join"
)

func TestSilence_IsNoFailureUntilEveryMemberHasAnswered(t *testing.T) {
	d := newConnected(far)
	d.Cluster.Members.Step(d.now, join.Rejoin{})
	for _, name := range []string{"n1", "n2", "n3"} {
		d.Cluster.Members.Step(d.now, join.Joined{Node: name, Answer: &api.Enlisted{Session: "s"}})
		d.join()
		d.staySilent(2*fixture.Grace, api.Silent, api.Silent, api.Silent)
		if why := d.ExplainFailure("far"); (why != "") != (name == "n3") {
			t.Errorf("after the answer of %s, the verdict is %q", name, why)
		}
	}
}
