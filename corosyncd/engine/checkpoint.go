package engine

import (
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/corosyncd/frame"
	"github.com/holdfast-ha/holdfast/corosyncd/quorum"
)

// Checkpoint lets the next corosyncd of a quorate node continue as if the node had only been paused.
type Checkpoint struct {
	Quorum quorum.Checkpoint `json:"quorum"`
	// Down are the nodes that have shut down cleanly or were fenced.
	Down []api.Departed `json:"down"`
	// Peers are the other members, and Grace is the grace period that was in force.
	Peers map[api.NodeID]api.Incarnation `json:"peers,omitempty"`
	Grace time.Duration                  `json:"grace,omitempty"`
}

// Checkpoint returns nil unless this node is quorate and past wait_for_all.
func (e *Engine) Checkpoint() *Checkpoint {
	q, isQuorate := e.quorum.Checkpoint()
	if !isQuorate {
		return nil
	}
	c := &Checkpoint{Quorum: q, Peers: map[api.NodeID]api.Incarnation{}, Grace: e.suspicion.grace}
	view := e.View(e.adopted)
	for _, m := range view.Members {
		if m.ID != e.cfg.Self {
			c.Peers[m.ID] = m.Incarnation
		}
	}
	for _, d := range view.Departed {
		if mark, _ := e.member.Mark(e.member.Index(d.ID)); d.How == api.DepartureLeft || mark == frame.MarkFenced {
			c.Down = append(c.Down, d)
		}
	}
	return c
}

// Resume has the first view continue from a checkpoint, which may be nil. It is called before the first Step.
// The members get their whole grace period before this node forms a view without them.
func (e *Engine) Resume(c *Checkpoint) {
	if e.checkpoint = c; c == nil {
		return
	}
	e.agreeOnGrace(e.start)
	for id, incarnation := range c.Peers {
		if i := e.member.Index(id); i >= 0 && i != e.self {
			e.detector.Expect(id, incarnation)
			e.member.Await(i, incarnation)
		}
	}
}

// applyCheckpoint precedes a view. A node that has been heard since the restart is not known to be down any more.
func (e *Engine) applyCheckpoint() {
	c := e.checkpoint
	e.checkpoint = nil
	if c == nil || !e.quorum.Resume(c.Quorum) {
		return
	}
	e.note(false, "resumed the quorum state from before the restart")
	for _, d := range c.Down {
		if i := e.member.Index(d.ID); i >= 0 && e.peers[i].incarnation == 0 {
			e.member.RestoreDown(i, d)
		}
	}
}
