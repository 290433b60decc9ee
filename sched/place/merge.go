package place

import (
	"github.com/holdfast-ha/holdfast/sched/constraint"
	"github.com/holdfast-ha/holdfast/sched/model"
	"github.com/holdfast-ha/holdfast/sched/scalar"
)

// mode says how preferences are added up.
type mode uint8

const (
	// followThis continues with the resources on which a resource depends, and not with those that depend on it.
	followThis mode = 1 << iota
	// nonNegative keeps positive scores from becoming negative.
	nonNegative
	// onlyUsable ignores a sum that leaves no usable node.
	onlyUsable
)

// factor returns the weight of a colocation's preferences. Those of a mandatory colocation count fully.
func factor(s scalar.Score) float32 { return float32(s) / float32(scalar.Inf) }

// prefer returns the preferences of a resource and of those that it depends on.
func (a *Assignment) prefer(r *model.Resource) model.Table {
	for r.Kind == model.Group && len(r.Children) > 0 {
		r = r.Children[len(r.Children)-1] // it has the others' preferences too
	}
	p := &a.rsc[r.Index]
	p.merging = true
	defer func() { p.merging = false }()
	work := a.S.Rsc(r).Allowed.Clone()
	if !a.anyUsable(work) {
		return work
	}
	return a.spread(r, r, work, 1, followThis)
}

// merge adds to the table of the target the preferences of r, which is at the other end of a colocation, and those of the
// resources that are colocated with r. Each step weakens them by the factor of its colocation.
func (a *Assignment) merge(r, target *model.Resource, t model.Table, c *constraint.Colocation, f float32, m mode) model.Table {
	p := &a.rsc[r.Index]
	if p.merging {
		return t
	}
	if a.chains.depth == 0 {
		a.chains.invalidate(a.chains.current)
	}
	p.merging = true
	a.chains.depth++
	defer func() { p.merging, a.chains.depth = false, a.chains.depth-1 }()
	if r.Kind == model.Group {
		if len(r.Children) == 0 {
			return t
		}
		return a.merge(r.Children[0], target, t, c, f, m)
	}
	work := t.Clone()
	a.addMatching(work, r, target, c, f, m&nonNegative != 0)
	if a.anyUsable(work) {
		work = a.spread(r, target, work, f, m)
	} else if m&onlyUsable != 0 {
		return t
	}
	if m&nonNegative != 0 {
		for i := range work {
			if work[i].In() && work[i].Score == scalar.Mark {
				work[i].Score = 1
			}
		}
	}
	return work
}

// spread adds the preferences of what is colocated with r.
func (a *Assignment) spread(r, target *model.Resource, work model.Table, f float32, m mode) model.Table {
	if m&followThis != 0 {
		for _, c := range a.This(r) {
			work = a.merge(c.Primary, target, work, c, f*float32(c.Score)/float32(scalar.Inf), m|onlyUsable)
		}
		return work
	}
	if a.addCachedSum(r, work, f, m) {
		return work
	}
	for _, c := range a.With(r) {
		if a.influences(c, nil) {
			work = a.merge(c.Dependent, target, work, c, f*float32(c.Score)/float32(scalar.Inf), m|onlyUsable)
		}
	}
	return work
}

// addMatching adds to each entry the resource's best score among the nodes that have the same value of the colocation's
// attribute.
func (a *Assignment) addMatching(t model.Table, r, target *model.Resource, c *constraint.Colocation, f float32, onlyPositive bool) {
	class := a.class(c.Attribute)
	best := a.bestByClass(r, c, class)
	for i := range t {
		e := &t[i]
		if !e.In() {
			continue
		}
		s := best[a.classOf(class, target, a.M.ByIndex[i])]
		if f < 0 && s < 0 && !a.cornered(c, s) || e.Score == scalar.Mark {
			continue
		}
		sum := scalar.Add(scalar.Scale(f, s), e.Score)
		if onlyPositive && sum < 0 && e.Score > 0 {
			e.Score = scalar.Mark
			continue
		}
		if onlyPositive && sum < 0 && e.Score == 0 {
			continue
		}
		e.Score = sum
	}
}

// cornered reports whether the primary should make room for a dependent that avoids it. Normally the primary does not prefer
// a node because the dependent cannot use it. It does if the dependent has only one node left, and the primary is less
// attached to its own.
func (a *Assignment) cornered(c *constraint.Colocation, s scalar.Score) bool {
	if c.Primary.Stickiness >= -s || !a.influences(c, nil) {
		return false
	}
	allowed := 0
	for _, e := range a.S.Rsc(c.Dependent).Allowed {
		if e.In() && e.Score >= 0 {
			allowed++
		}
	}
	return allowed == 1
}

func (a *Assignment) bestByClass(r *model.Resource, c *constraint.Colocation, class *classes) []scalar.Score {
	best := make([]scalar.Score, class.count)
	for i := range best {
		best[i] = -scalar.Inf
	}
	table := a.S.Rsc(r).Allowed
	if g := r.Parent; r == c.Dependent && c.Explicit && g != nil && g.Kind == model.Group && r != g.Children[0] {
		table = a.withLocations(r, g)
	}
	for i := range table {
		n := a.M.ByIndex[i]
		if !table[i].In() || !a.S.Usable(n) {
			continue
		}
		if k := a.classOf(class, r, n); table[i].Score > best[k] {
			best[k] = table[i].Score
		}
	}
	return best
}

// withLocations returns the table of a member with the scores of its group's locations. Only the first member has them
// otherwise.
func (a *Assignment) withLocations(r, group *model.Resource) model.Table {
	st := a.S.Rsc(r)
	table := st.Allowed.Clone()
	for _, l := range a.Set.By[group.Index].Locations {
		if l.Role != model.RoleUnknown && l.Role != st.NextRole {
			continue
		}
		for _, ns := range l.Nodes {
			if e := table.At(ns.Node); e != nil {
				e.Score = scalar.Add(e.Score, ns.Score)
			}
		}
	}
	return table
}
