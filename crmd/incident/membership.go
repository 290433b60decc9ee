package incident

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
)

// silenced ends the alarms and other open records of a node that is gone, which cannot end them itself.
func (m *Machine) silenced(now time.Time, node string) {
	for _, in := range slices.Clone(m.foreign) {
		r := &record{Incident: in, touched: now}
		if in.Owner != node || r.recovers() {
			continue
		}
		m.drop(in.ID)
		m.open = append(m.open, r)
		r.Owner = m.node
		m.note(now, r, node+" is gone, which closes this incident")
		m.end(now, r, api.IncidentOver)
	}
}

func (m *Machine) nodeLost(now time.Time, ev Lost) {
	r := m.find(func(r *record) bool { return r.Kind == api.IncidentLoss && r.Subject == ev.Node })
	if r == nil {
		r = m.start(now, api.IncidentLoss, ev.Node, ev.Node+" was lost: "+ev.Reason)
		r.Severity, r.Node = api.Critical, ev.Node
		for _, x := range m.open {
			if x != r && (x.fences(ev.Node) || ev.Fenced && x.remains != "" && x.Node == ev.Node) {
				x.remains = ""
				m.evidence(now, r, api.IncidentEvidence{At: now.UnixMilli(), Node: m.node, Code: x.fenceCause(),
					Text: shotFor + x.describeFenceCause()})
			}
		}
		m.blameOrder(now, r, ev)
	}
	if ev.LastHeard > 0 && ev.LastHeard < r.Started {
		m.evidence(now, r, api.IncidentEvidence{At: ev.LastHeard, Node: m.node, Text: "last heartbeat of " + ev.Node})
	}
	if p := ev.BrokenPath; p.Via != "" {
		m.evidence(now, r, api.IncidentEvidence{At: now.UnixMilli(), Node: m.node,
			Text: fmt.Sprintf("%s did not answer %s, but %s through %s", ev.Node, p.From, answeredRelay, p.Via)})
	}
	if slices.ContainsFunc(r.Actions, isFence) {
		ev.Code = "" // what follows the fence is its effect, and no cause
	}
	m.evidence(now, r, api.IncidentEvidence{At: now.UnixMilli(), Node: m.node, Code: ev.Code, Text: ev.Node + " lost: " + ev.Reason})
	if ev.IsInquorate {
		m.markIsolated(r)
	}
	r.add(ev.Resources...)
	m.digests(now, r, ev.Node, ev.Digests)
	m.alarmsOf(now, r, ev.Node)
	m.alarms = slices.DeleteFunc(m.alarms, func(a api.Alarm) bool { return a.Node == ev.Node }) // after its restart it has none of them
	m.silenced(now, ev.Node)
	for _, x := range m.open {
		x.abandon(now, ev.Node)
	}
	if a, ok := m.answers[ev.Node]; ok && now.Sub(a.at) < answerWindow {
		m.heard(now, a.ev)
	}
	delete(m.answers, ev.Node)
	m.witness(now, r)
}

// shotFor is recognised by diagnose. What follows is the record for which the node was fenced before it fell silent.
const shotFor = "it was fenced before that: "

// fences reports whether a node is being fenced for this record, or has been.
func (r *record) fences(node string) bool {
	return slices.ContainsFunc(r.Actions, func(a api.IncidentAction) bool {
		return isFence(a) && a.Subject == node && (a.Done == 0 || a.OK)
	})
}

// isFence tells a fence from an unfencing, whose action is "on".
func isFence(a api.IncidentAction) bool { return a.Kind == "fence" && !strings.HasPrefix(a.Text, "on") }

// fenceCause is why the node of a record is fenced, "" if that is unknown.
func (r *record) fenceCause() api.EvidenceCode {
	if r.Kind == api.IncidentResource {
		return api.CauseResourceFailure
	}
	for _, code := range []api.EvidenceCode{api.CauseAsked, api.CauseFenceRequired} {
		if findCode(&r.Incident, code) != nil {
			return code
		}
	}
	return ""
}

// describeFenceCause leads with the newest failure, which is the one that has required the fence. The record may have
// begun with a harmless one.
func (r *record) describeFenceCause() string {
	if r.lastFailure == "" || r.lastFailure == r.Trigger {
		return r.Headline
	}
	return r.lastFailure + "; before that, " + r.Trigger
}

// witness adds what this node's own alarms say of the heartbeats of a node that it has just lost.
func (m *Machine) witness(now time.Time, r *record) {
	if r.Subject == m.node {
		return
	}
	for _, a := range m.alarms {
		about := a.Subject == r.Subject || strings.HasSuffix(a.Subject, " to "+r.Subject)
		if a.Node == m.node && about && (a.Name == "heartbeat.network" || a.Name == "heartbeat.stall" || a.Name == "link.flap") && a.Updated >= r.Started-witnessWindow.Milliseconds() {
			m.alarm(now, r, a)
		}
	}
}

// witnessWindow is how long before a loss an alarm about that node's heartbeats may have been renewed last to be
// about this loss.
const witnessWindow = 15 * time.Second

// answerWindow is how long before the record of a loss an answer of that node's crmd counts for it.
const answerWindow = 10 * time.Second

func (m *Machine) heard(now time.Time, ev Heard) {
	r := m.find(func(r *record) bool { return r.Kind == api.IncidentLoss && r.Subject == ev.Node })
	if r == nil || !m.leads {
		m.answers[ev.Node] = answer{now, ev}
		return
	}
	text := fmt.Sprintf("crmd on %s did not answer within %d ms either", ev.Node, ev.After.Milliseconds())
	if ev.Answered {
		text = fmt.Sprintf("crmd on %s answered within %d ms although no heartbeat came: %s", ev.Node, ev.After.Milliseconds(), answered)
	}
	m.note(now, r, text)
	if len(ev.Digests) > 0 {
		m.digests(now, r, ev.Node, ev.Digests)
	}
}

// These are recognised by diagnose.
const (
	answered      = "the network works and the host stalls"
	answeredRelay = "answered an indirect gossip probe"
	aliveAgain    = "it had been alive all the time"
	ranOn         = "it ran on and heard nobody"
	askedFor      = " was asked for by "
)

func (m *Machine) joined(now time.Time, ev Joined) {
	r := m.find(func(r *record) bool { return r.Kind == api.IncidentLoss && r.Subject == ev.Node })
	if r == nil {
		r = m.lost[ev.Node] // it is over, but what caused it may be clearer now
	}
	if r == nil || r.back {
		return
	}
	r.back = true
	e := api.IncidentEvidence{At: now.UnixMilli(), Node: m.node, Code: api.LossRestarted, Text: ev.Node + " is a member again"}
	if ev.Same {
		e.Code, e.Text = "", e.Text+": "+aliveAgain
	}
	m.evidence(now, r, e)
	if r.State == api.IncidentBlocked {
		r.State = api.IncidentOpen // a fence that fails again blocks it again
	}
}

// testify takes a record that a node wrote after the others had lost it and before it was fenced. It proves that the node
// was still running.
func (m *Machine) testify(now time.Time, in api.Incident) {
	r := m.lost[in.Owner]
	if r == nil || saw(&r.Incident, ranOn) || in.Started < r.Started-witnessWindow.Milliseconds() || in.Started > r.Ended+skew.Milliseconds() {
		return
	}
	whom := in.Subject
	if in.Kind == api.IncidentAlarm && in.Subject == "heartbeat.network" && len(in.Evidence) > 0 && in.Evidence[0].Alarm != nil {
		whom = in.Evidence[0].Alarm.Subject
	} else if in.Kind != api.IncidentLoss {
		return
	}
	m.note(now, r, fmt.Sprintf("%s itself recorded at the time that nothing arrived from %s: %s",
		in.Owner, whom, ranOn))
}

// skew is by how much the clocks of two nodes may differ.
const skew = time.Second

func (m *Machine) left(now time.Time, ev Left) {
	m.silenced(now, ev.Node)
	text := ev.Node + " left the cluster cleanly"
	if r := m.find(func(r *record) bool { return r.recovers() && r.concerns(ev.Node) }); r != nil {
		m.note(now, r, text)
	} else if m.changes[ev.Node] == nil { // otherwise an older incident would seem to explain why it is offline
		r := m.start(now, api.IncidentChange, ev.Node, text)
		r.Severity, r.Node = api.Info, ev.Node
		m.evidence(now, r, api.IncidentEvidence{At: now.UnixMilli(), Node: m.node, Code: api.CauseNodeLeft, Text: text})
		m.end(now, r, api.IncidentOver)
	}
}

func (m *Machine) quorum(now time.Time, ev Quorum) {
	text := "quorum lost: " + ev.Reason
	if ev.Quorate {
		text = "quorum gained: " + ev.Reason
	}
	r := m.find(func(r *record) bool { return r.Kind == api.IncidentQuorum })
	if r == nil {
		r = m.start(now, api.IncidentQuorum, "quorum", text)
	}
	r.Headline = text
	r.Severity = map[bool]string{true: api.Info, false: api.Critical}[ev.Quorate]
	m.note(now, r, text)
	for _, x := range m.open {
		if x.Kind == api.IncidentLoss {
			m.note(now, x, text)
			if x.Isolated = !ev.Quorate; x.Isolated {
				m.markIsolated(x)
			}
		}
	}
}

func (m *Machine) markIsolated(r *record) {
	r.Isolated, r.Headline = true, fmt.Sprintf("%s lost contact with %s, and lost quorum", m.node, r.Subject)
}
