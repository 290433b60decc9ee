package survey

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile/export"
	"github.com/holdfast-ha/holdfast/sched"
	"github.com/holdfast-ha/holdfast/sched/whatif"
)

// Scenario is a state of the cluster for which a scheduler is asked what it would do.
type Scenario struct {
	// Node has failed; "" is the cluster as it is.
	Node string
	Doc  *cibxml.Element
}

// Comparison is what the schedulers would do in one scenario.
type Comparison struct {
	Node string   `json:"node,omitempty"`
	Ours []string `json:"ours"`
	// Peer is Pacemaker's plan; Asked tells that there is one.
	Peer  []string `json:"peer,omitempty"`
	Asked bool     `json:"asked"`
}

// Scenarios are the cluster as it is, and with each node lost that is online.
func Scenarios(in sched.Input) []Scenario {
	list := []Scenario{{Doc: in.Doc}}
	for _, n := range whatif.Nodes(in) {
		list = append(list, Scenario{Node: n, Doc: whatif.WithFailure(in.Doc, n, false)})
	}
	return list
}

// Started is the configuration with all nodes online and nothing running, for a CIB that was saved without a state.
func Started(doc *cibxml.Element) *cibxml.Element {
	status := cibxml.New("status")
	for _, n := range export.Members(doc.Child("configuration")) {
		status.Append(cibxml.New("node_state", "id", n.ID(), "uname", n.Get("uname"), "in_ccm", "true", "crmd", "online", "join", "member", "expected", "member"))
	}
	return cib.WithStatus(doc, status).WithAttr("have-quorum", "1")
}

// Awake is the document without maintenance mode, in which both schedulers would do nothing.
func Awake(doc *cibxml.Element) *cibxml.Element {
	conf := doc.Child("configuration")
	options := conf.Child("crm_config")
	next := options
	for set := range options.Tags("cluster_property_set") {
		for nv := range set.Tags("nvpair") {
			if nv.Get("name") == "maintenance-mode" {
				next = next.WithChild(set, set.WithChild(nv, nv.WithAttr("value", "false")))
			}
		}
	}
	return cib.WithConfiguration(doc, conf.WithChild(options, next))
}

var instance = regexp.MustCompile(`:\d+`)

// ReadPlan reads what crm_simulate prints as XML, as sorted lines that do not depend on the numbers of instances.
func ReadPlan(text string) ([]string, error) {
	doc, err := cibxml.Parse(text)
	if err != nil {
		return nil, fmt.Errorf("cannot read the plan: %w", err)
	}
	plan := []string{}
	for a := range doc.Child("actions").Tags("node_action", "rsc_action") {
		if a.Name == "node_action" {
			plan = append(plan, strings.ToLower(a.Get("task"))+" "+a.Get("node"))
			continue
		}
		line := a.Get("action") + " " + instance.ReplaceAllString(a.Get("resource"), "")
		from, to := a.Get("source"), a.Get("dest")
		switch at := a.Get("node"); {
		case at != "":
			line += " on " + at
		case from != "" && to != "":
			line += " from " + from + " to " + to
		case from+to != "":
			line += " on " + from + to
		}
		if role := a.Get("next-role"); role != "" && role != a.Get("role") {
			line += " as " + strings.ToLower(role)
		}
		plan = append(plan, line)
	}
	slices.Sort(plan)
	return plan, nil
}

// plans compares what both schedulers would do.
func (s *surveyor) plans() {
	for _, c := range s.Compared {
		when := "now"
		if c.Node != "" {
			when = "loss of " + c.Node
		}
		switch {
		case c.Node == "" && s.Running && !s.state.Maintenance && len(c.Ours) > 0:
			s.refuse("plan", "wait until the cluster is idle, and check again",
				"Holdfast would change something at once: %s", list(c.Ours))
		case !c.Asked:
			s.out.Same = append(s.out.Same, Finding{Subject: when, Text: "Holdfast would " + list(c.Ours)})
		case slices.Equal(c.Ours, c.Peer):
			s.same(when, "Pacemaker %s and Holdfast would both %s", s.Peer, list(c.Ours))
		default:
			s.differ(when, "Holdfast follows the rules of Pacemaker 3; sched/DESIGN.md has the exceptions",
				"only Pacemaker %s would %s; only Holdfast would %s", s.Peer, list(without(c.Peer, c.Ours)), list(without(c.Ours, c.Peer)))
		}
	}
	if len(s.Compared) > 0 && !s.Compared[0].Asked {
		s.do("decisions", "run the check on a node of the cluster too", "Pacemaker's plans could not be compared with Holdfast's on this machine")
	}
}

// without are the lines of a that are not in b.
func without(a, b []string) []string {
	return slices.DeleteFunc(slices.Clone(a), func(line string) bool { return slices.Contains(b, line) })
}

// maxLines bounds how much of a plan is told.
const maxLines = 12

func list(lines []string) string {
	switch {
	case len(lines) == 0:
		return "do nothing"
	case len(lines) > maxLines:
		return strings.Join(lines[:maxLines], ", ") + fmt.Sprintf(" and %d more", len(lines)-maxLines)
	}
	return strings.Join(lines, ", ")
}
