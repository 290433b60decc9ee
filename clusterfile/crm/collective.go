package crm

import (
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile"
	"github.com/holdfast-ha/holdfast/clusterfile/build"
	"github.com/holdfast-ha/holdfast/clusterfile/option"
)

// group is a group with the members that have been read so far.
type group struct {
	id, description string
	section         *clusterfile.Section // nil when the file has only the key group of its members
	meta            []build.Pair
	clone           string
	cloneMeta       []build.Pair
	members         []*cibxml.Element
	// place marks the position in the list of resources until the group is complete.
	place *cibxml.Element
}

// readGroups reads the [[group]] sections. They contain the settings of a group except its members.
func (r *reader) readGroups() {
	for _, s := range r.root.Tables("group") {
		g := &group{id: s.Str("id", ""), section: s, description: s.Str("description", "")}
		r.identify(s, g.id, kindResource)
		g.meta = r.options(s, "meta", option.Resource)
		g.cloneMeta, g.clone = r.clone(s, g.id)
		s.Done()
		r.addGroup(g)
	}
}

func (r *reader) addGroup(g *group) {
	if r.groupByID == nil {
		r.groupByID = map[string]*group{}
	}
	r.groups, r.groupByID[g.id] = append(r.groups, g), g
}

// join adds a resource to its group. The first member creates the group, and gets the group's element, which finishGroup fills.
// For the others the result is nil.
func (r *reader) join(s *clusterfile.Section, id string, e *cibxml.Element) *cibxml.Element {
	g := r.groupByID[id]
	if g == nil {
		r.define(id, kindResource, s, "group")
		g = &group{id: id}
		r.addGroup(g)
	}
	if g.clone != "" {
		o := r.objects[e.ID()]
		o.clone = g.clone
		r.objects[e.ID()] = o
	}
	g.members = append(g.members, e)
	if g.place != nil {
		return nil
	}
	g.place = cibxml.New("group")
	return g.place
}

// finishGroup puts the complete group in its place.
func (r *reader) finishGroup(g *group) {
	if g.place == nil {
		g.section.Problem("id", "group %q has no members; write group = %q in the resources that belong to it", g.id, g.id)
		return
	}
	e := build.Group(g.id, g.description, g.meta, g.members...)
	if g.clone != "" {
		e = build.Clone(g.clone, g.cloneMeta, e)
	}
	*g.place = *e
}

// clone reads the key clone. Its value is true, or a table with the clone's meta attributes and, if wanted, its id. The
// result is "" when there is no clone.
func (r *reader) clone(s *clusterfile.Section, of string) (meta []build.Pair, id string) {
	switch s.Raw("clone").(type) {
	case nil:
		return nil, ""
	case map[string]any:
		sub := s.Table("clone")
		meta = r.optionsIn(sub, option.Clone, "id")
		id = sub.Str("id", of+"-clone")
		r.define(id, kindResource, sub, "id")
	default:
		if !s.Bool("clone", false) {
			return nil, ""
		}
		id = of + "-clone"
		r.define(id, kindResource, s, "clone")
	}
	if o, ok := r.objects[of]; ok {
		o.clone = id
		r.objects[of] = o
	}
	return meta, id
}
