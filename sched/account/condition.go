package account

import (
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/sched"
	"github.com/holdfast-ha/holdfast/sched/handover"
	"github.com/holdfast-ha/holdfast/sched/model"
	"github.com/holdfast-ha/holdfast/sched/order"
	"github.com/holdfast-ha/holdfast/sched/rule"
	"github.com/holdfast-ha/holdfast/sched/scalar"
)

// Cause is why a resource does not run, or why the cluster does nothing about it. It is "" when the resource runs and the
// cluster manages it normally.
type Cause string

const (
	// Blocked: the resource has failed in a way that only an administrator may repair.
	Blocked Cause = "blocked"
	// Maintenance and Unmanaged: the cluster was told to leave the resource alone.
	Maintenance Cause = "maintenance"
	Unmanaged   Cause = "unmanaged"
	// Disabled: the resource was told to stop. StopAll: all resources were.
	Disabled Cause = "disabled"
	StopAll  Cause = "stop-all-resources"
	// Failed: the resource is still where it has failed, and has not been recovered yet.
	Failed Cause = "failed"
	// Halted: it failed, and its on-fail says that it is not started again before somebody has looked at it.
	Halted Cause = "halted"
	// Lost: the node on which the resource was is lost and has not been fenced, so nobody knows whether it still runs.
	Lost Cause = "lost"
	// Multiple: the resource is active on more nodes than allowed.
	Multiple Cause = "multiple"
	// Removed: the resource still runs, but is no longer in the configuration.
	Removed Cause = "removed"
	// Coming: the resource is about to start on the node that was chosen for it.
	Coming Cause = "coming"
	// Waiting: the resource cannot start before something else does. Circling: it can neither start nor stop, because orders
	// contradict each other.
	Waiting  Cause = "waiting"
	Circling Cause = "circling"
	// Unfenceable: the resource is not started because the cluster has no fence device. Inquorate: because it has no
	// quorum.
	Unfenceable Cause = "unfenceable"
	Inquorate   Cause = "inquorate"
	// Forbidden: no node may run the resource.
	Forbidden Cause = "forbidden"
)

// Condition says in which state a resource is, and why.
type Condition struct {
	// Resource is the configured name. All instances of a clone have one Condition.
	Resource string `json:"resource"`
	Cause    Cause  `json:"cause,omitempty"`
	// Wanted is set when the configuration wants the resource to run.
	Wanted bool `json:"wanted,omitempty"`
	// On are the nodes on which it is active.
	On []string `json:"on,omitempty"`
	// Stuck are those of them on which it is blocked. Other instances of a clone may be well.
	Stuck []string `json:"stuck,omitempty"`
	// Source is where the setting is that causes the condition: a resource, a node, or Defaults; "" stands for a cluster
	// property. For Waiting it is the resource that is waited for.
	Source string `json:"source,omitempty"`
	// OfNode is set when Source is a node: a resource may have the same name.
	OfNode bool `json:"of_node,omitempty"`
	// Why is the cause as a complete clause.
	Why string `json:"why,omitempty"`
	// NeverRan is set for a blocked resource that is certainly not running: its node could not stop it, but it never ran
	// there.
	NeverRan bool `json:"never_ran,omitempty"`
	// Held is a later member of the same group that the cluster does not stop, so that a disabled resource cannot stop either.
	Held string `json:"held,omitempty"`
	// Obstacles are the reasons for each node when no node may run the resource.
	Obstacles []Obstacle `json:"obstacles,omitempty"`
}

// Defaults is the source of settings that all resources have.
const Defaults = "rsc_defaults"

// Conditions judges every resource of a plan, in the order of the configuration. The plan must have been made with
// Options.Explain.
func Conditions(r *sched.Result, loops []order.Loop) []Condition {
	j := &judge{Result: r, loops: loops}
	var list []Condition
	at := map[string]int{}
	for _, top := range r.Model.Resources {
		top.Primitives(func(p *model.Resource) {
			if p.Internal || p.Orphan && len(r.Model.State.Rsc(p).Running) == 0 {
				return
			}
			c := j.condition(p)
			i, seen := at[c.Resource]
			switch {
			case !seen:
				at[c.Resource] = len(list)
				list = append(list, c)
			case c.Cause == Removed: // an instance, under the name that it had before its clone was changed
				list[i].On = append(list[i].On, c.On...)
			case c.Cause == Blocked || len(list[i].On) == 0 && len(c.On) > 0:
				c.On, c.Stuck = append(list[i].On, c.On...), append(list[i].Stuck, c.Stuck...)
				list[i] = c
			default:
				list[i].On = append(list[i].On, c.On...)
			}
		})
	}
	return list
}

// judge has what is needed to judge several resources.
type judge struct {
	*sched.Result
	loops []order.Loop
	stuck map[string]bool // resources with an action that can never begin; nil until it is first needed
	// behind are the nodes whose fencing the start of a resource waits for; nil until it is first needed.
	behind map[string][]string
	// held are resources that may be others under a new name; nil until they are first needed.
	held map[string]handover.Withheld
	lookups
}

// withheld finds what a resource waits for because that may be the same under its old name.
func (j *judge) withheld(p *model.Resource) (handover.Withheld, bool) {
	if j.held == nil {
		j.held = make(map[string]handover.Withheld)
		for _, w := range handover.Held(j.Result) {
			j.held[w.ID] = w
		}
	}
	w, ok := j.held[p.XMLID]
	return w, ok
}

func (j *judge) condition(p *model.Resource) Condition {
	st := j.Model.State.Rsc(p)
	c := Condition{Resource: p.XMLID, Wanted: !p.Orphan && disabled(p) == nil && !j.Model.Options.StopAll}
	for _, n := range st.Running {
		c.On = append(c.On, n.Name)
	}
	switch hold := j.Model.State.Hold(p); {
	case j.lost(p) != "":
		c.Cause, c.Source = Lost, j.lost(p)
		c.Why = c.Source + " is lost and has not been fenced"
	case hold == model.HoldBlocked:
		c.Cause, c.Why, c.NeverRan = Blocked, j.blocked(p), neverRan(j.Model, p)
		c.Stuck = slices.Clone(c.On)
	case p.Orphan:
		c.Cause, c.Why = Removed, "it is no longer in the configuration"
	case hold == model.HoldMaintenance:
		c.Cause = Maintenance
		c.Why = "the whole cluster is in maintenance"
		if !j.Model.Options.Maintenance {
			c.Source = j.origin(p, "maintenance")
			c.Why = c.Source + " is in maintenance"
		}
	case hold == model.HoldUnmanaged:
		c.Cause = Unmanaged
		if v, set := p.Meta.Lookup("is-managed"); set && !strings.EqualFold(v, "default") && !scalar.IsTrue(v) {
			c.Source = j.origin(p, "is-managed")
			c.Why = c.Source + " has is-managed=false"
		} else {
			for _, n := range st.Running {
				if j.Model.State.Node(n).Maintenance {
					c.Cause, c.Source, c.OfNode, c.Why = Maintenance, n.Name, true, "node "+n.Name+" is in maintenance"
				} else if j.Model.State.Node(n).JoinTimedOut {
					c.Source, c.OfNode, c.Why = n.Name, true, "it is unmanaged until crmd on "+n.Name+" has joined"
				}
			}
		}
	case disabled(p) != nil:
		c.Cause = Disabled
		c.Source = j.origin(disabled(p), "target-role")
		if c.Why = c.Source + " has target-role=Stopped"; len(c.On) > 0 {
			if c.Held = j.after(p); c.Held != "" {
				c.Why = c.Held + " has to stop first, and the cluster does not stop it"
			} else if j.circles(p) {
				c.Cause, c.Why = Circling, Contradicting
			}
		}
	case j.Model.Options.StopAll:
		c.Cause, c.Why = StopAll, "stop-all-resources is set"
	case len(st.Running) == 0:
		j.down(p, &c)
	case st.PartialTarget == nil && j.Model.State.MultiplyActive(p):
		c.Cause, c.Why = Multiple, "it is active on more than one node"
	case st.Failed && !st.FailureIgnored:
		c.Cause, c.Why = Failed, failure(j.Model, p, nil)
	case j.circles(p):
		c.Cause, c.Why = Circling, Contradicting
	}
	return c
}

// disabled returns the resource that is told to stop, the given one or what it is in; nil when there is none.
func disabled(p *model.Resource) *model.Resource {
	for x := p; x != nil; x = x.Parent {
		if role, _ := x.TargetRole(); role == model.Stopped {
			return x
		}
	}
	return nil
}

// down says why a resource that should run does not run.
func (j *judge) down(p *model.Resource, c *Condition) {
	n := j.Assignment.Node(p)
	if w, ok := j.withheld(p); ok {
		c.Cause, c.Source, c.Why = Waiting, w.By.Rsc.XMLID, w.Why()
		return
	}
	for _, x := range j.changesOf(p) {
		if !x.Blocked || x.Reason == "" {
			continue
		}
		c.Cause = Waiting
		if c.Source, c.Why = j.waitsFor(x.Reason); c.Source == "" {
			c.Why = "it cannot start now: " + x.Reason
		}
		if strings.Contains(x.Reason, "quorum") {
			c.Cause, c.Why = Inquorate, "nothing is started without quorum"
		}
		return
	}
	switch {
	case j.Model.Options.Fencing && !j.Model.HasFenceDevice:
		c.Cause, c.Why = Unfenceable, "nothing is started without a fence device"
	case n != nil && j.circles(p):
		c.Cause, c.Why = Circling, Contradicting
	case n != nil:
		c.Cause, c.Source, c.OfNode, c.Why = Coming, n.Name, true, "it is about to start on "+n.Name
		if first := j.fencedBefore(p); len(first) > 0 {
			c.Why = "it starts on " + n.Name + " once " + strings.Join(first, " and ") + " has been fenced"
		}
	case !j.Model.Quorum && j.Model.Options.NoQuorum != model.QuorumIgnore:
		c.Cause, c.Why = Inquorate, "nothing is started without quorum"
	case halt(j.Result, p) != nil:
		c.Cause, c.Why = Halted, halted(j.Result, p)
	case j.companion(p) != nil:
		with := j.companion(p)
		c.Cause, c.Source = Waiting, with.XMLID
		switch {
		case j.placed(with):
			c.Why = "it must run where " + c.Source + " is promoted, but that is not promoted anywhere"
		case j.runs(c.Source):
			c.Why = "it must run with " + c.Source + ", which cannot stay where it is"
		default:
			c.Why = "it must run with " + c.Source + ", which does not run"
		}
	default:
		c.Cause, c.Obstacles = Forbidden, obstacles(j.Result, p)
		var each []string
		for _, o := range c.Obstacles {
			each = append(each, o.Node+": "+o.Why)
		}
		if c.Why = "no node may run it: " + strings.Join(each, "; "); len(each) == 0 {
			c.Why = "there is no node"
		}
		for _, n := range j.Log.Notes {
			if n.Subject == p.ID && n.Stage == stageScore {
				c.Why = "it " + n.Why
			}
		}
		blameTicket(c.Obstacles, j.Log.TicketBans, p)
	}
}

// Contradicting is why a resource neither starts nor stops that takes part in a loop of orders.
const Contradicting = "its orders contradict each other"

// circles reports whether an action of a resource is part of a loop in the plan, or has to wait for one.
func (j *judge) circles(p *model.Resource) bool {
	if j.stuck == nil {
		j.stuck = Stuck(j.Result, j.loops)
	}
	return j.stuck[p.ID]
}

// Stuck returns the resources with an action that can never begin, because in the end it waits for itself. Without loops of orders there are none.
func Stuck(r *sched.Result, loops []order.Loop) map[string]bool {
	if len(loops) == 0 {
		return map[string]bool{}
	}
	g := r.Transition.Graph(0)
	waits, after := map[int]int{}, map[int][]int{}
	var free []int
	for _, s := range g.Synapses {
		waits[s.Action.ID] = 0
	}
	for _, s := range g.Synapses {
		for _, in := range s.Inputs {
			if _, there := waits[in.ID]; there {
				waits[s.Action.ID]++
				after[in.ID] = append(after[in.ID], s.Action.ID)
			}
		}
		if waits[s.Action.ID] == 0 {
			free = append(free, s.Action.ID)
		}
	}
	for len(free) > 0 {
		id := free[len(free)-1]
		free = free[:len(free)-1]
		for _, next := range after[id] {
			if waits[next]--; waits[next] == 0 {
				free = append(free, next)
			}
		}
	}
	out := map[string]bool{}
	for _, s := range g.Synapses {
		if waits[s.Action.ID] > 0 && s.Action.Resource != nil {
			out[name(s.Action)] = true
		}
	}
	return out
}

// blocked says which failure blocks a resource.
func (j *judge) blocked(p *model.Resource) string {
	if why := failure(j.Model, p, nil); why != "" {
		return why
	}
	var nodes []string
	for _, n := range j.Model.State.Rsc(p).Running {
		nodes = append(nodes, n.Name)
	}
	if len(nodes) > 1 {
		return "it is active on " + strings.Join(nodes, " and ")
	}
	return "one of its members is blocked"
}

// failure is the last recorded failure of a resource on a node, or on any for nil; "" when there is none.
func failure(m *model.Model, p *model.Resource, n *model.Node) string {
	var found *model.Op
	for _, o := range m.Failures {
		if o.Node == nil || n != nil && o.Node != n || o.Rsc != p && (o.Rsc == nil || o.Rsc.XMLID != p.XMLID || p.Unique) {
			continue
		}
		if found == nil || o.Changed >= found.Changed {
			found = o
		}
	}
	if found == nil {
		return ""
	}
	return failed(found, n == nil)
}

// failed describes a failure, with its node or without.
func failed(o *model.Op, where bool) string {
	why := lrm.RC(o.RC).String()
	if o.Status != int(lrm.Done) {
		why = strings.ToLower(lrm.Status(o.Status).String())
	}
	text := "its " + o.Task + " failed"
	if where {
		text += " on " + o.Node.Name
	}
	text += ": " + why
	if said := o.XML.Get("exit-reason"); said != "" {
		text += " (" + said + ")"
	}
	return text
}

// neverRan reports whether the resource never ran on any of the nodes that failed to stop it.
func neverRan(m *model.Model, p *model.Resource) bool {
	found := false
	for _, o := range m.Failures {
		if o.Task != "stop" || o.Rsc == nil || o.Rsc.XMLID != p.XMLID {
			continue
		}
		if rc := lrm.ParseOp(o.XML).RC; lrm.StopDisowned(p.Agent.Provider, rc) {
			return false // the cluster did not start it, but somebody else may have
		}
		if found = o.XML.Get("crm-debug-origin") == lrm.OriginNeverRan; !found {
			return false
		}
	}
	return found
}

// origin returns where the meta attribute is set that is in force for a resource: the id of a resource, or Defaults. It is
// "" when the attribute is not set.
func (j *judge) origin(p *model.Resource, attribute string) string {
	for x := p; x != nil; x = x.Parent {
		c := &rule.Context{World: j.Model.World, Agent: &x.Agent}
		if c.Blocks(nil, x.XML, "meta_attributes", "", rule.Keep).Has(attribute) {
			return x.XMLID
		}
	}
	if p.Meta.Has(attribute) {
		return Defaults
	}
	return ""
}
