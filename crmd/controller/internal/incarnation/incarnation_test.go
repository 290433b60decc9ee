package incarnation_test

import (
	"testing"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/effect"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/fixture"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/incarnation"
)

func fenceOf(node string, i int) incarnation.History {
	return incarnation.History{Events: []api.FenceEvent{{Target: node, State: api.FenceDone, Action: "off",
		Incarnation: api.Incarnation(i), Result: api.FenceResult{Done: int64(i)}}}}
}

// n2 was fenced long ago and is still running; n3 is fenced again and again.
func TestHistory_IsBoundedAndKeepsWhoIsStillRunning(t *testing.T) {
	m := fixture.New().Incarnations
	m.Step(fixture.Now, fenceOf("n2", 1))
	for i := range 3000 {
		m.Step(fixture.Now, fenceOf("n3", 2+i))
	}
	kept := 0
	for i := range 3000 {
		if m.FenceOf("n3", api.Incarnation(2+i)) != nil {
			kept++
		}
	}
	if kept >= 1000 || m.FenceOf("n2", 1) == nil || m.FenceOf("n3", 3001) == nil {
		t.Errorf("%d fences of n3 are kept; n2: %v, the last: %v", kept, m.FenceOf("n2", 1), m.FenceOf("n3", 3001))
	}
}

func TestLeave_ComesOnceAndOnlyForThisIncarnation(t *testing.T) {
	m := fixture.New().Incarnations
	m.Step(fixture.Now, incarnation.ViewChanged{})
	for _, c := range []struct{ incarnation, leaves int }{{7, 0}, {1, 1}, {1, 0}} {
		if out := m.Step(fixture.Now,
			fenceOf("n1", c.incarnation)); len(effect.Of[incarnation.Leave](out)) != c.leaves {
			t.Errorf("fence of incarnation %d: %v", c.incarnation, out)
		}
	}
}
