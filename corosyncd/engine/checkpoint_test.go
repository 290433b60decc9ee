package engine

import (
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/api"
)

func TestResume_TheLastNodeStaysQuorate(t *testing.T) {
	for _, nodes := range []int{2, 3} {
		configure := func(id api.NodeID, restarts api.Incarnation) Config {
			c := config(id, nodes)
			c.Incarnation += 10 * restarts
			c.Quorum.TwoNode, c.Quorum.WaitForAll = nodes == 2, nodes == 2
			return c
		}
		p := newPair(configure(1, 0), configure(2, 0))
		p.run(2 * time.Second)
		p.take(1, p.es[1].Step(p.now, Leave{}))
		p.run(2 * time.Second)
		if nodes == 3 {
			if p.es[0].Checkpoint() != nil {
				t.Fatal("a node without quorum has a checkpoint")
			}
			p.es[0].Step(p.now, SetExpected{Votes: 1})
		}
		restart := func(cfgs ...Config) *api.View {
			next := newPair(cfgs...)
			next.es[0].Resume(p.es[0].Checkpoint())
			next.run(2 * time.Second)
			return next.view[0]
		}
		v := restart(configure(1, 1))
		if !v.Quorum.Quorate || len(v.Departed) != 1 || v.Departed[0].How != api.DepartureLeft {
			t.Errorf("alone of %d: %+v", nodes, v)
		}
		v = restart(configure(1, 1), configure(2, 1))
		if !v.Quorum.Quorate || len(v.Members) != 2 || len(v.Departed) != 0 || v.Quorum.Expected != 2 {
			t.Errorf("with a peer that has started meanwhile, of %d: %+v", nodes, v)
		}
		if v = restart(config(1, 5)); v.Quorum.Quorate {
			t.Errorf("with another cluster file: %+v", v)
		}
	}
}
