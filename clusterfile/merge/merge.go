// Package merge combines the configuration in a cluster file with the one that the cluster is using.
package merge

import (
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/value"
	"github.com/holdfast-ha/holdfast/clusterfile/crm"
	"github.com/holdfast-ha/holdfast/clusterfile/option"
)

// Inputs are the configurations (elements <configuration>) to be merged.
type Inputs struct {
	Live *cibxml.Element // the one that the cluster is using
	File *cibxml.Element // what the file says
	// Base is the configuration in the file when it was last applied; nil when that is not known. Settings that an operator
	// has made since then are kept if neither version of the file has them.
	Base *cibxml.Element
}

// Result is the merged configuration.
type Result struct {
	Configuration *cibxml.Element
	// Kept lists, for people, things that are not in the file but stay in the configuration.
	Kept []string
}

// operational are settings that operators change with commands while the cluster is running, by the element that has them.
// If the file does not contain such a setting, it is not removed.
var operational = map[string][]string{
	"primitive": {"target-role", "is-managed", "maintenance"},
	"group":     {"target-role", "is-managed", "maintenance"},
	"clone":     {"target-role", "is-managed", "maintenance"},
	"bundle":    {"target-role", "is-managed", "maintenance"},
	"node":      {"standby", "maintenance"},
}

// operationalProperties are cluster properties that operators change in the same way.
var operationalProperties = []string{"maintenance-mode", "stop-all-resources"}

// Merge returns the configuration that results from applying the file. It consists of what the file says, with the ids and
// the order that the same things already have, and of the settings that only operators and the cluster itself make.
// What agents keep in the CIB stays as it is, whatever the file says.
func Merge(in Inputs) Result {
	state, live := cib.AgentStateOf(in.Live), in.Live
	in.Live, in.File = state.Strip(live), state.Strip(in.File)
	m := &merger{in: in}
	conf := cibxml.New("configuration")
	conf.Attrs = in.Live.Attrs
	for _, name := range sectionNames(in) {
		live, file := in.Live.Child(name), in.File.Child(name)
		if file == nil {
			file = cibxml.New(name)
		}
		if live == nil {
			live = cibxml.New(name)
		}
		section := m.section(name, live, file)
		if len(section.Children) > 0 || mandatory(name) {
			conf.Append(section)
		}
	}
	return Result{cib.WithAgentState(conf, live), m.kept}
}

func mandatory(section string) bool {
	return section == "crm_config" || section == "nodes" || section == "resources" || section == "constraints"
}

// sectionNames are those of the live configuration and then those that only the file has.
func sectionNames(in Inputs) []string {
	var names []string
	seen := map[string]bool{}
	for _, conf := range []*cibxml.Element{in.Live, in.File} {
		for e := range conf.Tags() {
			if !seen[e.Name] {
				seen[e.Name] = true
				names = append(names, e.Name)
			}
		}
	}
	return names
}

type merger struct {
	in   Inputs
	kept []string
}

func (m *merger) keep(what string) { m.kept = append(m.kept, what) }

func (m *merger) section(name string, live, file *cibxml.Element) *cibxml.Element {
	switch name {
	case "crm_config":
		return m.properties(live, file)
	case "rsc_defaults", "op_defaults":
		return adoptSets(live, file)
	case "constraints":
		file = m.withTemporary(live, sameIDs(live, file))
	case "fencing-topology":
		file = sameIDs(live, file)
	case "nodes":
		file = m.otherNodes(live, file)
	}
	out := cibxml.New(name)
	out.Attrs = live.Attrs
	inLive, inBase := indexChildren(live), indexChildren(m.in.Base.Child(name))
	for _, e := range inOrderOf(inLive, indexChildren(file)) {
		if was := inLive.counterpart(e); was != nil {
			e = m.object(was, e, inBase.counterpart(e))
		}
		out.Append(e)
	}
	return out
}

// inOrderOf sorts the children of file in the order of those of live. New children come last.
func inOrderOf(live, file childIndex) []*cibxml.Element {
	var list []*cibxml.Element
	for l := range live.parent.Tags() {
		if e := file.counterpart(l); e != nil {
			list = append(list, e)
		}
	}
	for e := range file.parent.Tags() {
		if live.counterpart(e) == nil {
			list = append(list, e)
		}
	}
	return list
}

// object adapts one object: it takes over the ids of its sets and operations, and the settings that operators have made.
func (m *merger) object(live, file, base *cibxml.Element) *cibxml.Element {
	if len(operational[file.Name]) > 0 {
		file = m.keepOperational(live, file, base)
	}
	if file.Name == "acl_role" {
		file = file.WithChildren(sameIDs(live, file).Children)
	}
	out := adoptSets(live, withEmptySections(live, file))
	inLive, inBase := indexChildren(live), indexChildren(base)
	for i, c := range out.Children {
		switch c.Name {
		case "operations":
			out.Children[i] = adoptOperations(live.Child("operations"), c)
		case "select": // an alert's; the file has no notation for its ids
			if was := live.Child("select"); was != nil && meaning(was) == meaning(c) {
				out.Children[i] = was
			}
		case "primitive", "group":
			if was := inLive.find(c); was != nil {
				out.Children[i] = m.object(was, c, inBase.find(c))
			}
		}
	}
	out.Children = arranged(live, out.Children)
	if sameContent(live, out) {
		return live
	}
	return out
}

// keepOperational adds the settings of operators that are in neither version of the file.
func (m *merger) keepOperational(live, file, base *cibxml.Element) *cibxml.Element {
	tag, what := "meta_attributes", file.ID()
	if file.Name == "node" {
		tag, what = "instance_attributes", "node "+file.Get("uname")
	}
	for _, name := range operational[file.Name] {
		was, now := pair(live, tag, name), pair(file, tag, name)
		if was != nil && now != nil && sameBool(was.Get("value"), now.Get("value")) {
			file = withValue(file, tag, now, was.Get("value")) // the file cannot say whether it was "true" or "on"
			continue
		}
		if was == nil || now != nil || pair(base, tag, name) != nil {
			continue
		}
		m.keep(name + "=" + was.Get("value") + " of " + what)
		file = withPair(file, tag, setID(live, tag), was)
	}
	return file
}

func sameBool(a, b string) bool {
	x, is := value.Truth(a)
	y, too := value.Truth(b)
	return is && too && x == y
}

// properties keeps the properties that the cluster sets itself.
func (m *merger) properties(live, file *cibxml.Element) *cibxml.Element {
	const tag = cib.OptionSet
	base := m.in.Base.Child("crm_config")
	for nv := range allPairs(live, tag) {
		name := nv.Get("name")
		o := option.Cluster.Find(name)
		own := o != nil && o.Own || name == "cluster-name"
		byOperator := contains(operationalProperties, name) && pair(base, tag, name) == nil
		if pair(file, tag, name) != nil || !own && !byOperator {
			continue
		}
		if byOperator {
			m.keep(name + "=" + nv.Get("value"))
		}
		file = withPair(file, tag, setID(live, tag), nv)
	}
	return adoptSets(live, file)
}

// sameIDs gives elements the ids of live elements with the same content.
func sameIDs(live, file *cibxml.Element) *cibxml.Element {
	out := cibxml.New(file.Name)
	inLive, inFile := indexChildren(live), indexChildren(file)
	unmatched := map[string][]*cibxml.Element{} // by meaning: live elements whose ids are not in the file
	for l := range live.Tags() {
		if inFile.find(l) == nil {
			key := meaning(l)
			unmatched[key] = append(unmatched[key], l)
		}
	}
	taken := map[string]bool{}
	for e := range file.Tags() {
		if len(unmatched) > 0 && inLive.find(e) == nil {
			key := meaning(e)
			candidates := unmatched[key]
			for len(candidates) > 0 && taken[candidates[0].ID()] {
				candidates = candidates[1:]
			}
			if len(candidates) > 0 {
				e, unmatched[key] = candidates[0], candidates
			}
		}
		taken[e.ID()] = true
		out.Append(e)
	}
	return out
}

// withTemporary keeps the constraints that were made by moving and banning resources.
func (m *merger) withTemporary(live, file *cibxml.Element) *cibxml.Element {
	out := file.WithChildren(append([]*cibxml.Element{}, file.Children...))
	inFile, resources := indexChildren(file), collectIDs(m.in.File.Child("resources"))
	for l := range live.Tags("rsc_location") {
		if !Temporary(l) || inFile.find(l) != nil || !resources[l.Get("rsc")] {
			continue
		}
		m.keep("constraint " + l.ID() + ", created by moving or banning " + l.Get("rsc"))
		out.Append(l)
	}
	return out
}

// Temporary reports whether a constraint was made by a command that moves or bans a resource.
func Temporary(e *cibxml.Element) bool {
	return strings.HasPrefix(e.ID(), "cli-prefer-") || strings.HasPrefix(e.ID(), "cli-ban-")
}

// otherNodes keeps the entries of remote, guest and bundle nodes that are not in the file, unless the file removes the
// resource that defines the node. It adds no entry that would be empty.
func (m *merger) otherNodes(live, file *cibxml.Element) *cibxml.Element {
	out, inFile, inLive := file.Clone(), indexChildren(file), indexChildren(live)
	before, after := crm.RemoteNodes(m.in.Live), crm.RemoteNodes(m.in.File)
	out.Children = slices.DeleteFunc(out.Children, func(e *cibxml.Element) bool {
		return e.Get("type") == "remote" && len(e.Children) == 0 && inLive.counterpart(e) == nil &&
			slices.Contains(after, e.Get("uname"))
	})
	for l := range live.Tags("node") {
		isRemoved := slices.Contains(before, l.Get("uname")) && !slices.Contains(after, l.Get("uname"))
		if l.Get("type") == "remote" && inFile.counterpart(l) == nil && !isRemoved {
			out.Append(l)
		}
	}
	return out
}

// withEmptySections keeps the empty sections network and storage of a bundle, for which the file has no notation.
func withEmptySections(live, file *cibxml.Element) *cibxml.Element {
	for l := range live.Tags("network", "storage") {
		if len(l.Attrs)+len(l.Children) == 0 && file.Child(l.Name) == nil {
			file = file.WithChild(nil, l)
		}
	}
	return file
}
