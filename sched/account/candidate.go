package account

import "github.com/holdfast-ha/holdfast/sched/model"

// isCandidate reports whether the kind of a node lets it run a resource at all. Other nodes would only clutter a list
// of reasons.
func isCandidate(p *model.Resource, n *model.Node) bool {
	if bundle := p.Outermost().Bundle; bundle != nil && bundle.Child != nil && p.Parent == bundle.Child {
		return n.IsBundleNode() && n.Connection.Parent == p.Outermost()
	}
	switch {
	case !n.IsRemoteType():
		return true
	case n.IsBundleNode(), p.Connection, p.FenceDevice:
		return false
	}
	return !n.IsGuest() || n.Connection.Container != p
}

// unpromotedBundles returns the promotable bundles whose resource runs without a promoted replica.
func (j *judge) unpromotedBundles() (list []Condition) {
	for _, top := range j.Model.Resources {
		if b := top.Bundle; b != nil && b.Child != nil && b.Child.Promotable && j.leaderless(b.Child) {
			c := j.unpromoted(b.Child)
			c.Resource = top.XMLID
			list = append(list, c)
		}
	}
	return list
}
