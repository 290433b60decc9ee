// Package export converts a configuration to the sections of a cluster file.
package export

import (
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile/crm"
	"github.com/holdfast-ha/holdfast/clusterfile/merge"
	"github.com/holdfast-ha/holdfast/clusterfile/option"
	"github.com/holdfast-ha/holdfast/clusterfile/outline"
)

// Input is what the export needs.
type Input struct {
	Configuration *cibxml.Element
	// Nodes are the names of the cluster file's nodes.
	Nodes []string
	// Temporary also writes the constraints that were made by moving and banning resources. Where the file is applied to the
	// cluster that has them, they stay without that.
	Temporary bool
	// Secret returns the file that contains the value of a parameter, or "" when the value itself is written.
	Secret func(resource, param, value string) (file string)
}

// Sections writes everything except the nodes. Elements for which the cluster file has no notation are written as [[xml]],
// so nothing is lost.
func Sections(in Input) string {
	conf := in.Configuration
	x := &exporter{in: in, nodes: append(crm.RemoteNodes(conf), in.Nodes...), cloned: map[string]bool{}, devices: map[string]bool{}}
	x.remotes = indexRemoteNodes(in)
	conf.Child("resources").Walk(func(e *cibxml.Element) bool {
		x.devices[e.ID()] = x.devices[e.ID()] || e.IsTag("primitive") && e.Get("class") == "stonith"
		if e.IsTag("clone") || e.IsTag("bundle") {
			e.Walk(func(in *cibxml.Element) bool {
				if in.Name == "primitive" || in.Name == "group" {
					x.cloned[in.ID()] = true
				}
				return true
			})
		}
		return true
	})
	x.options("properties", conf.Child("crm_config"), cib.OptionSet, option.Cluster)
	x.options("resource_defaults", conf.Child("rsc_defaults"), "meta_attributes", option.Clone)
	x.options("op_defaults", conf.Child("op_defaults"), "meta_attributes", crm.OpDefaults())
	for e := range conf.Child("resources").Tags() { // in their order, by which the scheduler places them
		if e.IsTag("primitive") && e.Get("class") == "stonith" {
			x.try("resources", e, x.stonith)
		} else {
			x.try("resources", e, x.resource)
		}
	}
	for e := range conf.Child("fencing-topology").Tags() {
		x.try("fencing-topology", e, x.fencingLevel)
	}
	for e := range conf.Child("constraints").Tags() {
		if in.Temporary || !merge.Temporary(e) {
			x.try("constraints", e, x.constraint)
		}
	}
	for e := range conf.Child("tags").Tags() {
		x.try("tags", e, x.tag)
	}
	for e := range conf.Child("alerts").Tags() {
		x.try("alerts", e, x.alert)
	}
	for e := range conf.Child("acls").Tags() {
		x.try("acls", e, x.acl)
	}
	for e := range conf.Child("nodes").Tags("node") {
		if e.Get("type") == "remote" && !slices.Contains(x.entries, e) {
			x.xml("nodes", e)
		}
	}
	return strings.TrimPrefix(x.text.String(), "\n")
}

// exporter collects the text. ok says whether the present object can be written in the notation of the cluster file.
type exporter struct {
	in    Input
	nodes []string
	// cloned are the ids of everything inside clones and bundles. Constraints in the cluster file cannot refer to these.
	cloned  map[string]bool
	devices map[string]bool // the ids of fence devices
	// remotes are the remote and guest nodes by their resources, and entries the node entries written with them.
	remotes map[string]outline.RemoteNode
	entries []*cibxml.Element
	text    strings.Builder
	ok      bool
}

// try writes an object in the notation of the cluster file. If that cannot express everything, it writes the object as XML.
func (x *exporter) try(section string, e *cibxml.Element, write func(*table, *cibxml.Element)) {
	t := &table{x: x}
	if !x.attempt(func() { write(t, e) }) {
		x.xml(section, e)
		return
	}
	x.text.WriteString(t.String())
}

func (x *exporter) xml(section string, e *cibxml.Element) {
	x.text.WriteString("\n[[xml]]\nsection = " + strconv.Quote(section) + "\ntext = " + quoteXML(e) + "\n")
}

// quoteXML writes an element as a multi-line TOML string.
func quoteXML(e *cibxml.Element) string {
	src := strings.TrimRight(e.String(), "\n")
	quote := "'''"
	if strings.Contains(src, quote) || strings.Contains(src, "\x7f") { // XML allows DEL, a literal TOML string does not
		src, quote = strings.NewReplacer(`\`, `\\`, `"""`, `\"\"\"`, "\x7f", `\u007F`).Replace(src), `"""`
	}
	return quote + "\n" + src + "\n" + quote
}

// options writes the set that a section of options stands for. Other sets become XML.
func (x *exporter) options(header string, section *cibxml.Element, tag string, known option.Table) {
	own := ownSet(section, tag)
	var rest []*cibxml.Element
	for set := range section.Tags() {
		x.ok = set == own
		var list []cibxml.Attr
		for _, p := range x.pairs(set) {
			o := known.Find(p.Name)
			switch {
			case o != nil && o.Own || header == "properties" && p.Name == "cluster-name": // the cluster sets it itself
			default:
				list = append(list, p)
			}
		}
		if !x.ok {
			rest = append(rest, set)
			continue
		}
		if len(list) > 0 {
			t := &table{x: x}
			t.header("[" + header + "]")
			for _, p := range optionPairs(list, known) {
				t.line(p.key, p.value)
			}
			x.text.WriteString(t.String())
		}
	}
	for _, set := range rest {
		x.xml(section.Name, set)
	}
}

// ownSet returns the set with the id that a section of the file gets. If there is none, it returns the first set without a
// rule, because the id does not matter then.
func ownSet(section *cibxml.Element, tag string) *cibxml.Element {
	if section == nil {
		return nil
	}
	for _, id := range []string{cib.BootstrapOptions, section.Name + "-meta_attributes"} {
		if set := section.Find(tag, id); set != nil {
			return set
		}
	}
	for set := range section.Tags(tag) {
		if set.Child("rule") == nil {
			return set
		}
	}
	return nil
}

// pairs reads a set that contains only pairs.
func (x *exporter) pairs(set *cibxml.Element) []cibxml.Attr {
	x.only(set, "id")
	var list []cibxml.Attr
	seen := map[string]bool{}
	for c := range set.Tags() {
		if c.Name != "nvpair" || c.Get("name") == "" || seen[c.Get("name")] {
			x.ok = false
			continue
		}
		x.only(c, "id", "name", "value")
		if _, there := c.Lookup("value"); !there {
			x.ok = false
		}
		seen[c.Get("name")] = true
		list = append(list, cibxml.Attr{Name: c.Get("name"), Value: c.Get("value")})
	}
	return list
}

// only records attributes for which there is no notation.
func (x *exporter) only(e *cibxml.Element, names ...string) {
	for _, a := range e.Attrs {
		known := false
		for _, n := range names {
			known = known || a.Name == n
		}
		x.ok = x.ok && known
	}
}

// children records child elements for which there is no notation.
func (x *exporter) children(e *cibxml.Element, names ...string) {
	for c := range e.Tags() {
		known := false
		for _, n := range names {
			known = known || c.Name == n
		}
		x.ok = x.ok && known
	}
}
