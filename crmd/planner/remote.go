package planner

import (
	"slices"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/crmd/controller"
	"github.com/holdfast-ha/holdfast/crmd/internal/remoteaddr"
	"github.com/holdfast-ha/holdfast/sched"
	"github.com/holdfast-ha/holdfast/sched/create"
	"github.com/holdfast-ha/holdfast/sched/graph"
	"github.com/holdfast-ha/holdfast/sched/model"
	"github.com/holdfast-ha/holdfast/sched/whatif"
)

// listRemoteNodes returns the remote and guest nodes as the scheduler has read them.
func listRemoteNodes(r *sched.Result) (list []controller.RemoteNode) {
	for _, n := range r.Model.Nodes {
		c := n.Connection
		if !n.IsRemoteType() || c == nil {
			continue
		}
		role, _ := c.TargetRole()
		x := controller.RemoteNode{Name: n.Name, InBundle: c.Bundled(), Disabled: role == model.Stopped || c.Orphan,
			Maintenance: r.Model.State.Node(n).Maintenance || !r.Model.State.Rsc(c).Managed}
		x.Disconnected = isDisconnected(r.Model.State, n)
		switch {
		case c.Container != nil:
			params := r.Assignment.B.Conf.Params(c, nil)
			x.Container, x.GuestAddr, x.GuestPort = c.Container.ID, params.Get("addr"), params.Get("port")
			if host := r.Model.State.Current(c.Container); host != nil && r.Assignment.B.Conf.NeedsHostAddress(c) {
				x.GuestAddr = host.Name
			}
		case c.Orphan:
			x.Address = n.State.Get(lrm.AttrAddress)
		default:
			x.Address = remoteaddr.Of(c.ID, r.Assignment.B.Conf.Params(c, nil).Get)
		}
		list = append(list, x)
	}
	return list
}

func isDisconnected(s *model.State, n *model.Node) bool {
	connection := s.Rsc(n.Connection)
	return !s.Node(n).Online || s.Node(n).Unseen || connection.Failed ||
		slices.ContainsFunc(connection.Running, func(host *model.Node) bool { return s.Node(host).Unclean })
}

// listLeaseSteps returns by ticket what a remote node has to do when that is lost.
func listLeaseSteps(d *whatif.Decision) map[string][]api.LeaseStep {
	if !d.Model.HasRemoteNodes {
		return nil
	}
	steps := make(map[string][]api.LeaseStep)
	conf := d.Assignment.B.Conf
	for ticket, losses := range sched.TicketLosses(d.Model, d.Input) {
		listed := make(map[api.LeaseStep]bool) // the instances of a clone have the same steps
		for _, l := range losses {
			onFail := conf.ResponseTo(l.Rsc, lrm.OpKey(l.Rsc.ID, "stop", 0), "stop", true).OnFail
			step := api.LeaseStep{Resource: model.BaseName(l.Rsc.ID), Task: "stop", Stage: l.Stage,
				Resets: onFail == model.FailFence}
			if l.Role == model.Promoted {
				step.Task = "demote"
			}
			if !listed[step] {
				listed[step], steps[ticket] = true, append(steps[ticket], step)
			}
		}
	}
	return steps
}

// findReach returns a function that says whether the state of a remote node can matter to a component: the node's
// connection or container belongs to it, or a resource that may be active there.
func findReach(r *sched.Result, components map[string]string) func(component, node string) bool {
	byNode := make(map[string]map[string]bool)
	return func(component, node string) bool {
		n := r.Model.NodeNamed(node)
		if n == nil || n.Connection == nil {
			return true
		}
		if byNode[node] == nil {
			byNode[node] = make(map[string]bool)
			for _, x := range r.Model.All {
				if x == n.Connection || x == n.Connection.Container ||
					x.Kind == model.Primitive && create.MayBeActive(r.Assignment.S, x, n) {
					byNode[node][components[model.BaseName(x.ID)]] = true
				}
			}
		}
		return byNode[node][component]
	}
}

// connectBeforeGuestFences lets a remote node's connection start without waiting for the fence of a guest. Pacemaker's
// graph has a cycle there: that fence waits for a probe of the guest's container on the node that is being connected.
func connectBeforeGuestFences(g *graph.Graph) {
	isGuestFence := func(a *graph.Action) bool { return a.Task == graph.TaskFence && a.Kind == graph.Pseudo }
	for _, s := range g.Synapses {
		if a, r := s.Action, s.Action.Resource; a.Task == "start" && r != nil && a.Meta("container") == "" &&
			lrm.IsConnectionAgent(r.Class, r.Provider, r.Type) {
			s.Inputs = slices.DeleteFunc(s.Inputs, isGuestFence)
		}
	}
}
