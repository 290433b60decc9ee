package engine

import (
	"cmp"
	"slices"
	"time"
)

// QuorumAge returns for how long the other members may have had a quorum without this node. They cannot have one
// before one of them has missed it for the token and the grace period, nor while a quorum of them answers it. The view
// may change later than that, because it waits for the last suspect.
func (e *Engine) QuorumAge(now time.Time) time.Duration {
	type vote struct {
		age   time.Duration
		count int
	}
	var votes []vote
	for i := range e.member.View().All() {
		votes = append(votes, vote{e.measureEchoAge(now, i), e.quorum.Votes(e.cfg.Nodes[i].ID)})
	}
	if len(votes) == 0 {
		return 0
	}
	slices.SortFunc(votes, func(a, b vote) int { return cmp.Compare(a.age, b.age) })
	overdue := max(0, votes[len(votes)-1].age-e.cfg.Timing.Token-e.suspicion.grace)
	missing := e.quorum.Verdict().Needed
	for _, v := range votes {
		if missing -= v.count; missing <= 0 {
			return min(overdue, v.age)
		}
	}
	return overdue
}

// measureEchoAge returns how long ago this node sent the last heartbeat that a peer is known to have received.
func (e *Engine) measureEchoAge(now time.Time, i int) time.Duration {
	if i == e.self {
		return 0
	}
	var echoed uint64
	for k := range e.peers[i].links {
		echoed = max(echoed, e.peers[i].links[k].echoed)
	}
	return time.Duration(e.stamp(now)-echoed) * time.Microsecond
}
