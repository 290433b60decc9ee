package quorum

import (
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
)

// count recomputes everything. Unless the quorum may fall it only rises: votes that went without an
// administrator's or a rule's doing must not make a smaller partition quorate.
func (m *Machine) count(mayFall bool) {
	if own := m.node(m.cfg.Self); own != nil {
		own.votes, own.expected = m.cfg.Votes, m.expected
	}
	m.total = m.nodeVotes()
	// The device's votes are expected whether they are cast or not.
	m.expected = max(m.expected, m.total+m.cfg.Device.Votes)
	m.whole, m.most = max(m.whole, m.expected), max(m.most, m.expected)
	if m.device.cast {
		m.total += m.cfg.Device.Votes
	}
	if m.cfg.Tracking && m.expected > m.barrier {
		m.barrier = m.expected
		m.out = append(m.out, Track{Expected: m.barrier})
	}
	m.quorum = m.needed(mayFall)
	m.judge()
}

// nodeVotes are the votes of the members, without the device.
func (m *Machine) nodeVotes() int { return m.sum(0, 0) }

// complete reports whether all nodes are here. votequorum wants the device's votes too; who waits for all nodes
// does not wait for the arbiter. And votequorum is content with the expected votes, from which last_man_standing has
// taken those whom this partition had lost: a node that has been left behind since would make a partition with them
// complete, beside the one that went on.
func (m *Machine) complete() bool { return m.nodeVotes() >= m.awaited() }

// awaited are the votes of all nodes but those that said goodbye where allow_downscale lets them go.
func (m *Machine) awaited() int {
	all := m.whole - m.cfg.Device.Votes
	for _, id := range m.left {
		all -= m.Votes(id)
	}
	return max(all, m.expected-m.cfg.Device.Votes)
}

// highestExpected is the highest number of votes that a member expects. A member whose partition may not act
// counts with this node's number, which is how a late starter with an old file does no harm.
func (m *Machine) highestExpected() int {
	highest := m.expected
	for _, id := range m.members {
		if n := m.node(id); n != nil && id != m.cfg.Self && !n.changing && (n.flags&FlagQuorate != 0 || m.cfg.Tracking) {
			highest = max(highest, n.expected)
		}
	}
	return highest
}

// needed is the number of votes that makes a partition quorate.
func (m *Machine) needed(mayFall bool) int {
	need := max((m.highestExpected()+2)/2, (m.total+2)/2)
	if !mayFall {
		need = max(need, m.quorum)
	}
	if m.cfg.TwoNode && len(m.members) <= 2 {
		need = 1
	}
	return need
}

// judge decides whether the partition may act.
func (m *Machine) judge() {
	m.device.undecided = false
	if len(m.members) == 0 {
		m.quorate = false
		return
	}
	if m.hold != "" {
		m.quorate = false
		m.waiting = m.cfg.WaitForAll
		return
	}
	if m.cfg.WaitForAll && m.waiting && !m.complete() {
		m.quorate = false
		return
	}
	was := m.quorate
	mandate := m.mandate || m.expected >= m.most || m.device.cast && m.lacking <= 2*m.cfg.Device.Votes
	m.quorate = mandate && m.total >= m.quorum || m.masterWins()
	m.device.undecided = was && m.mayYetWin()
	if m.device.undecided {
		m.quorate = true
		return
	}
	if m.quorate {
		m.lowest, m.highest = m.members[0], m.members[len(m.members)-1]
	} else if was && mandate && m.cfg.AutoTieBreaker && m.evenSplit() && m.winsTie() {
		m.quorate = true
	}
	if m.quorate {
		m.acted = append(m.acted[:0], m.members...)
	}
	m.trackConditions(was)
	if m.cfg.WaitForAll {
		// Losing quorum arms it again: the rest may have gone on.
		m.waiting = !m.quorate && !m.cfg.WaitOnce || m.waiting && !(m.quorate && m.isViewConfirmed())
	}
}

// evenSplit reports whether this partition is one of two halves. votequorum rounds an odd number of votes down,
// so that two of five may act although three others can; here a half is a half. And only who may act goes on:
// votequorum also lets the remains of two partitions begin to act when they make a half.
func (m *Machine) evenSplit() bool {
	return 2*m.total == m.expected && len(m.previous)-len(m.members) < m.quorum
}

func (m *Machine) winsTie() bool { return m.member(m.findTieBreaker(m.previous)) }

// info takes in what a node says.
func (m *Machine) info(in Info) {
	if in.Node == m.cfg.Self {
		return
	}
	n := m.node(in.Node)
	if n == nil {
		m.nodes = append(m.nodes, node{id: in.Node, votes: m.cfg.fileVotes(in.Node, in.Votes)})
		n = &m.nodes[len(m.nodes)-1]
	}
	old := *n
	if in.Changing {
		in.Votes = old.votes
	}
	*n = node{id: in.Node, votes: in.Votes, expected: in.Expected, flags: in.Flags, here: in.Here, changing: in.Changing}
	if *n == old || !m.member(in.Node) {
		return
	}
	mayFall := in.Expected < old.expected || in.Votes < old.votes
	if m.join(n) {
		mayFall = true
	}
	m.count(mayFall)
}

// join takes over what a quorate node knows when this one is not quorate. It reports whether it did. That fewer votes
// are expected is only believed in the present view: in the last one the node may have been quorate with others.
func (m *Machine) join(n *node) bool {
	if m.quorate || n.flags&FlagQuorate == 0 || n.id == m.cfg.Self || !n.here && n.expected < m.most {
		return false
	}
	m.mandate = true
	m.expected = n.expected
	if n.here && n.flags&FlagWaiting == 0 {
		m.waiting = false
	}
	return true
}

// joinAny is join with every member.
func (m *Machine) joinAny() bool {
	joined := false
	for _, id := range m.members {
		if n := m.node(id); n != nil && m.join(n) {
			joined = true
		}
	}
	return joined
}

func (m *Machine) view(now time.Time, in View) {
	m.leaveView(in)
	m.previous, m.members = m.members, slices.Clone(in.Members)
	for i := range m.nodes {
		m.nodes[i].flags &^= FlagCast // like the own one it was about the view before
		m.nodes[i].here = false
	}
	m.device.cast, m.device.answered = false, false // what it said was about the view before
	mayFall := m.joinAny() || len(m.previous) == 0
	if m.cfg.AllowDownscale && m.downscale(in.Left) {
		mayFall = true
	}
	m.mandate = m.inherits()
	m.armLastMan(now)
	m.askDevice(now)
	m.count(mayFall)
}

// inherits reports whether a new view may act on expected votes that were lowered. A majority of all nodes meets every
// other majority, but one of fewer does not when newcomers help it: of two nodes that are cut from each other, each could
// meet one that was given up. So those who were there before must be the majority, or who lost quorum must be whole again.
func (m *Machine) inherits() bool {
	stayed, all := 0, true
	for _, id := range m.acted {
		if m.member(id) {
			stayed += m.Votes(id)
		} else {
			all = false
		}
	}
	m.lacking = m.expected + 1 - 2*stayed
	if !m.quorate {
		return all
	}
	return m.lacking <= 0 || m.lacking == 1 && m.cfg.AutoTieBreaker && m.winsTie()
}

// downscale lets go of the members of the last view that have said goodbye: their votes are not expected any more,
// down to the configured number. Those who were lost with them still are.
func (m *Machine) downscale(left []api.NodeID) bool {
	stayed, gone := 0, 0
	for _, id := range m.previous {
		if slices.Contains(left, id) && !slices.Contains(m.left, id) {
			gone += m.Votes(id)
		} else {
			stayed += m.Votes(id)
		}
	}
	m.left = slices.Clone(left)
	if gone == 0 || !m.quorate {
		return false
	}
	m.expected = min(m.expected, max(m.cfg.Expected, stayed))
	return true
}

// reset makes every member expect the number of votes.
func (m *Machine) reset(expected int) {
	m.expected = expected
	for _, id := range m.members {
		if n := m.node(id); n != nil {
			n.expected = expected
		}
	}
}

// sum is the number of votes that the nodes hold after a change of one of them.
func (m *Machine) sum(changed api.NodeID, votes int) int {
	total := 0
	for _, id := range m.members {
		if id == changed {
			total += votes
		} else {
			total += m.Votes(id)
		}
	}
	return total
}
