package planner

import (
	"slices"

	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/crmd/controller"
	"github.com/holdfast-ha/holdfast/crmd/internal/remoteaddr"
	"github.com/holdfast-ha/holdfast/sched"
	"github.com/holdfast-ha/holdfast/sched/graph"
	"github.com/holdfast-ha/holdfast/sched/model"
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
		if c.Container != nil {
			x.Container = c.Container.ID
		} else {
			x.Address = remoteaddr.Of(c.ID, r.Assignment.B.Conf.Params(c, nil).Get)
		}
		list = append(list, x)
	}
	return list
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
