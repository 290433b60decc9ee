package contacts

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/api"
)

var t0 = time.Unix(1_000_000, 0)

// newView has the nodes n1 to nSize, of which all but the lost ones are members.
func newView(size int, lost ...string) *api.View {
	v := &api.View{}
	for i := range size {
		id, name := api.NodeID(i+1), fmt.Sprint("n", i+1)
		v.Nodes = append(v.Nodes, api.ConfiguredNode{ID: id, Name: name})
		if !slices.Contains(lost, name) {
			v.Members = append(v.Members, api.Member{ID: id, Name: name})
		}
	}
	return v
}

// selectTwice returns the selections right after a change, and when the cluster is calm.
func selectTwice(node string, in Input) (first, calm Selection) {
	m := New(node)
	first = m.Step(t0, in)[0]
	return first, m.Step(m.Deadline(), in)[0]
}

func TestSmallCluster_HasAllContactsAtOnce(t *testing.T) {
	s, _ := selectTwice("n1", Input{View: newView(3, "n3")})
	if got := fmt.Sprint(s); got != "{[n2 n3] [n2] [n2] []}" {
		t.Errorf("got %s", got)
	}
}

func TestSuccessor_ConnectsToAllMembersWhenCalm(t *testing.T) {
	in := Input{View: newView(64, "n9"), DC: "n1", IsVoter: true}
	if _, calm := selectTwice("n2", in); len(calm.Preconnect) != 0 {
		t.Errorf("another voter connects to %v", calm.Preconnect)
	}
	in.IsSuccessor = true
	if first, calm := selectTwice("n2", in); len(first.Preconnect) != 0 || len(calm.Preconnect) != 62 {
		t.Errorf("it connects to %d members at once, and to %d when calm", len(first.Preconnect), len(calm.Preconnect))
	}
}

func TestLargeCluster_OnlyTheDCHasManyContactsAndOnlyWhenCalm(t *testing.T) {
	in := Input{View: newView(64), DC: "n1"}
	for _, node := range in.View.ListNodeNames()[1:] {
		first, calm := selectTwice(node, in)
		if len(first.Watched) != 4 || len(calm.Watched) != 4 || len(calm.Sources) != 0 ||
			len(calm.Recipients) > 3 || !slices.Contains(calm.Recipients, "n1") {
			t.Errorf("%s: %v, then %v", node, first, calm)
		}
	}
	first, calm := selectTwice("n1", in)
	if len(first.Watched) != 4 || len(first.Sources) != 0 || len(calm.Watched) != 63 || len(calm.Sources) != 63 {
		t.Errorf("the DC: %v, then %v", first, calm)
	}
}

func TestLostNeighbours_AreStillWatchedAndGetStandIns(t *testing.T) {
	before, _ := selectTwice("n2", Input{View: newView(32)})
	_, after := selectTwice("n2", Input{View: newView(32, before.Watched...)})
	if len(after.Watched) != 8 || len(after.Recipients) != 2 {
		t.Errorf("%v, then %v", before, after)
	}
}

func TestActivity_DefersCalmButNotForEver(t *testing.T) {
	m, in := New("n1"), Input{View: newView(32), DC: "n1"}
	m.Step(t0, in)
	for now := t0; now.Before(t0.Add(maxDeferral)); now = now.Add(time.Second) {
		if m.NoteActivity(now); m.Step(now, in) != nil {
			t.Fatalf("calm after %s of activity", now.Sub(t0))
		}
	}
	if m.Step(t0.Add(maxDeferral), in) == nil || !m.Deadline().IsZero() {
		t.Errorf("not calm after %s", maxDeferral)
	}
}
