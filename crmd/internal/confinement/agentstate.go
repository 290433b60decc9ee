package confinement

import (
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile/option"
	"github.com/holdfast-ha/holdfast/internal/effective"
)

// agentState tells which properties and node attributes belong to the resource inside a bundle. Agents of replicated
// databases keep their state in those, and name them after the resource: redis_REPL_INFO, galera-bootstrap.
type agentState struct {
	resource  string // "" if the node is not the replica of a bundle
	resources []*effective.Resource
}

func (s Scope) findAgentState(doc *cibxml.Element) agentState {
	at := strings.LastIndex(s.Node, "-")
	if s.Host == "" || at < 0 {
		return agentState{}
	}
	config := effective.NewUndated(doc)
	if bundle := config.Resource(s.Node[:at]); bundle != nil && len(bundle.Primitives) == 1 {
		return agentState{bundle.Primitives[0].ID, config.Primitives()}
	}
	return agentState{}
}

// owns reports whether a name mentions the resource, and no other one whose id contains that, such as db-2 beside db.
func (a agentState) owns(name string) bool {
	isControl := hostControls.MatchString(name) || strings.HasPrefix(name, cib.Agreement) ||
		option.Cluster.Find(name) != nil || option.Node.Find(name) != nil
	return a.resource != "" && !isControl && containsWord(name, a.resource) &&
		!slices.ContainsFunc(a.resources, func(r *effective.Resource) bool {
			return r.ID != a.resource && containsWord(r.ID, a.resource) && containsWord(name, r.ID)
		})
}

var wordSeparators = strings.NewReplacer("_", "-", ".", "-", ":", "-")

func containsWord(name, word string) bool {
	return strings.Contains("-"+wordSeparators.Replace(name)+"-", "-"+wordSeparators.Replace(word)+"-")
}

// strip returns the sections of a configuration without that state, and without the sets that are empty then.
func (a agentState) strip(e *cibxml.Element) *cibxml.Element {
	var kept []*cibxml.Element
	for _, c := range e.Children {
		switch c.Name {
		case "configuration", "crm_config", "nodes", "node":
			c = a.strip(c)
		case cib.OptionSet, "instance_attributes":
			if c = a.strip(c); len(c.Children) == 0 && c.Get("id-ref") == "" {
				continue
			}
		case "nvpair":
			if c.Get("id-ref") == "" && a.owns(c.Get("name")) {
				continue
			}
		}
		kept = append(kept, c)
	}
	return e.WithChildren(kept)
}

// changesOnlyAgentState reports whether a write of a bundle's replica changes nothing but the state of its resource.
func (s Scope) changesOnlyAgentState(before, after *cibxml.Element) bool {
	a := s.findAgentState(before)
	return a.resource != "" && a.strip(before).Equal(a.strip(after))
}

// updatesAgentState is the same for a transient attribute.
func (s Scope) updatesAgentState(doc *cibxml.Element, u api.AttrUpdate) bool {
	return !delaysControl(u) && s.findAgentState(doc).owns(u.Name)
}
