package controller

import (
	"slices"

	"github.com/holdfast-ha/holdfast/api"
)

// heard is what this node knows of the writes that others have acknowledged. A survivor that may lack some of them does not start the log anew.
type heard struct {
	// known is set once a leader has been heard of, since this crmd started and since the others last had a majority without this node.
	known bool
	// committed is the furthest that a DC has said the log to be committed.
	committed Progress
}

// heardOf notes that this node has heard of a leader. One that only shows itself proves that a log of two voters is whole, because what is
// committed is on both of them. Of a larger one, a DC has to say how far it is committed.
func (m *Machine) heardOf(committed bool) {
	h := &m.role.heard
	h.known = h.known || committed || len(m.raft.Voters) <= 2
}

// meetVoters is called with the view before the present one. The voters that were not in it may have written without this node.
func (m *Machine) meetVoters(old api.View) {
	if m.raftMajority() && 2*len(m.votersOutside(old)) > len(m.raft.Voters) {
		m.role.heard.known = false
	}
}

func (m *Machine) votersOutside(v api.View) []string {
	return slices.DeleteFunc(slices.Clone(m.raft.Voters), func(name string) bool {
		return slices.ContainsFunc(v.Members, func(x api.Member) bool { return x.Name == name })
	})
}

// mayLack reports whether the missing voters may have acknowledged writes that this node has not got. Without fencing it does not wait to hear
// of others, which may never come back.
func (m *Machine) mayLack() bool {
	h := &m.role.heard
	known := h.known && slices.Contains(m.raft.Voters, m.cfg.Node) // no commit waits for a learner
	return !known && m.optionBool("stonith-enabled", true) || m.raft.Last.compare(h.committed) < 0
}

// Committed is how far the configuration log is committed, as far as this node knows. A DC tells its followers.
func (m *Machine) Committed() Progress {
	if m.raft.Leader == m.cfg.Node {
		return m.raft.Committed
	}
	return m.role.heard.committed
}
