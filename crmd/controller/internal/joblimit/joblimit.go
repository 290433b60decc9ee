// Package joblimit computes how many actions may be in flight, from the cluster file, the cluster options and the
// members' load.
package joblimit

import (
	"fmt"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/cluster"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/join"
	"github.com/holdfast-ha/holdfast/crmd/transition"
	"github.com/holdfast-ha/holdfast/vitals/throttle"
)

// Policy has the throttle settings.
type Policy struct {
	Cluster *cluster.State
	Members *join.Machine
	// All and Nodes are from the cluster file: the defaults, and the complete settings of nodes that have their own.
	All   throttle.Config
	Nodes map[string]throttle.Config
}

// Settings returns those of a node. Cluster options override the file's defaults. The file's settings for this one node
// override both, as a node's environment does in Pacemaker.
func (p *Policy) Settings(node string) throttle.Config {
	c, own := p.Nodes[node]
	if !own {
		c = p.All
	}
	o := p.Cluster.Options()
	if !c.OwnActionLimit && c.NodeActionLimit == p.All.NodeActionLimit && o.Has("node-action-limit") {
		c.NodeActionLimit = o.NodeActionLimit
	}
	if !c.OwnLoadThreshold && c.LoadThreshold == p.All.LoadThreshold && o.Has("load-threshold") {
		c.LoadThreshold = o.LoadThreshold
	}
	return c
}

// Limits returns the present limits for a transition with that batch-limit.
func (p *Policy) Limits(batch int) transition.Limits {
	all := p.Settings("")
	l := transition.Limits{Batch: batch, Exempt: all.Exempt,
		Node: make(map[string]int), Maximum: make(map[string]int), Strict: make(map[string]bool)}
	var nodes []throttle.Node
	for _, name := range p.Members.Names() {
		x, own := p.Members.Member(name), p.Settings(name)
		n := throttle.Node{Mode: own.Mode.Apply(x.Mode), Maximum: p.maximum(x, own)}
		nodes = append(nodes, n)
		l.Node[name], l.Maximum[name], l.Strict[name] = own.Jobs(n.Mode, n.Maximum), n.Maximum, own.NodeActionLimit > 0
	}
	l.Total = all.Total(batch, nodes)
	l.Remote = func(node string) (maximum int, strict bool) {
		if x := p.Members.Member(node); x != nil {
			maximum = all.Maximum(max(1, x.Cores))
		}
		return maximum, all.NodeActionLimit > 0
	}
	return l
}

// maximum is how many jobs a node takes at once. Until it has reported that, it is taken to be like this node.
func (p *Policy) maximum(x *join.Member, settings throttle.Config) int {
	switch self := p.Members.Member(p.Cluster.Node); {
	case x.Jobs > 0:
		return x.Jobs
	case x.Cores > 0:
		return settings.Maximum(x.Cores)
	case self != nil && self.Jobs > 0:
		return self.Jobs
	}
	return settings.Maximum(1)
}

// Describe shows the limits of each node, and the actions of a transition that wait for them. engine may be nil.
func (p *Policy) Describe(now time.Time, l transition.Limits, engine *transition.Engine) api.ThrottleStatus {
	status := api.ThrottleStatus{BatchLimit: l.Total, Exempt: l.Exempt}
	for _, name := range p.Members.Names() {
		setting := p.Settings(name).Mode
		n := api.ThrottleNode{Node: name, Mode: setting.Apply(p.Members.Member(name).Mode).String(),
			Setting: string(setting), Limit: l.Node[name], Maximum: l.Maximum[name], Inputs: []api.ThrottleInput{},
			NoInputs: len(p.Settings(name).Inputs) == 0}
		if engine != nil {
			for _, a := range engine.Pending() {
				if a.Node == name {
					n.Running++
				}
			}
			for _, h := range engine.Held() {
				if h.Action.Node == name {
					n.Waiting = append(n.Waiting, describeWaiter(now, h, &n, &l))
				}
			}
		}
		status.Nodes = append(status.Nodes, n)
	}
	return status
}

func describeWaiter(now time.Time, h transition.Held, n *api.ThrottleNode, l *transition.Limits) api.ThrottleWaiter {
	w := api.ThrottleWaiter{Action: h.Action.Key, Task: transition.Class(h.Action), Since: h.Since.UnixMilli(),
		For: now.Sub(h.Since).Milliseconds()}
	if h.Action.Resource != nil {
		w.Resource = h.Action.Resource.ID
	}
	switch h.Limit {
	case transition.BatchLimit:
		w.Reason = fmt.Sprintf("batch-limit is %d", l.Batch)
	case transition.ClusterLimit:
		w.Reason = fmt.Sprintf("a loaded node lowers the job limit of the whole cluster to %d (cluster_limit)", l.Total)
	case transition.MigrationLimit:
		w.Reason = "migration-limit is reached"
	case transition.NodeMaximum:
		w.Reason = fmt.Sprintf("the job limit of %s is %d", n.Node, n.Maximum)
	case transition.NodeLimit:
		w.Reason = fmt.Sprintf("%s is in mode %s, with a job limit of %d", n.Node, n.Mode, n.Limit)
	case transition.DestinationLimit:
		w.Reason = fmt.Sprintf("its start would have to wait: load has lowered the job limit of %s to %d",
			h.Destination, l.Node[h.Destination])
	}
	return w
}
