package controller

import (
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/internal/deadline"
)

// maxVoters is how many nodes vote in raft; the others follow the log.
const maxVoters = 7

// raftRetry is how long to wait before a change of raft's voters is requested again, if it had no effect.
const raftRetry = 5 * time.Second

// tendRaft makes raft's voters match the cluster. After a proven loss of a majority the survivors start raft anew, and
// nodes that are present get a vote.
func (m *Machine) tendRaft(now time.Time) {
	if m.role.acting {
		m.voteRetry = time.Time{}
		m.recoverRaft(now)
		if m.fencing.recovery.After(now) {
			m.voteRetry = m.fencing.recovery
		}
		return
	}
	if m.raft.Leader != m.cfg.Node {
		return
	}
	m.voteRetry = time.Time{}
	ask := func(node string, o Output) {
		if again := m.voteAsked[node].Add(raftRetry); now.Before(again) {
			m.voteRetry = deadline.Earliest(m.voteRetry, again)
			return
		}
		m.voteAsked[node] = now
		m.voteRetry = deadline.Earliest(m.voteRetry, now.Add(raftRetry))
		m.emit(o)
	}
	voters := len(m.raft.Voters)
	for _, name := range m.memberNames() {
		x := m.members[name]
		switch votes := slices.Contains(m.raft.Voters, name); {
		case x.state != ready:
		case votes && x.fresh: // it has lost its disk, and must begin again as a learner
			x.fresh = false
			m.emit(RemoveVoter{name})
		case !votes && voters < maxVoters:
			ask(name, AddVoter{name})
		case !votes && !slices.Contains(m.raft.Learners, name):
			ask(name, AddLearner{name})
		}
	}
	for _, v := range slices.Concat(m.raft.Voters, m.raft.Learners) {
		if !m.configured(v) && m.memberNamed(v) == nil {
			ask(v, RemoveVoter{v})
		}
	}
}

func (m *Machine) configured(name string) bool {
	return slices.ContainsFunc(m.view.Nodes, func(n api.ConfiguredNode) bool { return n.Name == name })
}

// electable reports whether the members can elect a raft leader: more than half of the voters are here and have the log, as far as is
// known.
func (m *Machine) electable() bool {
	able := 0
	for _, v := range m.raft.Voters {
		if x := m.members[v]; m.memberNamed(v) != nil && (x == nil || !x.fresh) {
			able++
		}
	}
	return 2*able > len(m.raft.Voters)
}

// recoverRaft starts raft anew when every missing voter is proven dead, or has left in order. Without such proof the
// missing voters could still have a majority and accept changes that this node does not know. It also does so when all voters are here, and
// too many of them have no log, because their disks were replaced.
func (m *Machine) recoverRaft(now time.Time) {
	f := &m.fencing
	if !m.view.Quorum.Quorate || m.electable() || now.Before(f.recovery) {
		return
	}
	unfenced := !m.optionBool("stonith-enabled", true)
	for _, v := range m.raft.Voters {
		if m.memberNamed(v) != nil || !m.configured(v) {
			continue
		}
		if m.raftMajority() {
			return // its disk may have what those have lost
		}
		if m.mayLack() {
			return
		}
		at := slices.IndexFunc(m.view.Departed, func(d api.Departed) bool { return d.Name == v })
		if at < 0 {
			return // this incarnation of corosyncd has never seen it, so nothing is known about it
		}
		d := m.view.Departed[at]
		proven := f.proven[v] != 0 && f.proven[v] == d.Incarnation
		if !m.inOrder(d) && !proven && !unfenced {
			return
		}
	}
	f.recovery = now.Add(raftRetry)
	reason := fmt.Sprintf("every missing voter of %v was fenced or shut down cleanly", m.raft.Voters)
	if m.raftMajority() {
		reason = fmt.Sprintf("too many voters of %v have lost their raft log", m.raft.Voters)
	}
	if unfenced {
		reason = fmt.Sprintf("fencing is disabled, so the missing voters of %v COUNT AS FENCED without confirmation",
			m.raft.Voters)
		m.warn("raft", m.cfg.Node, reason)
	}
	m.emit(Recover{reason})
}
