package sched

import (
	"cmp"
	"slices"

	"github.com/holdfast-ha/holdfast/sched/action"
	"github.com/holdfast-ha/holdfast/sched/constraint"
	"github.com/holdfast-ha/holdfast/sched/model"
	"github.com/holdfast-ha/holdfast/sched/report"
	"github.com/holdfast-ha/holdfast/sched/scalar"
	"github.com/holdfast-ha/holdfast/sched/unpack"
)

// Loss says that a primitive has to give up a role.
type Loss struct {
	Rsc *model.Resource
	// Role is Promoted for a demotion, and Started for a stop.
	Role model.Role
	// Stage is above that of every loss that is ordered before this one.
	Stage int
}

// TicketLosses returns by ticket what would be demoted and stopped without it, whether it is active or not. That
// includes what mandatory constraints and groups make depend on those resources.
func TicketLosses(m *model.Model, in Input) map[string][]Loss {
	section := unpack.Section(m.Doc, "constraints")
	if section.Child("rsc_ticket") == nil {
		return nil
	}
	b := begin(m, in, &report.Log{})
	set := constraint.Read(b, section)
	g := newLossGraph(m, set, b.Orderings)
	roots := make(map[string][]lossNode)
	for _, r := range m.All {
		for _, t := range set.By[r.Index].Tickets {
			if t.Loss != constraint.LossFreeze {
				demotes := t.Role == model.Promoted && t.Loss != constraint.LossStop
				roots[t.Ticket.ID] = append(roots[t.Ticket.ID], lossNode{rsc: r, demotes: demotes})
			}
		}
	}
	losses := make(map[string][]Loss)
	for ticket, list := range roots {
		losses[ticket] = g.listLosses(m.State, list)
	}
	return losses
}

// lossNode is the stop or demotion of all of a resource, or of any part of it.
type lossNode struct {
	rsc             *model.Resource
	demotes, isPart bool
}

// lossEdge leads to a loss that follows from another. If isOrdered, it is carried out first.
type lossEdge struct {
	to        lossNode
	isOrdered bool
}

type lossGraph struct {
	edges  map[lossNode][]lossEdge
	stages map[lossNode]int
}

func newLossGraph(m *model.Model, set *constraint.Set, orderings []action.Ordering) *lossGraph {
	g := &lossGraph{edges: make(map[lossNode][]lossEdge), stages: make(map[lossNode]int)}
	for _, r := range m.All {
		g.addStructure(r)
		for _, c := range set.By[r.Index].This {
			if c.Score >= scalar.Inf {
				g.add(lossNode{c.Primary, c.PrimaryRole == model.Promoted, true},
					lossNode{c.Dependent, c.DependentRole == model.Promoted, false}, false)
			}
		}
	}
	activates := func(e action.End) bool { return e.Rsc != nil && (e.Op.Name == "start" || e.Op.Name == "promote") }
	for _, o := range orderings {
		if o.Flags&action.FirstNeedsThen != 0 && activates(o.First) && activates(o.Then) {
			g.add(lossNode{o.First.Rsc, o.First.Op.Name == "promote", true},
				lossNode{o.Then.Rsc, o.Then.Op.Name == "promote", false}, true)
		}
	}
	return g
}

func (g *lossGraph) add(from, to lossNode, isOrdered bool) {
	g.edges[from] = append(g.edges[from], lossEdge{to, isOrdered})
}

func (g *lossGraph) addStructure(r *model.Resource) {
	g.add(lossNode{rsc: r}, lossNode{rsc: r, demotes: true}, true)
	for _, demotes := range []bool{false, true} {
		whole, part := lossNode{r, demotes, false}, lossNode{r, demotes, true}
		g.add(whole, part, true)
		for i, child := range r.Children {
			g.add(whole, lossNode{child, demotes, false}, true)
			g.add(lossNode{child, demotes, true}, part, true)
			if r.Kind == model.Group && i > 0 && (r.Group.Ordered || r.Group.Colocated) {
				g.add(lossNode{r.Children[i-1], demotes, true}, lossNode{child, demotes, false}, r.Group.Ordered)
			}
		}
	}
}

// findStage returns the number of primitives on the longest ordered path that ends before a loss.
func (g *lossGraph) findStage(n lossNode) int {
	if stage, isKnown := g.stages[n]; isKnown {
		return stage
	}
	g.stages[n] = 0 // the answer in a cycle
	stage := 0
	for _, e := range g.edges[n] {
		switch {
		case e.isOrdered && e.to.isOperation():
			stage = max(stage, g.findStage(e.to)+1)
		case e.isOrdered:
			stage = max(stage, g.findStage(e.to))
		}
	}
	g.stages[n] = stage
	return stage
}

func (n lossNode) isOperation() bool {
	return n.rsc.Kind == model.Primitive && !n.isPart && (!n.demotes || isPromotable(n.rsc))
}

func isPromotable(r *model.Resource) bool {
	return r != nil && (r.Promotable || isPromotable(r.Parent))
}

func (g *lossGraph) listLosses(s *model.State, queue []lossNode) (losses []Loss) {
	for seen := make(map[lossNode]bool); len(queue) > 0; queue = queue[1:] {
		n := queue[0]
		if seen[n] || n.rsc.Kind == model.Primitive && !s.Rsc(n.rsc).Managed {
			continue
		}
		seen[n] = true
		for _, e := range g.edges[n] {
			queue = append(queue, e.to)
		}
		if role := model.Started; n.isOperation() {
			if n.demotes {
				role = model.Promoted
			}
			losses = append(losses, Loss{n.rsc, role, g.findStage(n)})
		}
	}
	slices.SortStableFunc(losses, func(a, b Loss) int { return cmp.Compare(a.Stage, b.Stage) })
	return losses
}
