package engine

import (
	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/corosyncd/frame"
	"github.com/holdfast-ha/holdfast/corosyncd/quorum"
)

// Checkpoint lets the next corosyncd continue for a node that is quorate alone.
type Checkpoint struct {
	Quorum quorum.Checkpoint `json:"quorum"`
	// Down are the nodes that have shut down cleanly or were fenced.
	Down []api.Departed `json:"down"`
}

// Checkpoint returns nil unless this node is quorate alone.
func (e *Engine) Checkpoint() *Checkpoint {
	q, alone := e.quorum.Checkpoint()
	if !alone {
		return nil
	}
	c := &Checkpoint{Quorum: q}
	for _, d := range e.View(e.adopted).Departed {
		if mark, _ := e.member.Mark(e.member.Index(d.ID)); d.How == api.DepartureLeft || mark == frame.MarkFenced {
			c.Down = append(c.Down, d)
		}
	}
	return c
}

// Resume has the first view continue from a checkpoint, which may be nil. It is called before the first Step.
func (e *Engine) Resume(c *Checkpoint) { e.checkpoint = c }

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
