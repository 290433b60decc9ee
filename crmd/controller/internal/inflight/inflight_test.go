package inflight_test

import (
	"testing"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/effect"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/fixture"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/inflight"
	"github.com/holdfast-ha/holdfast/sched/graph"
)

func launch(c *fixture.Cluster, m *inflight.Machine, id int, task string) api.Order {
	l := inflight.NewLaunch(c.State, fixture.Action(id, task, "n2"), 0)
	m.Step(fixture.Now, l)
	return l.Action.Order
}

func TestStart_IsPendingAtOnceAndWithdrawnBeforeAStop(t *testing.T) {
	c := fixture.NewLed()
	m := inflight.New(c.State, c.Members)
	start := launch(c, m, 1, "start")
	if op := c.StatusOf("n2").Resource("db").Last(); op == nil || op.Status != lrm.Pending {
		t.Errorf("the status has %+v", op)
	}
	earlier := m.ListUnanswered("n2", launch(c, m, 2, "stop"))
	if len(earlier) != 1 || earlier[0].Kind != api.OrderWithdraw || earlier[0].Key != start.Key {
		t.Errorf("before the stop: %+v", earlier)
	}
}

func TestAdopt_MakesAResultCountForTheNewTransition(t *testing.T) {
	c := fixture.NewLed()
	m := inflight.New(c.State, c.Members)
	start := launch(c, m, 1, "start")
	c.Transition++
	m.Step(fixture.Now, inflight.Adopt{Actions: []*graph.Action{fixture.Action(9, "start", "n2")}})
	out := m.Step(fixture.Now, inflight.Result{Node: "n2", Event: api.OpEvent{Key: start.Key, Recorded: true}})
	if j := effect.Of[inflight.Judged](out)[0]; !j.OK || !j.Action.BelongsTo(2) || j.Action.ID != 9 {
		t.Errorf("got %+v for %+v", j, j.Action)
	}
}
