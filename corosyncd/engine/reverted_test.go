package engine

import (
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/api"
)

// resumeSnapshot replaces n2 with its state at the end of formPair, which is deterministic. It returns the index.
func (p *pair) resumeSnapshot() int {
	for i, e := range p.es {
		p.gone[i] = p.gone[i] || e.cfg.Self == 2
	}
	snapshot := formPair()
	e := snapshot.es[1]
	e.start = e.start.Add(p.now.Sub(snapshot.now)) // its clock has not advanced
	p.es, p.view, p.gone = append(p.es, e), append(p.view, snapshot.view[1]), append(p.gone, false)
	return len(p.es) - 1
}

func TestResumedSnapshot_LosesQuorumAndStaysOut(t *testing.T) {
	for name, rebooted := range map[string][]api.NodeID{"no reboot": nil, "n2 rebooted": {2}, "n1 rebooted": {1},
		"both rebooted": {1, 2}} {
		t.Run(name, func(t *testing.T) {
			p := formPair()
			running := map[api.NodeID]int{1: 0, 2: 1}
			p.run(3 * time.Second)
			for _, id := range rebooted {
				p.gone[running[id]] = true
				running[id] = p.boot(id, 2000, uint32(10+id))
				p.run(3 * time.Second)
			}
			n2 := p.resumeSnapshot()
			p.run(time.Minute) // its sequence numbers catch up
			if v := p.view[n2]; v.Quorum.Quorate || !v.Reverted || v.Stale || p.es[n2].Links()[0].Enabled {
				t.Errorf("the resumed node may act, or may not stop its resources: %+v", v)
			}
			if v := p.view[running[1]]; !v.Quorum.Quorate || v.Has(2) || v.Departed[0].How != api.DepartureLost {
				t.Errorf("n1 cannot fence it: %+v", v)
			}

			p.take(n2, p.es[n2].Step(p.now, Leave{}))
			if p.run(2 * time.Second); !p.gone[n2] {
				t.Fatal("its corosyncd does not stop")
			}
			p.boot(2, 3000, 20)
			p.run(5 * time.Second)
			p.wantN2(t, running[1], 3000)
		})
	}
}
