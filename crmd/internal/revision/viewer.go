package revision

import (
	"slices"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/acl"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile/outline"
)

// Viewer is a user whom ACLs restrict.
type Viewer struct {
	User   string
	Groups []string
	// Live is the CIB with the ACLs that are in force.
	Live *cibxml.Element
	// File returns the part of a cluster file that the user may read.
	File func(text string) string
}

// Filter returns what the user may read of each state. The present ACLs apply, and also those of the states themselves
// if they knew the user: a deny rule is usually deleted together with the resource that it protects.
func (v Viewer) Filter(states ...State) []State {
	policies := []*acl.Access{acl.For(v.Live, v.User, v.Groups)}
	for _, s := range states {
		if s.Doc == nil || !acl.Enabled(s.Doc) {
			continue
		}
		if then := acl.For(s.Doc, v.User, v.Groups); then.Filter(s.Doc) != nil {
			policies = append(policies, then)
		}
	}
	out := make([]State, len(states))
	for i, s := range states {
		if out[i].File = v.File(s.File); s.Doc == nil {
			continue
		}
		denied := map[*cibxml.Element]bool{}
		for _, p := range policies {
			for e, mode := range p.Modes(s.Doc) {
				denied[e] = denied[e] || mode == acl.Denied
			}
		}
		out[i].Doc = removeDenied(s.Doc, denied)
	}
	return out
}

// removeDenied keeps a denied element only as the path to a readable one, with nothing but its id.
func removeDenied(e *cibxml.Element, denied map[*cibxml.Element]bool) *cibxml.Element {
	var children []*cibxml.Element
	for child := range e.Tags() {
		if kept := removeDenied(child, denied); kept != nil {
			children = append(children, kept)
		}
	}
	switch {
	case !denied[e]:
		return e.WithChildren(children)
	case len(children) == 0:
		return nil
	case e.ID() == "":
		return cibxml.New(e.Name).Append(children...)
	}
	return cibxml.New(e.Name, "id", e.ID()).Append(children...)
}

// Revision returns what the user may know of a revision; ok is false if that is nothing. The command line is withheld
// unless the user may read the whole change.
func (v Viewer) Revision(h Header, before, after State) (r api.Revision, ok bool) {
	secrets := outline.Secrets{Private: h.Private}
	seen := v.Filter(before, after)
	changes := Diff(seen[0], seen[1], secrets)
	r = h.Revision
	same := func(a, b api.ConfigChange) bool { return a.ID == b.ID && slices.Equal(a.Settings, b.Settings) }
	if !slices.EqualFunc(changes, Diff(before, after, secrets), same) {
		r.Command, r.PID, r.Agent = "", 0, ""
	}
	r.Changes, r.Omitted = truncateChanges(changes)
	return r, len(changes) > 0
}
