package account

import (
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/sched/model"
	"github.com/holdfast-ha/holdfast/sched/scalar"
)

// This file finds what else keeps a resource from starting or stopping: its node, or the resources to which it is tied.

// lost returns the node on which a resource was, if that node is lost and has not been fenced. The other instances of a clone
// go on.
func (j *judge) lost(p *model.Resource) string {
	on := j.Model.State.Rsc(p).Running
	if len(on) != 1 || on[0].IsRemoteType() || p.Top().Kind == model.Clone {
		return ""
	}
	if st := j.Model.State.Node(on[0]); st.Unclean && !st.Online {
		return on[0].Name
	}
	return ""
}

// after returns a later member of the same group that is active and that the cluster leaves alone; "" when there is none.
func (j *judge) after(p *model.Resource) string {
	if p.Parent == nil || p.Parent.Kind != model.Group || !p.Parent.Group.Ordered {
		return ""
	}
	members := p.Parent.Children
	for _, m := range members[slices.Index(members, p)+1:] {
		if len(j.Model.State.Rsc(m).Running) > 0 && j.Model.State.Hold(m) != model.NoHold {
			return m.XMLID
		}
	}
	return ""
}

// companion returns the resource that keeps another from running because both have to be on one node and it has none. Of a
// chain it is the last one.
func (j *judge) companion(p *model.Resource) *model.Resource {
	var found *model.Resource
	for range j.Model.All { // a chain may be a circle
		next := j.absent(p)
		if next == nil {
			break
		}
		found, p = next, next
	}
	return found
}

// absent returns a resource without a node with which another one has to be.
func (j *judge) absent(p *model.Resource) *model.Resource {
	for _, c := range contributions(j.Result, p) {
		id, with, ok := strings.Cut(strings.TrimPrefix(c.Why, "colocation "), " with ")
		if !ok || c.Score > -scalar.Inf || !strings.HasPrefix(c.Why, "colocation ") {
			continue
		}
		if r := j.Model.Resource(with); r != nil && r != p && (!j.placed(r) || j.withPromoted(id) && !j.promoted(r)) {
			return r
		}
	}
	return nil
}

// withPromoted reports whether a colocation is with the promoted instance.
func (j *judge) withPromoted(id string) bool {
	c := j.findColocation(id)
	return model.ParseRole(c.Get("with-rsc-role")) == model.Promoted
}

// promoted reports whether the plan has a promoted instance of a resource.
func (j *judge) promoted(r *model.Resource) bool {
	found := false
	r.Primitives(func(p *model.Resource) { found = found || j.Assignment.S.Rsc(p).NextRole == model.Promoted })
	return found
}

// placed reports whether any part of a resource has a node.
func (j *judge) placed(r *model.Resource) bool {
	found := false
	r.Primitives(func(p *model.Resource) { found = found || j.Assignment.Node(p) != nil })
	return found
}

// waitsFor reads the reason for which an action cannot be done: the resource that is waited for, and a clause about it. Both are
// "" for any other reason.
func (j *judge) waitsFor(reason string) (source, why string) {
	first, ok := strings.CutPrefix(reason, "unrunnable ")
	if !ok {
		return "", ""
	}
	name, task, _ := strings.Cut(first, " ")
	source = model.BaseName(name)
	switch {
	case strings.HasPrefix(task, "promote"):
		return source, "it waits for " + source + ", which cannot be promoted"
	case j.runs(source):
		return source, "it waits for " + source + ", which has to stop first"
	}
	return source, "it waits for " + source + ", which cannot start"
}

// runs reports whether any part of a resource is active.
func (j *judge) runs(id string) bool {
	return slices.ContainsFunc(j.instancesOf(id), func(r *model.Resource) bool {
		active := false
		r.Primitives(func(p *model.Resource) { active = active || len(j.Model.State.Rsc(p).Running) > 0 })
		return active
	})
}
