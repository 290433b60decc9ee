package crm

import (
	"maps"
	"slices"
	"strconv"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile"
	"github.com/holdfast-ha/holdfast/clusterfile/build"
	"github.com/holdfast-ha/holdfast/clusterfile/option"
	"github.com/holdfast-ha/holdfast/clusterfile/outline"
	"github.com/holdfast-ha/holdfast/internal/effective"
)

// Kinds of objects to which other sections can refer.
const (
	kindResource = "resource"
	kindDevice   = "fence device"
	kindNode     = "node"
	kindTag      = "tag"
	kindRole     = "ACL role"
	kindOther    = "object"
)

// object is something that has an id.
type object struct {
	kind    string
	section *clusterfile.Section
	key     string // key of the section, from which the line is found
	// clone is the clone or bundle that contains a resource: constraints must name that.
	clone string
}

// define records an object. It reports an id that is used twice or that is not valid.
func (r *reader) define(id, kind string, s *clusterfile.Section, key string) {
	if !build.ValidID(id) {
		s.Problem(key, "invalid id %q: it must begin with a letter or _ and contain only letters, digits, dots, "+
			"dashes and underscores", id)
		return
	}
	if first, ok := r.objects[id]; ok {
		s.Problem(key, "%q is already the id of the %s in line %d", id, first.kind, first.section.Line(first.key))
		return
	}
	r.objects[id] = object{kind: kind, section: s, key: key}
	r.ids.New(id)
}

// reference is a place in the file that names an object.
type reference struct {
	section *clusterfile.Section
	key, id string
	kinds   []string
}

// refer records a reference. Whether the object exists is checked after everything has been read.
func (r *reader) refer(s *clusterfile.Section, key, id string, kinds ...string) {
	if id != "" {
		r.refs = append(r.refs, reference{s, key, id, kinds})
	}
}

// resolve reports references to objects that do not exist.
func (r *reader) resolve(conf *cibxml.Element) {
	r.knowXML(conf)
	nodes := RemoteNodes(conf)
	for _, n := range r.file.Nodes {
		nodes = append(nodes, n.Name)
	}
	for _, ref := range r.refs {
		if ref.kinds[0] == kindNode {
			r.resolveNode(ref, nodes)
			continue
		}
		o, ok := r.objects[ref.id]
		switch {
		case !ok || !slices.Contains(ref.kinds, o.kind):
			r.dangling(ref)
		case o.clone != "" && ref.kinds[0] == kindResource && !slices.Contains(ref.kinds, kindOther):
			around := "clone"
			if r.bundles[o.clone] != nil {
				around = "bundle"
			}
			ref.section.Problem(ref.key, "%q is inside a %s; refer to the %[2]s: %q", ref.id, around, o.clone)
		}
	}
}

func (r *reader) dangling(ref reference) {
	var names []string
	for id, o := range r.objects {
		if slices.Contains(ref.kinds, o.kind) {
			names = append(names, id)
		}
	}
	slices.Sort(names)
	if near := option.Nearest(ref.id, names); near != "" {
		ref.section.Problem(ref.key, "there is no %s %q; did you mean %q?", ref.kinds[0], ref.id, near)
		return
	}
	ref.section.Problem(ref.key, "there is no %s %q", ref.kinds[0], ref.id)
}

// resolveNode checks that a node is in the file, or that a resource creates it.
func (r *reader) resolveNode(ref reference, names []string) {
	if slices.Contains(names, ref.id) {
		return
	}
	if near := option.Nearest(ref.id, names); near != "" {
		ref.section.Problem(ref.key, "there is no node %q; did you mean %q?", ref.id, near)
		return
	}
	ref.section.Problem(ref.key, "there is no node %q", ref.id)
}

// RemoteNodes lists the nodes that are reached through resources. These are connections of type remote, guests (named by
// the meta attribute remote-node), and the replicas of bundles.
func RemoteNodes(conf *cibxml.Element) []string {
	found := map[string]bool{}
	conf.Child("resources").Walk(func(e *cibxml.Element) bool {
		switch {
		case e.IsTag("primitive") && e.Get("type") == "remote" && e.Get("class") == "ocf":
			found[e.ID()] = true
		case e.IsTag("nvpair") && e.Get("name") == "remote-node":
			found[e.Get("value")] = true
		case e.IsTag("bundle"):
			for n := range outline.CountReplicas(e) {
				found[e.ID()+"-"+strconv.Itoa(n)] = true
			}
		}
		return true
	})
	return slices.Sorted(maps.Keys(found))
}

// knowXML records the objects in [[xml]] sections.
func (r *reader) knowXML(conf *cibxml.Element) {
	kinds := map[string]string{"primitive": kindResource, "group": kindResource, "clone": kindResource,
		"master": kindResource, "bundle": kindResource, "template": kindResource, "tag": kindTag, "acl_role": kindRole}
	config := effective.NewUndated(conf)
	for _, s := range []string{"resources", "tags", "acls"} {
		conf.Child(s).Walk(func(e *cibxml.Element) bool {
			kind := kinds[e.Name]
			if e.IsTag("primitive") && config.Resource(e.ID()).IsFenceDevice() {
				kind = kindDevice
			}
			if _, known := r.objects[e.ID()]; kind != "" && !known {
				r.objects[e.ID()] = object{kind: kind, section: r.root, key: "xml"}
			}
			return true
		})
	}
	for e := range conf.Child("constraints").Tags() { // tags can name them
		if _, known := r.objects[e.ID()]; !known {
			r.objects[e.ID()] = object{kind: kindOther, section: r.root, key: "constraint"}
		}
	}
}
