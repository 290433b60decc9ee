package rule

import (
	"sync"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
)

// Library finds the elements of a document to which id-ref attributes refer. It is built when it is first needed.
type Library struct {
	index func() map[key]*cibxml.Element
}

type key struct{ name, id string }

// NewLibrary makes the library of a document.
func NewLibrary(root *cibxml.Element) *Library {
	return &Library{index: sync.OnceValue(func() map[key]*cibxml.Element { return indexElements(root) })}
}

func indexElements(root *cibxml.Element) map[key]*cibxml.Element {
	index := map[key]*cibxml.Element{}
	root.Walk(func(e *cibxml.Element) bool {
		if v, ok := e.Lookup("id"); ok && e.Kind == cibxml.Tag {
			k := key{e.Name, v}
			if _, twice := index[k]; twice {
				index[k] = nil
			} else {
				index[k] = e
			}
		}
		return true
	})
	return index
}

// Find returns the only element with that name and id. It returns nil when there is none or more than one.
func (l *Library) Find(name, id string) *cibxml.Element {
	if l == nil || l.index == nil {
		return nil
	}
	return l.index()[key{name, id}]
}

// Resolve returns the element for which e stands. That is e itself, or the element to which its id-ref refers. It returns
// nil when that does not exist.
func (l *Library) Resolve(e *cibxml.Element) *cibxml.Element {
	ref, ok := e.Lookup("id-ref")
	if !ok {
		return e
	}
	return l.Find(e.Name, ref)
}
