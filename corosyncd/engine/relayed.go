package engine

import (
	"time"

	"github.com/holdfast-ha/holdfast/api"
)

// Reached says that a node does not answer From, but has answered an indirect gossip probe through Via.
type Reached struct{ ID, From, Via api.NodeID }

func (Reached) input() {}

// relayed is the latest indirect probe that a member has answered. It only explains a loss: members must all hear each
// other, so it changes no view.
type relayed struct {
	path api.BrokenPath
	at   time.Time
	// final is set once the node has left the view. path then says what was known at that moment.
	final bool
}

func (e *Engine) noteReached(now time.Time, in Reached) {
	i, from, via := e.member.Index(in.ID), e.member.Index(in.From), e.member.Index(in.Via)
	if i < 0 || from < 0 || via < 0 || e.peers[i].relayed.final {
		return
	}
	path := api.BrokenPath{From: e.cfg.Nodes[from].Name, Via: e.cfg.Nodes[via].Name}
	e.peers[i].relayed = relayed{path: path, at: now}
}

// settleRelayed keeps the evidence about a node that has just left the view, if it is recent. A dead node is silent for
// a whole token before it is lost, so a more recent answer cannot be from before its death.
func (e *Engine) settleRelayed(now time.Time, i int, member bool) {
	switch r := &e.peers[i].relayed; {
	case member && r.final:
		*r = relayed{}
	case !member && !r.final:
		if r.final = true; now.Sub(r.at) > e.cfg.Timing.Token*3/4 {
			r.path = api.BrokenPath{}
		}
	}
}
