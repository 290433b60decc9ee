package checkup

import (
	"cmp"
	"slices"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/value"
	"github.com/holdfast-ha/holdfast/hcs/state"
	"github.com/holdfast-ha/holdfast/internal/verdict"
	"github.com/holdfast-ha/holdfast/sched/account"
)

// checkRemoteNode reports the states in which a remote, guest or bundle node differs from a cluster node. It returns
// false for the other states.
func (c *checker) checkRemoteNode(n *state.Node) bool {
	if what := n.Attributes[api.DeniedWriteAttribute]; what != "" {
		c.add(Attention, "if an agent needs that, grant it to the ACL group holdfast-remote; then: attrd_updater -N "+
			n.Name+" -n "+api.DeniedWriteAttribute+" -D", "%s node %s was denied a write to %s", n.Kind, n.Name, what)
	}
	switch {
	case n.Remote.InUse && !n.Online && !n.Unclean:
		c.add(Attention, "on "+n.Name+": systemctl status holdfast-remote; if it is off: hcs stonith confirm "+n.Name,
			"remote node %s is not connected, and may still be running resources", n.Name)
	case n.State == "standby", n.State == "online", n.State == "unclean" && n.Kind == "remote":
		return false
	case n.State == "maintenance": // an unmanaged connection has a line of its own
		return !value.IsTrue(n.Attributes["maintenance"])
	case n.State == "unclean":
		c.add(Bad, "why: hcs explain "+n.Name, "%s node %s has failed: its resources are recovered once %s has stopped",
			n.Kind, n.Name, n.Remote.Container)
	case n.State != "offline" || n.Remote.Disabled || !c.quorate():
	case n.Kind == "remote":
		c.add(Attention, adviseConnecting(n.Name), "remote node %s is offline", n.Name)
	case n.Kind == "guest" && n.Remote.Host != "" && !c.isLost(n.Remote.Host):
		c.add(Attention, adviseConnecting(n.Name), "guest node %s is offline, although %s runs on %s", n.Name,
			n.Remote.Container, n.Remote.Host)
	}
	return true
}

func (c *checker) isLost(node string) bool {
	n := c.Cluster.Node(node)
	return n != nil && n.Unclean
}

func adviseConnecting(node string) string {
	return "on " + node + ": systemctl status holdfast-remote; if it has not joined yet: hcs cluster token --remote " +
		node
}

// adviseOnFailure says what to do about a failed operation.
func (c *checker) adviseOnFailure(f *state.Failure) string {
	if n := c.Cluster.Node(f.Resource); n != nil && n.Kind == "remote" && !n.Online {
		return "the cluster reconnects once holdfast-remote runs on " + n.Name
	}
	return "after fixing the cause: hcs resource cleanup " + f.Resource
}

// adviseStarting says how to bring an offline node online, "" if its connection or container says that.
func (c *checker) adviseStarting(node string) string {
	switch n := c.Cluster.Node(node); {
	case n == nil || n.Remote == nil:
		return "on " + node + ": hcs cluster start"
	case n.Kind == "remote" && n.Remote.Disabled:
		return "hcs resource enable " + node
	case n.Kind == "remote":
		return "on " + node + ": systemctl start holdfast-remote"
	case n.Kind == "guest":
		return "hcs explain " + n.Remote.Container
	}
	return ""
}

// putRemoteNodesFirst sorts the obstacles on remote and guest nodes to the front. A resource that is banned from the
// cluster nodes is usually meant to run there, so deleting the bans is not the first advice.
func (c *checker) putRemoteNodesFirst(obstacles []account.Obstacle) []account.Obstacle {
	var remote, others []account.Obstacle
	for _, o := range obstacles {
		if n := c.Cluster.Node(o.Node); n != nil && n.Remote != nil {
			if n.State == "offline" { // the scheduler counts a node with a disabled connection as shutting down
				o.Is, o.About = account.Offline, n.Name
			}
			remote = append(remote, o)
		} else {
			others = append(others, o)
		}
	}
	return append(remote, others...)
}

// isBannedByFailures reports whether a resource may run nowhere because it has failed everywhere.
func isBannedByFailures(x account.Condition) bool {
	return len(x.Obstacles) > 0 &&
		!slices.ContainsFunc(x.Obstacles, func(o account.Obstacle) bool { return o.Is != account.Failures })
}

// bundlePart is an address, a container or a connection of a bundle.
type bundlePart struct {
	bundle *state.Resource
	// isContainer is false for what only follows a container.
	isContainer bool
}

// indexBundleParts returns the resources that the scheduler makes for bundles, by id.
func indexBundleParts(cluster *state.Cluster) map[string]bundlePart {
	parts := map[string]bundlePart{}
	for i, r := range cluster.Resources {
		for _, p := range r.Parts {
			parts[p.ID] = bundlePart{bundle: &cluster.Resources[i]}
		}
		for _, m := range r.Members {
			if m.Replica != nil {
				parts[m.Replica.Container] = bundlePart{&cluster.Resources[i], true}
				delete(parts, m.Replica.Resource)
			}
		}
	}
	return parts
}

// hasRunningReplica reports whether a bundle still provides its service.
func (c *checker) hasRunningReplica(bundle *state.Resource) bool {
	services := c.Verdict.Index()
	return slices.ContainsFunc(bundle.Members, func(m state.Resource) bool {
		s := services[cmp.Or(m.Replica.Resource, m.Replica.Container)]
		return s != nil && (s.IsUp() || s.Unpromoted || s.State == verdict.Unknown)
	})
}

// checkBundlePart says once for each replica why it does not run. It returns false for other conditions.
func (c *checker) checkBundlePart(x account.Condition, p bundlePart) bool {
	if x.Cause != account.Forbidden && x.Cause != account.Waiting && x.Cause != account.Coming {
		return false
	}
	if !p.isContainer {
		return true // its failures are listed anyway
	}
	severity := Bad
	if c.hasRunningReplica(p.bundle) {
		severity = Attention
	}
	c.add(severity, c.ways(x), "container %s of bundle %s does not run: %s", x.Resource, p.bundle.ID, x.Why)
	return true
}
