package fence_test

import (
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/effect"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/fence"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/fixture"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/inflight"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/remote"
	"github.com/holdfast-ha/holdfast/sched/graph"
)

func TestFailedFence_ConfirmsNothingAndBacksOff(t *testing.T) {
	c := fixture.NewLed()
	m := fence.New(c.State, c.Role, c.Incarnations, c.Members, inflight.New(c.State, c.Members),
		remote.New(remote.Parts{}, 0), fence.Timeouts{MaxBackoff: time.Second})
	begin := fence.Begin{Action: &graph.Action{ID: 1, Task: graph.TaskFence, Node: c.LoseLast().Name}}
	m.Step(fixture.Now, fence.Planned{Graph: &graph.Graph{}})
	now := fixture.Now
	for _, ms := range []time.Duration{250, 500, 1000, 1000} {
		id := effect.Of[fence.Request](m.Step(now, begin))[0].ID
		out := m.Step(now, fence.Result{ID: id, Result: api.FenceResult{Status: int(lrm.Timeout)}})
		out = append(out, m.Step(now, begin)...)
		if len(effect.Of[fence.Confirmed](out))+len(effect.Of[fence.Request](out)) > 0 ||
			m.RetryAt().Sub(now) != ms*time.Millisecond {
			t.Fatalf("retry after %s, want %d ms; outputs %v", m.RetryAt().Sub(now), ms, out)
		}
		now = m.RetryAt()
	}
	id := effect.Of[fence.Request](m.Step(now, begin))[0].ID
	if out := m.Step(now, fence.Result{ID: id}); len(effect.Of[fence.Confirmed](out)) != 1 || !m.RetryAt().IsZero() {
		t.Errorf("after a success: %v", out)
	}
}
