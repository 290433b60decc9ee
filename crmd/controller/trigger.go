package controller

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/crmd/attrs"
	"github.com/holdfast-ha/holdfast/crmd/incident"
	"github.com/holdfast-ha/holdfast/crmd/status"
)

// maxTriggersOfAKind bounds the triggers with one code, so that a flood of attribute changes hides no other trigger.
const maxTriggersOfAKind = 4

// trigger records an event that may explain the next plan that changes something. Call it together with want: the
// triggers are dropped when the cluster is idle.
func (m *Machine) trigger(code api.EvidenceCode, node, text string) {
	p, t, alike := &m.plan, incident.Trigger{Code: code, Node: node, Text: text}, 0
	for _, x := range p.triggers {
		if x.Code == code {
			alike++
		}
	}
	if m.role.leads && alike < maxTriggersOfAKind && !slices.Contains(p.triggers, t) {
		p.triggers = append(p.triggers, t)
	}
}

// takeTriggers returns the triggers that came before the last run of the scheduler. A plan that changes no resource,
// for example one that only probes, leaves them for the next one.
func (m *Machine) takeTriggers(changes []incident.Change) []incident.Trigger {
	p := &m.plan
	before := slices.Clone(p.triggers[:p.triggersSeen])
	if slices.ContainsFunc(changes, func(c incident.Change) bool { return !c.Blocked }) {
		p.triggers, p.triggersSeen = slices.Clone(p.triggers[p.triggersSeen:]), 0
	}
	return before
}

// triggerAttribute records the change of a transient attribute. old is the status section before it.
func (m *Machine) triggerAttribute(e attrs.Entry, old *cibxml.Element) {
	was := transientAttribute(status.Find(old, m.statusNode(e.Node)), e.Name)
	is := e.Value
	if e.Deleted {
		is = ""
	}
	text := fmt.Sprintf("%s of %s changed from %s to %s", e.Name, e.Node, cmp.Or(was, "unset"), cmp.Or(is, "unset"))
	switch name := e.Name; {
	case name == "shutdown" && is != "" && is != "0":
		m.trigger(api.CauseAsked, e.Node, e.Node+" was asked to shut down")
	case name == "standby" || name == "maintenance" || name == "terminate":
		m.trigger(api.CauseAsked, e.Node, text)
	case strings.HasPrefix(name, "fail-count-") && e.Deleted:
		rsc, _, _ := strings.Cut(strings.TrimPrefix(name, "fail-count-"), "#")
		m.trigger(api.CauseFailureCleared, e.Node, "the failures of "+rsc+" on "+e.Node+" were cleared or have expired")
	case strings.HasPrefix(name, "#health"):
		m.trigger(api.CauseHealth, e.Node, "the health attribute "+text)
	case name == "shutdown", strings.HasPrefix(name, "#"), strings.HasPrefix(name, "fail-count-"),
		strings.HasPrefix(name, "last-failure-"):
		// The cluster's own bookkeeping follows from another trigger.
	case strings.HasPrefix(name, "master-"):
		m.trigger(api.CausePromotionScore, e.Node, "the promotion score "+text)
	case m.findConnectivityCheck(name) != "":
		m.trigger(api.CauseConnectivity, e.Node, text+", which the resource "+m.findConnectivityCheck(name)+" measures")
	default:
		m.trigger(api.CauseAttribute, e.Node, "the node attribute "+text)
	}
}

// findConnectivityCheck returns the resource that writes its view of the network to an attribute, "" for none.
func (m *Machine) findConnectivityCheck(attribute string) (id string) {
	m.configSection("resources").Walk(func(e *cibxml.Element) bool {
		if !e.IsTag("primitive") {
			return true
		}
		switch e.Get("type") {
		case "ping", "pingd":
			if cmp.Or(cib.Values(e, "instance_attributes")["name"], "pingd") == attribute {
				id = e.ID()
			}
		case "ethmonitor":
			if p := cib.Values(e, "instance_attributes"); cmp.Or(p["name"], "ethmonitor-"+p["interface"]) == attribute {
				id = e.ID()
			}
		}
		return false
	})
	return id
}

// triggerResult records an unexpected result of an operation.
func (m *Machine) triggerResult(node string, ev api.OpEvent) {
	if isProbe(ev.Op) {
		m.trigger(api.CauseProbe, node, fmt.Sprintf("the probe of %s on %s returned: %s", ev.Rsc, node, resultText(ev)))
		return
	}
	m.trigger(api.CauseResourceFailure, node, fmt.Sprintf("%s of %s failed on %s", ev.Op.Task, ev.Rsc, node))
}

// reportDuplicates announces the resources that a plan is the first to find active on several nodes.
func (m *Machine) reportDuplicates(found []incident.MultiplyActive) {
	known := m.plan.duplicates
	m.plan.duplicates = nil
	for _, d := range found {
		m.plan.duplicates = append(m.plan.duplicates, d.Resource)
		if !slices.Contains(known, d.Resource) {
			m.warn("multiple-active", d.Resource, d.Text())
			m.happened(d)
		}
	}
}

// classifyLoss tells a node that this one has stopped hearing from one that the membership has excluded.
func classifyLoss(d api.Departed) api.EvidenceCode {
	switch {
	case d.How == api.DepartureLeft:
		return api.LossUnannounced
	case strings.Contains(d.Reason, "corosyncd does not run there"):
		return api.LossDaemonDown
	case strings.Contains(d.Reason, "does not hear"), strings.Contains(d.Reason, "has declared this node lost"):
		return api.LossOneWay
	}
	return ""
}

// fenceCause is why the cluster fences a node that was not lost, "" if the plan does not say.
func (m *Machine) fenceCause(node, action string) api.EvidenceCode {
	switch {
	case action == "on":
		return api.CauseUnfencing
	case transientAttribute(status.Find(m.status, m.statusNode(node)), "terminate") != "":
		return api.CauseAsked
	case m.plan.fenceReasons[node] != "":
		return api.CauseFenceRequired
	}
	return ""
}

func transientAttribute(nodeState *cibxml.Element, name string) string {
	return cib.Values(nodeState.Child("transient_attributes"), "instance_attributes")[name]
}

// isNodeJoining reports whether the DC waits for the first answer of a member's crmd.
func (m *Machine) isNodeJoining() bool {
	for _, x := range m.members {
		if x.state == enlisting && !x.seen && !m.ended(x.Member) {
			return true
		}
	}
	return false
}
