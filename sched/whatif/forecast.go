package whatif

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/sched"
	"github.com/holdfast-ha/holdfast/sched/compile"
	"github.com/holdfast-ha/holdfast/sched/model"
)

// Forecast is an Outcome with the reasons for it.
type Forecast struct {
	Outcome
	Quorum Quorum
	// Routes say how the failed nodes are fenced. There is none for a node that the plan does not fence.
	Routes []api.FenceRoute
	// Placement lists for each primitive the nodes on which it runs afterwards, and Promoted those on which it is
	// promoted.
	Placement, Promoted map[string][]string
	// Expected and Limit are the time from the detection of the failure to the last start or promotion: with the last
	// durations of the operations, and with their timeouts.
	Expected, Limit time.Duration
	// Unmeasured are the resources whose start or promotion counts as 0 in Expected, because no duration is known.
	Unmeasured []string
}

// Forecaster predicts failures of one cluster.
type Forecaster struct {
	in Input
	// Base is the plan without any failure.
	Base *Decision
}

// NewForecaster plans the present state.
func NewForecaster(in Input) *Forecaster {
	return &Forecaster{in: in, Base: Plan(in.Input, sched.Options{})}
}

// Use sets what is known in addition to the CIB.
func (f *Forecaster) Use(live *Live) { f.in.Live = live }

// NodesFail predicts what happens when nodes fail suddenly and at the same time. It returns an error for a node that is
// unknown or not online.
func (f *Forecaster) NodesFail(nodes ...string) (*Forecast, error) {
	for _, name := range nodes {
		switch n := f.Base.Model.NodeNamed(name); {
		case n == nil:
			return nil, fmt.Errorf("there is no node %q", name)
		case n.Kind == model.Ping:
			return nil, fmt.Errorf("%s is only an address to ping: its failure cannot be predicted", name)
		case !f.Base.Model.State.Node(n).Online:
			return nil, fmt.Errorf("%s is not online: there is nothing that could fail", name)
		}
	}
	out := &Forecast{Quorum: Quorum{Quorate: !f.in.NoQuorum}, Outcome: Outcome{Node: strings.Join(nodes, ", "),
		Moves: []Move{}, Lost: []Loss{}, Fewer: []Fewer{}, Disturbed: []Disturbance{}}}
	live := f.in.Live
	if !f.in.NoQuorum && live != nil && live.Facts != nil && len(live.Facts.View.Members) > 0 {
		out.Quorum = PredictQuorum(live.Facts, nodes...)
	}
	after := f.in.Input
	doc, reasons := live.withUnfitNodes(after.Doc, f.Base.Model)
	for _, name := range nodes {
		doc = f.Base.withLostNode(doc, name, !out.Quorum.Quorate)
	}
	after.Doc = doc
	first := f.compare(after, nodes, out)
	first.fence()
	first.describeGuestFence(nodes)
	if len(first.stuck) == 0 {
		last := live.addDurations(lastDurations(f.Base.Model))
		out.Expected, out.Limit = first.steps.recoveryTimes(last, out.fenceTime)
		out.Unmeasured = first.steps.listUnmeasured(last)
	}
	last := first
	for plans := 1; plans < maxPlans && last.isIncomplete(); plans++ {
		if after.Doc = last.withResults(after.Doc); after.Doc == nil {
			break
		}
		last = f.compare(after, nodes, out)
	}
	for _, r := range f.Base.Model.Resources {
		last.resource(r)
	}
	last.place()
	first.disturbed()
	for i := range out.Lost {
		out.Lost[i].Why = reasons.Replace(out.Lost[i].Why)
	}
	return out, nil
}

// compare plans for a state after the failure, and finds the operations of that plan that will never begin.
func (f *Forecaster) compare(after sched.Input, nodes []string, out *Forecast) *comparison {
	nodes = slices.DeleteFunc(slices.Clone(nodes), f.Base.IsGuest) // the cluster restarts a guest
	c := &comparison{base: f.Base.Result, then: Plan(after, sched.Options{Explain: true}), nodes: nodes, out: out,
		stuck: map[resourceTask]string{}, planned: map[resourceTask]bool{},
		changes: map[*model.Resource][]compile.Change{}}
	for _, x := range c.then.Transition.Changes() {
		c.changes[x.Resource] = append(c.changes[x.Resource], x)
	}
	plan := newSteps(c.then)
	c.steps = plan
	for _, a := range plan.actions {
		c.planned[resourceTask{a.Rsc, a.Task}] = true
	}
	c.markStuck(plan, plan.dependOn(func(i int) bool { return plan.dangling[i] }),
		"it waits for an operation that cannot be carried out")
	survivors := slices.DeleteFunc(f.Base.Online(), func(n string) bool { return slices.Contains(nodes, n) })
	c.routeFences(f.in.Live, plan, survivors)
	return c
}

// LostServices are the losses without those of fence devices. m is the model before the failure.
func (f *Forecast) LostServices(m *model.Model) []Loss {
	return slices.DeleteFunc(slices.Clone(f.Lost), func(l Loss) bool { return IsFenceDevice(m, l.Resource) })
}

// IsFenceDevice reports whether a resource consists of fence devices only.
func IsFenceDevice(m *model.Model, id string) bool {
	r := m.Resource(id)
	only := r != nil
	if only {
		r.Primitives(func(p *model.Resource) { only = only && p.FenceDevice })
	}
	return only
}

func (f *Forecast) fenceTime(node string) time.Duration {
	for _, r := range f.Routes {
		if r.Target == node {
			return time.Duration(r.Takes) * time.Millisecond
		}
	}
	return 0
}

// resourceTask is an operation of a resource.
type resourceTask struct {
	resource *model.Resource
	task     string
}

// routeFences finds the device for each fence of the plan. The scheduler assumes that a fence succeeds; whatever waits
// for one that cannot is never carried out.
func (c *comparison) routeFences(live *Live, plan *steps, survivors []string) {
	if live == nil || live.Route == nil {
		return
	}
	for i := range plan.inputs {
		target := plan.fenceTarget(i)
		if target == "" || slices.Contains(survivors, target) || c.then.IsGuest(target) {
			continue
		}
		route := live.Route(target, survivors, c.out.Quorum.Quorate)
		if !slices.ContainsFunc(c.out.Routes, func(r api.FenceRoute) bool { return r.Target == target }) {
			c.out.Routes = append(c.out.Routes, route)
		}
		if route.Problem != "" {
			c.unfenceable = append(c.unfenceable, target)
			c.markStuck(plan, plan.waitFor(target), target+" cannot be fenced")
		}
	}
}

func (c *comparison) markStuck(plan *steps, stuck []bool, why string) {
	for i, a := range plan.actions {
		if stuck[i] && a.Rsc != nil {
			c.stuck[resourceTask{a.Rsc, a.Task}] = why
		}
	}
}

// place records where every primitive ends up.
func (c *comparison) place() {
	c.out.Placement, c.out.Promoted = map[string][]string{}, map[string][]string{}
	for _, r := range c.then.Model.All {
		if n := c.host(r); r.Kind == model.Primitive && n != nil {
			c.out.Placement[r.XMLID] = addOnce(c.out.Placement[r.XMLID], n.Name)
			if c.role(r) != "" {
				c.out.Promoted[r.XMLID] = addOnce(c.out.Promoted[r.XMLID], n.Name)
			}
		}
	}
}
