package planner

import (
	"slices"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/sched"
	"github.com/holdfast-ha/holdfast/sched/handover"
)

// withheld has a note for each resource that must not start yet.
func withheld(r *sched.Result) (notes []api.Note) {
	for _, w := range handover.Held(r) {
		notes = append(notes, api.Note{Subject: w.ID, Stage: "order", Why: w.Why()})
	}
	return notes
}

// disabled returns a document in which the subjects of these notes are disabled.
func disabled(doc *cibxml.Element, notes []api.Note) *cibxml.Element {
	var ids []string
	for _, n := range notes {
		ids = append(ids, n.Subject)
	}
	return overridden(doc, ids, "target-role", "Stopped")
}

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
