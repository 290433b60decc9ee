package health

import (
	"cmp"

	"github.com/holdfast-ha/holdfast/internal/effective"
	"github.com/holdfast-ha/holdfast/sched/scalar"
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

// FindTarget looks up a primitive, group or clone in a configuration. With "" it is the only promotable clone.
func FindTarget(config *effective.Config, id string) (Target, *Refusal) {
	if r := config.Resource(id); r != nil && !r.Top().IsBundle() {
		return newTarget(r), nil
	}
	var promotable []Target
	for _, top := range config.Resources() {
		if top.IsPromotable() {
			promotable = append(promotable, newTarget(top))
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

func newTarget(r *effective.Resource) Target {
	top := r.Top()
	t := Target{ID: r.ID, MaxPrimaries: 1, Cloned: top.IsClone(), Promotable: top.IsPromotable()}
	if t.Cloned {
		meta := top.Meta()
		t.MaxPrimaries = scalar.MinInt(cmp.Or(meta.Get("promoted-max"), meta.Get("master-max")), 1)
	}
	for _, p := range r.Primitives {
		t.Primitives = append(t.Primitives, p.ID)
		if p.Agent.Provider == "holdfast" && p.Agent.Type == "postgres" {
			t.Database = p.ID
		}
	}
	return t
}

// primaryRole is the role in which the resource passes /primary.
func (t Target) primaryRole() role {
	if t.Promotable {
		return promoted
	}
	return started
}
