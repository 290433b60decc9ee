package effective

import (
	"strings"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/sched/report"
)

// ExpandTemplate returns a resource together with the content of its template, which is in the section resources. All
// attributes except the id come from the template. The resource's own sets come last, so that they have precedence.
func ExpandTemplate(log *report.Log, resources, e *cibxml.Element) (*cibxml.Element, bool) {
	ref, ok := e.Lookup("template")
	if !ok {
		return e, true
	}
	if ref == e.ID() {
		log.ConfigError("The resource object '%s' should not reference itself", ref)
		return nil, false
	}
	t := resources.Find("template", ref)
	if t == nil {
		log.ConfigError("No template named '%s'", ref)
		return nil, false
	}
	full := t.WithAttr("id", e.ID())
	full.Name = e.Name
	if number, ok := e.Lookup("clone"); ok {
		full.Set("clone", number)
	}
	theirs, ours := t.Child("operations"), e.Child("operations")
	children := make([]*cibxml.Element, 0, len(t.Children)+len(e.Children))
	for _, c := range t.Children {
		if c != theirs || ours == nil {
			children = append(children, c)
		}
	}
	for _, c := range e.Children {
		if c == ours && theirs != nil {
			c = mergeOperations(ours, theirs)
		}
		children = append(children, c)
	}
	full.Children = children
	return full, true
}

// mergeOperations adds those operations of the template that the resource does not define itself. Operations are
// compared only by name and role.
func mergeOperations(ours, theirs *cibxml.Element) *cibxml.Element {
	key := func(op *cibxml.Element) string {
		role := op.Get("role")
		switch strings.ToLower(role) {
		case "started", "unpromoted", "slave":
			role = ""
		}
		if role == "" {
			role = "Unknown"
		}
		return op.Get("name") + "-" + role
	}
	have := map[string]bool{}
	for op := range ours.Tags() {
		have[key(op)] = true
	}
	out := *ours
	out.Children = append([]*cibxml.Element(nil), ours.Children...)
	for op := range theirs.Tags() {
		if !have[key(op)] {
			out.Children = append(out.Children, op)
		}
	}
	return &out
}
