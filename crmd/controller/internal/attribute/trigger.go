package attribute

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/attrs"
	"github.com/holdfast-ha/holdfast/internal/effective"
)

// explainChange names the cause that a changed attribute stands for.
func (m *Machine) explainChange(e attrs.Entry, was string) {
	is := e.Value
	if e.Deleted {
		is = ""
	}
	text := fmt.Sprintf("%s of %s changed from %s to %s", e.Name, e.Node, cmp.Or(was, "unset"), cmp.Or(is, "unset"))
	switch name := e.Name; {
	case name == "shutdown" && is != "" && is != "0":
		m.out.Trigger(api.CauseAsked, e.Node, e.Node+" was asked to shut down")
	case name == "standby" || name == "maintenance" || name == "terminate":
		m.out.Trigger(api.CauseAsked, e.Node, text)
	case strings.HasPrefix(name, "fail-count-") && e.Deleted:
		resource, _, _ := strings.Cut(strings.TrimPrefix(name, "fail-count-"), "#")
		m.out.Trigger(api.CauseFailureCleared, e.Node,
			"the failures of "+resource+" on "+e.Node+" were cleared or have expired")
	case strings.HasPrefix(name, "#health"):
		m.out.Trigger(api.CauseHealth, e.Node, "the health attribute "+text)
	case name == "shutdown", strings.HasPrefix(name, "#"), strings.HasPrefix(name, "fail-count-"),
		strings.HasPrefix(name, "last-failure-"):
		// The cluster's own bookkeeping follows from another trigger.
	case strings.HasPrefix(name, "master-"):
		m.out.Trigger(api.CausePromotionScore, e.Node, "the promotion score "+text)
	default:
		if check := findConnectivityCheck(m.c.Effective(), name); check != "" {
			m.out.Trigger(api.CauseConnectivity, e.Node, text+", which the resource "+check+" measures")
		} else {
			m.out.Trigger(api.CauseAttribute, e.Node, "the node attribute "+text)
		}
	}
}

// findConnectivityCheck returns the resource that writes its view of the network to an attribute, "" for none.
func findConnectivityCheck(config *effective.Config, attribute string) (id string) {
	for _, r := range config.Primitives() {
		switch r.Agent.Type {
		case "ping", "pingd":
			if cmp.Or(r.Param("name"), "pingd") == attribute {
				id = r.ID
			}
		case "ethmonitor":
			if cmp.Or(r.Param("name"), "ethmonitor-"+r.Param("interface")) == attribute {
				id = r.ID
			}
		}
	}
	return id
}
