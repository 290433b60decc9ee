package controller

import (
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/sched/graph"
)

// missing are the members that may have obeyed another DC, or be one, and have not said since what they run. The status may be wrong about
// them. A firewall that lets only heartbeats through is enough for a view to have two DCs.
func (m *Machine) missing() []string {
	return slices.DeleteFunc(m.memberNames(), func(name string) bool {
		x := m.members[name]
		return x.state != enlisting || x.seen && !x.anew || m.ended(x.Member) || !m.mayRun(x)
	})
}

// mayRun reports whether resources may run on a member. One that was there before this DC is like a node that nobody has seen.
func (m *Machine) mayRun(x *member) bool {
	return m.hasHistory(x.Name) || x.inherited && m.optionBool("startup-fencing", true)
}

// mayFail reports whether a member counts as failed when its crmd does not answer. An acting DC that knows nothing of it may have just booted
// behind a firewall, and would fence the nodes that work.
func (m *Machine) mayFail(x *member) bool {
	return m.hasHistory(x.Name) || m.mayRun(x) && !m.role.acting
}

// needsAllMembers reports whether an action has to wait while members are missing. A resource is not stopped for a start that cannot follow,
// but without quorum it is stopped in any case.
func (m *Machine) needsAllMembers(a *graph.Action) bool {
	if m.view.Quorum.Quorate {
		return !asks(a)
	}
	return slices.Contains(activates, a.Task)
}

// An acting DC that reaches less than half of the members waits outnumbered times as long for them.
const outnumbered = 3

// grace is how long a member's crmd may be away. If most are, it is probably this node that is cut off, and the others have to fence first.
func (m *Machine) grace() time.Duration {
	here := 0
	for _, x := range m.members {
		if x.state == ready {
			here++
		}
	}
	if m.role.acting && 2*here < len(m.members) {
		return outnumbered * m.cfg.Times.CRMGrace
	}
	return m.cfg.Times.CRMGrace
}

// Admit returns an error if this node hears an elected DC and another node wants to enlist it. That node may have an old configuration.
func (m *Machine) Admit(in api.Enlist) error {
	leader, g := m.raft.Leader, in.Generation
	if leader == in.DC || m.memberNamed(leader) == nil || !m.raftMajority() || g.Epoch > m.raft.Epoch || g.Term > m.raft.Term {
		return nil
	}
	return fmt.Errorf("%s follows %s, which is the raft leader", m.cfg.Node, leader)
}
