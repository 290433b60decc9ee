package engine

import (
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/corosyncd/frame"
)

// boot adds an engine of a two-node cluster in which one vote is a quorum, and returns its index.
func (p *pair) boot(id api.NodeID, incarnation api.Incarnation, boot uint32) int {
	c := config(id, 2)
	c.Incarnation, c.Boot, c.Quorum.TwoNode = incarnation, boot, true
	p.es, p.view, p.gone = append(p.es, New(c, p.now)), append(p.view, nil), append(p.gone, false)
	return len(p.es) - 1
}

func formPair() *pair {
	p := newPair()
	p.boot(1, 1001, 1)
	p.boot(2, 1002, 2)
	p.run(2 * time.Second)
	return p
}

func (p *pair) wantN2(t *testing.T, at int, want api.Incarnation) {
	t.Helper()
	if m := p.view[at].Member(2); m == nil || m.Incarnation != want {
		t.Fatalf("n2 is %+v, want incarnation %d; %q", m, want, p.text)
	}
}

func TestClone_DoesNotDisplaceALiveMember(t *testing.T) {
	for name, incarnation := range map[string]api.Incarnation{"clock ahead": 2000, "clock behind": 500} {
		t.Run(name, func(t *testing.T) {
			p := formPair()
			clone := p.boot(2, incarnation, 3)
			p.run(5 * time.Second)
			p.wantN2(t, 0, 1002)
			p.said(t, "1: refused n2 at 10.0.0.2: a second machine")
			if v := p.view[clone]; v.Quorum.Quorate || !v.Stale || p.es[clone].Links()[0].Enabled {
				t.Errorf("the clone may act: %+v", v)
			}

			p.gone[1] = true
			p.run(5 * time.Second)
			if v := p.view[0]; len(v.Departed) != 1 || v.Departed[0].How != api.DepartureLost {
				t.Fatalf("the clone hides the loss of n2: %+v", v)
			}
			p.boot(2, 3000, 4)
			p.run(5 * time.Second)
			p.wantN2(t, 0, 3000)

			p.gone[clone] = true
			shown := len(p.es[0].Refused())
			p.run(2 * duplicateShownFor)
			if left := p.es[0].Refused(); shown != 1 || len(left) != 0 {
				t.Errorf("%d refusals with the clone, %v without it", shown, left)
			}
		})
	}
}

func TestClone_IsNotAdmittedByARestartedPeer(t *testing.T) {
	p := formPair()
	clone := p.boot(2, 2000, 3)
	p.run(2 * time.Second)
	p.gone[0] = true
	n1 := p.boot(1, 3000, 1)
	p.send(clone, n1)
	p.run(5 * time.Second)
	p.wantN2(t, n1, 1002)
}

func TestRestart_IsNotTakenForAClone(t *testing.T) {
	for name, c := range map[string]struct {
		boot  uint32
		limit time.Duration // of virtual time
	}{"restart": {2, 60 * ms}, "instant reboot": {3, 560 * ms}, "older version": {0, 560 * ms}} {
		t.Run(name, func(t *testing.T) {
			p := formPair()
			var delayed frame.Heartbeat
			p.es[1].Fill(p.now, 0, 0, &delayed)
			p.gone[1] = true
			n2 := p.boot(2, 2000, c.boot)
			p.run(10 * ms)
			p.take(0, p.es[0].Step(p.now, &Packet{Sender: 2, From: addr(2), Beat: &delayed}))
			p.run(c.limit)
			p.wantN2(t, 0, 2000)
			if v := p.view[n2]; !v.Quorum.Quorate || v.Stale {
				t.Errorf("n2 may not act: %+v", v)
			}
		})
	}
}
