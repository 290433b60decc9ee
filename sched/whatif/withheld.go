package whatif

import (
	"slices"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
)

// overridden returns a document in which these primitives have a meta attribute, whatever is configured.
func overridden(doc *cibxml.Element, ids []string, name, value string) *cibxml.Element {
	var in func(e *cibxml.Element) *cibxml.Element
	in = func(e *cibxml.Element) *cibxml.Element {
		if e.IsTag("primitive") {
			if !slices.Contains(ids, e.ID()) {
				return e
			}
			id := e.ID() + "-withheld-" + name
			return e.WithChild(nil, cibxml.New("meta_attributes", "id", id, "score", "INFINITY").Append(
				cibxml.New("nvpair", "id", id+"-value", "name", name, "value", value)))
		}
		for _, c := range e.Children {
			if next := in(c); next != c {
				e = e.WithChild(c, next)
			}
		}
		return e
	}
	conf := doc.Child("configuration")
	resources := conf.Child("resources")
	return doc.WithChild(conf, conf.WithChild(resources, in(resources)))
}
