package incident

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
)

// Trigger is an event after which the controller has planned again. Its Code is one of triggerOrder.
type Trigger struct {
	Code       api.EvidenceCode
	Node, Text string
}

// triggerOrder ranks the triggers of one plan. Those that usually accompany another one come after it.
var triggerOrder = []api.EvidenceCode{
	api.CauseUncleanBoot, api.CauseNodeLost, api.CauseQuorum, api.CauseTicketExpired, api.CauseResourceFailure,
	api.CauseAsked, api.CauseNodeJoined, api.CauseNodeLeft,
	api.CauseHealth, api.CauseConnectivity, api.CausePromotionScore, api.CauseAttribute, api.CauseFailureCleared,
	api.CauseProbe, api.CauseOwnChange, api.CauseTimer, api.CauseNewDC,
}

// inconclusive triggers make the controller plan, but do not say what is different.
var inconclusive = []api.EvidenceCode{api.CauseTimer, api.CauseNewDC, api.CauseOwnChange}

var triggerAdvice = map[api.EvidenceCode]string{
	api.CauseConnectivity: "Check the route from that node to the addresses in the host_list of the ping resource.",
	api.CauseNodeJoined: "To keep resources in place when a node returns: " +
		"hcs resource defaults resource-stickiness=100, or more than their location scores.",
	api.CauseAttribute: "An agent, a hook or attrd_updater has set the attribute; the cluster does not record which. " +
		"hcs constraint shows the rules that use it.",
	api.CauseTicketExpired: "Check that boothd runs on this site and reaches the other sites: hcs booth status. " +
		"Do not grant the ticket by hand: another site may hold it.",
	api.CauseUncleanBoot: crashAdvice,
	api.CauseTimer:       "Look for a failure-timeout, a date rule or a move with a lifetime that ended at that time.",
}

// describeTriggers says why a plan was made, or returns the controller's own term if no trigger was recorded.
func describeTriggers(ev Planned) string {
	var texts []string
	for _, t := range sortTriggers(ev.Triggers) {
		texts = append(texts, t.Text)
	}
	switch n := len(texts); {
	case n == 0:
		return ev.Reason
	case n > 3:
		texts = append(texts[:3], fmt.Sprintf("and %d more", n-3))
	}
	return strings.Join(texts, "; ")
}

func sortTriggers(list []Trigger) []Trigger {
	list = slices.Clone(list)
	slices.SortStableFunc(list, func(a, b Trigger) int {
		return slices.Index(triggerOrder, a.Code) - slices.Index(triggerOrder, b.Code)
	})
	return list
}

// startChange opens the record of a plan that no open record explains. It returns nil for a plan that only repeats
// what cannot be done.
func (m *Machine) startChange(now time.Time, ev Planned) *record {
	asked := slices.ContainsFunc(ev.Triggers, func(t Trigger) bool { return t.Code == api.CauseAsked })
	if len(ev.Changes) == 0 || !asked && !slices.ContainsFunc(ev.Changes, func(c Change) bool { return !c.Blocked }) {
		return nil
	}
	r := m.start(now, api.IncidentChange, base(ev.Changes[0].Resource), describeTriggers(ev))
	r.Severity, r.Headline = api.Info, headlineOf(ev)
	for i, t := range sortTriggers(ev.Triggers) {
		m.evidence(now, r, api.IncidentEvidence{At: now.UnixMilli(), Node: m.node, Code: t.Code, Text: t.Text})
		if i == 0 && (t.Code == api.CauseHealth || t.Code == api.CauseConnectivity ||
			t.Code == api.CauseTicketExpired) {
			r.Node, r.Severity = t.Node, api.Warning
		}
		if i == 0 && t.Code == api.CauseUncleanBoot {
			r.Node, r.Severity = t.Node, api.Critical
		}
		if node := findAskedNode(t, ev.Changes); node != "" && r.Node == "" {
			r.Node, m.changes[node] = node, r
		}
		if t.Code == api.CauseHealth {
			m.alarmsOf(now, r, t.Node)
		}
	}
	return r
}

// findAskedNode returns the node that a request is about, such as for a standby or a shutdown, or "".
func findAskedNode(t Trigger, changes []Change) string {
	if t.Code != api.CauseAsked {
		return ""
	}
	words := strings.FieldsFunc(t.Text, func(c rune) bool { return strings.ContainsRune(" ,:;()", c) })
	for _, c := range changes {
		if t.Node == "" && c.From != "" && slices.Contains(words, c.From) && strings.Contains(t.Text, "standby") {
			return c.From
		}
	}
	return t.Node
}

// recordReboot is the only record of an outage that no other node has seen, such as a power failure of all nodes.
func (m *Machine) recordReboot(now time.Time) {
	r := m.start(now, api.IncidentReboot, m.node, m.node+" has booted after it had stopped without a clean shutdown")
	r.Node, r.Severity, m.isRebooted = m.node, api.Info, true
	m.end(now, r, api.IncidentOver)
}

// addBootTrigger explains the first plan after this node's unclean boot, if no other node has kept anything running.
func (m *Machine) addBootTrigger(ev Planned) []Trigger {
	wasRunning := func(c Change) bool { return c.Verb != "Start" && c.Verb != "Promote" }
	isColdStart := m.isRebooted && !slices.ContainsFunc(ev.Changes, wasRunning) &&
		slices.ContainsFunc(ev.Triggers, func(t Trigger) bool { return t.Code == api.CauseNewDC })
	if slices.ContainsFunc(ev.Changes, func(c Change) bool { return !c.Blocked }) {
		m.isRebooted = false
	}
	if !isColdStart {
		return ev.Triggers
	}
	return append(slices.Clone(ev.Triggers), Trigger{Code: api.CauseUncleanBoot, Node: m.node,
		Text: m.node + " has booted after a power loss, a crash or a reset, and no other node recorded its loss"})
}

// diagnoseChange explains why the cluster acted although no node and no resource had failed. The first trigger is
// certain only if nothing independent of it has happened at the same time.
func diagnoseChange(in *api.Incident) {
	triggers := slices.DeleteFunc(slices.Clone(in.Evidence), func(e api.IncidentEvidence) bool {
		return !slices.Contains(triggerOrder, e.Code)
	})
	in.Advice = nil
	if len(triggers) == 0 {
		in.Cause = api.Cause{Name: api.Unknown, Confidence: api.Unknown,
			Text: "no request, failure or node change was recorded before this plan"}
		return
	}
	first := triggers[0]
	in.Cause = api.Cause{Name: string(first.Code), Confidence: api.Certain, Text: first.Text}
	for _, e := range triggers[1:] {
		accompanies := e.Code == api.CauseProbe || first.Code == api.CauseNodeJoined && e.Code != api.CauseTimer
		if e.Code != first.Code && !accompanies {
			in.Cause.Confidence = api.Likely
		}
		if len(in.Cause.Because) < 6 {
			in.Cause.Because = append(in.Cause.Because, "at the same time: "+e.Text)
		}
	}
	if slices.Contains(inconclusive, first.Code) {
		in.Cause.Confidence = api.Possible
	}
	if advice := triggerAdvice[first.Code]; advice != "" {
		in.Advice = []string{advice}
	}
	if list := listAttributeSetters(in, first); first.Code == api.CauseHealth && len(list) > 0 {
		take(in, list, first.Text)
	}
}

// listAttributeSetters returns the alarms whose detectors set the attribute that a trigger names. The node's other
// alarms have not moved anything.
func listAttributeSetters(in *api.Incident, trigger api.IncidentEvidence) (list []sign) {
	for _, e := range in.Evidence {
		if a := e.Alarm; a != nil && a.Node == in.Node && slices.Contains(strings.Fields(trigger.Text), a.Attribute) {
			list = append(list, signOf(a))
		}
	}
	return list
}

// multiplyActive opens the record of a resource that was found running more often than it may.
func (m *Machine) multiplyActive(now time.Time, ev MultiplyActive) {
	if m.find(func(r *record) bool { return r.Kind == api.IncidentMultiple && r.Subject == ev.Resource }) != nil {
		return
	}
	r := m.start(now, api.IncidentMultiple, ev.Resource, ev.Text())
	r.Severity, r.Node = api.Critical, ev.Probed[0]
	r.add(ev.Resource)
	for _, node := range ev.Nodes {
		text := "the cluster had started or promoted " + ev.Resource + " here"
		if slices.Contains(ev.Probed, node) {
			text = "a probe found " + ev.Resource + " active here"
		}
		m.evidence(now, r, api.IncidentEvidence{At: now.UnixMilli(), Node: node, Text: text})
	}
}

// Text states the finding.
func (ev MultiplyActive) Text() string {
	role := "active"
	if ev.Promoted {
		role = "promoted"
	}
	return fmt.Sprintf("%s was found %s on %d nodes at once: %s", ev.Resource, role, len(ev.Nodes),
		strings.Join(ev.Nodes, " and "))
}

func diagnoseMultiple(in *api.Incident) {
	in.Cause = api.Cause{Name: api.IncidentMultiple, Confidence: api.Certain, Text: in.Trigger,
		Because: []string{"who started the additional copy, and when, is not known"}}
	in.Advice = []string{
		"Check the data of " + in.Subject + ": two copies may have written to it.",
		"Find out what started it on " + in.Node + ". hcs doctor lists services that are enabled at boot.",
		"If its agent reports it as running where it is not, correct the agent's monitor.",
	}
}

// endedDuplicate reports whether a copy of the record's resource was stopped or demoted.
func (r *record) endedDuplicate() bool {
	return slices.ContainsFunc(r.Actions, func(a api.IncidentAction) bool {
		return base(a.Subject) == r.Subject && (a.Kind == "stop" || a.Kind == "demote") && a.OK
	})
}
