package election

import (
	"slices"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/cluster"
)

// commits is what this node knows of the writes that others have acknowledged. A survivor that may lack some of them
// does not re-bootstrap raft.
type commits struct {
	// current is set once a leader was heard, since crmd started and since the others had a majority without this node.
	// See also Memory.
	current bool
	// announced is the furthest position that a DC has reported as committed.
	announced api.LogPosition
	// givenUp are absent nodes whose writes may be lost. That ends when they return.
	givenUp []string
}

func (m *Machine) noteGivenUp(nodes []string) {
	all := slices.Compact(slices.Sorted(slices.Values(slices.Concat(m.commits.givenUp, nodes))))
	m.commits.givenUp = slices.DeleteFunc(all, func(name string) bool { return m.c.Member(name) != nil })
}

// IsGivenUp reports whether an administrator has said that an absent node will not be back soon.
func (m *Machine) IsGivenUp(node string) bool { return slices.Contains(m.commits.givenUp, node) }

// ListAwaited returns the missing voters without which raft is not re-bootstrapped, even when they are fenced.
func (m *Machine) ListAwaited() []string {
	return slices.DeleteFunc(m.c.VotersOutside(&m.c.View), func(name string) bool {
		return !m.MayLackWrites() || !m.c.IsConfigured(name) || m.IsGivenUp(name)
	})
}

// couldOthersCommit reports whether a majority may have written without this node while it had the old view: because
// they were outside that view, or because this node was paused.
func (m *Machine) couldOthersCommit(old *api.View) bool {
	voters := len(m.c.Raft.Voters)
	wasPaused := old.Stale && !old.Quorum.Undecided
	return wasPaused && voters > 2 ||
		m.c.HasRaftMajority() && 2*len(m.c.VotersOutside(old)) > voters
}

func (m *Machine) noteDC(in DCHeard) {
	m.everLed = true
	m.noteLeader(!in.Acting)
	if in.Acting {
		m.actingDC = in.DC
	} else {
		m.campaign.dc, m.actingDC = in.DC, ""
	}
	if cluster.ComparePositions(in.Committed, m.commits.announced) > 0 {
		m.commits.announced = in.Committed
	}
}

// noteLeader records a sign of a leader. With two voters that is enough, because both have every committed entry. With
// more, the DC has to announce how far the log is committed.
func (m *Machine) noteLeader(announced bool) {
	m.commits.current = m.commits.current || announced || len(m.c.Raft.Voters) <= 2
}

// MayLackWrites reports whether the missing voters may have acknowledged writes that this node lacks. Without fencing
// it does not wait to hear from them, because they may never return.
func (m *Machine) MayLackWrites() bool {
	hasVoter := len(m.c.VotersOutside(&m.c.View)) < len(m.c.Raft.Voters) // no commit waits for a learner
	current := m.commits.current && hasVoter
	return !current && m.c.IsFencingEnabled() || cluster.ComparePositions(m.c.Raft.Last, m.commits.announced) < 0
}

// Committed is how far the raft log is committed, as far as this node knows.
func (m *Machine) Committed() api.LogPosition {
	if m.c.Raft.Leader == m.c.Node {
		return m.c.Raft.Committed
	}
	return m.commits.announced
}
