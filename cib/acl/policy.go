package acl

import (
	"slices"

	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
)

// Policy is what the access control lists say of the CIB as a whole. It answers for requests that no permission can
// name, such as those for a join token or a fence, also in daemons that have no CIB.
type Policy struct {
	// Enabled is the cluster option enable-acl. Without it everybody may do everything.
	Enabled bool     `json:"enabled"`
	Holders []Holder `json:"holders,omitempty"`
}

// Holder is a user or group with permissions.
type Holder struct {
	Name  string `json:"name"`
	Group bool   `json:"group,omitempty"`
	// Reads, Writes and Barred tell that a permission to read or write, or a denial, names the element <cib> itself; Denies
	// that some part is denied.
	Reads  bool `json:"reads,omitempty"`
	Writes bool `json:"writes,omitempty"`
	Barred bool `json:"barred,omitempty"`
	Denies bool `json:"denies,omitempty"`
	// Hidden are the fence devices among what is denied: fenced tells of them, and has no CIB.
	Hidden []string `json:"hidden,omitempty"`
}

// PolicyOf reads the policy of a CIB.
func PolicyOf(doc *cibxml.Element) Policy {
	p := Policy{Enabled: Enabled(doc)}
	if !p.Enabled {
		return p
	}
	acls := cib.Section(doc, "acls")
	for entry := range acls.Tags(entries...) {
		a := &Access{}
		a.collect(acls, entry)
		all := a.mark(doc)
		set := all[doc]
		p.Holders = append(p.Holders, Holder{
			Name: nameOf(entry), Group: entry.Name == "acl_group",
			Reads: set&(1<<Readable|1<<Writable) != 0, Writes: set&(1<<Writable) != 0, Barred: set&(1<<Denied) != 0,
			Denies: slices.ContainsFunc(a.permissions, func(p permission) bool { return p.kind == Denied }),
			Hidden: all.hidden(cib.Section(doc, "resources"), doc, false),
		})
	}
	return p
}

// hidden are the fence devices in an element that are denied. denied is what holds for its parent.
func (m marks) hidden(resources, e *cibxml.Element, denied bool) (ids []string) {
	if set := m[e]; set != 0 {
		denied = set&(1<<Denied) != 0
	}
	if denied && e.IsTag("primitive") && findAgent(resources, e).Get("class") == "stonith" {
		return []string{e.ID()}
	}
	for k := range e.Tags() {
		ids = append(ids, m.hidden(resources, k, denied)...)
	}
	return ids
}

// Hides reports whether a fence device is denied to a user.
func (p Policy) Hides(user string, groups []string, device string) bool {
	return slices.Contains(p.sum(user, groups).Hidden, device)
}

// Reads reports whether a user may read the CIB, whatever parts of it are denied to him.
func (p Policy) Reads(user string, groups []string) bool {
	h := p.sum(user, groups)
	return h.Reads && !h.Barred
}

// Writes reports whether a user may write the whole CIB: nothing of it is denied to him.
func (p Policy) Writes(user string, groups []string) bool {
	h := p.sum(user, groups)
	return h.Writes && !h.Denies
}

// sum is what a user has through all of his entries.
func (p Policy) sum(user string, groups []string) Holder {
	if Exempt(user) || !p.Enabled {
		return Holder{Reads: true, Writes: true}
	}
	var all Holder
	for _, h := range p.Holders {
		if h.Group && slices.Contains(groups, h.Name) || !h.Group && h.Name == user {
			all.Reads, all.Writes = all.Reads || h.Reads, all.Writes || h.Writes
			all.Barred, all.Denies = all.Barred || h.Barred, all.Denies || h.Denies
			all.Hidden = append(all.Hidden, h.Hidden...)
		}
	}
	return all
}

// findAgent returns the element that names the agent of a primitive.
func findAgent(resources, primitive *cibxml.Element) *cibxml.Element {
	if id := primitive.Get("template"); id != "" {
		return resources.Find("template", id)
	}
	return primitive
}
