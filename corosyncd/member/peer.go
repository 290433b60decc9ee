package member

import (
	"cmp"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/corosyncd/frame"
)

// peer is what is known of one node.
type peer struct {
	alive   bool
	suspect bool // missed heartbeats
	said    Report
	// aliveSince is when this incarnation was first heard, or heard again after its silence.
	aliveSince time.Time
	// hasGrace is that of the last Suspect.
	hasGrace bool
	// accusing is since when the node has accused somebody who is heard here, and accusedLately when that
	// changed last.
	accusing, accusedLately time.Time
	accused                 Set
	// banned keeps a node that did not agree out of proposals until then.
	banned time.Time
	// quiet is the silence that may become a departure.
	quiet silence
	gone  departure
	// left and fenced are the last incarnations that ended so.
	left, fenced api.Incarnation
	backNoted    api.Incarnation // incarnation whose return without a fence has been noted
	// awaited is the incarnation that was a member before this daemon restarted, until the first view or its silence.
	awaited api.Incarnation
}

// silence is what the detector said about an incarnation of a node.
type silence struct {
	incarnation api.Incarnation
	why         string
	code        api.EvidenceCode
	heard       time.Time // last sign of life
	since       time.Time // from when on the others could notice it too
}

// departure is how a node that was a member went; how is "" while there is none.
type departure struct {
	silence
	how api.Departure
	// own tells that this node itself found the other silent.
	own bool
	// outUntil ends the time that the partition has to fence the node undisturbed. It is zero afterwards.
	outUntil time.Time
}

// outTime is how long a lost node stays out although it is heard again. Most fences take effect by then.
const outTime = 10 * time.Second

// report takes in what a node says and is false when that is nothing new.
func (m *Machine) report(now time.Time, r *Report) bool {
	p := &m.peers[r.From]
	if p.alive && !p.suspect && p.said.same(r) {
		return false
	}
	fresh := !p.alive || p.said.Incarnation != r.Incarnation
	if p.suspect && p.hasGrace && m.view.Has(r.From) && !m.unsettled.IsZero() {
		// A member that is back from a pause has had no time to agree, or to notice another one's silence.
		m.unsettled = now
		for i := range m.view.All() {
			m.peers[i].quiet.since = now
		}
	}
	if p.awaited != 0 && (fresh || p.suspect) {
		m.since = now
	}
	p.alive, p.suspect = true, false
	p.said.copy(r)
	m.highest = max(m.highest, r.Ring.Seq, r.ProposalSeq)
	if r.Leaving && p.left != r.Incarnation {
		p.left = r.Incarnation
		m.changed()
	}
	if fresh {
		p.banned, p.aliveSince = time.Time{}, now
		p.accusing, p.accused = time.Time{}, Set{}
		m.changed() // others wait to see that it is heard here
	}
	m.learn(now, r)
	if r.Incarnation == p.gone.incarnation && m.shutOut(p) && p.backNoted != r.Incarnation && !r.Leaving {
		p.backNoted = r.Incarnation
		m.out = append(m.out, Amended{})
		m.note(true, m.name(r.From)+" is reachable again: it rejoins "+outTime.String()+
			" after its loss, unless it is fenced by then")
	}
	return true
}

// same reports whether two reports of one node say the same.
func (r *Report) same(s *Report) bool {
	return r.Incarnation == s.Incarnation && r.Leaving == s.Leaving && r.Quorate == s.Quorate && r.Ring == s.Ring &&
		r.View == s.View && r.ProposalSeq == s.ProposalSeq && r.Proposal == s.Proposal && r.Hears == s.Hears &&
		r.Silent == s.Silent && r.Grace == s.Grace && r.Path == s.Path && slices.Equal(r.Marks, s.Marks)
}

// copy keeps what s says; s may be reused.
func (r *Report) copy(s *Report) {
	marks := append(r.Marks[:0], s.Marks...)
	*r = *s
	r.Marks = marks
}

// mark is what the node says about one incarnation of a node.
func (r *Report) mark(node int, incarnation api.Incarnation) frame.Mark {
	for _, k := range r.Marks {
		if k.Node == node && k.Incarnation == incarnation {
			return k.Mark
		}
	}
	return frame.NoMark
}

func (m *Machine) silent(now time.Time, in Silent) {
	p := &m.peers[in.Node]
	quiet := silence{incarnation: cmp.Or(p.said.Incarnation, p.awaited), why: in.Why, code: in.Code,
		heard: in.LastHeard, since: now}
	if p.awaited != 0 && p.left != quiet.incarnation {
		p.gone = departure{quiet, api.DepartureLost, true, now.Add(outTime)}
	}
	if p.awaited = 0; !p.alive {
		return
	}
	p.alive, p.suspect = false, false
	p.accusing, p.accused = time.Time{}, Set{}
	p.quiet = quiet
	m.changed()
}

func (m *Machine) fenced(in Fenced) {
	p := &m.peers[in.Node]
	incarnation := in.Incarnation
	if incarnation == 0 {
		incarnation = max(p.gone.incarnation, m.incarnations[in.Node])
	}
	if incarnation > p.fenced {
		p.fenced = incarnation
		m.note(false, m.name(in.Node)+" has been fenced")
		m.changed()
	}
}

// shutOut reports whether the incarnation in which the node departed must stay out: it was lost by a partition that
// may act, is not confirmed down, and is either silent or about to be fenced.
func (m *Machine) shutOut(p *peer) bool {
	return m.quorate && p.gone.how == api.DepartureLost && p.fenced < p.gone.incarnation &&
		(!p.alive || !p.gone.outUntil.IsZero())
}

// expireOut lets a lost node return once its time is over.
func (m *Machine) expireOut(now time.Time, p *peer) {
	if p.gone.outUntil.After(now) {
		m.wakeAt(p.gone.outUntil)
		return
	}
	wasOut := m.shutOut(p)
	if p.gone.outUntil = (time.Time{}); wasOut != m.shutOut(p) {
		m.out = append(m.out, Amended{})
		m.changed()
	}
}

// learn takes over what a member of the present view knows about the end of other nodes, so that all members
// have the same records although one of them may have skipped a view or started later.
func (m *Machine) learn(now time.Time, r *Report) {
	comrade := m.view.Has(r.From) && r.Ring == m.ring
	for _, k := range r.Marks {
		p := &m.peers[k.Node]
		switch {
		case k.Node == m.self:
		case k.Mark == frame.MarkFenced:
			m.learnFenced(k) // true in whatever view the other is
		case !comrade:
		case k.Mark == frame.MarkLeft:
			m.learnLeft(p, k, r.From)
		case m.view.Has(k.Node):
		case p.gone.incarnation < k.Incarnation && p.fenced < k.Incarnation && p.left < k.Incarnation:
			p.gone = departure{silence{incarnation: k.Incarnation, why: m.name(r.From) + " has declared it " +
				"lost"}, api.DepartureLost, false, now.Add(outTime)}
			m.out = append(m.out, Amended{})
		}
	}
}

func (m *Machine) learnLeft(p *peer, k MarkedNode, from int) {
	if k.Incarnation > p.left {
		p.left = k.Incarnation
		m.changed()
	}
	if p.gone.incarnation == k.Incarnation && p.gone.how == api.DepartureLost {
		p.gone.how, p.gone.why = api.DepartureLeft, "sent a leave message to "+m.name(from)
		m.out = append(m.out, Amended{})
	}
}

func (m *Machine) learnFenced(k MarkedNode) {
	if p := &m.peers[k.Node]; k.Incarnation > p.fenced {
		p.fenced = k.Incarnation
		m.changed()
	}
}

// Departed is how a node that was in an earlier view went; how is "" for all others.
func (m *Machine) Departed(i int) (how api.Departure, incarnation api.Incarnation, why string, heard time.Time) {
	g := &m.peers[i].gone
	if m.view.Has(i) {
		return "", 0, "", time.Time{}
	}
	return g.how, g.incarnation, g.why, g.heard
}

// Await holds back the first view until an incarnation is heard or silent, or a node that knows it proposes a view
// without it.
func (m *Machine) Await(i int, incarnation api.Incarnation) { m.peers[i].awaited = incarnation }

// RestoreDown records that a node had left, or was lost and fenced, before this machine was made.
func (m *Machine) RestoreDown(i int, d api.Departed) {
	p := &m.peers[i]
	p.gone = departure{silence: silence{incarnation: d.Incarnation, why: d.Reason, code: d.Code}, how: d.How}
	if d.LastHeard != 0 {
		p.gone.heard = time.UnixMilli(d.LastHeard)
	}
	if d.How == api.DepartureLeft {
		p.left = max(p.left, d.Incarnation)
	} else {
		p.fenced = max(p.fenced, d.Incarnation)
	}
}

// IsKeptOut reports whether a lost node has been heard again, and may not return yet.
func (m *Machine) IsKeptOut(i int) bool {
	p := &m.peers[i]
	return m.shutOut(p) && p.backNoted == p.gone.incarnation
}

// LossCode classifies the reason of a node that Departed reports as lost.
func (m *Machine) LossCode(i int) api.EvidenceCode { return m.peers[i].gone.code }

// Mark is what heartbeats say about the end of a node.
func (m *Machine) Mark(i int) (frame.Mark, api.Incarnation) {
	p := &m.peers[i]
	switch {
	case m.view.Has(i) && p.fenced < m.incarnations[i] && p.left < m.incarnations[i]:
		return frame.NoMark, 0
	case p.left != 0 && p.left >= p.gone.incarnation && p.left >= p.fenced:
		return frame.MarkLeft, p.left
	case p.fenced != 0 && p.fenced >= p.gone.incarnation:
		return frame.MarkFenced, p.fenced
	case p.gone.how != api.DepartureLost:
		return frame.NoMark, 0
	case m.shutOut(p):
		return frame.MarkOut, p.gone.incarnation
	}
	return frame.MarkLost, p.gone.incarnation
}

// Hears is the set of nodes that are alive.
func (m *Machine) Hears() Set {
	var s Set
	for i := range m.peers {
		if m.peers[i].alive {
			s.Add(i)
		}
	}
	return s
}

// Banned reports whether the node is left out because it did not agree.
func (m *Machine) Banned(i int) bool { return !m.peers[i].banned.IsZero() }

// Proposal identifies the proposed view by its digest, and is its sequence.
func (m *Machine) Proposal() (digest, seq uint64) { return m.proposed, m.seq }

// Leaving reports whether this node is saying goodbye.
func (m *Machine) Leaving() bool { return m.leaving }
