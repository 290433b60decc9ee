package readiness

import (
	"slices"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/clusterfile/option"
	"github.com/holdfast-ha/holdfast/fencing/devices"
	"github.com/holdfast-ha/holdfast/sched/model"
)

// maxRemoteForecasts bounds the remote nodes whose loss is forecast, because each forecast runs the scheduler.
const maxRemoteForecasts = 16

// checkRemoteFencing finds remote nodes that no fence device covers, whether they are online or not.
func (c *checker) checkRemoteFencing() {
	if !c.model.Options.Fencing || !c.model.HasFenceDevice || len(c.online) == 0 {
		return // that is a finding already
	}
	var assumed []string
	for _, n := range c.model.Nodes {
		if !n.IsRemote() || n.Connection == nil || n.Connection.Orphan {
			continue
		}
		route := c.coverage.RouteRemote(n.Name, c.online, true)
		if route.Problem != "" {
			c.fail("unfenceable", n.Name, "the loss of remote node "+n.Name+" would not be recovered: "+route.Problem,
				c.fenceFix(&route), c.describeDevices(&route)...)
			c.alarm(api.Critical)
		} else if slices.ContainsFunc(route.Steps, c.isAssumed) {
			assumed = append(assumed, n.Name)
		}
	}
	if len(assumed) > 0 {
		c.skip("whether a fence device knows the remote node %s: none names it in pcmk_host_list or pcmk_host_map",
			list(assumed))
	}
}

// checkDeniedWrites finds agents that may lack their shared state, because they ignore a denied write.
func (c *checker) checkDeniedWrites() {
	for _, n := range c.model.Nodes {
		if what := n.Attrs.Get(api.DeniedWriteAttribute); what != "" {
			c.warn("denied-write", n.Name, "remote node "+n.Name+" was denied a write to "+what,
				"if an agent needs that, grant it to the ACL group holdfast-remote; then: attrd_updater -N "+n.Name+
					" -n "+api.DeniedWriteAttribute+" -D", "the node has the attribute "+api.DeniedWriteAttribute)
		}
	}
}

// isAssumed reports whether a device counts as covering a target only because it names no hosts at all.
func (c *checker) isAssumed(step api.FenceStep) bool {
	return !step.Verified && slices.ContainsFunc(c.coverage.Config.Devices, func(d api.FenceDevice) bool {
		return d.ID == step.Device && len(devices.Hosts(d)) == 0
	})
}

// listForecastRemotes returns the remote nodes whose loss is forecast: those that run something.
func (c *checker) listForecastRemotes() []string {
	busy := slices.DeleteFunc(c.forecaster.Base.OnlineRemotes(), func(name string) bool {
		return len(c.model.State.Node(c.model.NodeNamed(name)).Running) == 0
	})
	if len(busy) > maxRemoteForecasts {
		c.skip("the loss of the remote nodes %s; hcs simulate NODE predicts it", list(busy[maxRemoteForecasts:]))
		return busy[:maxRemoteForecasts]
	}
	return busy
}

// checkBundles reads the configuration, because the scheduler leaves out a bundle that it cannot reach.
func (c *checker) checkBundles() {
	for e := range c.Doc.Child("configuration").Child("resources").Tags("bundle") {
		if inner := e.Child("primitive"); inner != nil && !option.IsReachable(e) {
			c.fail("bundle-unreachable", e.ID(),
				inner.ID()+" cannot start: the cluster cannot reach the containers of "+e.ID(),
				"hcs resource bundle update "+e.ID()+" network control-port=3121",
				"the bundle has a resource, but neither control-port nor ip-range-start")
		}
	}
}

// isPlumbing reports whether a resource only lets services run: a connection, or the address of a bundle's replica.
func isPlumbing(r *model.Resource) bool {
	bundle := r.Outermost().Bundle
	return r.Connection ||
		bundle != nil && slices.ContainsFunc(bundle.List, func(rep *model.Replica) bool { return rep.IP == r })
}

// addBundle lists what a host needs for the containers of a bundle. The resource inside needs nothing on the host.
func (l *lister) addBundle(r *model.Resource) {
	b := r.Bundle
	if len(b.List) == 0 {
		return
	}
	addAgent := func(part *model.Resource) {
		l.add(r, api.NeedsAgent, part.Agent.Class+":"+part.Agent.Provider+":"+part.Agent.Type)
		l.needs[len(l.needs)-1].Agent = part.Agent
	}
	addAgent(b.List[0].Container)
	l.add(r, api.NeedsRuntime, b.Agent)
	l.add(r, api.NeedsImage, b.Image)
	l.needs[len(l.needs)-1].Params = map[string]string{"runtime": b.Agent}
	if first := b.List[0]; first.IP != nil {
		if addAgent(first.IP); b.Interface != "" {
			l.add(r, api.NeedsInterface, b.Interface)
		} else {
			l.add(r, api.NeedsNetwork, first.Address)
		}
	}
}
