package incident

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
)

// recovers tells the kinds that end when the cluster is idle again.
func (r *record) recovers() bool {
	switch r.Kind {
	case api.IncidentLoss, api.IncidentFence, api.IncidentResource, api.IncidentChange, api.IncidentMultiple:
		return true
	}
	return false
}

// office: a new DC goes on with what the old one had begun, because its records are replicated.
func (m *Machine) office(now time.Time, leads bool) {
	if m.leads == leads {
		return
	}
	m.leads = leads
	if leads {
		for _, in := range slices.Clone(m.foreign) {
			if r := (&record{Incident: in, touched: now}); r.recovers() {
				m.adopt(now, r)
			}
		}
		return
	}
	for _, r := range slices.Clone(m.open) {
		if r.recovers() || r.Kind == api.IncidentQuorum {
			m.note(now, r, m.node+" is no longer the DC; the next DC takes over this incident")
			m.open = slices.DeleteFunc(m.open, func(x *record) bool { return x == r })
			m.foreign = append(m.foreign, r.Incident)
		}
	}
}

// adopt goes on with a record that somebody else has begun. What a node began without quorum ends here.
func (m *Machine) adopt(now time.Time, r *record) {
	m.drop(r.ID)
	if r.Isolated {
		m.open = append(m.open, r)
		r.Owner = m.node
		m.end(now, r, api.IncidentOver)
		return
	}
	if r.Owner != m.node {
		m.note(now, r, fmt.Sprintf("%s is now the DC, and continues what %s started", m.node, r.Owner))
	}
	r.Owner = m.node
	m.open = append(m.open, r)
}

// drop forgets a record of another node.
func (m *Machine) drop(id string) {
	m.foreign = slices.DeleteFunc(m.foreign, func(x api.Incident) bool { return x.ID == id })
}

// alarmsOf adds the alarms of a node that lasted when the record began or ended shortly before.
func (m *Machine) alarmsOf(now time.Time, r *record, node string) {
	for _, a := range m.alarms {
		if a.Node == node && (a.Cleared == 0 || a.Cleared >= r.Started-alarmWindow.Milliseconds()) {
			m.alarm(now, r, a)
		}
	}
}

// alarm adds one alarm to a record, once.
func (m *Machine) alarm(now time.Time, r *record, a api.Alarm) {
	if slices.ContainsFunc(r.Evidence, func(e api.IncidentEvidence) bool { return e.Alarm != nil && same(*e.Alarm, a) }) {
		return
	}
	m.evidence(now, r, api.IncidentEvidence{At: a.Raised, Node: a.Node, Text: "alarm " + a.Name + ": " + a.Summary, Alarm: &a})
}

// alarmWindow is how long before a record an alarm may have ended to matter for it.
const alarmWindow = 2 * time.Minute

// add notes resources that a record is about, each once.
func (r *record) add(resources ...string) {
	for _, x := range resources {
		if len(r.Resources) >= maxResources {
			r.Dropped++
		} else if !slices.Contains(r.Resources, x) {
			r.Resources = append(r.Resources, x)
		}
	}
}

// fenceRecord is the record that a fencing of a node belongs to.
func (m *Machine) fenceRecord(now time.Time, target, why string, code api.EvidenceCode) *record {
	r := m.find(func(r *record) bool {
		return (r.Kind == api.IncidentLoss || r.Kind == api.IncidentFence) && r.Subject == target
	})
	if r == nil { // a failed stop is why the node has to be fenced
		r = m.find(func(r *record) bool { return r.Kind == api.IncidentResource && r.Node == target })
	}
	if old := m.lost[target]; r == nil && old != nil && old.Isolated && !old.back && code != api.CauseUnfencing {
		// The node was lost without quorum, so its recovery begins only now.
		r = m.start(now, api.IncidentLoss, target, old.Trigger)
		r.Severity, r.Node, r.Evidence = api.Critical, target, slices.Clone(old.Evidence)
		r.add(old.Resources...)
	}
	if r == nil {
		r = m.start(now, api.IncidentFence, target, why)
		r.Severity, r.Node = api.Critical, target
		if code == api.CauseUnfencing {
			r.Severity = api.Info
		}
		m.evidence(now, r, api.IncidentEvidence{At: now.UnixMilli(), Node: m.node, Code: code, Text: why})
		m.alarmsOf(now, r, target)
	}
	return r
}

func (m *Machine) fenceAsked(now time.Time, ev FenceAsked) {
	why := "fencing of " + ev.Target + ": " + ev.Reason
	if ev.Code == api.CauseUnfencing {
		why = "un" + why
	}
	r := m.fenceRecord(now, ev.Target, why, ev.Code)
	text := ev.Action + ": " + ev.Reason
	if ev.Delay > 0 {
		text += ", after " + ev.DescribeDelay()
	}
	m.action(now, r, api.IncidentAction{At: now.UnixMilli(), Kind: "fence", Subject: ev.Target, Node: m.node, Text: text, Key: "fence " + ev.Target})
	if r.State == api.IncidentBlocked {
		r.State = api.IncidentOpen
	}
}

// manualDelegate stands for the fencing node in a manual confirmation.
const manualDelegate = "a human"

func (m *Machine) fenceEnded(now time.Time, ev FenceEnded) {
	why, asker := "fencing of "+ev.Target, ev.Asker
	if o := m.orders[ev.Target]; o != nil && o.Client == asker {
		asker = o.describeAsker()
	}
	var code api.EvidenceCode
	if strings.HasPrefix(ev.Asker, api.FenceControllerClient) {
		why = ev.Action + " of " + ev.Target + " by another DC"
	} else if ev.Asker != "" {
		why, code = ev.Action+" of "+ev.Target+askedFor+asker, api.CauseAsked
	}
	r := m.fenceRecord(now, ev.Target, why, code)
	began := now.Add(-ev.Took)
	if code != "" && r.Kind == api.IncidentLoss && began.UnixMilli() < r.Started && !saw(&r.Incident, shotFor) {
		m.evidence(now, r, api.IncidentEvidence{At: began.UnixMilli(), Node: m.node, Code: code, Text: shotFor + why})
	}
	if ev.OK && ev.By == manualDelegate && r.Kind == api.IncidentLoss {
		m.evidence(now, r, api.IncidentEvidence{At: now.UnixMilli(), Node: m.node, Code: api.LossReportedDown,
			Text: "an administrator has confirmed that " + ev.Target + " is down"})
	}
	key := "fence " + ev.Target
	if !r.pending(key) {
		if ev.OK && ev.Asker == "" && r.fences(ev.Target) {
			return // fenced answered two requests with one fence, and the record has it
		}
		text := ev.Action
		if ev.Asker != "" {
			text += ", requested by " + asker
		}
		m.action(now, r, api.IncidentAction{At: began.UnixMilli(), Kind: "fence", Subject: ev.Target, Node: ev.By, Text: text, Key: key})
	}
	text := fmt.Sprintf("confirmed by %s after %d ms", ev.By, ev.Took.Milliseconds())
	if ev.HasRejoined {
		text = "no longer needed: " + ev.Reason
	} else if !ev.OK {
		text = fmt.Sprintf("failed (attempt %d): %s; retrying in %s. The resources of %s are not recovered until "+
			"fencing succeeds", ev.Attempt, ev.Reason, ev.Next, ev.Target)
		r.State = api.IncidentBlocked
	} else if r.State == api.IncidentBlocked {
		r.State = api.IncidentOpen // somebody else has fenced the node, or confirmed that it is down
	}
	r.finish(now, key, ev.OK, text)
	m.touch(now, r)
}

// planned opens a record when a plan changes something and no open record explains that.
func (m *Machine) planned(now time.Time, ev Planned) {
	var concerned []*record
	for _, r := range m.open {
		if r.recovers() {
			concerned = append(concerned, r)
		}
	}
	if len(ev.Changes) > 0 {
		ev.Triggers = m.addBootTrigger(ev)
	}
	if len(concerned) == 0 {
		r := m.startChange(now, ev)
		if r == nil {
			return // probes, or recurring monitors that begin
		}
		concerned = append(concerned, r)
	}
	for _, r := range concerned {
		m.decide(now, r, ev)
	}
}

func (m *Machine) decide(now time.Time, r *record, ev Planned) {
	m.touch(now, r)
	if len(r.Decision) >= maxDecisions {
		r.Decision = slices.Delete(r.Decision, 1, 2) // the first says most
		r.Dropped++
	}
	d := api.IncidentDecision{At: now.UnixMilli(), Transition: ev.Transition, Reason: describeTriggers(ev), Input: ev.Input}
	r.awaitsServices = false
	isCarriedOut := slices.ContainsFunc(ev.Changes, func(c Change) bool { return !c.Blocked })
	for _, c := range ev.Changes {
		isAffected := r.Node != "" && (c.From == r.Node || c.To == r.Node) && (c.From != "" || !c.Blocked) ||
			c.Verb == "Stop" && !c.Dispensable
		// A start that is blocked appears in every plan, whatever that plan is about.
		if isAffected || r.Kind == api.IncidentChange && (!c.Blocked || !isCarriedOut) {
			r.add(base(c.Resource))
		}
		if len(d.Notes) < maxNotes {
			d.Notes = append(d.Notes, api.Note{Subject: c.Resource, Stage: "plan", Why: c.text()})
		}
	}
	r.Decision = append(r.Decision, d)
}

// text is a change as a person would say it.
func (c Change) text() string {
	words := c.Verb
	switch {
	case c.From != "" && c.To == "":
		words += " on " + c.From
	case c.From != "" && c.From != c.To:
		words += " from " + c.From
	}
	switch {
	case c.To != "" && c.From != "" && c.From != c.To:
		words += " to " + c.To
	case c.To != "":
		words += " on " + c.To
	}
	if c.Blocked {
		words += ", which is not possible"
	}
	if c.Reason != "" {
		words += ": " + c.Reason
	}
	if c.Why != "" && !c.Dispensable {
		words += "; it " + c.Why
	}
	return words
}

func headlineOf(ev Planned) string {
	var words []string
	for _, c := range ev.Changes {
		c.Reason, c.Why = "", ""
		words = append(words, c.Resource+": "+strings.ToLower(c.text()[:1])+c.text()[1:])
	}
	if n := len(words); n > 4 {
		words = append(words[:4], fmt.Sprintf("and %d more", n-4))
	}
	return strings.Join(words, ", ")
}

// decided adds the scheduler's reasons that are about what the record is about.
func (m *Machine) decided(now time.Time, ev Decided) {
	for _, r := range m.open {
		for i := range r.Decision {
			d := &r.Decision[i]
			if d.Transition != ev.Transition {
				continue
			}
			for _, n := range ev.Notes {
				if !r.concerns(n.Subject) {
					continue
				}
				if len(d.Notes) >= maxNotes {
					r.Dropped++
					continue
				}
				d.Notes = append(d.Notes, n)
			}
			m.touch(now, r)
		}
	}
}

// base is a resource's name without the number of a clone's instance.
func base(resource string) string {
	b, _, _ := strings.Cut(resource, ":")
	return b
}

func (r *record) concerns(subject string) bool {
	return subject == r.Subject || subject == r.Node || slices.ContainsFunc(r.Resources, func(x string) bool { return base(x) == base(subject) })
}

// keepOpen says why a loss is not over, although the plan has nothing to do.
func (m *Machine) keepOpen(now time.Time, ev Unrecovered) {
	r := m.find(func(r *record) bool { return r.Kind == api.IncidentLoss && r.Subject == ev.Node && !r.Isolated })
	if r == nil || r.State == api.IncidentBlocked {
		return
	}
	if r.isUnrecovered = true; r.Result != ev.Why {
		r.Result = ev.Why
		m.note(now, r, ev.Why)
	}
}
