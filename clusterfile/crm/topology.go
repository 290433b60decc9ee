package crm

import (
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile"
	"github.com/holdfast-ha/holdfast/clusterfile/build"
	"github.com/holdfast-ha/holdfast/clusterfile/option"
)

// topology reads [[fencing_level]].
func (r *reader) topology() *cibxml.Element {
	list := cibxml.New("fencing-topology")
	type key struct {
		target string
		index  int
	}
	seen := map[key]int{}
	for _, s := range r.root.Tables("fencing_level") {
		l := build.FencingLevel{ID: r.constraintID(s), Index: s.Int("level", 1, 1, 9), Target: s.Str("target", ""), Pattern: s.Str("pattern", ""),
			Attribute: s.Str("attribute", ""), Value: s.Str("value", ""), Devices: s.Strings("devices")}
		one(s, "target", "pattern", "attribute")
		if s.Has("attribute") != s.Has("value") {
			s.Problem("value", "attribute and value must be set together")
		}
		if len(l.Devices) == 0 {
			s.Problem("devices", "is missing; a level needs at least one fence device")
		}
		for _, d := range l.Devices {
			r.refer(s, "devices", d, kindDevice)
		}
		r.refer(s, "target", l.Target, kindNode)
		k := key{l.Target + "\x00" + l.Pattern + "\x00" + l.Attribute + "\x00" + l.Value, l.Index}
		if line, dup := seen[k]; dup {
			s.Problem("level", "level %d for the same nodes is already defined in line %d", l.Index, line)
		}
		seen[k] = s.Line("")
		s.Done()
		list.Append(l.Element(r.ids))
	}
	return list
}

// tags reads [[tag]].
func (r *reader) tags() *cibxml.Element {
	list := cibxml.New("tags")
	for _, s := range r.root.Tables("tag") {
		id := s.Str("id", "")
		r.identify(s, id, kindTag)
		ids := s.Strings("references")
		if len(ids) == 0 {
			s.Problem("references", "is missing; a tag names at least one resource")
		}
		for _, ref := range ids {
			r.refer(s, "references", ref, kindResource, kindDevice, kindTag, kindOther)
		}
		s.Done()
		list.Append(build.Tag(id, ids))
	}
	return list
}

// selections are the filters that an alert can have.
var selections = []string{"nodes", "fencing", "resources", "attributes"}

// alerts reads [[alert]].
func (r *reader) alerts() *cibxml.Element {
	list := cibxml.New("alerts")
	for _, s := range r.root.Tables("alert") {
		a := build.Alert{ID: s.Str("id", ""), Path: s.Str("path", "")}
		r.identify(s, a.ID, kindOther)
		if !s.Has("path") {
			s.Problem("path", "is missing; it is the program that is run for each event")
		}
		e := r.describeAlert(s, a).Element()
		r.selection(s, e)
		for _, to := range s.Tables("recipients") {
			e.Append(r.recipient(to, a.ID))
		}
		s.Done()
		list.Append(e)
	}
	return list
}

// describeAlert reads the keys that alerts and recipients have in common.
func (r *reader) describeAlert(s *clusterfile.Section, a build.Alert) build.Alert {
	a.Description, a.Meta, a.Params = s.Str("description", ""), r.options(s, "meta", option.Alert), r.free(s, "params")
	return a
}

func (r *reader) selection(s *clusterfile.Section, e *cibxml.Element) {
	kinds, attrs := s.Strings("select"), s.Strings("select_attributes")
	if len(kinds) == 0 && len(attrs) == 0 {
		return
	}
	sel := cibxml.New("select")
	for _, k := range selections {
		if k == "attributes" && (len(attrs) > 0 || has(kinds, k)) {
			list := cibxml.New("select_attributes")
			for _, name := range attrs {
				list.Append(cibxml.New("attribute", "id", e.ID()+"-"+build.SafeID(name), "name", name))
			}
			sel.Append(list)
		} else if has(kinds, k) {
			sel.Append(cibxml.New("select_" + k))
		}
	}
	for _, k := range kinds {
		if !has(selections, k) {
			s.Problem("select", "contains %q, must contain only %q", k, selections)
		}
	}
	e.Append(sel)
}

func (r *reader) recipient(s *clusterfile.Section, alert string) *cibxml.Element {
	if !s.Has("value") {
		s.Problem("value", "is missing; it is the recipient that is passed to the alert agent")
	}
	e := r.describeAlert(s, build.Alert{ID: s.Str("id", ""), Value: s.Str("value", "")}).Recipient(r.ids, alert)
	s.Done()
	return e
}

// acls reads [[acl.role]], [[acl.user]] and [[acl.group]].
func (r *reader) acls() *cibxml.Element {
	list := cibxml.New("acls")
	if !r.root.Has("acl") {
		return list
	}
	s := r.root.Table("acl")
	for _, role := range s.Tables("role") {
		list.Append(r.aclRole(role))
	}
	list.Append(r.aclSubjects(s, "user", "acl_target")...)
	list.Append(r.aclSubjects(s, "group", "acl_group")...)
	s.Done()
	return list
}

func (r *reader) aclRole(s *clusterfile.Section) *cibxml.Element {
	id := s.Str("id", "")
	r.identify(s, id, kindRole)
	e := build.Role(id, s.Str("description", ""))
	for _, p := range s.Tables("permissions") {
		kind := p.Word("kind", "", "read", "write", "deny")
		if !p.Has("kind") {
			p.Problem("kind", "is missing; use read, write or deny")
		}
		var attrs []build.Pair
		for _, key := range build.PermissionAttrs {
			attrs = append(attrs, build.Pair{Name: key, Value: p.Str(key, "")})
		}
		one(p, "xpath", "reference", "object-type")
		if p.Has("attribute") && !p.Has("object-type") {
			p.Problem("attribute", "requires object-type")
		}
		p.Done()
		e.Append(build.Permission(r.ids, id, kind, attrs))
	}
	s.Done()
	return e
}

func (r *reader) aclSubjects(s *clusterfile.Section, key, tag string) []*cibxml.Element {
	var list []*cibxml.Element
	for _, sub := range s.Tables(key) {
		id := sub.Str("id", "")
		if id == "" {
			sub.Problem("id", "is missing; it is the name of the %s", key)
		}
		roles := sub.Strings("roles")
		for _, role := range roles {
			r.refer(sub, "roles", role, kindRole)
		}
		sub.Done()
		list = append(list, build.Subject(tag, id, roles))
	}
	return list
}

// xmlSections are the sections to which [[xml]] may add elements.
var xmlSections = []string{"crm_config", "nodes", "resources", "constraints", "rsc_defaults", "op_defaults", "tags", "acls", "fencing-topology", "alerts"}

// xml adds the elements of [[xml]] sections. They are for everything that the cluster file has no other notation for.
func (r *reader) xml(conf *cibxml.Element) {
	for _, s := range r.root.Tables("xml") {
		name := s.Str("section", "")
		text := s.Str("text", "")
		if !has(xmlSections, name) {
			s.Problem("section", "is %q, must be one of %q", name, xmlSections)
			continue
		}
		e, err := cibxml.Parse(text)
		s.Done()
		if err != nil {
			s.Problem("text", "%v", err)
			continue
		}
		r.claimIDs(s, "text", e)
		section := cib.Section(cibxml.New("cib").Append(conf), name)
		if section == nil {
			section = cibxml.New(name)
			conf.Append(section)
		}
		section.Append(r.from(s, e))
	}
}

// claimIDs reserves the ids of an element that is written in XML.
func (r *reader) claimIDs(s *clusterfile.Section, key string, e *cibxml.Element) {
	e.Walk(func(x *cibxml.Element) bool {
		if x.ID() != "" && build.Identified(x) && r.ids.Used(x.ID()) {
			s.Problem(key, "the id %q of <%s> is already in use", x.ID(), x.Name)
		}
		return true
	})
	r.ids.Add(e)
}

func has(list []string, s string) bool {
	for _, x := range list {
		if x == s {
			return true
		}
	}
	return false
}
