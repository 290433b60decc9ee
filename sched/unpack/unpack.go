// Package unpack reads a CIB into a model of the cluster: its options, nodes and resources. Package history then adds what
// follows from the recorded operations.
package unpack

import (
	"time"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/sched/isotime"
	"github.com/holdfast-ha/holdfast/sched/model"
	"github.com/holdfast-ha/holdfast/sched/report"
	"github.com/holdfast-ha/holdfast/sched/rule"
	"github.com/holdfast-ha/holdfast/sched/scalar"
)

// Input is what a model is made from.
type Input struct {
	Doc *cibxml.Element
	// Now is in seconds since the epoch. Zone is the time zone for date rules.
	Now  int64
	Zone *time.Location
	Log  *report.Log
}

// Builder contains a model that is not finished yet.
type Builder struct {
	m     *model.Model
	st    *model.State
	world *rule.World
	log   *report.Log
	// plan can override allow-migrate.
	plan lrm.PlanInput
	// templates contains, by id, the elements to which a resource's template attribute can refer.
	templates *cibxml.Element
	defaults  *cibxml.Element // rsc_defaults
	internal  map[string]bool // ids of the connections that were made for guest nodes
}

// Model returns the model that is being built.
func (b *Builder) Model() *model.Model { return b.m }

// Configuration reads everything but the status section.
func Configuration(in Input) *Builder {
	zone := in.Zone
	if zone == nil {
		zone = time.UTC
	}
	now := isotime.FromUnix(in.Now, zone)
	world := &rule.World{Now: now, Lib: rule.NewLibrary(in.Doc), Log: in.Log}
	m := &model.Model{
		Doc: in.Doc, Now: now, NowUnix: in.Now, Log: in.Log, World: world, State: &model.State{Log: in.Log},
		FeatureSet: in.Doc.Get("crm_feature_set"), DCUUID: in.Doc.Get("dc-uuid"),
		Quorum:        scalar.IsTrue(in.Doc.Get("have-quorum")),
		NoQuorumPanic: scalar.IntOr(in.Doc.Get("no-quorum-panic"), 0) != 0,
		Templates:     map[string][]string{}, Tags: map[string][]string{}, Tickets: map[string]*model.Ticket{},
	}
	b := &Builder{m: m, st: m.State, world: world, log: in.Log, internal: map[string]bool{}}
	b.plan = lrm.ParsePlanInput(in.Doc.Child("status"))
	resources := Section(in.Doc, "resources")
	m.OpDefaults = Section(in.Doc, "op_defaults")
	b.defaults = Section(in.Doc, "rsc_defaults")
	m.RscDefaults = b.defaults
	b.options(Section(in.Doc, "crm_config"))
	m.Options.Unfencing = wantsUnfencing(resources, b.defaults)
	b.nodes(Section(in.Doc, "nodes"))
	expanded := b.remoteNodes(resources)
	if expanded != resources {
		m.Doc = replaceSection(in.Doc, resources, expanded)
	}
	b.resources(expanded)
	b.tags(Section(in.Doc, "tags"))
	return b
}

// context is used for evaluations that do not concern a node.
func (b *Builder) context() *rule.Context { return &rule.Context{World: b.world} }

// Section finds the only element of that name directly below the document, or below one of its children.
func Section(doc *cibxml.Element, name string) *cibxml.Element {
	var found *cibxml.Element
	count := 0
	for e := range doc.Tags() {
		if e.Name == name {
			found, count = e, count+1
		}
		for f := range e.Tags(name) {
			found, count = f, count+1
		}
	}
	if count != 1 {
		return nil
	}
	return found
}

// replaceSection returns the document with another element in the place of a section.
func replaceSection(doc, old, repl *cibxml.Element) *cibxml.Element {
	for _, e := range doc.Children {
		for _, f := range e.Children {
			if f == old {
				return doc.WithChild(e, e.WithChild(f, repl))
			}
		}
	}
	return doc
}

func (b *Builder) tags(section *cibxml.Element) {
	for t := range section.Tags("tag") {
		id := t.ID()
		if id == "" {
			b.log.ConfigError("Ignoring <tag> without id")
			continue
		}
		for ref := range t.Tags("obj_ref") {
			if ref.ID() == "" {
				b.log.ConfigError("Ignoring <obj_ref> for tag '%s' without id", id)
				continue
			}
			b.m.Tags[id] = addOnce(b.m.Tags[id], ref.ID())
		}
		if _, ok := b.m.Tags[id]; !ok {
			b.m.Tags[id] = nil
		}
	}
}

func addOnce(list []string, s string) []string {
	for _, x := range list {
		if x == s {
			return list
		}
	}
	return append(list, s)
}
