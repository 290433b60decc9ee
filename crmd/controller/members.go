package controller

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/crmd/incident"
	"github.com/holdfast-ha/holdfast/crmd/status"
	"github.com/holdfast-ha/holdfast/internal/deadline"
	"github.com/holdfast-ha/holdfast/vitals/throttle"
)

// memberState says how far the DC has got with enlisting a member's crmd.
type memberState uint8

const (
	// enlisting: the DC has asked and has no answer yet. The node may be starting, or its crmd restarting.
	enlisting memberState = iota
	// ready: the member takes orders and reports.
	ready
	// failed: its crmd has been away for longer than CRMGrace; the node is unclean.
	failedCRM
)

// member is what the DC knows about a node of the view.
type member struct {
	api.Member
	state   memberState
	session string
	seq     uint64 // number of the last update that the status contains
	// since is when the present state began. nextTry is when the node is asked again.
	since, nextTry time.Time
	goneAt         time.Time      // when its crmd was last found to be away
	asked          bool           // an Enlist has been sent and not answered
	gen            api.Generation // the generation that this Enlist has named
	seen           bool           // it was ready before, since this node became the DC
	anew           bool           // it has not answered since it may have obeyed another DC
	inherited      bool           // it was a member before this node became the DC, and has not answered since
	fresh          bool           // it votes but has no configuration log (any more), so its vote must not count
	mode           throttle.Mode
	cores, jobs    int
	why            string // why it is not ready
	// unseen is the history of resources that it may run although the status does not show them: its crmd has started them before it restarted, or
	// their history was deleted. probedAt is when the first plan has asked for them.
	unseen   []*cibxml.Element
	probedAt time.Time
}

func (m *Machine) newMember(now time.Time, x api.Member) {
	m.members[x.Name] = &member{Member: x, since: now, nextTry: now, mode: throttle.Low}
	node := status.NodeOf(x.ID, x.Name)
	if n := status.Find(m.status, node); n.Get("in_ccm") != "true" || n.Get("crmd") != "online" {
		st := status.State{InCCM: "true", CRMD: "offline", Join: "down", Origin: "member_seen"}
		m.status = status.SetState(m.status, node, st)
	}
}

// memberNames returns the names in a fixed order.
func (m *Machine) memberNames() []string { return slices.Sorted(maps.Keys(m.members)) }

// tendMembers asks members that are not ready, and declares those failed that do not answer for too long.
func (m *Machine) tendMembers(now time.Time) {
	grace := m.grace()
	for _, name := range m.memberNames() {
		x := m.members[name]
		if m.ended(x.Member) {
			m.expel(now, name)
			continue
		}
		if x.state == ready {
			continue
		}
		if !x.asked && !now.Before(x.nextTry) && !m.role.grown {
			x.asked, x.gen = true, m.role.gen
			m.emit(Enlist{Node: name, Generation: m.role.gen})
		}
		if x.state == enlisting && m.mayFail(x) && !now.Before(x.since.Add(grace)) {
			x.state = failedCRM
			m.warn("crm-lost", name, fmt.Sprintf("crmd on %s has not answered for %s (%s): treating the node as failed",
				name, grace, x.why))
			m.status = status.SetState(m.status, m.statusNode(name), status.State{CRMD: "offline", Join: "down", Expected: "member", Origin: "crm_gone"})
			m.happened(incident.Lost{Node: name, Reason: "its crmd does not answer: " + x.why, Resources: m.activeOn(name),
				Code: api.LossCRMUnreachable})
			m.nodeLost(now, name)
			m.trigger(api.CauseNodeLost, name, "crmd on "+name+" does not answer")
			m.wantAtOnce("Node failure: " + name)
		}
	}
}

// hasHistory reports whether the node was ever online in this cluster, so that resources may run there.
func (m *Machine) hasHistory(name string) bool {
	n := status.Find(m.status, m.statusNode(name))
	x := m.members[name]
	return n.Get("crmd") == "online" || n.Get("join") == "member" || x != nil && m.remembers(x.Member)
}

func (m *Machine) membersDeadline() time.Time {
	var next time.Time
	if !m.role.leads {
		return next
	}
	for _, x := range m.members {
		if x.state == ready || m.ended(x.Member) {
			continue
		}
		if !x.asked && !m.role.grown {
			next = deadline.Earliest(next, x.nextTry)
		}
		if x.state == enlisting && m.mayFail(x) {
			next = deadline.Earliest(next, x.since.Add(m.grace()))
		}
	}
	return next
}

// enlistResult takes a node's answer to Enlist. From here on the status shows what the node itself reports.
func (m *Machine) enlistResult(now time.Time, in EnlistResult) {
	x := m.members[in.Node]
	if x == nil || !m.role.leads || !x.asked {
		return
	}
	x.asked = false
	if m.ended(x.Member) {
		return
	}
	if in.Err != nil {
		x.why = in.Err.Error()
		x.nextTry = now.Add(m.cfg.Times.Retry)
		// The node obeys a DC of a later generation: itself. It may have been alone for a moment that this node has not
		// noticed, or it led while raft elected this node again.
		m.role.grown = m.role.grown || m.role.gen.Before(m.generation())
		return
	}
	if x.gen != m.role.gen {
		return // it is asked again, because orders must carry the present generation
	}
	m.met = append(m.met, in.Met...)
	m.met = m.Met()
	m.adoptTickets(in.Node, in.Tickets)
	a := in.Answer
	same := x.seen && x.session == a.Session
	if x.seen && !same {
		m.note("crm-restarted", in.Node, fmt.Sprintf("crmd on %s restarted; its resources are probed again", in.Node))
	}
	if m.shutsDown(in.Node) { // the last plan could not tell it to
		m.want("Node join: " + in.Node)
	}
	if !same { // a new session has not received any earlier order
		m.want("Node join: " + in.Node)
		m.nodeLost(now, in.Node)
		if !x.seen && !x.inherited && in.Node != m.cfg.Node {
			m.trigger(api.CauseNodeJoined, in.Node, in.Node+" has joined the cluster")
		}
	}
	x.anew, x.inherited = false, false
	x.state, x.session, x.seq, x.since, x.why = ready, a.Session, a.Seq, now, ""
	x.mode, x.cores, x.jobs = throttle.ParseMode(a.Mode), a.Cores, a.Jobs
	x.seen, x.fresh = true, a.Fresh && slices.Contains(m.raft.Voters, in.Node)
	delete(m.voteAsked, in.Node) // it may have lost its log since then
	x.unseen = nil
	x.lose(m.parse(in.Node, a.Unseen)...)
	maps.Copy(m.unheard, a.Sent)
	m.noteTold(in.Node, a.Told)
	m.noteArrived(a)
	if m.takeHistory(in.Node, a.History) {
		m.want("Node join: " + in.Node)
	}
	m.attrOutputs(m.attrs.Merge(now, in.Attributes))
	m.setAttr(now, api.AttrUpdate{Op: "update", Name: "#feature-set", Node: in.Node, Value: a.FeatureSet, Dampen: -1})
	m.adoptRunning(in.Node, a.Running)
	for _, ev := range a.Unsent {
		m.event(now, in.Node, ev)
	}
	if same {
		m.sendAgain(in.Node, a.Running)
		m.announceAgain(in.Node)
	}
	m.expectAgain(in.Node, "")
	if in.Node != m.cfg.Node {
		m.emit(ShareWith{in.Node, m.attrs.All()})
	}
	m.note("joined", in.Node, in.Node+" now follows the DC "+m.cfg.Node)
}

// takeHistory marks a node as online and takes over its operation history. It reports whether that changed anything.
func (m *Machine) takeHistory(name string, history []string) bool {
	resources := m.parse(name, history)
	st := status.Online
	st.Origin = "enlisted"
	node := m.statusNode(name)
	if m.optionBool("shutdown-lock", false) {
		resources = append(resources, status.Locked(m.status, node, resources)...)
	}
	next := status.SetHistory(status.SetState(m.status, node, st), node, resources)
	if status.Find(next, node).Equal(status.Find(m.status, node)) {
		return false
	}
	m.status = next
	return true
}

func (m *Machine) parse(node string, history []string) (resources []*cibxml.Element) {
	for _, text := range history {
		e, err := parseReport(text)
		if err != nil {
			m.warn("protocol", node, fmt.Sprintf("cannot read the resource history from %s: %v", node, err))
			continue
		}
		resources = append(resources, e)
	}
	return resources
}

// parseReport reads XML from another node. An older version copies control characters from an agent's output into it,
// and without the result the operation would time out.
func parseReport(text string) (*cibxml.Element, error) {
	if e, err := cibxml.Parse(text); err == nil {
		return e, nil
	}
	return cibxml.Parse(strings.Map(func(r rune) rune {
		if r < ' ' && r != '\n' || r == 0xFFFE || r == 0xFFFF {
			return '?'
		}
		return r
	}, text))
}

// nodeReported merges updates from a node into the status.
func (m *Machine) nodeReported(now time.Time, up api.Updates) {
	x := m.members[up.Node]
	if x == nil || x.state != ready || x.session != up.Session {
		return
	}
	if mode := throttle.ParseMode(up.Mode); mode != x.mode {
		m.note("throttle", up.Node, fmt.Sprintf("throttle mode of %s: %s (was %s)", up.Node, mode, x.mode))
		x.mode = mode
	}
	x.jobs = up.Jobs
	if up.Lost {
		m.crmGone(now, CRMGone{Node: up.Node, Session: up.Session, Reason: "its queue of undelivered reports " +
			"overflowed"})
		return
	}
	node := m.statusNode(up.Node)
	for _, u := range up.Updates {
		if u.Seq <= x.seq {
			continue
		}
		x.seq = u.Seq
		var history *cibxml.Element
		if u.XML != "" {
			e, err := parseReport(u.XML)
			if err != nil {
				m.warn("protocol", up.Node, fmt.Sprintf("cannot read the history of %s from %s: %v",
					u.Rsc, up.Node, err))
				continue
			}
			history = e
		}
		if u.Rsc != "" {
			if history == nil && status.Resource(m.status, node, u.Rsc) != nil && (u.Event == nil || m.flights[u.Event.Key] == nil) {
				// The node sent this report before it received the order to delete the history. The report had put the
				// history back, and the present plan is based on it.
				m.want("Resource history deleted")
			}
			if history == nil {
				m.forget(up.Node, u.Rsc)
			} else {
				if u.Event == nil && lastFailure(status.Resource(m.status, node, u.Rsc)) != nil && lastFailure(history) == nil {
					m.want("Operation history deleted") // the present plan still counts with that failure
				}
				m.status = status.SetResource(m.status, node, u.Rsc, history)
				x.found(u.Rsc, history)
			}
		}
		if u.Longer != nil {
			m.prolong(now, *u.Longer)
		}
		if u.Event != nil {
			m.event(now, up.Node, *u.Event)
		}
		if u.Rsc != "" {
			m.expectAgain(up.Node, u.Rsc)
		}
	}
}

// lastFailure is the last failed operation in the history of a resource, nil when there is none.
func lastFailure(history *cibxml.Element) *cibxml.Element {
	return history.Find("lrm_rsc_op", history.ID()+"_last_failure_0")
}

// crmGone handles a crmd that is away while its node is still a member. It gets time to come back.
func (m *Machine) crmGone(now time.Time, in CRMGone) {
	x := m.members[in.Node]
	if x == nil || x.state != ready || in.Session != "" && x.session != in.Session {
		return
	}
	// A node that has stood still lets itself be enlisted and refuses orders, which would be repeated as fast as the network allows.
	x.nextTry, x.goneAt = x.goneAt.Add(m.cfg.Times.Retry), now
	if x.nextTry.Before(now) {
		x.nextTry = now
	}
	x.state, x.since, x.why = enlisting, now, in.Reason
	m.note("crm-away", in.Node, fmt.Sprintf("crmd on %s does not answer: %s", in.Node, in.Reason))
	if in.Node == m.cfg.Node && in.Session == "" { // the other DC may have given orders to every member
		m.enlistUnder(now, x.nextTry, m.role.gen)
		m.want("Another DC")
	}
}

// settled reports whether a plan can be made. Every member must have reported what it runs, or have had enough time for
// that. At a cold start, every configured node must also be present or have had enough time to boot.
//
// Later the DC waits only for three kinds of members. Those that may have obeyed another DC, which has started and stopped things there. Those that are back after a loss would look as if they had to be
// fenced, until they have reported what they run. And those whose arrival has restored the quorum: everything that was
// stopped when quorum was lost would otherwise start without them, and stay where it is.
func (m *Machine) settled(now time.Time) (ok bool, until time.Time) {
	if m.role.grown {
		return false, time.Time{} // no member has been asked yet
	}
	for _, x := range m.members {
		if m.ended(x.Member) {
			continue
		}
		if until := m.silent(x); now.Before(until) {
			return false, until
		}
		wait := x.since.Add(m.cfg.Times.EnlistWait)
		regained := !x.seen && now.Before(m.role.quorateAt.Add(m.cfg.Times.EnlistWait))
		if x.state == enlisting && now.Before(wait) && (!m.settledOnce || regained || x.anew || m.back(x.Name)) {
			return false, wait
		}
	}
	if m.settledOnce {
		return true, time.Time{}
	}
	boot := m.role.since.Add(m.optionDuration("dc-deadtime", 20*time.Second))
	for _, n := range m.view.Nodes {
		if !m.view.Has(n.ID) && status.Find(m.status, status.NodeOf(n.ID, n.Name)) == nil && now.Before(boot) {
			return false, boot
		}
	}
	m.settledOnce = true
	return true, time.Time{}
}

// back reports whether a member was lost before and has not reported anything since.
func (m *Machine) back(name string) bool {
	n := status.Find(m.status, m.statusNode(name))
	return n.Get("expected") == "member" && n.Get("crmd") != "online"
}

// mirrored takes over the status section that the DC has sent.
func (m *Machine) mirrored(in Mirrored) {
	if in.DC == m.cfg.Node {
		return
	}
	if m.role.leads { // not for much longer, and that DC says it only once
		m.role.missed = &in
		return
	}
	m.role.wasLed = true
	m.heardOf(!in.Acting)
	if !in.Acting {
		m.role.shown = in.DC
	}
	if in.Committed.compare(m.role.heard.committed) > 0 {
		m.role.heard.committed = in.Committed
	}
	m.status, m.numUpdates = in.Status, in.NumUpdates
	m.tickets = ticketCopy{in.Tickets, in.Status.Child("tickets")}
	if m.tickets.element != nil {
		m.tickets.revision = max(m.tickets.revision, 1) // an older DC has no revisions
	}
}
