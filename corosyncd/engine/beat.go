package engine

import (
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/corosyncd/frame"
	"github.com/holdfast-ha/holdfast/corosyncd/quorum"
	"github.com/holdfast-ha/holdfast/internal/deadline"
	"github.com/holdfast-ha/holdfast/internal/ring"
)

// beats is the schedule of heartbeats.
type beats struct {
	next   time.Time // of the regular one
	last   time.Time // any heartbeat to all
	prompt time.Time // an extra one, zero when none is wanted
	// repaid is when the extra ones so far will have been paid for, at one cost each.
	repaid time.Time
	// proposal and proposalSeq were in the last heartbeat to all.
	proposal, proposalSeq uint64
}

// Boxed once, so that heartbeats do not allocate.
var (
	beatAll    Output = Beat{Peer: All}
	beatAround Output = Beat{Peer: Around}
)

// gap is the least time between heartbeats to all, so that many changes at once, as when a large cluster
// starts, do not make a storm.
func (e *Engine) gap() time.Duration {
	return min(5*time.Millisecond+time.Duration(len(e.peers))*250*time.Microsecond, e.cfg.Timing.Interval)
}

// promptBurst is how many extra heartbeats to all may follow each other at the gap: enough to agree on one view.
const promptBurst = 3

// cost is the time between extra heartbeats to all once the burst is used up. A round of them is a packet for each pair
// of nodes, and on an overloaded cluster each round would cause the next.
func (e *Engine) cost() time.Duration {
	pairs := time.Duration(len(e.peers) * len(e.peers))
	return min(pairs*100*time.Microsecond, 2*e.cfg.Timing.Interval)
}

// promptly wants the others to know at once.
func (e *Engine) promptly(now time.Time) { e.promptAt(now, e.beats.last.Add(e.gap())) }

func (e *Engine) promptAt(now, at time.Time) {
	if allowed := e.beats.repaid.Add(-(promptBurst - 1) * e.cost()); at.Before(allowed) {
		at = allowed
	}
	if at.Before(now) {
		at = now
	}
	e.beats.prompt = deadline.Earliest(e.beats.prompt, at)
}

// announceChange has a change of the membership sent. In a large cluster only what the others are waiting for is worth
// an extra round: a new proposal, or a leave message.
func (e *Engine) announceChange(now time.Time) {
	digest, seq := e.member.Proposal()
	isNew := digest != e.beats.proposal || seq != e.beats.proposalSeq
	if isNew || e.member.Leaving() || !ring.IsSparse(len(e.peers)) {
		e.promptly(now)
	}
}

// beat sends what is due. While the members have not settled on a view heartbeats are repeated quickly, so
// that a lost packet does not cost an interval.
func (e *Engine) beat(now time.Time) {
	b := &e.beats
	switch {
	case !b.next.After(now):
		// Nodes whose clocks agree send together, so that each wakes once for all heartbeats.
		b.next = deadline.NextTick(now, e.cfg.Timing.Interval)
		e.endFormer(now)
		e.expireRefusals(now)
		e.out = append(e.out, beatAll)
		e.discover(now)
	case !b.prompt.IsZero() && !b.prompt.After(now):
		e.out = append(e.out, beatAround)
		if b.repaid.Before(now) {
			b.repaid = now
		}
		b.repaid = b.repaid.Add(e.cost())
	default:
		return
	}
	b.last, b.prompt = now, time.Time{}
	b.proposal, b.proposalSeq = e.member.Proposal()
	if !e.member.Settled() {
		e.promptAt(now, now.Add(max(e.cfg.Timing.Interval/4, e.cost())))
	}
}

// answer sends a peer a heartbeat at once, but not again and again.
func (e *Engine) answer(now time.Time, p *peer) {
	if now.Sub(p.answered) >= minAnswer {
		p.answered = now
		e.out = append(e.out, p.beat)
	}
}

// minAnswer is the least time between two prompt answers to a peer.
const minAnswer = 5 * time.Millisecond

// Peers is the number of configured nodes; indexes are below it.
func (e *Engine) Peers() int { return len(e.peers) }

// Peer is the node with that index.
func (e *Engine) Peer(i int) *Node { return &e.cfg.Nodes[i] }

// Self is this node's index.
func (e *Engine) Self() int { return e.self }

// recentFor is for how many tokens after its last heartbeat a node is still told of changes at once.
const recentFor = 10

// Recent reports whether the peer is alive or was so lately. It may not know yet that it is not heard here.
func (e *Engine) Recent(now time.Time, i int) bool {
	heard := e.detector.LastHeard(e.cfg.Nodes[i].ID)
	return !heard.IsZero() && now.Sub(heard) < recentFor*e.cfg.Timing.Token+e.suspicion.grace
}

// Fill makes the heartbeat for a peer on a link. The names and the table in it are shared: they must not be
// changed, and are valid until the next Step.
func (e *Engine) Fill(now time.Time, to, on int, h *frame.Heartbeat) {
	if e.outdated {
		e.outdated = false
		e.fillTable()
	}
	p := &e.peers[to]
	l := &p.links[on]
	l.sent++
	own := e.quorum.Own()
	if !e.mayAct() {
		own.Flags &^= quorum.FlagQuorate
	}
	t := &e.cfg.Timing
	digest, seq := e.member.Proposal()
	*h = frame.Heartbeat{
		Incarnation: e.cfg.Incarnation, ToIncarnation: p.incarnation, Seq: l.sent, Boot: e.cfg.Boot,
		Sent: e.stamp(now), EchoSent: l.stamp,
		Token: uint32(t.Token.Milliseconds()), Interval: uint32(t.Interval.Milliseconds()), Stall: uint32(e.stall(now).Milliseconds()),
		Votes: uint16(own.Votes), QuorumFlags: uint16(own.Flags), Expected: uint32(own.Expected), Config: e.cfg.FileDigest, Keys: e.cfg.KeysDigest, Largest: uint16(l.mtu.largest),
		Ring: e.member.Ring(), ProposalSeq: seq, ProposalDigest: digest,
		Cluster: e.cluster, Name: e.name, Table: e.table, Grace: uint32(e.acceptedGrace().Milliseconds()),
	}
	if l.stamp != 0 {
		h.EchoHeld = uint32(min(now.Sub(l.received).Microseconds(), 1<<32-1))
	}
	for _, f := range [...]struct {
		on   bool
		flag frame.Flags
	}{
		{e.member.Leaving(), frame.Leaving}, {e.starving(now), frame.Starved}, {p.asking, frame.Answer},
		{own.Flags&quorum.FlagQuorate != 0, frame.Quorate},
		{e.duplicate != "", frame.Duplicate},
	} {
		if f.on {
			h.Flags |= f.flag
		}
	}
}

// fillTable writes down what this node thinks of each node.
func (e *Engine) fillTable() {
	view, hears := e.member.View(), e.member.Hears()
	e.table = e.table[:0]
	for i, n := range e.cfg.Nodes {
		entry := frame.Entry{ID: n.ID}
		// A node that is left out for a while looks to the others as if it were not heard, so that they leave
		// it out too.
		switch {
		case i != e.self && e.member.ReportsSilent(i, e.detector.Silent(n.ID)):
			entry.Flags |= frame.Silent
		case hears.Has(i):
			entry.Flags |= frame.Hears
		}
		if view.Has(i) {
			entry.Flags |= frame.InView
		}
		if e.peers[i].evidence.isOwn && view.Has(i) && entry.Flags&frame.Silent != 0 {
			entry.Flags |= frame.Down
		}
		var incarnation api.Incarnation
		if i != e.self {
			entry.Mark, incarnation = e.member.Mark(i)
			entry.Incarnation = incarnation
		}
		e.table = append(e.table, entry)
	}
}
