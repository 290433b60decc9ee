package merge

import (
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
)

// sortAttrs sorts the attributes of an element and of all below it, in place.
func sortAttrs(e *cibxml.Element) {
	e.Walk(func(x *cibxml.Element) bool {
		slices.SortFunc(x.Attrs, func(a, b cibxml.Attr) int { return strings.Compare(a.Name, b.Name) })
		return true
	})
}

func contains(list []string, s string) bool { return slices.Contains(list, s) }

// arranged puts the children of an element in the order of the live one. Only in groups and sets does the order of the
// members have a meaning; they keep the order that they have in children.
func arranged(live *cibxml.Element, children []*cibxml.Element) []*cibxml.Element {
	placed := make([]bool, len(children))
	var out []*cibxml.Element
	first := 0 // all children before it are placed
	take := func(fits func(c *cibxml.Element) bool) {
		for first < len(children) && placed[first] {
			first++
		}
		for i := first; i < len(children); i++ {
			if c := children[i]; !placed[i] && fits(c) {
				placed[i] = true
				out = append(out, c)
				return
			}
		}
	}
	for l := range live.Tags() {
		if member(l) {
			take(member)
			continue
		}
		take(func(c *cibxml.Element) bool { return c.Name == l.Name && c.ID() == l.ID() })
	}
	for i, c := range children {
		if !placed[i] {
			out = append(out, c)
		}
	}
	return out
}

// member reports whether the position of an element among its siblings has a meaning.
func member(e *cibxml.Element) bool {
	switch e.Name {
	case "primitive", "group", "resource_set", "rule", "recipient", "obj_ref", "acl_permission":
		return true
	}
	return false
}
