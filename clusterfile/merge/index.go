package merge

import (
	"strings"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
)

// childIndex finds the children of an element by name and id in constant time.
type childIndex struct {
	parent *cibxml.Element
	byKey  map[childKey]*cibxml.Element // nil for a few children, where a scan is faster
}

type childKey struct{ name, id string }

// indexChildren indexes the children of parent, which may be nil.
func indexChildren(parent *cibxml.Element) childIndex {
	x := childIndex{parent: parent}
	if parent == nil || len(parent.Children) <= 16 {
		return x
	}
	x.byKey = make(map[childKey]*cibxml.Element, len(parent.Children))
	for c := range parent.Tags() {
		if key := (childKey{c.Name, c.ID()}); x.byKey[key] == nil {
			x.byKey[key] = c
		}
	}
	return x
}

// find returns the first child with the name and id of e, or nil.
func (x childIndex) find(e *cibxml.Element) *cibxml.Element {
	if x.byKey == nil {
		return x.parent.Find(e.Name, e.ID())
	}
	return x.byKey[childKey{e.Name, e.ID()}]
}

// counterpart is find, except that a node is also found by its name.
func (x childIndex) counterpart(e *cibxml.Element) *cibxml.Element {
	if found := x.find(e); found != nil || e.Name != "node" {
		return found
	}
	for n := range x.parent.Tags("node") {
		if strings.EqualFold(n.Get("uname"), e.Get("uname")) {
			return n
		}
	}
	return nil
}

// collectIDs returns the ids of an element and of its descendants.
func collectIDs(root *cibxml.Element) map[string]bool {
	ids := map[string]bool{}
	root.Walk(func(e *cibxml.Element) bool {
		ids[e.ID()] = true
		return true
	})
	return ids
}
