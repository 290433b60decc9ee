package checkup

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/txtar"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/hcs/state"
	"github.com/holdfast-ha/holdfast/tests/sketch"
)

func TestFind_NamesWhatKeepsAResourceFromStopping(t *testing.T) {
	const group = `<group id="g"><dummy id="d1"/><dummy id="d2" meta="is-managed=false"/></group>`
	for _, c := range []struct{ nodes, more, want string }{
		{"n1\nn2", "-- attributes --\nn2 shutdown=1767268000\n", "node n2 cannot leave"},
		{"n1\nn2 standby=on", "", "d1 has to leave n2"},
	} {
		s, err := sketch.Read(txtar.Parse([]byte("-- nodes --\n" + c.nodes + "\n-- resources --\n" + group +
			"\n-- history --\nn2 d1 start\nn2 d2 start\n" + c.more)))
		if err != nil {
			t.Fatal(err)
		}
		now := time.Unix(sketch.Now, 0)
		d, err := state.Diagnose(s.CIB, now)
		if err != nil {
			t.Fatal(err)
		}
		problems := Find(Facts{Cluster: state.Read(s.CIB, now), Diagnosis: d})
		if !slices.ContainsFunc(problems, func(p Problem) bool {
			return strings.Contains(p.Text, c.want) && p.Advice == "hcs resource manage d2" && p.Severity != Note
		}) {
			t.Errorf("want %q in %+v", c.want, problems)
		}
	}
}

func TestFind_NamesALostQuorumDeviceWithoutCRMD(t *testing.T) {
	v := api.View{Members: []api.Member{{Name: "n1", Device: "A,V,NMW"}, {Name: "n2", Device: "A,NV,NMW"}},
		Quorum: api.Quorum{Quorate: true, Device: api.QuorumDevice{Votes: 1, Alive: true}}}
	problems := Find(Facts{Corosync: &api.CorosyncStatus{View: v}})
	if problems[0].Text != "the quorum device does not vote for n2" {
		t.Errorf("%+v", problems)
	}
}
