package place

import (
	"github.com/holdfast-ha/holdfast/sched/model"
	"github.com/holdfast-ha/holdfast/sched/scalar"
)

// minCachedDepth is the depth of merge from which sums are cached. Shorter chains are cheaper to walk.
const minCachedDepth = 8

// chainCache keeps the placement of a long chain of colocations linear. Without it, each member would walk all its
// direct and indirect dependents to add up their preferences.
//
// The order of additions matters where a score is negative or weakened. So only mandatory colocations among
// primitives and groups are cached, and a sum is used only on the nodes where none of its terms is negative.
type chainCache struct {
	enabled bool
	depth   int             // of merge
	current *model.Resource // in the innermost call of assign, which may change the tables of its top-level resource
	entries map[*model.Resource]*chainEntry
}

// chainEntry is the cache's entry for one primitive.
type chainEntry struct {
	valid bool
	// sum has, by node index, the scores of all dependents. It is negative where one of them is, and nil if the
	// dependents cannot be summed up.
	sum []scalar.Score
	// readers are the entries that were computed from this one, or from the resource's table.
	readers []*chainEntry
}

func (c *chainCache) entry(r *model.Resource) *chainEntry {
	if c.entries == nil {
		c.entries = map[*model.Resource]*chainEntry{}
	}
	if c.entries[r] == nil {
		c.entries[r] = &chainEntry{}
	}
	return c.entries[r]
}

// invalidate drops the sums that the placement of a resource may have changed.
func (c *chainCache) invalidate(r *model.Resource) {
	switch {
	case r == nil || len(c.entries) == 0:
	case r.Top().Kind > model.Group: // promotions change the tables of other resources
		c.entries = nil
	default:
		r.Top().Walk(func(x *model.Resource) { c.entries[x].invalidate() })
	}
}

func (e *chainEntry) invalidate() {
	if e == nil {
		return
	}
	readers := e.readers
	e.valid, e.readers = false, nil
	for _, reader := range readers {
		reader.invalidate()
	}
}

// addCachedSum does the work of spread on a table with a usable node. It reports false, and changes nothing, if the
// result might differ.
func (a *Assignment) addCachedSum(r *model.Resource, t model.Table, f float32, m mode) bool {
	if !a.chains.enabled || a.chains.depth < minCachedDepth || f != 1 || m != onlyUsable {
		return false
	}
	sum := a.sumDependents(r).sum
	if sum == nil {
		return false
	}
	for i, e := range t {
		if e.In() && e.Score > -scalar.Inf && (e.Score < 0 || sum[i] < 0) {
			return false
		}
	}
	for i := range t {
		if e := &t[i]; e.In() && e.Score >= 0 {
			e.Score = scalar.Add(e.Score, sum[i])
		}
	}
	return true
}

// sumDependents returns the valid entry of a resource.
func (a *Assignment) sumDependents(r *model.Resource) *chainEntry {
	entry := a.chains.entry(r)
	if entry.valid {
		return entry
	}
	entry.valid, entry.sum = true, nil // which is what a loop of colocations finds
	if r.Top().Kind > model.Group {
		return entry
	}
	sum := make([]scalar.Score, len(a.M.ByIndex))
	for _, c := range a.With(r) {
		if !a.influences(c, nil) {
			continue
		}
		dependent := c.Dependent
		if dependent.Kind == model.Group && len(dependent.Children) > 0 {
			dependent = dependent.Children[0]
		}
		if c.Score != scalar.Inf || dependent.Kind != model.Primitive {
			return entry
		}
		below := a.sumDependents(dependent)
		if below.readers = append(below.readers, entry); below.sum == nil {
			return entry
		}
		class := a.class(c.Attribute)
		best := a.bestByClass(dependent, c, class)
		for i := range sum {
			if own := best[class.of[i]]; own < 0 || below.sum[i] < 0 {
				sum[i] = -scalar.Inf
			} else {
				sum[i] = scalar.Add(sum[i], scalar.Add(own, below.sum[i]))
			}
		}
	}
	entry.sum = sum
	return entry
}
