package arbitration

import (
	"maps"
	"slices"
)

// Watermark is the newest WAL position that a member's data is known to have reached. It is stored outside the data
// directory, so it reveals a directory that was put back to a backup or a snapshot.
type Watermark struct {
	Generation int // in which it was written
	Horizon
	// Final is set after a clean shutdown of a primary: the member never had more.
	Final bool
	// Unbounded is set when the data is a backup and it is unknown how much the member had, so no position suffices.
	Unbounded bool
	// Diverged is set, with Unbounded, when the data may have left its timeline at an unknown position.
	Diverged bool
}

// NewDivergedWatermark returns the watermark for data that has written its own version of the primary's timeline.
func NewDivergedWatermark(r Record) Watermark {
	return Watermark{Generation: r.Generation, Unbounded: true, Diverged: true}
}

// Discount returns the report of a member whose data does not reach the watermark. Diverged data has no position: the
// primary would conclude that it has lost the WAL up to there.
func (w Watermark) Discount(m Member) Member {
	if w.Diverged {
		m.Position = 0
	}
	return m.AsRestored()
}

// Binds reports whether acknowledged commits may rely on the node still having its WAL up to the watermark. They do
// not if the node is outside the synchronous quorum, or if an administrator has since forced a failover to it.
func (w Watermark) Binds(r Record, node string) bool {
	isForced := r.Generation > w.Generation && r.Primary == node && len(r.Members) == 1
	return r.Generation > 0 && slices.Contains(r.Members, node) && !isForced
}

// AfterRestore returns the watermark for a data directory that is known to be a backup.
func (w Watermark) AfterRestore(r Record) Watermark {
	w.Generation, w.Unbounded, w.Diverged = r.Generation, !w.Final, false
	return w
}

// IsReachedBy reports whether data that ends at a point has everything up to the watermark.
func (w Watermark) IsReachedBy(end Horizon) bool {
	return !w.Unbounded && (end.Timeline > w.Timeline || end.Timeline == w.Timeline && end.Position >= w.Position)
}

// AsRestored returns the report of a member that may lack commits which it has confirmed. Every version of the agent
// counts it as having no data.
func (m Member) AsRestored() Member {
	m.Restored = Horizon{m.Term, m.Position}
	m.Term, m.Position, m.Claim = 0, 0, 0
	return m
}

// IsRestored reports whether the member has data that is not known to be complete.
func (m Member) IsRestored() bool { return m.Restored != Horizon{} }

// IsReplaying reports whether a server has started, and is still in recovery. One that is being resynced has a source,
// or no position.
func (m Member) IsReplaying() bool {
	return !m.Dead && m.Term == 0 && m.Source == "" && m.Position != 0
}

// Actual returns the member with the term and position of its data, complete or not.
func (m Member) Actual() Member {
	if m.IsRestored() {
		m.Term, m.Position, m.Restored = m.Restored.Timeline, m.Restored.Position, Horizon{}
	}
	return m
}

// ReplicatedPosition returns how far any replica has the primary's term. The primary has flushed all of that WAL.
func (r Record) ReplicatedPosition(all []Member) (position uint64) {
	for _, m := range all {
		if m = m.Actual(); m.Node != r.Primary && m.Term == r.Term && slices.Contains(r.Members, m.Node) {
			position = max(position, m.Position)
		}
	}
	return position
}

// IsDurable reports whether every later primary has the WAL up to a QuorumPosition, unless a member was put back to a
// snapshot or an administrator has forced a failover. As in raft, WAL of an earlier term is not durable just because
// a quorum has it: a member with a term in between would win the election.
func (r Record) IsDurable(quorum Horizon) bool { return quorum.Timeline == r.Term }

// QuorumPosition returns up to where the primary's report shows its WAL on Copies members, 0 if it shows too few.
func (r Record) QuorumPosition(primary Health) uint64 {
	flushed := map[string]uint64{}
	for _, s := range primary.Senders {
		if slices.Contains(r.Members, s.Node) {
			flushed[s.Node] = s.Flushed
		}
	}
	flushed[r.Primary] = primary.Position
	if !primary.Primary || r.Copies < 1 || len(flushed) < r.Copies {
		return 0
	}
	return slices.Sorted(maps.Values(flushed))[len(flushed)-r.Copies]
}

// IsUnacknowledged reports whether the WAL that a node has beyond the end of a term can be discarded. A promotion has
// every acknowledged commit, so it normally can. But no replica is ever ahead of the server that wrote the term. If
// that server itself began the next term with less, it has lost data. And no quorum has covered the terms before the
// first promotion.
func (h History) IsUnacknowledged(r Record, node string, term uint64) bool {
	turns := append(slices.Clone(h), Turn{Generation: r.Generation, Term: r.Term, Node: r.Primary})
	for i, t := range slices.Backward(turns) {
		if t.Generation == 1 && term < t.Term {
			return false
		}
		if t.Term == term && i+1 < len(turns) {
			next := turns[i+1]
			// A forced failover uses a generation of its own, so its promotion comes two generations later.
			isRestoredByHand := next.Generation == t.Generation && next.Term != t.Term
			return t.Node == node || next.Node != t.Node || next.Generation != t.Generation+1 && !isRestoredByHand
		}
	}
	return true
}
