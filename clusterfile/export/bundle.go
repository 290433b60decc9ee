package export

import (
	"slices"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile/build"
	"github.com/holdfast-ha/holdfast/clusterfile/option"
)

// writeBundle writes a [[bundle]], and the [[resource]] in it.
func (x *exporter) writeBundle(t *table, e *cibxml.Element) {
	container, network, inner := option.BundleContainer(e), e.Child("network"), e.Child("primitive")
	if container == nil || !slices.Contains(option.ContainerRuntimes, container.Name) ||
		len(option.CheckBundle(e)) > 0 || inner != nil && !option.IsReachable(e) {
		x.ok = false
		return
	}
	x.only(e, "id", "description")
	x.children(e, container.Name, "network", "storage", "primitive", "meta_attributes")
	t.header("[[bundle]]")
	t.text("id", e.ID())
	t.optional("description", e, "description")
	t.text("runtime", container.Name)
	for _, p := range append(x.readAttrs(container, option.Container), x.readAttrs(network, option.BundleNetwork)...) {
		t.line(p.key, p.value)
	}
	x.writeMappings(t, "ports", network, option.PortMap, func(ids *build.IDs, m *cibxml.Element) *cibxml.Element {
		return build.PortMapping(ids, e.ID(), []build.Pair{{Name: "port", Value: m.Get("port")},
			{Name: "range", Value: m.Get("range")}})
	})
	x.writeMappings(t, "storage", e.Child("storage"), option.StorageMap,
		func(ids *build.IDs, _ *cibxml.Element) *cibxml.Element { return build.StorageMapping(ids, e.ID(), nil) })
	t.table("meta", optionPairs(x.set(e, "meta_attributes", nil), option.Clone))
	if inner != nil {
		x.primitive(t, inner, parent{"bundle", e.ID()}, nil)
	}
}

// readAttrs returns the attributes of an element in the order of a table, which must accept all of them.
func (x *exporter) readAttrs(e *cibxml.Element, known option.Table) (pairs []pair) {
	if e == nil {
		return nil
	}
	x.only(e, known.Names()...)
	for _, o := range known {
		if text, ok := e.Lookup(o.Name); ok {
			x.ok = x.ok && text != "" && o.Check(text) == nil
			pairs = append(pairs, pair{o.Name, Value(text)})
		}
	}
	return pairs
}

// writeMappings writes the mappings in a section. It leaves out each id that remake would give the mapping anyway.
func (x *exporter) writeMappings(t *table, key string, section *cibxml.Element, known option.Table,
	remake func(*build.IDs, *cibxml.Element) *cibxml.Element) {
	var lines []string
	earlier := cibxml.New(key)
	for m := range section.Tags() {
		pairs := x.readAttrs(m, known)
		if sameID(remake(build.NewIDs(earlier), m), m) {
			pairs = slices.DeleteFunc(pairs, func(p pair) bool { return p.key == "id" })
		} else if len(pairs) > 0 && pairs[0].key == "id" {
			pairs[0].value = Quote(m.ID())
		}
		lines = append(lines, inline(pairs))
		earlier.Append(m)
	}
	if len(lines) > 0 {
		t.tables(key, lines)
	}
}
