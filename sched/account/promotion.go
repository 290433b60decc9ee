package account

import (
	"cmp"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/sched"
	"github.com/holdfast-ha/holdfast/sched/constraint"
	"github.com/holdfast-ha/holdfast/sched/model"
	"github.com/holdfast-ha/holdfast/sched/scalar"
)

// Unpromoted judges the promotable clones that run, should have a promoted instance and have none. The plan must have been
// made with Options.Explain.
func Unpromoted(r *sched.Result) []Condition {
	j := &judge{Result: r}
	var list []Condition
	for _, top := range r.Model.Resources {
		if top.Kind == model.Clone && top.Promotable && !top.Orphan && j.leaderless(top) {
			list = append(list, j.unpromoted(top))
		}
	}
	return append(list, j.unpromotedBundles()...)
}

// leaderless reports whether a clone runs and may have a promoted instance, but has none.
func (j *judge) leaderless(clone *model.Resource) bool {
	runs, fine := false, j.Model.Options.StopAll || clone.Clone.PromotedMax == 0
	clone.Primitives(func(p *model.Resource) {
		role, _ := p.TargetRole()
		st := j.Model.State.Rsc(p)
		runs = runs || len(st.Running) > 0
		fine = fine || role != model.RoleUnknown || disabled(p) != nil || len(st.Running) > 0 && (st.Role == model.Promoted || j.Model.State.Hold(p) != model.NoHold)
	})
	return runs && !fine
}

func (j *judge) unpromoted(clone *model.Resource) Condition {
	c := Condition{Resource: clone.XMLID, Wanted: true}
	var next *model.Resource
	clone.Primitives(func(p *model.Resource) {
		if next == nil && j.Assignment.S.Rsc(p).NextRole == model.Promoted && j.Assignment.Node(p) != nil {
			next = p
		}
	})
	switch {
	case next != nil:
		c.Cause, c.Source, c.OfNode = Coming, j.Assignment.Node(next).Name, true
		c.Why = "one is about to be promoted on " + c.Source
		if first := j.fencedBefore(next); len(first) > 0 {
			c.Why = "one is promoted on " + c.Source + " once " + strings.Join(first, " and ") + " has been fenced"
		}
		for _, x := range j.changesOf(next) {
			if x.Blocked && x.Reason != "" {
				c.Cause, c.OfNode = Waiting, false
				if c.Source, c.Why = j.waitsFor(x.Reason); c.Source == "" {
					c.Why = "none can be promoted now: " + x.Reason
				}
			}
		}
	case !j.Model.Quorum && j.Model.Options.NoQuorum != model.QuorumIgnore:
		c.Cause, c.Why = Inquorate, "nothing is promoted without quorum"
	default:
		c.Cause = Forbidden
		var each []string
		for _, n := range j.Model.Nodes {
			if n.Kind == model.Ping {
				continue
			}
			o := j.unpromotable(clone, n)
			c.Obstacles, each = append(c.Obstacles, o), append(each, o.Node+": "+o.Why)
		}
		c.Why = strings.Join(each, "; ")
		if with := j.leader(clone); with != nil {
			c.Cause, c.Source = Waiting, with.XMLID
			c.Why = "it must run with " + c.Source + ", which does not run"
		}
		if t := j.ticket(clone); t != nil {
			c.Cause, c.Source = Forbidden, ""
			c.Why = "ticket " + t.ID + " " + t.Lack()
			ungranted(c.Obstacles, t.ID, c.Why)
		}
	}
	return c
}

// leader returns a resource without a node with which the promoted instance of a clone has to be, or nil.
func (j *judge) leader(clone *model.Resource) *model.Resource {
	for _, c := range j.Assignment.Set.By[clone.Index].This {
		if c.DependentRole == model.Promoted && c.Score >= scalar.Inf && !j.placed(c.Primary) {
			return c.Primary
		}
	}
	return nil
}

// ticket returns a ticket that the promoted role of a clone needs and does not have, or nil.
func (j *judge) ticket(clone *model.Resource) *model.Ticket {
	for _, t := range j.Assignment.Set.By[clone.Index].Tickets {
		if t.Role == model.Promoted && (!t.Ticket.Granted || t.Ticket.Standby) {
			return t.Ticket
		}
	}
	return nil
}

// unpromotable says why no instance is promoted on a node.
func (j *judge) unpromotable(clone *model.Resource, n *model.Node) Obstacle {
	var here, other *model.Resource
	clone.Primitives(func(p *model.Resource) {
		if j.Assignment.Node(p) == n {
			here = cmp.Or(here, p)
		} else if other == nil || j.Assignment.Node(p) == nil {
			other = p
		}
	})
	if here == nil {
		list := obstacles(j.Result, other)
		if i := slices.IndexFunc(list, func(o Obstacle) bool { return o.Node == n.Name }); i >= 0 {
			return list[i]
		}
		return Obstacle{Node: n.Name, Why: "has no instance"}
	}
	o := Obstacle{Node: n.Name}
	for x := here; x != nil; x = x.Parent {
		for _, l := range j.Assignment.Set.By[x.Index].Locations {
			against := func(s constraint.NodeScore) bool { return s.Node == n && s.Score < 0 }
			if l.Role == model.Promoted && slices.ContainsFunc(l.Nodes, against) {
				o.Why = l.Reason
				o.Is, o.About = byConstraint(l.Constraint)
				return o
			}
		}
	}
	score, ok := j.promotionScore(here, n)
	switch {
	case !ok:
		o.Why = "its agent has set no promotion score"
	case strings.HasPrefix(score, "-"):
		o.Why = "its agent forbids promotion (promotion score " + score + ")"
	default:
		o.Why = "excluded by a resource that it is colocated with"
	}
	return o
}

// promotionScore returns the attribute with which an agent says how much an instance should be promoted.
func (j *judge) promotionScore(p *model.Resource, n *model.Node) (string, bool) {
	for _, name := range []string{p.HistoryName, p.ID, model.BaseName(p.ID)} {
		if v, ok := j.Model.NodeAttr(j.Model.State, n, "master-"+name, p); ok && name != "" {
			return v, true
		}
	}
	return "", false
}
