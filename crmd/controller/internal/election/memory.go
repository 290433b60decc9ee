package election

import (
	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/cluster"
)

// Memory is what the election keeps across a restart of crmd, which is neither a cold start nor an absence from the
// cluster. It holds for one incarnation of this node, so a fence or a shutdown ends it.
type Memory struct {
	// Incarnation is this node's, once it has been in a cluster with a DC; otherwise 0.
	Incarnation api.Incarnation
	// Complete is a position at which this node's raft log had every committed entry; zero if that may change while
	// crmd is down. It cannot with two voters, because each commit needs both.
	Complete api.LogPosition
}

// Memory returns the input for the next session of this crmd.
func (m *Machine) Memory() Memory {
	c := m.c
	self := c.Member(c.Node)
	if self == nil || !m.everLed {
		return m.memory
	}
	memory := Memory{Incarnation: self.Incarnation}
	// A leader can commit without this node after it has promoted a learner, or demoted this node for its failed disk.
	isNeeded := len(c.Raft.Voters) == 2 && len(c.Raft.Learners) == 0 && c.IsVoter(c.Node) && !c.IsVolatile(c.Node)
	if isNeeded && m.commits.current && !m.fenced && !m.MayLackWrites() {
		memory.Complete = c.Raft.Last
	}
	return memory
}

// restoreMemory applies the last session's memory, once the view and the raft log are known.
func (m *Machine) restoreMemory() {
	self := m.c.Member(m.c.Node)
	if m.memory.Incarnation == 0 || self == nil || !m.c.Raft.Started {
		return
	}
	if m.memory.Incarnation == self.Incarnation {
		m.everLed = true
		// A shorter log was restored from a backup.
		if at := m.memory.Complete; at != (api.LogPosition{}) && cluster.ComparePositions(m.c.Raft.Last, at) >= 0 {
			m.noteLeader(false)
		}
	}
	m.memory = Memory{}
}
