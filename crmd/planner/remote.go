package planner

import (
	"github.com/holdfast-ha/holdfast/crmd/controller"
	"github.com/holdfast-ha/holdfast/crmd/internal/remoteaddr"
	"github.com/holdfast-ha/holdfast/sched"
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
