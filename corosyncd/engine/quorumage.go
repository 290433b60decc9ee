package engine

import (
	"cmp"
	"slices"
	"time"
)

// QuorumAge returns for how long the other members may have had a quorum without this node. The view may change later
// than that, because it waits for the last suspect, and for the members that still keep this node.
func (e *Engine) QuorumAge(now time.Time) time.Duration {
	age := e.measureIsolation(now)
	if since := e.member.OutvotedSince(); !since.IsZero() {
		age = max(age, now.Sub(since))
	}
	return age
}

// measureIsolation counts neither the time before a member has missed this node for the token and the grace period, nor
// the time in which a quorum has answered it.
func (e *Engine) measureIsolation(now time.Time) time.Duration {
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
