package member

import (
	"fmt"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/corosyncd/frame"
)

// agree adopts the proposal when all of its members propose it. The ring is named by its representative, the
// member with the lowest id, and carries the sequence of that node's proposal: a node uses a sequence for one
// proposal only, so no two views have the same name. The sequence must not be below anybody's, so that every
// member's rings rise.
func (m *Machine) agree(now time.Time) {
	rep := m.proposal.First()
	if rep < 0 {
		return
	}
	top := m.seq
	for j := range m.proposal.All() {
		if j == m.self {
			continue
		}
		p := &m.peers[j]
		if !p.alive || p.said.Proposal != m.proposed {
			return
		}
		top = max(top, p.said.ProposalSeq)
	}
	var seq uint64
	if rep == m.self {
		if top > m.seq {
			m.highest++
			m.seq = m.highest
			m.changed()
		}
		seq = m.seq
	} else if seq = m.peers[rep].said.ProposalSeq; seq < top {
		return // the representative will raise its own
	}
	if seq > m.ring.Seq {
		m.adopt(now, api.RingID{Rep: m.cfg.Nodes[rep].ID, Seq: seq})
	}
}

func (m *Machine) adopt(now time.Time, ring api.RingID) {
	for i := range m.view.Without(m.proposal).All() {
		p := &m.peers[i]
		p.gone = m.departed(p, m.incarnations[i])
		// Nodes without quorum that join another partition must not keep out those that they leave behind.
		if m.quorate || m.view.Contains(m.proposal) {
			p.gone.outUntil = now.Add(outTime)
			m.wakeAt(p.gone.outUntil)
		}
		m.note(p.gone.how == api.DepartureLost, fmt.Sprintf("%s is %s: %s", m.name(i), p.gone.how, p.gone.why))
	}
	for i := range m.peers {
		m.peers[i].awaited = 0
	}
	for i := range m.proposal.All() {
		m.peers[i].gone = departure{}
		m.incarnations[i] = m.incarnationOf(i)
	}
	m.view, m.digest, m.ring = m.proposal, m.proposed, ring
	m.seq = max(m.seq, ring.Seq)
	m.highest = max(m.highest, ring.Seq)
	m.unsettled = time.Time{}
	m.out = append(m.out, Adopted{})
	for i := range m.view.All() {
		if i != m.self { // who has adopted it earlier says only once whom he has lost
			m.learn(now, &m.peers[i].said)
		}
	}
	m.noteExpelled()
	m.changed()
}

// departed says how a member went that is not in the next view.
func (m *Machine) departed(p *peer, incarnation api.Incarnation) departure {
	d := departure{silence: silence{incarnation: incarnation, heard: p.quiet.heard}, how: api.DepartureLost}
	switch {
	case p.left == incarnation:
		d.how, d.why = api.DepartureLeft, "sent a leave message"
	case !p.alive && p.quiet.incarnation == incarnation:
		d.silence, d.own = p.quiet, true
	case p.said.mark(m.self, m.cfg.Incarnation) == frame.MarkOut:
		d.why, d.code = "it has declared this node lost", api.LossOneWay
	case !p.alive || p.suspect: // another node's timeout may have expired first
		d.why = "its heartbeats are missing"
	default:
		d.why, d.code = m.disconnected(p)
	}
	return d
}

// disconnected says why a node that is heard here is not in the view.
func (m *Machine) disconnected(p *peer) (string, api.EvidenceCode) {
	for i := range m.proposal.All() {
		switch {
		case p.accused.Has(i):
			return fmt.Sprintf("it does not hear %s", m.name(i)), api.LossOneWay
		case m.peers[i].accused.Has(m.indexOf(p)):
			return fmt.Sprintf("%s does not hear it", m.name(i)), api.LossOneWay
		}
	}
	return fmt.Sprintf("it did not agree on a view within %d ms", m.cfg.Timing.Consensus.Milliseconds()), ""
}

func (m *Machine) indexOf(p *peer) int {
	for i := range m.peers {
		if &m.peers[i] == p {
			return i
		}
	}
	return -1
}

// farewell waits until no node has this one in its view any more.
func (m *Machine) farewell(now time.Time) {
	if m.gone {
		return
	}
	for i := range m.peers {
		if p := &m.peers[i]; p.alive && !p.said.Leaving && p.said.View.Has(m.self) && m.leaveBy.After(now) {
			m.wakeAt(m.leaveBy)
			return
		}
	}
	m.gone = true
	m.out = append(m.out, Gone{})
}

// noteExpelled notices that another node has declared this one lost. Two nodes that found each other silent
// have expelled nobody: their fencing decides. A node that may rejoin stays expelled until it has, or with two_node it
// would be quorate alone, and fence the other one.
func (m *Machine) noteExpelled() {
	by := -1
	for i := range m.peers {
		p := &m.peers[i]
		mark := p.said.mark(m.self, m.cfg.Incarnation)
		isRejoining := m.expelled && mark == frame.MarkLost && p.said.Quorate && !m.view.Has(i)
		if p.alive && (mark == frame.MarkOut || isRejoining) && !(p.gone.how == api.DepartureLost && p.gone.own) {
			by = i
			break
		}
	}
	if m.expelled == (by >= 0) {
		return
	}
	m.expelled = by >= 0
	if m.expelled {
		m.note(true, m.name(by)+" has declared this node lost: this node may not act until it has rejoined")
	} else {
		m.note(false, "no node considers this node lost any more")
	}
	m.out = append(m.out, Amended{})
}

// notePartial tells of two nodes that are both heard here and do not hear each other.
func (m *Machine) notePartial(now time.Time, i, j int) {
	if m.peers[i].suspect || m.peers[j].suspect {
		return // it is silent here too, and the others have only decided earlier
	}
	if last, ok := m.told[[2]int{i, j}]; ok && now.Sub(last) < tellAgain {
		return
	}
	m.told[[2]int{i, j}] = now
	a, b := i, j
	if m.peers[j].accused.Has(i) {
		a, b = j, i
	}
	who := m.name(m.self) + " hears both"
	if a == m.self || b == m.self {
		who = "the reverse direction works"
	}
	m.note(true, fmt.Sprintf("%s does not hear %s; %s", m.name(a), m.name(b), who))
}

// tellAgain is after how long a broken connection is noted again.
const tellAgain = 5 * time.Minute
