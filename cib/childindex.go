package cib

import (
	"slices"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
)

// A list of at least minIndexed children gets an index once it has been searched scansPerIndex times, which is about
// what building the index costs.
const minIndexed, scansPerIndex = 64, 4

// childIndex finds children by id, so that a patch with many changes in one long list is not quadratic.
type childIndex struct {
	scans int
	byID  map[string]*cibxml.Element // nil for an id that several children have
}

// findIndexed returns the only child with an id. nil means that the children must be searched.
func (d *draft) findIndexed(parent *cibxml.Element, step pathStep) *cibxml.Element {
	if !step.hasID || step.name == "comment" || len(parent.Children) < minIndexed {
		return nil
	}
	if d.indexes == nil {
		d.indexes = map[*cibxml.Element]*childIndex{}
	}
	index := d.indexes[parent]
	if index == nil {
		index = &childIndex{}
		d.indexes[parent] = index
	}
	if index.scans++; index.scans <= scansPerIndex {
		return nil
	}
	if index.byID == nil {
		index.byID = make(map[string]*cibxml.Element, len(parent.Children))
		for _, c := range parent.Children {
			if _, twice := index.byID[c.ID()]; twice {
				index.byID[c.ID()] = nil
			} else {
				index.byID[c.ID()] = c
			}
		}
	}
	child := d.current(index.byID[step.id])
	if child == nil || step.id == "" || !child.IsTag(step.name) || !slices.Contains(parent.Children, child) {
		return nil
	}
	return child
}
