package effective

import (
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/sched/pairs"
	"github.com/holdfast-ha/holdfast/sched/rule"
	"github.com/holdfast-ha/holdfast/sched/scalar"
)

// AddMeta adds the meta attributes of a resource to a table; the first value of a name counts. lineage has the
// resource and then its ancestors, with templates expanded. inherited are the meta attributes of its parent.
func AddMeta(w *rule.World, table pairs.Table, lineage []*cibxml.Element, defaults *cibxml.Element,
	inherited pairs.Table) pairs.Table {
	for _, a := range lineage[0].Attrs {
		if !strings.EqualFold(a.Value, "#default") {
			table.Add(a.Name, a.Value)
		}
	}
	agent := ReadAgent(lineage[0])
	table = addSets(&rule.Context{World: w, Agent: &agent}, table, "meta_attributes", lineage, defaults)
	table.AddAll(inherited)
	return table
}

// ReadParams returns the parameters of a resource on a node. lineage is as for AddMeta.
func ReadParams(w *rule.World, lineage []*cibxml.Element, defaults *cibxml.Element, n Node) pairs.Table {
	ctx := &rule.Context{World: w, Node: pairs.Table(n), HasNode: n != nil}
	return addSets(ctx, nil, "instance_attributes", lineage, defaults)
}

func addSets(ctx *rule.Context, table pairs.Table, tag string, lineage []*cibxml.Element,
	defaults *cibxml.Element) pairs.Table {
	for _, e := range lineage {
		table = ctx.Blocks(table, e, tag, "", rule.Keep)
	}
	return ctx.Blocks(table, defaults, tag, "", rule.Keep)
}

// ReadAgent returns the agent of a primitive whose template is expanded.
func ReadAgent(e *cibxml.Element) rule.Agent {
	return rule.Agent{Class: e.Get("class"), Provider: e.Get("provider"), Type: e.Get("type")}
}

// Resource is a configured primitive, group, clone or bundle. Callers must not change it.
type Resource struct {
	ID     string
	Agent  rule.Agent
	Parent *Resource
	// Primitives are those inside of the resource. A primitive has itself.
	Primitives []*Resource

	config *Config
	xml    *cibxml.Element // with its template expanded
}

type resourceIndex struct {
	byID             map[string]*Resource
	tops, primitives []*Resource
}

var resourceTags = []string{"primitive", "group", "clone", "master", "bundle"}

func (c *Config) indexResources() *resourceIndex {
	index := &resourceIndex{byID: map[string]*Resource{}}
	section := c.Section("resources")
	var add func(e *cibxml.Element, parent *Resource) *Resource
	add = func(e *cibxml.Element, parent *Resource) *Resource {
		if full, ok := ExpandTemplate(nil, section, e); ok { // otherwise it has no agent; the scheduler reports that
			e = full
		}
		r := &Resource{ID: e.ID(), Agent: ReadAgent(e), Parent: parent, config: c, xml: e}
		index.byID[r.ID] = r
		first := len(index.primitives)
		if e.IsTag("primitive") {
			index.primitives = append(index.primitives, r)
		}
		for child := range e.Tags(resourceTags...) {
			add(child, r)
		}
		r.Primitives = slices.Clip(index.primitives[first:])
		return r
	}
	for e := range section.Tags(resourceTags...) {
		index.tops = append(index.tops, add(e, nil))
	}
	return index
}

// Resource returns the resource with that id, nil if there is none.
func (c *Config) Resource(id string) *Resource { return c.resources().byID[id] }

// Resources returns the top-level resources in document order.
func (c *Config) Resources() []*Resource { return c.resources().tops }

// Primitives returns all primitives in document order.
func (c *Config) Primitives() []*Resource { return c.resources().primitives }

// FenceDevices returns the primitives that are fence devices, including disabled ones.
func (c *Config) FenceDevices() []*Resource {
	return slices.DeleteFunc(slices.Clone(c.Primitives()), func(r *Resource) bool { return !r.IsFenceDevice() })
}

// Top returns the top-level resource that r belongs to.
func (r *Resource) Top() *Resource {
	for r.Parent != nil {
		r = r.Parent
	}
	return r
}

// IsFenceDevice reports whether r is a fence device. r may be nil.
func (r *Resource) IsFenceDevice() bool {
	return r != nil && strings.EqualFold(r.Agent.Class, "stonith")
}

// IsBundle reports whether r is a bundle.
func (r *Resource) IsBundle() bool { return r.xml.IsTag("bundle") }

// IsClone reports whether r is a clone, promotable or not. r may be nil, also in the next two.
func (r *Resource) IsClone() bool { return r != nil && (r.xml.IsTag("clone") || r.xml.IsTag("master")) }

// IsPromotable reports whether r is a promotable clone.
func (r *Resource) IsPromotable() bool {
	return r.IsClone() && (r.xml.IsTag("master") || scalar.IsTrue(r.Meta().Get("promotable")))
}

// IsGloballyUnique reports whether r is a clone whose instances differ. Only OCF agents and fence agents can tell
// their instances apart.
func (r *Resource) IsGloballyUnique() bool {
	isAnonymous := func(p *Resource) bool { return !strings.EqualFold(p.Agent.Class, "ocf") && !p.IsFenceDevice() }
	if !r.IsClone() || slices.ContainsFunc(r.Primitives, isAnonymous) {
		return false
	}
	meta := r.Meta()
	if text, ok := meta.Lookup("globally-unique"); ok {
		return scalar.IsTrue(text)
	}
	return cib.UniqueByDefault(cibxml.New("cib", "validate-with", r.config.schema), meta.Get("clone-node-max"))
}

// IsDisabled reports whether the target role is Stopped.
func (r *Resource) IsDisabled() bool {
	return strings.EqualFold(r.Meta().Get("target-role"), "Stopped")
}

// FailureTimeout returns after how long failures expire, 0 for never.
func (r *Resource) FailureTimeout() time.Duration {
	return parseInterval(r.Meta().Get("failure-timeout"))
}

// Meta returns the meta attributes.
func (r *Resource) Meta() pairs.Table {
	var inherited pairs.Table
	if r.Parent != nil {
		inherited = r.Parent.Meta()
	}
	return AddMeta(r.config.world(), nil, r.listLineage(), r.config.Section("rsc_defaults"), inherited)
}

// OwnMeta returns the meta attributes of the resource and its template, for those that are not inherited.
func (r *Resource) OwnMeta() pairs.Table { return r.config.Attributes(r.xml, "meta_attributes") }

// Params returns the parameters on a node.
func (r *Resource) Params(n Node) pairs.Table {
	return ReadParams(r.config.world(), r.listLineage(), r.config.Section("rsc_defaults"), n)
}

// Param returns a parameter as it is on DefaultNode, "" if it is not set.
func (r *Resource) Param(name string) string { return r.Params(r.config.DefaultNode()).Get(name) }

func (r *Resource) listLineage() (lineage []*cibxml.Element) {
	for ; r != nil; r = r.Parent {
		lineage = append(lineage, r.xml)
	}
	return lineage
}
