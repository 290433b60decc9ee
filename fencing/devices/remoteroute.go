package devices

import (
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/api"
)

// RouteRemote is Route for a remote node. No watchdog covers it, because it runs no sbd watcher.
func (c Coverage) RouteRemote(target string, survivors []string, quorate bool) api.FenceRoute {
	hasWatchdog := c.Config.WatchdogTimeout != 0
	c.Config.WatchdogTimeout = 0
	if c.Facts != nil {
		// A fenced that checks only the cluster nodes says nothing about this target by leaving it out.
		facts := *c.Facts
		facts.Nodes = slices.Clone(facts.Nodes)
		for i, n := range facts.Nodes {
			isTarget := func(m api.FenceMapping) bool { return strings.EqualFold(m.Node, target) }
			if n.Fencing != nil && !slices.ContainsFunc(n.Fencing.Mappings, isTarget) {
				health := *n.Fencing
				health.Mappings, facts.Nodes[i].Fencing = nil, &health
			}
		}
		c.Facts = &facts
	}
	route := c.Route(target, survivors, quorate)
	if route.Problem != "" && hasWatchdog {
		route.Problem += "; watchdog fencing does not cover remote nodes"
	}
	return route
}

// Router returns a function that is RouteRemote for remote nodes, and Route for cluster nodes.
func (c Coverage) Router(isRemote func(node string) bool) func(string, []string, bool) api.FenceRoute {
	return func(target string, survivors []string, quorate bool) api.FenceRoute {
		if isRemote(target) {
			return c.RouteRemote(target, survivors, quorate)
		}
		return c.Route(target, survivors, quorate)
	}
}
