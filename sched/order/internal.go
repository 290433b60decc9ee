// Package order applies the orderings to the actions. First it adds the orderings that follow from the resources
// themselves. Then it changes each action as the actions before and after it require, until nothing changes any more.
package order

import (
	"github.com/holdfast-ha/holdfast/sched/action"
	"github.com/holdfast-ha/holdfast/sched/constraint"
	"github.com/holdfast-ha/holdfast/sched/model"
	"github.com/holdfast-ha/holdfast/sched/place"
	"github.com/holdfast-ha/holdfast/sched/scalar"
)

// implier makes the constraints that follow from the resources themselves.
type implier struct {
	b   *action.Book
	m   *model.Model
	s   *model.State
	set *constraint.Set
}

// Imply makes the orderings and colocations that follow from the kind of each resource.
func Imply(b *action.Book, set *constraint.Set) {
	i := &implier{b: b, m: b.M, s: b.S, set: set}
	for _, r := range b.M.Resources {
		i.resource(r)
	}
}

func (i *implier) resource(r *model.Resource) {
	switch r.Kind {
	case model.Group:
		i.group(r)
	case model.Clone:
		i.clone(r)
	case model.Bundle:
		i.bundle(r)
	default:
		i.primitive(r)
	}
}

func (i *implier) order(first *model.Resource, firstOp string, then *model.Resource, thenOp string, flags action.Order) {
	i.b.OrderOps(first, firstOp, then, thenOp, flags)
}

func (i *implier) colocate(id string, score scalar.Score, dependent, primary *model.Resource, influence bool) {
	i.set.Add(i.s, &constraint.Colocation{ID: id, Score: score, Dependent: dependent, Primary: primary, Influence: influence})
}

func (i *implier) primitive(r *model.Resource) {
	st := i.s.Rsc(r)
	if !st.Managed {
		return
	}
	i.order(r, "stop", r, "start", action.Then|action.FirstNeedsThen|action.Restarting)
	if r.Top().Promotable || st.Role > model.Unpromoted {
		i.order(r, "demote", r, "stop", action.PromotedNeedsFirst)
		i.order(r, "start", r, "promote", action.OnlyIfRunnable)
	}
	// if a probe is made on that node, its result replaces the history
	i.order(r, "delete", r, "monitor", action.SameNode|action.ThenCancels)
	if i.m.Options.Unfencing && !r.FenceDevice && r.NeedsUnfence {
		for _, n := range i.allowed(r) {
			on := i.b.FenceOp(n, "on", true, "", false)
			i.b.Order(action.OpEnd(r, "stop"), action.ActionEnd(on), action.Then|action.SameNode)
			i.b.Order(action.ActionEnd(on), action.OpEnd(r, "start"), action.ThenOnNode|action.SameNode)
		}
	}
	if len(r.Utilization) > 0 && i.m.Options.Placement != model.PlaceDefault {
		i.load(r)
	}
	if r.Container != nil {
		i.contained(r)
	}
	if r.Connection || r.FenceDevice {
		i.avoidRemotes(r)
	}
}

// allowed are the nodes that a resource knows, in their order.
func (i *implier) allowed(r *model.Resource) []*model.Node {
	var out []*model.Node
	for _, n := range i.m.Nodes {
		if i.s.Rsc(r).Allowed.At(n) != nil {
			out = append(out, n)
		}
	}
	return out
}

// load orders actions that use the capacity of a node after those that free some.
func (i *implier) load(r *model.Resource) {
	stopped := func(n *model.Node) action.End {
		a := i.b.Pseudo("load_stopped_" + n.Name)
		if a.Node == nil {
			a.Node = n
			a.Clear(action.Optional)
		}
		return action.ActionEnd(a)
	}
	for _, n := range i.s.Rsc(r).Running {
		i.b.Order(action.OpEnd(r, "stop"), stopped(n), action.Load)
	}
	for _, n := range i.allowed(r) {
		end := stopped(n)
		i.b.Order(end, action.OpEnd(r, "start"), action.Load)
		i.b.Order(end, action.OpEnd(r, "migrate_to"), action.Load)
	}
}

// contained connects a resource with the container in which it runs, or with the node that the container is.
func (i *implier) contained(r *model.Resource) {
	var node *model.Resource
	switch {
	case r.Connection:
		if !r.AllowsRemotes {
			i.avoidRemotes(r.Container)
		}
		// if a probe finds the container active, its connection does not have to be recovered
		i.order(r.Container, "monitor", r, "stop", action.Then)
	case r.Container.Connection:
		node = r.Container
	case i.m.HasRemoteNodes: // a guest does not count if a member has the same name
		node = guestConnection(r.Container)
	}
	if node != nil {
		table := i.s.Rsc(r).Allowed
		for k := range table {
			if e := &table[k]; e.In() && i.m.ByIndex[k].Connection != node {
				e.Score = -scalar.Inf
			}
		}
		return
	}
	i.order(r.Container, "start", r, "start", action.FirstNeedsThen|action.OnlyIfRunnable)
	i.order(r, "stop", r.Container, "stop", action.ThenNeedsFirst)
	score := scalar.Inf
	if r.AllowsRemotes {
		score = 10000 // it may be reached from another node
	}
	i.colocate("resource-with-container", score, r, r.Container, true)
}

// guestConnection returns the connection to the guest node that a container is, or nil.
func guestConnection(container *model.Resource) *model.Resource {
	for _, f := range container.Fillers {
		if f.Connection {
			return f
		}
	}
	return nil
}

// avoidRemotes bans a resource from nodes that are reached through connections.
func (i *implier) avoidRemotes(r *model.Resource) {
	table := i.s.Rsc(r).Allowed
	for k := range table {
		if e := &table[k]; e.In() && i.m.ByIndex[k].Connection != nil {
			e.Score = -scalar.Inf
		}
	}
}

func (i *implier) group(r *model.Resource) {
	i.order(r, "stop", r, "stopped", action.OnlyIfRunnable)
	i.order(r, "stopped", r, "start", action.Then)
	i.order(r, "start", r, "running", action.OnlyIfRunnable)
	var previous, lastActive *model.Resource
	for _, m := range r.Children {
		i.primitive(m)
		i.member(r, m, previous)
		if len(i.s.Rsc(m).Running) > 0 {
			if r.Group.Ordered && previous != nil && len(i.s.Rsc(previous).Running) == 0 && lastActive != nil {
				i.order(m, "stop", lastActive, "stop", action.Then)
			}
			lastActive = m
		}
		previous = m
	}
}

// member orders a member with its group and with the member before it.
func (i *implier) member(g, m, previous *model.Resource) {
	down, downDone := action.PrintFirst, action.PrintThen
	if previous == nil && g.Group.Ordered {
		down, downDone = down|action.Then, action.FirstNeedsThen
	} else if previous != nil && g.Group.Colocated {
		i.colocate("group:internal_colocation", scalar.Inf, m, previous, m.Critical)
	}
	const upDone = action.OnlyIfRunnable | action.FirstNeedsThen | action.PrintThen
	promotable := g.Top().Promotable
	if promotable {
		i.order(g, "demote", m, "demote", down)
		i.order(m, "demote", g, "demoted", downDone)
		i.order(m, "promote", g, "promoted", upDone)
		i.order(g, "promote", m, "promote", action.PrintFirst)
	}
	i.order(g, "stop", m, "stop", down)
	i.order(m, "stop", g, "stopped", downDone)
	i.order(g, "start", m, "start", action.PrintFirst)
	i.order(m, "start", g, "running", upDone)
	switch {
	case !g.Group.Ordered:
		const together = action.FirstNeedsThen | action.OnlyIfRunnable | action.PrintFirst
		i.order(g, "start", m, "start", together)
		if promotable {
			i.order(g, "promote", m, "promote", together)
		}
	case previous != nil:
		const chain = action.FirstNeedsThen | action.OnlyIfRunnable
		i.order(previous, "start", m, "start", chain)
		i.order(m, "stop", previous, "stop", action.Then|action.Restarting)
		if len(i.s.Rsc(m).Running) > 0 && len(i.s.Rsc(previous).Running) == 0 {
			// nothing of the member before it is stopped, for which it would have to stop first
			i.order(m, "stop", previous, "start", action.ThenNeedsFirst|action.OnlyIfRunnable)
		}
		if promotable {
			i.order(previous, "promote", m, "promote", chain)
			i.order(m, "demote", previous, "demote", action.Then)
		}
	}
}

// reach is with how many later instances of an ordered clone each instance is ordered. It bounds the memory for a clone of
// thousands.
const reach = 100

func (i *implier) clone(r *model.Resource) {
	i.order(r, "stopped", r, "start", action.Then)
	i.order(r, "start", r, "running", action.OnlyIfRunnable)
	i.order(r, "stop", r, "stopped", action.OnlyIfRunnable)
	if r.Promotable {
		i.order(r, "demoted", r, "stop", action.Then)
		i.order(r, "running", r, "promote", action.OnlyIfRunnable)
	}
	instances := i.s.Children(r)
	if r.Clone.Ordered {
		instances = place.InStartOrder(i.s, r)
	}
	for k, inst := range instances {
		i.resource(inst)
		i.order(r, "start", inst, "start", action.OnlyIfRunnable|action.PrintFirst)
		i.order(inst, "start", r, "running", action.PrintThen)
		i.order(r, "stop", inst, "stop", action.PrintFirst)
		i.order(inst, "stop", r, "stopped", action.PrintThen)
		if !r.Clone.Ordered {
			continue
		}
		for _, later := range instances[k+1 : min(k+1+reach, len(instances))] { // those between them may have nothing to do
			i.order(inst, "start", later, "start", action.Then)
			i.order(later, "stop", inst, "stop", action.Then)
		}
	}
	if !r.Promotable {
		return
	}
	i.promotableRestart(r)
	var last *model.Resource
	chain := func(first *model.Resource, firstOp string, then *model.Resource, thenOp string) {
		if r.Clone.Ordered && last != nil {
			i.order(first, firstOp, then, thenOp, action.Then)
		}
	}
	for _, inst := range instances {
		i.order(inst, "demote", inst, "promote", action.Then)
		i.order(r, "promote", inst, "promote", action.Then)
		i.order(inst, "promote", r, "promoted", action.Then)
		chain(last, "promote", inst, "promote")
		i.order(r, "demote", inst, "demote", action.PrintFirst)
		i.order(inst, "demote", r, "demoted", action.PrintThen)
		chain(inst, "demote", last, "demote")
		last = inst
	}
	if r.Clone.Ordered {
		i.orderAfterRoleChanges(instances)
	}
}

// orderAfterRoleChanges has every instance wait for a promotion or demotion in flight. The chain only links neighbours.
func (i *implier) orderAfterRoleChanges(instances []*model.Resource) {
	for _, begun := range instances {
		task := place.TaskInFlight(i.s, begun)
		if task != "promote" && task != "demote" {
			continue
		}
		for _, other := range instances {
			if place.TaskInFlight(i.s, other) == "" {
				i.order(begun, task, other, task, action.Then)
			}
		}
	}
}

// promotableRestart orders the steps when a promotable clone is stopped and started again.
func (i *implier) promotableRestart(r *model.Resource) {
	for _, pair := range [][2]string{{"stopped", "start"}, {"stopped", "promote"}, {"demoted", "stop"}, {"demoted", "start"},
		{"demoted", "promote"}, {"running", "promote"}, {"demote", "demoted"}} {
		i.order(r, pair[0], r, pair[1], action.Then)
	}
}

func (i *implier) bundle(r *model.Resource) {
	inner := r.Bundle.Child
	if inner != nil {
		i.order(r, "start", inner, "start", action.PrintFirst)
		i.order(r, "stop", inner, "stop", action.PrintFirst)
		i.order(inner, "running", r, "running", action.PrintThen)
		i.order(inner, "stopped", r, "stopped", action.PrintThen)
	}
	for _, rep := range r.Bundle.List {
		ct := rep.Container
		i.primitive(ct)
		i.order(r, "start", ct, "start", action.OnlyIfRunnable|action.PrintFirst)
		if rep.Child != nil {
			i.order(r, "stop", rep.Child, "stop", action.PrintFirst)
		}
		i.order(r, "stop", ct, "stop", action.PrintFirst)
		i.order(ct, "start", r, "running", action.PrintThen)
		i.order(ct, "stop", r, "stopped", action.PrintThen)
		if rep.IP != nil {
			i.primitive(rep.IP)
			i.order(rep.IP, "start", ct, "start", action.OnlyIfRunnable|action.Preserved)
			i.order(ct, "stop", rep.IP, "stop", action.ThenNeedsFirst|action.Preserved)
			i.colocate("ip-with-docker", scalar.Inf, rep.IP, ct, true)
		}
		if rep.Remote != nil {
			i.primitive(rep.Remote)
		}
	}
	if inner == nil {
		return
	}
	i.clone(inner)
	if inner.Promotable {
		i.promotableRestart(r)
		i.order(inner, "demoted", r, "demoted", action.PrintThen)
		i.order(r, "demote", inner, "demote", action.PrintFirst)
		i.order(inner, "promoted", r, "promoted", action.PrintThen)
		i.order(r, "promote", inner, "promote", action.PrintFirst)
	}
}
