package cib

import (
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
)

// Some agents keep state in cluster properties or permanent node attributes, such as which Redis server was the master.
// An old value can get the wrong node promoted, so such state must not be exported and applied like configuration.
// crm_attribute records the names that agents write in a property set of their own.
const (
	// AgentStateSet is the id of that set.
	AgentStateSet = "holdfast-agent-state"
	// agentStatePrefix begins the name of each of its entries; the section and the agent's name follow.
	agentStatePrefix = "agent-state."
)

// AgentStateEntry returns the name of the entry that records a name in the section crm_config or nodes as agent state.
func AgentStateEntry(section, name string) string { return agentStatePrefix + section + "." + name }

// AgentState tells agent state from configuration.
type AgentState struct{ entries map[string]bool }

// AgentStateOf reads the record of a configuration.
func AgentStateOf(conf *cibxml.Element) AgentState {
	s := AgentState{entries: map[string]bool{}}
	for nv := range conf.Child("crm_config").Find(OptionSet, AgentStateSet).Tags("nvpair") {
		s.entries[nv.Get("name")] = true
	}
	return s
}

func (s AgentState) has(section string, nv *cibxml.Element) bool {
	name := nv.Get("name")
	builtIn := strings.HasPrefix(name, Agreement) || strings.HasPrefix(name, agentStatePrefix)
	return nv.IsTag("nvpair") && (section == "crm_config" && builtIn || s.entries[AgentStateEntry(section, name)])
}

// Strip returns a configuration without agent state. It is the same one if it has none.
func (s AgentState) Strip(conf *cibxml.Element) *cibxml.Element {
	return editOwners(conf, func(section string, owner *cibxml.Element) *cibxml.Element {
		for set := range owner.Tags(OptionSet, "instance_attributes", "utilization") {
			isState := func(nv *cibxml.Element) bool { return s.has(section, nv) }
			switch rest := slices.DeleteFunc(slices.Clone(set.Children), isState); {
			case len(rest) == len(set.Children):
			case len(rest) == 0:
				owner = owner.WithChild(set, nil)
			default:
				owner = owner.WithChild(set, set.WithChildren(rest))
			}
		}
		return owner
	})
}

// WithAgentState returns a configuration with the agent state of the live one instead of its own.
func WithAgentState(conf, live *cibxml.Element) *cibxml.Element {
	s := AgentStateOf(live)
	return editOwners(s.Strip(conf), func(section string, owner *cibxml.Element) *cibxml.Element {
		from := live.Child(section)
		if section == "nodes" {
			from = from.Find("node", owner.ID())
		}
		if from == nil {
			return owner
		}
		for at, set := range from.Children {
			owner = s.restoreSet(section, owner, set, at)
		}
		return owner
	})
}

// restoreSet copies the agent state of a live set to an owner, in the order that it has there.
func (s AgentState) restoreSet(section string, owner, live *cibxml.Element, position int) *cibxml.Element {
	if !slices.ContainsFunc(live.Children, func(nv *cibxml.Element) bool { return s.has(section, nv) }) {
		return owner
	}
	old := owner.Find(live.Name, live.ID())
	var pairs []*cibxml.Element
	if old != nil {
		pairs = slices.Clone(old.Children)
	}
	next := 0
	for _, nv := range live.Children {
		if s.has(section, nv) {
			pairs, next = slices.Insert(pairs, next, nv), next+1
		} else if next < len(pairs) && pairs[next].ID() == nv.ID() {
			next++
		}
	}
	if old != nil {
		return owner.WithChild(old, old.WithChildren(pairs))
	}
	sets := slices.Clone(owner.Children)
	return owner.WithChildren(slices.Insert(sets, min(position, len(sets)), live.WithChildren(pairs)))
}

// editOwners replaces the elements whose sets may hold agent state: crm_config, and each node.
func editOwners(
	conf *cibxml.Element, edit func(section string, owner *cibxml.Element) *cibxml.Element,
) *cibxml.Element {
	replace := func(parent, old, next *cibxml.Element) *cibxml.Element {
		if next == old {
			return parent
		}
		return parent.WithChild(old, next)
	}
	if options := conf.Child("crm_config"); options != nil {
		conf = replace(conf, options, edit("crm_config", options))
	}
	nodes := conf.Child("nodes")
	for node := range conf.Child("nodes").Tags("node") {
		nodes = replace(nodes, node, edit("nodes", node))
	}
	return replace(conf, conf.Child("nodes"), nodes)
}
