// Package managed completes a configuration with what the cluster itself maintains there: the entries of its nodes, a
// few properties, and the records of replicated services. Every function returns its argument if nothing is missing.
package managed

import (
	"maps"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/crmd/status"
)

// Property is a cluster option that describes the cluster itself.
type Property struct {
	Name, Value string
	// Default makes it yield to any value that an administrator has set.
	Default bool
}

// Complete returns a CIB with these nodes and properties. Without a node's entry, a plan would not see what runs there.
func Complete(doc *cibxml.Element, known []status.Node, properties []Property) *cibxml.Element {
	conf := doc.Child("configuration")
	if conf == nil {
		return doc
	}
	nodes, options := conf.Child("nodes"), conf.Child("crm_config")
	next := conf
	if n := withNodes(nodes, known); n != nodes {
		next = next.WithChild(nodes, n)
	}
	if o := withProperties(options, properties); o != options {
		next = next.WithChild(options, o)
	}
	if next == conf {
		return doc
	}
	return cib.WithConfiguration(doc, next)
}

// withNodes returns the section with an entry for each known node. An entry of the same name with another id comes
// from another cluster, or from before the node was set up again. Its settings are kept.
func withNodes(section *cibxml.Element, known []status.Node) *cibxml.Element {
	if section == nil {
		section = cibxml.New("nodes")
	}
	list, differs := slices.Clone(section.Children), false
	named := func(name string) int {
		return slices.IndexFunc(list, func(e *cibxml.Element) bool {
			return e.IsTag("node") && e.Get("type") != "remote" && strings.EqualFold(e.Get("uname"), name)
		})
	}
	for _, k := range known {
		at := named(k.Name)
		if at < 0 { // a node that was renamed keeps its settings
			at = slices.IndexFunc(list, func(e *cibxml.Element) bool {
				hasName := func(o status.Node) bool { return strings.EqualFold(o.Name, e.Get("uname")) }
				return e.IsTag("node") && e.ID() == k.ID && !slices.ContainsFunc(known, hasName)
			})
		}
		switch {
		case at < 0:
			list = append(list, cibxml.New("node", "id", k.ID, "uname", k.Name))
		case list[at].ID() != k.ID || list[at].Get("uname") != k.Name:
			list[at] = list[at].WithAttr("id", k.ID).WithAttr("uname", k.Name)
		default:
			continue
		}
		differs = true
	}
	if !differs {
		return section
	}
	// Two nodes cannot have one id.
	list = slices.DeleteFunc(list, func(e *cibxml.Element) bool {
		takesID := func(k status.Node) bool { return k.ID == e.ID() && k.Name != e.Get("uname") }
		return e.IsTag("node") && slices.ContainsFunc(known, takesID)
	})
	return section.WithChildren(list)
}

// WithoutForeignNodes removes the nodes of a saved configuration that are neither in the present one nor part of the
// cluster, and returns their names. They would count as lost, and everything would wait until they are fenced.
func WithoutForeignNodes(doc, present *cibxml.Element, belongs func(string) bool) (*cibxml.Element, []string) {
	conf := doc.Child("configuration")
	nodes, had := conf.Child("nodes"), slices.Collect(cib.Section(present, "nodes").Tags("node"))
	var removed []string
	for e := range nodes.Tags("node") {
		name := e.Get("uname")
		same := func(n *cibxml.Element) bool { return strings.EqualFold(n.Get("uname"), name) }
		if e.Get("type") != "remote" && !belongs(name) && !slices.ContainsFunc(had, same) {
			next := nodes.WithChild(e, nil)
			conf, nodes, removed = conf.WithChild(nodes, next), next, append(removed, name)
		}
	}
	return cib.WithConfiguration(doc, conf), removed
}

// WithAgentState keeps the present records of replicated services. By an older record, a server could be promoted that
// lacks acknowledged commits.
func WithAgentState(doc, present *cibxml.Element) *cibxml.Element {
	var records []Property
	values := cib.Values(cib.Section(present, "crm_config"), cib.OptionSet)
	for _, name := range slices.Sorted(maps.Keys(values)) {
		if strings.HasPrefix(name, cib.Agreement) {
			records = append(records, Property{Name: name, Value: values[name]})
		}
	}
	conf := doc.Child("configuration")
	old := conf.Child("crm_config")
	if section := withProperties(old, records); section != old {
		return cib.WithConfiguration(doc, conf.WithChild(old, section))
	}
	return doc
}

func withProperties(section *cibxml.Element, properties []Property) *cibxml.Element {
	if section == nil {
		section = cibxml.New("crm_config")
	}
	for _, p := range properties {
		if have := cib.Option(section, p.Name); have != p.Value && !(p.Default && have != "") {
			section = withProperty(section, p.Name, p.Value)
		}
	}
	return section
}

// withProperty sets a property, in the property set that has precedence over the others.
func withProperty(section *cibxml.Element, name, value string) *cibxml.Element {
	const id = cib.BootstrapOptions
	old := section.Find(cib.OptionSet, id)
	set := old
	if set == nil {
		set = cibxml.New(cib.OptionSet, "id", id)
	}
	for nv := range set.Tags("nvpair") {
		if nv.Get("name") == name {
			return section.WithChild(old, set.WithChild(nv, nv.WithAttr("value", value)))
		}
	}
	nv := cibxml.New("nvpair", "id", id+"-"+name, "name", name, "value", value)
	return section.WithChild(old, set.WithChild(nil, nv))
}
