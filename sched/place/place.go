// Package place decides where everything runs. It assigns a node and a role to each resource.
package place

import (
	"slices"

	"github.com/holdfast-ha/holdfast/sched/action"
	"github.com/holdfast-ha/holdfast/sched/constraint"
	"github.com/holdfast-ha/holdfast/sched/model"
	"github.com/holdfast-ha/holdfast/sched/report"
	"github.com/holdfast-ha/holdfast/sched/scalar"
)

// Assignment says which resource runs where. It is filled step by step, and an attempt may be undone.
type Assignment struct {
	B   *action.Book
	M   *model.Model
	S   *model.State
	Set *constraint.Set
	log *report.Log
	// show records lines about scores, and showUse lines about utilization.
	show, showUse bool

	rsc     []placed   // by Resource.Index
	load    []load     // by Node.Index
	begun   int        // number of resources whose placement has begun
	classes []*classes // the attributes by which nodes have been compared
	chains  chainCache
}

// placed is the assignment of one resource.
type placed struct {
	node  *model.Node
	score scalar.Score // the score of the chosen node at that time
	// done is set once the resource has a node, or has been refused one.
	done      bool
	assigning bool // ends loops of colocations
	begun     bool // the placement has begun, whatever its result is
	seen      int  // the value of Assignment.begun when a bundle was last placed
	merging   bool // ends the recursion that adds up preferences
	promoted  bool // the clone's promotion scores have been added
	ordered   bool // the clone's instances are sorted by their promotion scores
	nowhere   bool // the instance was tried where it is, and there was no node for it
	sortIndex scalar.Score
}

// load is what has been assigned to one node.
type load struct {
	count int
	free  amounts
}

// Options say what is recorded in addition to the result.
type Options struct {
	Scores, Utilization bool
}

// All assigns a node to every resource.
func All(b *action.Book, set *constraint.Set, opt Options) *Assignment {
	a := &Assignment{B: b, M: b.M, S: b.S, Set: set, log: b.Log, show: opt.Scores, showUse: opt.Utilization,
		rsc: make([]placed, len(b.M.All)), load: make([]load, len(b.M.ByIndex))}
	for _, n := range a.M.ByIndex {
		a.load[n.Index].free = readAmounts(n.Utilization)
	}
	tops := a.M.Resources
	if a.M.Options.Placement != model.PlaceDefault {
		tops = a.byUtilization(tops)
	}
	a.S.Tops = tops
	a.showCapacities("Original")
	// Placing a connection or a container changes what is usable, and which attributes its node has.
	a.chains.enabled = !a.M.HasRemoteNodes && !slices.ContainsFunc(a.M.ByIndex, (*model.Node).IsGuest)
	if a.M.HasRemoteNodes {
		// the node of a connection decides about the remote node behind it
		for _, r := range tops {
			if r.Connection {
				a.Assign(r, a.S.Rsc(r).PartialTarget)
			}
		}
	}
	for _, r := range tops {
		if !r.Connection {
			a.Assign(r, nil)
		}
	}
	a.chains = chainCache{}
	a.showCapacities("Remaining")
	return a
}

// Assign places a resource, if possible on the preferred node. It returns the node, or nil when the resource has none or
// several.
func (a *Assignment) Assign(r *model.Resource, prefer *model.Node) *model.Node {
	return a.assign(r, prefer, decide)
}

// intent says whether a resource that gets no node has to be stopped.
type intent bool

const (
	// try leaves the resource as it was when there is no node for it.
	try intent = false
	// decide stops the resource when there is no node for it.
	decide intent = true
)

func (a *Assignment) assign(r *model.Resource, prefer *model.Node, to intent) *model.Node {
	caller := a.chains.current
	a.chains.invalidate(caller)
	a.chains.current = r
	defer func() {
		a.chains.invalidate(r)
		a.chains.current = caller
	}()
	switch r.Kind {
	case model.Group:
		return a.group(r, prefer, to)
	case model.Clone:
		return a.clone(r, prefer)
	case model.Bundle:
		return a.bundle(r, prefer)
	}
	return a.primitive(r, prefer, to)
}

// begin marks a resource as being assigned.
func (a *Assignment) begin(p *placed) {
	p.assigning = true
	if !p.begun {
		p.begun = true
		a.begun++
	}
}

// Node returns the node to which a primitive was assigned, or nil.
func (a *Assignment) Node(r *model.Resource) *model.Node { return a.rsc[r.Index].node }

// NextNodes adds to list the nodes to which a resource and everything below it have been assigned, each node once.
func (a *Assignment) NextNodes(r *model.Resource, list []*model.Node) []*model.Node {
	if len(r.Children) > 0 {
		for _, c := range r.Children {
			list = a.NextNodes(c, list)
		}
		return list
	}
	if n := a.rsc[r.Index].node; n != nil {
		list = model.AddNode(list, n)
	}
	return list
}

// Location returns the only node of a resource and everything below it, either the present or the next one. It returns nil
// when there is none or more than one.
func (a *Assignment) Location(r *model.Resource, now bool) *model.Node {
	var list []*model.Node
	if now {
		list = a.S.CurrentNodes(r, false, nil)
	} else {
		list = a.NextNodes(r, nil)
	}
	if len(list) == 1 {
		return list[0]
	}
	return nil
}

// primitive places a primitive, after everything on which it depends.
func (a *Assignment) primitive(r *model.Resource, prefer *model.Node, to intent) *model.Node {
	p := &a.rsc[r.Index]
	if r.Parent != nil && !a.rsc[r.Parent.Index].assigning {
		a.assign(r.Parent, prefer, to)
	}
	if p.done {
		return p.node
	}
	if p.assigning {
		return nil // this ends a loop of colocations
	}
	a.begin(p)
	// the mandatory colocations come first, so that as many as possible can be kept
	this, with := a.This(r), a.With(r)
	a.colocate(r, this, with, mandatory)
	a.colocate(r, this, with, func(c *constraint.Colocation) bool { return !mandatory(c) })
	st := a.S.Rsc(r)
	if st.NextRole == model.Stopped {
		a.S.BanAll(a.M, r)
	} else if st.NextRole > st.Role && !a.M.Quorum && a.M.Options.NoQuorum == model.QuorumFreeze {
		st.NextRole = st.Role
	}
	a.showScores("pcmk__primitive_assign", r)
	if a.M.Options.Fencing && !a.M.HasFenceDevice {
		st.Managed = false
	}
	switch {
	case !st.Managed:
		st.NextRole = st.Role
		a.finalize(r, a.S.Current(r), a.currentScore(r), true, to)
	case a.M.Options.StopAll:
		a.finalize(r, nil, 0, true, to)
	case !p.done:
		a.best(r, prefer, to)
	}
	p.assigning = false
	if r.Connection {
		a.connected(r)
	}
	return p.node
}

// colocate applies some of the colocations that affect a resource.
func (a *Assignment) colocate(r *model.Resource, this, with []*constraint.Colocation, counts func(*constraint.Colocation) bool) {
	for _, c := range this {
		if counts(c) {
			a.follow(r, c)
		}
	}
	for _, c := range with {
		if counts(c) && a.influences(c, nil) {
			before := a.before(r)
			a.S.Rsc(r).Allowed = a.merge(c.Dependent, r, a.S.Rsc(r).Allowed, c, factor(c.Score), onlyUsable)
			a.explain(r, before, func() string { return "what " + c.Dependent.ID + " prefers, which is colocated with it (" + c.ID + ")" })
		}
	}
}

func (a *Assignment) currentScore(r *model.Resource) scalar.Score {
	if n := a.S.Current(r); n != nil {
		return a.S.Node(n).Score
	}
	return 0
}

// connected updates the node behind a connection, which starts and stops together with the connection.
func (a *Assignment) connected(r *model.Resource) {
	n := a.M.NodeNamed(r.ID)
	if n == nil {
		return
	}
	st := a.S.Node(n)
	if a.rsc[r.Index].node != nil && a.S.Rsc(r).NextRole != model.Stopped {
		st.Online = true
		if st.Unseen {
			st.Unclean = false
		}
		return
	}
	st.Shutdown = true
}

// follow applies a colocation in which r is the dependent, after its primary has been placed.
func (a *Assignment) follow(r *model.Resource, c *constraint.Colocation) {
	var backup model.Table
	if c.DependentRole == model.Promoted || c.Score < 0 && c.Score > -scalar.Inf {
		backup = a.S.Rsc(r).Allowed.Clone()
	}
	a.Assign(c.Primary, nil)
	before := a.before(r)
	a.apply(r, c.Primary, c)
	a.explain(r, before, func() string { return "colocation " + c.ID + " with " + c.Primary.ID })
	if backup != nil && !a.anyUsable(a.S.Rsc(r).Allowed) {
		a.S.Rsc(r).Allowed = backup
	}
}

// influences reports whether a dependent's preferences have an effect on the place of its primary, or on that of a part of
// it.
func (a *Assignment) influences(c *constraint.Colocation, part *model.Resource) bool {
	if part == nil {
		part = c.Primary
	}
	st := a.S.Rsc(part)
	if c.Dependent.AllowsRemotes && !st.Failed && len(st.Running) == 1 {
		return false // a connection never moves a healthy container
	}
	return c.Influence || len(st.Running) == 0
}

// usable reports whether a node can be chosen, given the score of its entry.
func (a *Assignment) usable(n *model.Node, e *model.Entry) bool { return e.Score >= 0 && a.S.Usable(n) }

func (a *Assignment) anyUsable(t model.Table) bool {
	for i := range t {
		if t[i].In() && a.usable(a.M.ByIndex[i], &t[i]) {
			return true
		}
	}
	return false
}

// failed reports whether any part of a resource has failed.
func (a *Assignment) failed(r *model.Resource) bool {
	found := false
	r.Walk(func(x *model.Resource) { found = found || a.S.Rsc(x).Failed })
	return found
}

// blocked reports whether any part of a resource is blocked.
func (a *Assignment) blocked(r *model.Resource) bool {
	found := false
	r.Walk(func(x *model.Resource) { found = found || a.S.Rsc(x).Blocked })
	return found
}
