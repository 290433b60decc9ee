package health

import (
	"cmp"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/value"
)

// Target is the resource that a request refers to.
type Target struct {
	ID string
	// Primitives must all have the role. A group has more than one.
	Primitives []string
	// Database is the primitive of ocf:holdfast:postgres among them, or "".
	Database           string
	Cloned, Promotable bool
	// MaxPrimaries is how many nodes may pass /primary at a time.
	MaxPrimaries int
}

// FindTarget looks up a primitive, group or clone in a CIB. With "" it is the only promotable clone.
func FindTarget(doc *cibxml.Element, id string) (Target, *Refusal) {
	resources := doc.Child("configuration").Child("resources")
	var promotable []Target
	for top := range resources.Tags("primitive", "group", "clone", "master") {
		if id == "" {
			if !top.IsTag("primitive") && !top.IsTag("group") {
				if t := newTarget(doc, top, top); t.Promotable {
					promotable = append(promotable, t)
				}
			}
		} else if e := findResource(top, id); e != nil {
			return newTarget(doc, top, e), nil
		}
	}
	switch {
	case id != "":
		return Target{}, refuse(StatusNotFound, "there is no primitive, group or clone %q", id)
	case len(promotable) != 1:
		return Target{}, refuse(StatusNotFound, "the cluster has %d promotable clones: "+
			"put /resource/ID before the path, or set resource in [health_check]", len(promotable))
	}
	return promotable[0], nil
}

func findResource(e *cibxml.Element, id string) *cibxml.Element {
	if e.ID() == id {
		return e
	}
	for child := range e.Tags("primitive", "group") {
		if found := findResource(child, id); found != nil {
			return found
		}
	}
	return nil
}

// newTarget describes e, which is the top-level resource top or a part of it.
func newTarget(doc, top, e *cibxml.Element) Target {
	t := Target{ID: e.ID(), MaxPrimaries: 1, Cloned: top.IsTag("clone") || top.IsTag("master")}
	if t.Cloned {
		meta := cib.CloneMeta(doc, top)
		t.Promotable = top.IsTag("master") || value.IsTrue(meta["promotable"])
		if n, err := strconv.Atoi(strings.TrimSpace(cmp.Or(meta["promoted-max"], meta["master-max"]))); err == nil {
			t.MaxPrimaries = max(n, 1)
		}
	}
	e.Walk(func(p *cibxml.Element) bool {
		if !p.IsTag("primitive") {
			return true
		}
		t.Primitives = append(t.Primitives, p.ID())
		agent := p
		if template := p.Get("template"); template != "" {
			agent = doc.Child("configuration").Child("resources").Find("template", template)
		}
		if agent.Get("provider") == "holdfast" && agent.Get("type") == "postgres" {
			t.Database = p.ID()
		}
		return true
	})
	return t
}

// primaryRole is the role in which the resource passes /primary.
func (t Target) primaryRole() role {
	if t.Promotable {
		return promoted
	}
	return started
}
