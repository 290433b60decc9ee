package controller

import "slices"

// Outsider reports whether no DC will hear of a request to shut this node down: the node has never been online, and it
// is alone without quorum or a vote. That is the state of a node that was removed, or has not joined yet.
func (m *Machine) Outsider() bool {
	if m.role.wasLed || m.DC() != "" || len(m.met) > 0 {
		return false
	}
	canLead := m.view.Quorum.Quorate && m.raft.Started && slices.Contains(m.raft.Voters, m.cfg.Node)
	return m.view.Ring.Seq == 0 || len(m.view.Members) == 1 && !canLead
}

// AwaitsVote reports whether this node leads raft and a member is still to become a voter. Without this node,
// such a member could run resources but not change the configuration.
func (m *Machine) AwaitsVote() bool {
	if m.raft.Leader != m.cfg.Node || len(m.raft.Voters) >= maxVoters {
		return false
	}
	for _, x := range m.view.Members {
		if !slices.Contains(m.raft.Voters, x.Name) && !m.ended(x) {
			return true
		}
	}
	return false
}
