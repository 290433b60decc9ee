// Package whatif says what a running cluster does with a CIB, now and after nodes have failed.
package whatif

import (
	"cmp"
	"slices"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/sched"
	"github.com/holdfast-ha/holdfast/sched/account"
	"github.com/holdfast-ha/holdfast/sched/compile"
	"github.com/holdfast-ha/holdfast/sched/model"
)

// Outcome describes the cluster after one node has failed.
type Outcome struct {
	Node string `json:"node"`
	// Fence says how the failed node is fenced. NotFenced says why it is not fenced.
	Fence     string `json:"fence,omitempty"`
	NotFenced string `json:"not_fenced,omitempty"`
	// Moves are the resources that continue on another node, and Lost those that do not continue.
	Moves []Move `json:"moves"`
	Lost  []Loss `json:"lost"`
	// Fewer are the clones that continue with fewer instances.
	Fewer []Fewer `json:"fewer"`
	// Disturbed are changes to resources that do not run on the failed node.
	Disturbed []Disturbance `json:"disturbed"`
}

// Move is a resource that continues on another node.
type Move struct {
	Resource string `json:"resource"`
	From     string `json:"from"`
	To       string `json:"to"`
	// Role is the role that it has there, if it is higher than started.
	Role string `json:"role,omitempty"`
}

// Loss is a resource that is running, or promoted, and will not be so after the failure.
type Loss struct {
	Resource string `json:"resource"`
	// Role is the role that is lost, if it is higher than started.
	Role string `json:"role,omitempty"`
	Why  string `json:"why"`
}

// Fewer is a clone that will have fewer instances than before.
type Fewer struct {
	Resource string `json:"resource"`
	Before   int    `json:"before"`
	After    int    `json:"after"`
}

// Disturbance is a change to a resource on another node.
type Disturbance struct {
	Resource string `json:"resource"`
	Verb     string `json:"verb"`
	From     string `json:"from,omitempty"`
	To       string `json:"to,omitempty"`
	Reason   string `json:"reason,omitempty"`
}

// Input is the present state of a cluster.
type Input struct {
	sched.Input
	// NoQuorum is set when the remaining nodes have no quorum without the failed one.
	NoQuorum bool
	// Live is nil when only the CIB is known. Quorum then holds and every fence succeeds.
	Live *Live
}

// Nodes are the names of the members that can fail: those that are online.
func Nodes(in sched.Input) []string { return onlineMembers(sched.Parse(in)) }

func onlineMembers(m *model.Model) []string {
	var names []string
	for _, n := range m.Nodes {
		if n.Kind == model.Member && m.State.Node(n).Online && !m.State.Node(n).Unclean {
			names = append(names, n.Name)
		}
	}
	return names
}

// NodeFails predicts what happens to a cluster when a node fails suddenly. It returns an error for a node that is unknown
// or not online.
func NodeFails(in Input, node string) (*Outcome, error) {
	f, err := NewForecaster(in).NodesFail(node)
	if err != nil {
		return nil, err
	}
	return &f.Outcome, nil
}

// WithFailure returns the document as it is after the node has disappeared.
func WithFailure(doc *cibxml.Element, node string, noQuorum bool) *cibxml.Element {
	if noQuorum {
		doc = doc.WithAttr("have-quorum", "0").WithAttr("no-quorum-panic", "1")
	}
	return editNodeState(doc, node, func(state *cibxml.Element) *cibxml.Element {
		gone := state.WithAttr("in_ccm", "false").WithAttr("crmd", "offline").WithAttr("join", "down")
		if attrs := gone.Child("transient_attributes"); attrs != nil {
			gone = gone.WithChild(attrs, nil)
		}
		return gone
	})
}

// comparison compares a cluster before and after the failure.
type comparison struct {
	base  *sched.Result
	then  *Decision
	nodes []string // that fail
	// stuck are the operations that will never begin, with the reason.
	stuck       map[resourceTask]string
	steps       *steps
	unfenceable []string
	// planned are all operations in the graph.
	planned map[resourceTask]bool
	// changes are those of then, by resource.
	changes map[*model.Resource][]compile.Change
	out     *Forecast
}

func (c *comparison) fence() {
	for _, r := range c.out.Routes {
		if r.Problem != "" && slices.Contains(c.nodes, r.Target) {
			c.out.NotFenced = r.Problem
			return
		}
	}
	for _, n := range c.then.Transition.NodeChanges() {
		if n.Fence && c.isNode(n.Node) {
			c.out.Fence = n.Task
		}
	}
	m := c.then.Model
	switch {
	case c.out.Fence != "":
	case !m.Options.Fencing:
		c.out.NotFenced = "fencing is disabled (stonith-enabled=false): its resources are started elsewhere " +
			"although they may still be running"
	case !m.HasFenceDevice:
		c.out.NotFenced = "there is no fence device"
	case !m.Quorum:
		c.out.NotFenced = "the remaining nodes have no quorum"
		if c.out.Quorum.Reason != "" {
			c.out.NotFenced += " (" + c.out.Quorum.Reason + ")"
		}
	case m.Options.Maintenance:
		c.out.NotFenced = "the cluster is in maintenance mode"
	default:
		c.out.NotFenced = "nothing requires it"
	}
}

// resource compares a resource and everything below it.
func (c *comparison) resource(r *model.Resource) {
	if r.Kind == model.Clone && r.Anonymous() {
		c.clone(r)
		return
	}
	if r.Kind == model.Bundle {
		c.bundle(r)
		return
	}
	if r.Kind == model.Primitive {
		c.primitive(r)
		return
	}
	for _, child := range r.Children {
		c.resource(child)
	}
}

func (c *comparison) primitive(r *model.Resource) {
	running, x := c.base.Model.State.Rsc(r).Running, c.then.Model.Resource(r.ID)
	if len(running) == 0 || x == nil || c.stopsAnyway(r) || c.isImplied(r) {
		return
	}
	failed := slices.IndexFunc(running, c.isNode)
	switch to := c.host(x); {
	case to == nil:
		c.out.Lost = append(c.out.Lost, Loss{Resource: r.ID, Why: c.why(x)})
	case failed >= 0:
		c.out.Moves = append(c.out.Moves, Move{Resource: r.ID, From: running[failed].Name, To: to.Name, Role: c.role(x)})
	}
}

// stopsAnyway reports whether a resource is about to stop without any failure.
func (c *comparison) stopsAnyway(r *model.Resource) bool {
	return c.base.Model.State.Rsc(r).Managed && c.base.Assignment.Node(r) == nil
}

// host is the node on which a primitive runs after the failure, nil for none.
func (c *comparison) host(r *model.Resource) *model.Node {
	to := c.then.Assignment.Node(r)
	cannotStop := c.stuck[resourceTask{r, "stop"}] != "" || slices.ContainsFunc(c.changes[r], func(x compile.Change) bool {
		return x.Blocked && (x.Verb == "Stop" || x.Verb == "Move")
	})
	if running := c.then.Model.State.Rsc(r).Running; len(running) > 0 && cannotStop {
		to = running[0]
	} else if c.stopped(r) != "" || len(running) == 0 && !c.happens(r, "start") {
		return nil
	}
	if to == nil || c.isNode(to) {
		return nil
	}
	return to
}

func (c *comparison) isNode(n *model.Node) bool { return slices.Contains(c.nodes, n.Name) }

func (c *comparison) role(r *model.Resource) string {
	st := c.then.Model.State.Rsc(r)
	stays := st.Role == model.Promoted && slices.Contains(st.Running, c.host(r)) && !c.happens(r, "demote")
	if stays || c.happens(r, "promote") {
		return "Promoted"
	}
	return ""
}

// happens reports whether an operation is planned and can be carried out.
func (c *comparison) happens(r *model.Resource, task string) bool {
	return c.planned[resourceTask{r, task}] && c.stuck[resourceTask{r, task}] == ""
}

// why says why a resource is lost.
func (c *comparison) why(r *model.Resource) string {
	if why := cmp.Or(account.Nowhere(c.then.Result, r), c.stopped(r), c.stuck[resourceTask{r, "stop"}]); why != "" {
		return why
	}
	if !c.then.Model.State.Rsc(r).Managed {
		return "it is unmanaged or in maintenance, so the cluster does not recover it"
	}
	return "it stays on the node that failed"
}

// stopped says why a resource does not run although there is a node for it. It is "" when the resource runs.
func (c *comparison) stopped(r *model.Resource) string {
	if why := c.stuck[resourceTask{r, "start"}]; why != "" {
		return why
	}
	for _, x := range c.changes[r] {
		if !x.Blocked && x.Verb != "Stop" {
			continue
		}
		text := "it is stopped"
		if x.Blocked {
			text = "it cannot be started elsewhere"
		}
		if x.Reason != "" {
			text += ": " + account.PlainReason(x.Reason)
		}
		return text
	}
	return ""
}

// clone compares the instances of a clone, which are interchangeable.
func (c *comparison) clone(r *model.Resource) {
	x := c.then.Model.Resource(r.ID)
	if x == nil {
		return
	}
	before, promoted := c.now(r)
	after, next := c.later(x)
	switch {
	case len(before) > 0 && len(after) == 0:
		why := "no instance can run on another node"
		if len(x.Children) > 0 {
			var first *model.Resource
			x.Primitives(func(p *model.Resource) {
				if first == nil {
					first = p
				}
			})
			why = c.why(first)
		}
		c.out.Lost = append(c.out.Lost, Loss{Resource: r.ID, Why: why})
		return
	case len(after) < len(before):
		c.out.Fewer = append(c.out.Fewer, Fewer{Resource: r.ID, Before: len(before), After: len(after)})
	}
	gone := slices.DeleteFunc(slices.Clone(promoted), func(n string) bool { return slices.Contains(next, n) })
	successors := slices.DeleteFunc(slices.Clone(next), func(n string) bool { return slices.Contains(promoted, n) })
	why := "no other instance may be promoted"
	x.Primitives(func(p *model.Resource) { why = cmp.Or(c.stuck[resourceTask{p, "promote"}], why) })
	c.movePromotions(r.ID, gone, successors, len(next), why)
}

// movePromotions pairs the promoted instances that end with their successors. A clone with several of them, such as
// Galera, loses the role only when none remains.
func (c *comparison) movePromotions(id string, gone, successors []string, remaining int, why string) {
	for i, from := range gone[:min(len(gone), len(successors))] {
		c.out.Moves = append(c.out.Moves, Move{Resource: id, From: from, To: successors[i], Role: "Promoted"})
	}
	if len(gone) > 0 && remaining == 0 {
		c.out.Lost = append(c.out.Lost, Loss{Resource: id, Role: "Promoted", Why: why})
	}
}

// now returns the nodes on which a clone has instances, and those on which it has promoted ones.
func (c *comparison) now(r *model.Resource) (all, promoted []string) {
	r.Primitives(func(p *model.Resource) {
		st := c.base.Model.State.Rsc(p)
		if c.stopsAnyway(p) {
			return
		}
		for _, n := range st.Running {
			all = addOnce(all, n.Name)
			if st.Role == model.Promoted {
				promoted = addOnce(promoted, n.Name)
			}
		}
	})
	return all, promoted
}

// later returns the same for the time after the failure.
func (c *comparison) later(r *model.Resource) (all, promoted []string) {
	r.Primitives(func(p *model.Resource) {
		n := c.host(p)
		if n == nil {
			return
		}
		all = addOnce(all, n.Name)
		if c.role(p) != "" {
			promoted = addOnce(promoted, n.Name)
		}
	})
	return all, promoted
}

func addOnce(list []string, s string) []string {
	if slices.Contains(list, s) {
		return list
	}
	return append(list, s)
}

// disturbed finds the changes on other nodes that happen only because of the failure.
func (c *comparison) disturbed() {
	anyway, lost := map[Disturbance]bool{}, map[string]bool{}
	for _, l := range c.out.Lost {
		lost[l.Resource] = true
	}
	for _, x := range c.base.Transition.Changes() {
		anyway[disturbance(x)] = true
	}
	for _, x := range c.then.Transition.Changes() {
		d := disturbance(x)
		if d.From == "" || slices.Contains(c.nodes, d.From) || anyway[d] || c.isImplied(x.Resource) {
			continue
		}
		if c.stuck[resourceTask{x.Resource, "stop"}] != "" || lost[x.Resource.ID] {
			continue
		}
		if x.Verb == "Promote" {
			continue // this is the move of a promoted instance
		}
		c.out.Disturbed = append(c.out.Disturbed, d)
	}
}
