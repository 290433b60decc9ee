// Package confinement decides what a remote node may read and change. Whoever controls such a node can change its own
// attributes and the state of a bundle's resource, and nothing else that an administrator has not granted.
package confinement

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/internal/exitcode"
)

// Scope is a remote node.
type Scope struct {
	Node string
	// Host is the cluster node that runs it as the replica of a bundle, "" for any other remote node. With
	// container-attribute-target=host, agents keep their state in the transient attributes of that node.
	Host string
}

func (s Scope) deny(what string) error {
	return &exitcode.Error{Code: api.CodePermission, Message: "Permission denied: the remote node " + s.Node +
		" cannot " + what + "; run this command on a cluster node, or grant it to the ACL group " + Group}
}

// DescribeWrite names what the input of a denied CIB write would set. It is "" for the record of agent state, which
// crm_attribute tries beside each write of an agent.
func DescribeWrite(input *cibxml.Element) string {
	name := "the configuration"
	input.Walk(func(e *cibxml.Element) bool {
		if e.ID() == cib.AgentStateSet {
			name = ""
		} else if e.IsTag("nvpair") {
			name = cmp.Or(e.Get("name"), name)
		}
		return name != ""
	})
	return name
}

// hostControls are the attributes by which a cluster node is drained, stopped or fenced.
var hostControls = regexp.MustCompile(`^(?i)(standby|maintenance|shutdown|terminate|resource-discovery-enabled)$|` +
	`^(#|fail-count-|last-failure-)`)

func (s Scope) maySet(node, name string) bool {
	if node == s.Node {
		return !strings.HasPrefix(name, "#") || strings.HasPrefix(name, "#health")
	}
	return s.Host != "" && node == s.Host && !hostControls.MatchString(name)
}

// delaysControl reports whether an update dampens an attribute that the cluster acts on, or makes it private. Both
// settings apply to that attribute of every node, so they could keep a shutdown, a fail count or a promotion score of
// a cluster node from the scheduler. The health agents need their dampening.
func delaysControl(u api.AttrUpdate) bool {
	isControl := hostControls.MatchString(u.Name) || strings.HasPrefix(u.Name, "master-")
	return isControl && (u.Private || u.Dampen > 0 && !strings.HasPrefix(u.Name, "#health"))
}

// LimitUpdate returns the updates of single attributes that a request stands for. list returns those of a node.
func (s Scope) LimitUpdate(u api.AttrUpdate, list func(node string) []api.AttrValue) ([]api.AttrUpdate, error) {
	updates, err := s.expandUpdate(u, list)
	if at := slices.IndexFunc(updates, delaysControl); at >= 0 {
		return nil, &exitcode.Error{Code: api.CodePermission, Message: "Permission denied: the remote node " + s.Node +
			" cannot delay the attribute " + updates[at].Name + " or make it private, because that affects every node"}
	}
	return updates, err
}

func (s Scope) expandUpdate(u api.AttrUpdate, list func(node string) []api.AttrValue) ([]api.AttrUpdate, error) {
	if u.Op == "refresh" {
		return nil, nil // the DC writes every change by itself
	}
	if u.Pattern == "" || !s.maySet(u.Node, "") {
		if !s.maySet(u.Node, u.Name) {
			return nil, s.deny("change the attribute " + u.Name + u.Pattern + " of " + u.Node)
		}
		return []api.AttrUpdate{u}, nil
	}
	pattern, err := regexp.CompilePOSIX(u.Pattern)
	if err != nil {
		return nil, &exitcode.Error{Code: api.CodeUsage, Message: "invalid attribute pattern: " + err.Error()}
	}
	var updates []api.AttrUpdate
	for _, v := range list(u.Node) {
		if pattern.MatchString(v.Name) && s.maySet(u.Node, v.Name) {
			u.Name, u.Pattern = v.Name, ""
			updates = append(updates, u)
		}
	}
	return updates, nil
}

// LimitWrite returns the request that makes the same change as the one from before to after, nil if nothing has
// changed. Only the node's own entry in the nodes section may differ.
func (s Scope) LimitWrite(before, after *cibxml.Element) (*api.CIBRequest, error) {
	if before == after {
		return nil, nil
	}
	old, restBefore := s.split(before)
	next, restAfter := s.split(after)
	if !slices.EqualFunc(restBefore, restAfter, (*cibxml.Element).Equal) || !hasSameHeader(before, after) {
		return nil, s.deny("change anything in the CIB but its own node attributes")
	}
	switch {
	case old.Equal(next):
		return nil, nil
	case next == nil || next.Get("type") != "remote" || next.ID() != s.Node && next.ID() != old.ID() ||
		hasReference(next):
		return nil, s.deny("change the id or the type of its node entry, or refer to other parts of the CIB")
	case old == nil:
		return &api.CIBRequest{Op: string(cib.OpCreate), Section: "nodes", Input: next.Compact()}, nil
	}
	nodes := cib.Section(before, "nodes").WithChild(old, next)
	return &api.CIBRequest{Op: string(cib.OpReplace), Section: "nodes", Input: nodes.Compact()}, nil
}

// split returns the node's entry, and everything else below the root.
func (s Scope) split(doc *cibxml.Element) (own *cibxml.Element, rest []*cibxml.Element) {
	nodes := cib.Section(doc, "nodes")
	for e := range nodes.Tags("node") {
		if e.Get("uname") == s.Node && own == nil {
			own = e
		}
	}
	if configuration := doc.Child("configuration"); own != nil {
		doc = doc.WithChild(configuration, configuration.WithChild(nodes, nodes.WithChild(own, nil)))
	}
	return own, doc.Children
}

func hasSameHeader(before, after *cibxml.Element) bool {
	return before.Get("validate-with") == after.Get("validate-with") &&
		before.Get("admin_epoch") == after.Get("admin_epoch")
}

func hasReference(entry *cibxml.Element) (found bool) {
	entry.Walk(func(e *cibxml.Element) bool {
		found = found || e.Get("id-ref") != ""
		return !found
	})
	return found
}

// HideSecrets removes the parameters of fence devices and alert agents. With the password of a BMC, a remote node could
// power off any cluster node.
func HideSecrets(doc *cibxml.Element) *cibxml.Element {
	configuration := doc.Child("configuration")
	templates := make(map[string]bool)
	for e := range configuration.Child("resources").Tags("template") {
		templates[e.ID()] = e.Get("class") == "stonith"
	}
	var hide func(e *cibxml.Element, isSecret bool) *cibxml.Element
	hide = func(e *cibxml.Element, isSecret bool) *cibxml.Element {
		isSecret = isSecret || e.Name == "alerts" || e.Get("class") == "stonith" || templates[e.Get("template")]
		if isSecret && e.Name == "instance_attributes" {
			return e.WithChildren(nil)
		}
		if e.Name == "recipient" {
			e = e.WithAttr("value", "hidden-"+e.ID())
		}
		if e.Name == "primitive" && !isSecret {
			return e
		}
		for _, c := range e.Children {
			if hidden := hide(c, isSecret); hidden != c {
				e = e.WithChild(c, hidden)
			}
		}
		return e
	}
	next := configuration
	for _, name := range []string{"resources", "alerts"} {
		if section := configuration.Child(name); section != nil {
			next = next.WithChild(section, hide(section, false))
		}
	}
	return doc.WithChild(configuration, next)
}
