package controller

import (
	"fmt"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/incident"
	"github.com/holdfast-ha/holdfast/crmd/status"
	"github.com/holdfast-ha/holdfast/internal/deadline"
)

// role says whether this node leads, and what it waits for when no node does.
type role struct {
	leads  bool
	acting bool // it leads without a raft majority, so the configuration cannot be changed
	since  time.Time
	gen    api.Generation
	// grown is set while there are members for which gen may be too old: they may have obeyed a DC of their own partition
	// that was elected later. undecided is set while another member may be the one that leads all of them.
	grown, undecided bool
	// leaderless is when this node noticed that there is a raft majority but no leader; zero when there is a leader.
	leaderless time.Time
	campaigned int // number of times that this node has stood for election since then
	// follows is set once raft has named another node as leader since this one is with a majority of the voters. Before that, and when this node has
	// lost the lead itself, another one may lead that it has not heard of.
	follows bool
	// followed is the last other node that raft has named as leader, shown the last elected DC that has sent its status. While one of them is
	// a member it may lead, and only this node does not hear its log.
	followed, shown string
	// progress is how much of the log each member has. It decides who becomes acting DC, and is asked for once per view.
	progress map[string]Progress
	askedAt  time.Time // zero until then
	askAgain time.Time // what others have may grow, and so may what others think of this one
	viewAt   time.Time // when the view was adopted
	// quorateAt is when the quorum came back while this node led.
	quorateAt time.Time
	heard     heard
	// wasQuorate is set once there was quorum in this session. Only one that is lost can be a reason for no-quorum-policy=suicide.
	wasQuorate bool
	// wasLed is set once this node has been part of a cluster with a DC in this session.
	wasLed bool
	next   time.Time
	// missed is what another DC has said of the status while this node still led.
	missed *Mirrored
}

// decideRole finds out who leads. While the members include a raft majority, that is the raft leader. Otherwise it is the
// member with the most of the log (the acting DC).
func (m *Machine) decideRole(now time.Time) {
	r := &m.role
	r.next, r.undecided = time.Time{}, false
	r.follows = r.follows && !m.view.Stale && m.raft.Started && m.raftMajority()
	if m.endings.told {
		m.resign(now, "this node has been fenced")
		return
	}
	if m.view.Ring.Seq == 0 || !m.raft.Started {
		m.resign(now, "this node is not part of the cluster yet")
		return
	}
	if m.raftMajority() {
		m.decideByRaft(now)
		return
	}
	r.leaderless = time.Time{}
	m.act(now)
}

// act makes the best member the acting DC of a partition in which raft cannot elect a leader.
func (m *Machine) act(now time.Time) {
	switch first, wait := m.actingDC(now); {
	case wait:
		m.role.undecided = !m.role.next.IsZero()
	case first == m.cfg.Node:
		m.lead(now, true)
	default:
		m.resign(now, first+" leads this partition")
	}
}

// raftMajority reports whether more than half of the voters are members.
func (m *Machine) raftMajority() bool {
	here := 0
	for _, v := range m.raft.Voters {
		if m.memberNamed(v) != nil {
			here++
		}
	}
	return 2*here > len(m.raft.Voters)
}

func (m *Machine) memberNamed(name string) *api.Member {
	for i := range m.view.Members {
		if m.view.Members[i].Name == name {
			return &m.view.Members[i]
		}
	}
	return nil
}

func (m *Machine) decideByRaft(now time.Time) {
	r := &m.role
	switch leader := m.raft.Leader; {
	case leader == m.cfg.Node:
		r.leaderless, r.campaigned, r.heard.known, r.follows = time.Time{}, 0, true, false
		r.askedAt = time.Time{} // the logs grow
		m.lead(now, false)
	case leader != "" && m.memberNamed(leader) != nil:
		r.leaderless, r.campaigned, r.wasLed, r.follows = time.Time{}, 0, true, true
		r.askedAt, r.followed = time.Time{}, leader
		m.heardOf(false)
		m.resign(now, leader+" is the raft leader")
	default:
		// The leader is gone. An acting DC whose partition gets its majority back leads until raft has decided.
		if r.leaderless.IsZero() {
			r.leaderless = now
		}
		m.campaign(now)
		// A majority that cannot elect a leader (for example because its disks are full) is led without raft, because
		// failover never waits for raft.
		if patience := r.leaderless.Add(m.cfg.Times.Patience); now.Before(patience) {
			r.next, r.undecided = deadline.Earliest(r.next, patience), r.acting
		} else {
			next := r.next
			m.act(now)
			r.next = deadline.Earliest(r.next, next)
		}
	}
}

// complete reports whether every configured node is a member.
func (m *Machine) complete() bool {
	for _, n := range m.view.Nodes {
		if !m.view.Has(n.ID) {
			return false
		}
	}
	return true
}

// lead makes this node the DC. A DC that only changes between acting and elected continues what it is doing.
func (m *Machine) lead(now time.Time, acting bool) {
	r := &m.role
	if r.leads {
		if r.acting != acting || r.gen.Epoch != m.raft.Epoch {
			m.changeOffice(now, acting)
		}
		return
	}
	r.leads, r.acting, r.since, r.wasLed, r.missed = true, acting, now, true, nil
	r.gen, r.grown = m.generation(), false
	m.settledOnce = false
	m.withdrawProposals(ErrNotDC)
	m.plan = planning{number: m.plan.number, run: m.plan.run, changed: make(map[string]bool)}
	m.flights, m.effects = make(map[string]*flight), nil
	m.migrated, m.arriving, m.unheard = make(map[string]api.Order), make(map[string]api.Order), make(map[string]string)
	clear(m.told)
	m.members = make(map[string]*member)
	m.note("dc", m.cfg.Node, m.officeText())
	m.happened(incident.Office{Leads: true})
	m.markDeparted(now)
	for _, x := range m.view.Members {
		m.newMember(now, x)
		m.members[x.Name].inherited = x.Name != m.cfg.Node
	}
	m.attrOutputs(m.attrs.SetWriter(now, true))
	m.want("DC takeover")
	m.trigger(api.CauseNewDC, m.cfg.Node, m.cfg.Node+" has become the DC, and has no record of earlier events")
}

func (m *Machine) officeText() string {
	switch {
	case !m.role.acting:
		return m.cfg.Node + " is the DC"
	case m.raftMajority():
		return m.cfg.Node + " is the acting DC: raft cannot elect a leader, so the configuration is read-only"
	default:
		return m.cfg.Node + " is the acting DC: raft has no majority in this partition, so the configuration is " +
			"read-only"
	}
}

// changeOffice continues to lead under a new state of raft. Every member is told a new cluster epoch, because members with
// an older one must discard their log and fetch it again.
func (m *Machine) changeOffice(now time.Time, acting bool) {
	m.role.acting = acting
	m.withdrawProposals(errOffice)
	// Another acting DC may have enlisted a member since, and has resigned without a word to it.
	if m.role.gen.Epoch != m.raft.Epoch || !acting && m.role.gen.Before(m.generation()) {
		m.enlistAnew(now)
	}
	m.note("dc", m.cfg.Node, m.officeText())
}

// generation is that of the orders that this node may give now. While raft has no leader that this DC knows of, the term may be that of another node,
// which has just been elected: both would be equal, and members would follow whoever asks last.
func (m *Machine) generation() api.Generation {
	g := api.Generation{Epoch: m.raft.Epoch, Ring: m.view.Ring.Seq, Term: m.raft.Term}
	if r := &m.role; r.leads && !r.acting && m.raft.Leader != m.cfg.Node && g.Epoch == r.gen.Epoch {
		g.Term = r.gen.Term
	}
	return g
}

// enlistAnew asks every member to take orders under the present generation.
func (m *Machine) enlistAnew(now time.Time) {
	m.role.grown = false
	m.enlistUnder(now, now, m.generation())
}

// enlistUnder has every member asked from a time on.
func (m *Machine) enlistUnder(now, from time.Time, gen api.Generation) {
	m.role.gen = gen
	for _, x := range m.members {
		if x.state == ready || x.gen == (api.Generation{}) { // a member that does not answer gets no additional time
			x.state, x.since = enlisting, now
		}
		x.nextTry, x.anew = from, x.seen && x.Name != m.cfg.Node
	}
}

// gather enlists the members of a partition that has grown, once it is known that this node leads it. If several DCs
// enlisted at the same time with equal generations, some nodes would follow the one that resigns.
func (m *Machine) gather(now time.Time) {
	if m.role.grown && !m.role.undecided {
		m.enlistAnew(now)
	}
}

// resign ends this node's time as the DC. What it has in flight continues, and the next DC finds the results in the
// history.
func (m *Machine) resign(now time.Time, why string) {
	r := &m.role
	if !r.leads {
		return
	}
	r.leads, r.acting = false, false
	m.note("dc", m.cfg.Node, m.cfg.Node+" is no longer the DC: "+why)
	m.happened(incident.Office{Leads: false})
	m.attrOutputs(m.attrs.SetWriter(now, false))
	m.plan = planning{number: m.plan.number, run: m.plan.run, changed: make(map[string]bool)}
	m.flights = make(map[string]*flight)
	m.fencing.failures = make(map[string]*failure)
	m.members = make(map[string]*member)
	m.withdrawProposals(ErrNotDC)
	m.effects = nil
	m.unlearn()
	if in := r.missed; in != nil {
		r.missed = nil
		m.mirrored(*in)
	}
}

// unlearn deletes from this node's copy of the status what it recorded about members while it was the DC, because another
// DC gives them orders now. Otherwise a node could wrongly pass for dead: one that was fenced here, came back under the
// other DC and is then lost again, whatever it runs.
func (m *Machine) unlearn() {
	for _, x := range m.view.Members {
		node := status.NodeOf(x.ID, x.Name)
		if n := status.Find(m.status, node); n != nil && n.Get("expected") != "member" {
			m.status = status.Remove(m.status, node)
		}
	}
}

// viewChanged takes over a new view.
func (m *Machine) viewChanged(now time.Time, v api.View) {
	old := m.view
	m.view = v
	m.role.wasQuorate = m.role.wasQuorate || v.Quorum.Quorate
	m.role.viewAt = now
	m.meetVoters(old)
	m.role.progress, m.role.askedAt = make(map[string]Progress), time.Time{}
	m.noteView(old)
	m.learnOwnIncarnation()
	for _, d := range v.Departed {
		if !old.Has(d.ID) {
			continue
		}
		m.attrs.Forget(d.Name)
		if node := status.NodeOf(d.ID, d.Name); status.Find(m.status, node) != nil && m.memberNamed(m.role.shown) == nil {
			m.status = status.DropAttrs(m.status, node) // no DC does it, and the node may be back before there is one
		}
	}
	m.noteRestarted(now, old)
	m.introduce(old)
	if !m.role.leads {
		m.unlearn()
		return
	}
	m.markDeparted(now)
	for _, x := range v.Members {
		if !old.Has(x.ID) {
			m.role.grown = m.role.grown || !m.ended(x)
			m.happened(incident.Joined{Node: x.Name, Same: sameIncarnation(old, x)})
		}
		if k := m.members[x.Name]; k == nil || k.Incarnation != x.Incarnation && !old.Has(x.ID) {
			m.newMember(now, x)
		} else {
			k.Member = x // a corosyncd that restarted within the token is still the same member
		}
	}
	if !old.Quorum.Quorate && v.Quorum.Quorate {
		m.role.quorateAt = now
	}
	if old.Quorum.Quorate != v.Quorum.Quorate {
		m.want(map[bool]string{true: "Quorum gained", false: "Quorum lost"}[v.Quorum.Quorate])
		m.trigger(api.CauseQuorum, "", map[bool]string{true: "quorum was regained", false: "quorum was lost"}[v.Quorum.Quorate])
		m.happened(incident.Quorum{Quorate: v.Quorum.Quorate, Reason: v.Quorum.Reason})
	}
	if v.Stale { // the others may have gone on without this node, so that nothing else of the transition may begin
		m.want("The view was not confirmed")
		for _, f := range m.flights {
			f.since = time.Time{} // its result may have waited for this node
		}
		m.tendEngine(now)
	}
}

// noteView reports what has changed between two views.
func (m *Machine) noteView(old api.View) {
	for _, x := range m.view.Members {
		if !old.Has(x.ID) {
			m.note("view", x.Name, fmt.Sprintf("%s is a member of view %s", x.Name, m.view.Ring))
		}
	}
	for _, d := range m.view.Departed {
		if old.Has(d.ID) {
			kind := map[api.Departure]string{api.DepartureLost: "lost", api.DepartureLeft: "left"}[d.How]
			m.note(kind, d.Name, fmt.Sprintf("%s %s: %s", d.Name, d.How, d.Reason))
		}
	}
	if old.Ring.Seq == 0 || old.Quorum.Quorate != m.view.Quorum.Quorate {
		m.note("quorum", m.cfg.Node, m.view.Quorum.Reason)
	}
}
