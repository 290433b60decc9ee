package incident

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/lrm"
)

// alarmed opens, renews or ends the record of an alarm of this node, and adds it to what it may explain. An
// alarm that was never more than information has no record of its own: it tells how a node is, not what happened.
func (m *Machine) alarmed(now time.Time, a api.Alarm) {
	m.remember(a)
	if a.Node != m.node || a.Name == throttleAlarm { // the throttle has a record of its own
		m.explain(now, a)
		return
	}
	r := m.find(func(r *record) bool {
		own := r.alarm()
		return own != nil && (same(*own, a) || r.resumed && own.Name == a.Name && own.Subject == a.Subject)
	})
	if r == nil {
		if a.Severity == api.Info {
			m.explain(now, a)
			return
		}
		if a.Cleared != 0 {
			return
		}
		r = m.start(now, api.IncidentAlarm, a.Name, a.Summary)
		r.Node, r.Started, r.Advice = a.Node, a.Raised, a.Advice
	}
	reworded := a.Name == degradedAlarm && r.alarm() != nil && !lrm.SameWording(r.alarm().Summary, a.Summary)
	worse := r.Severity != a.Severity || len(r.Evidence) == 0 || reworded || r.resumed
	r.resumed = false
	r.Severity, r.Headline = a.Severity, a.Name+": "+a.Summary
	e := api.IncidentEvidence{At: a.Updated, Node: a.Node, Text: a.Summary, Alarm: &a}
	// The first entry is the alarm as it is now; those behind it are how it was when it was raised and when it
	// became worse.
	if len(r.Evidence) == 0 {
		r.Evidence = []api.IncidentEvidence{e}
	}
	if first := r.Evidence[0].Alarm; len(r.Evidence) == 1 || first.Severity != a.Severity || reworded {
		m.evidence(now, r, api.IncidentEvidence{At: a.Updated, Node: a.Node, Text: a.Severity + ": " + a.Summary, Facts: a.Evidence})
	}
	r.Evidence[0] = e
	if !worse && a.Cleared == 0 && now.Sub(r.touched) < renewal {
		return // what only lasts is not worth a write on every node
	}
	m.touch(now, r)
	if a.Cleared != 0 {
		m.end(now, r, api.IncidentOver)
	}
	m.explain(now, a)
}

// alarm returns the alarm that a record is about, nil for a record of another kind.
func (r *record) alarm() *api.Alarm {
	if r.Kind != api.IncidentAlarm || len(r.Evidence) == 0 {
		return nil
	}
	return r.Evidence[0].Alarm
}

const (
	// degradedAlarm quotes an agent, so other words mean another state, such as read-only after a warning.
	degradedAlarm = "resource.degraded"
	// crashAlarm keeps its record over a restart of crmd. A crash loop would otherwise flood the archive.
	crashAlarm = "daemon.crashed"
)

// renewal is how often the record of an alarm that lasts is written again.
const renewal = time.Minute

// explain adds an alarm to the open records of its node.
func (m *Machine) explain(now time.Time, a api.Alarm) {
	for _, r := range m.open {
		if r.recovers() && r.Node == a.Node && a.Cleared == 0 {
			m.alarmsOf(now, r, a.Node)
		}
	}
}

func same(a, b api.Alarm) bool {
	return a.Name == b.Name && a.Node == b.Node && a.Subject == b.Subject && a.Raised == b.Raised
}

// remember keeps an alarm of any node.
func (m *Machine) remember(a api.Alarm) {
	if i := slices.IndexFunc(m.alarms, func(x api.Alarm) bool { return same(x, a) }); i >= 0 {
		m.alarms[i] = a
		return
	}
	if a.Cleared != 0 && a.Node != m.node {
		return // the end of what a node had before it was lost
	}
	m.alarms = append(m.alarms, a)
	if over := len(m.alarms) - maxAlarms; over > 0 {
		m.alarms = slices.Clone(m.alarms[over:])
	}
}

// throttleAlarm is the detector that tells of the throttle's mode.
const throttleAlarm = "throttle.high"

// throttled keeps one record from the moment at which the node is throttled until it is not.
func (m *Machine) throttled(now time.Time, ev Throttled) {
	if ev.Mode == m.mode {
		return // only the job limit has changed
	}
	r := m.find(func(r *record) bool { return r.Kind == api.IncidentThrottle })
	text := fmt.Sprintf("throttle mode of %s: %s (was %s)", m.node, ev.Mode, m.mode)
	for _, in := range ev.Inputs {
		if in.Mode == ev.Mode && ev.Mode != "negligible" {
			text += fmt.Sprintf(", because %s is %.4g", in.Name, in.Value)
		}
	}
	m.mode = ev.Mode
	if r == nil {
		if ev.Mode == "negligible" {
			return
		}
		r = m.start(now, api.IncidentThrottle, m.node, text)
		r.Node, r.Severity = m.node, api.Info
	}
	if ev.Mode == "high" || ev.Mode == "extreme" {
		r.Severity, r.Headline = api.Warning, text
	}
	e := api.IncidentEvidence{At: now.UnixMilli(), Node: m.node, Text: text}
	for _, in := range ev.Inputs {
		e.Facts = append(e.Facts, api.Evidence{Name: in.Name, Value: fmt.Sprintf("%.4g, which is %s", in.Value, in.Mode), Limit: steps(in.Thresholds)})
	}
	m.evidence(now, r, e)
	if ev.Mode == "negligible" {
		m.end(now, r, api.IncidentOver)
	}
}

// steps writes from where on an input is in each mode.
func steps(thresholds []float64) string {
	var words []string
	for i, t := range thresholds {
		if t > 0 && i < 4 {
			words = append(words, fmt.Sprintf("%s %.4g", [...]string{"low", "medium", "high", "extreme"}[i], t))
		}
	}
	return strings.Join(words, ", ")
}

// maxLateMonitors is how many resources get an incident of their own for late monitors. Further ones are added to the
// newest, so that an overloaded node with hundreds of resources does not flood the list.
const maxLateMonitors = 4

// findLateMonitor returns the open incident for a late monitor of a resource, or nil if it gets a new one.
func (m *Machine) findLateMonitor(resource string) *record {
	var open []*record
	for _, r := range m.open {
		if r.Kind != api.IncidentMonitor {
			continue
		}
		if slices.Contains(r.Resources, resource) {
			return r
		}
		open = append(open, r)
	}
	if len(open) < maxLateMonitors {
		return nil
	}
	return open[len(open)-1]
}

// held records monitors that were late because of the host.
func (m *Machine) held(now time.Time, ev MonitorHeld) {
	r := m.findLateMonitor(ev.Resource)
	if r == nil {
		if ev.Over {
			return
		}
		r = m.start(now, api.IncidentMonitor, ev.Resource, ev.Text)
		r.Node = m.node
		m.alarmsOf(now, r, m.node)
	}
	r.add(ev.Resource)
	m.evidence(now, r, api.IncidentEvidence{At: now.UnixMilli(), Node: m.node, Text: ev.Text, Hang: ev.Hang})
}

// stored takes a record of another node, or of an earlier session of this one: its alarms may explain what happens
// here, and what a DC that is gone has begun goes on under the next one.
func (m *Machine) stored(now time.Time, in api.Incident) {
	if slices.ContainsFunc(m.open, func(r *record) bool { return r.ID == in.ID }) {
		return
	}
	if in.Kind == api.IncidentAlarm {
		for _, e := range in.Evidence {
			if e.Alarm != nil {
				m.remember(*e.Alarm)
				m.explain(now, *e.Alarm)
			}
		}
	}
	m.testify(now, in)
	m.drop(in.ID)
	if in.Ended != 0 {
		return
	}
	in = clone(in) // the archive has it too, and may be writing it
	r := &record{Incident: in, touched: now}
	switch {
	case in.Owner == m.node && r.alarm() != nil && r.alarm().Name == crashAlarm:
		r.resumed = true
		m.open = append(m.open, r)
	case in.Owner == m.node && !r.recovers():
		m.open = append(m.open, r)
		m.note(now, r, "crmd on "+m.node+" has restarted")
		m.end(now, r, api.IncidentOver)
	case r.recovers() && m.leads:
		m.adopt(now, r)
	default:
		m.foreign = append(m.foreign, in)
		m.foreign = m.foreign[max(0, len(m.foreign)-maxForeign):]
	}
}
