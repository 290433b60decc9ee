package readiness

import (
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/fencing/budget"
	"github.com/holdfast-ha/holdfast/fencing/devices"
	"github.com/holdfast-ha/holdfast/internal/fencekind"
)

// routeFence says how survivors would fence a target. A fence that is failing now is not expected to succeed.
func (c *checker) routeFence(target string, survivors []string, quorate bool) api.FenceRoute {
	for _, n := range c.reported() {
		if why := n.Unfenced[target]; why != "" {
			return api.FenceRoute{Target: target, Problem: "the fencing of " + target + " is failing: " + why}
		}
	}
	route := c.coverage.Router(c.forecaster.Base.IsRemote)(target, survivors, quorate)
	var ids []string
	least := int64(0)
	for _, step := range route.Steps {
		switch ids = append(ids, step.Device); c.classify(step.Device) {
		case fencekind.SBD:
			least += c.findSetting(budget.SettingMsgwait)
		case fencekind.Watchdog:
			least += c.findSetting(budget.SettingWatchdog)
		}
	}
	route.Takes = max(route.Takes, least, c.measureLevel(ids))
	return route
}

func (c *checker) classify(device string) fencekind.Kind {
	for _, d := range c.coverage.Config.Devices {
		if d.ID == device {
			return fencekind.Classify(d.Agent)
		}
	}
	if device == devices.Watchdog {
		return fencekind.Watchdog
	}
	return fencekind.Other
}

func (c *checker) findSetting(name string) (ms int64) {
	for _, s := range c.Budget.Settings {
		if s.Name == name {
			return s.Value
		}
	}
	return 0
}

// measureLevel returns the slowest median of the past fences with exactly these devices, in ms.
func (c *checker) measureLevel(ids []string) (ms int64) {
	for _, n := range c.reported() {
		if n.Fencing == nil {
			continue
		}
		for _, f := range n.Fencing.Figures {
			if f.Device == strings.Join(ids, ",") && f.Action != "on" {
				ms = max(ms, f.Median)
			}
		}
	}
	return ms
}

// readsPower reports whether a route has a device that can tell that its target is off, which ends the grace period.
func (c *checker) readsPower(route api.FenceRoute) bool {
	return slices.ContainsFunc(route.Steps, func(step api.FenceStep) bool {
		kind := c.classify(step.Device)
		return kind == fencekind.Other || kind.Method() == fencekind.BMC
	})
}

// checkFencePaths finds two nodes that can fence each other only through their only link.
func (c *checker) checkFencePaths() {
	v := &c.Facts.View
	if len(v.Nodes) != 2 || len(c.online) != 2 || len(v.Members[0].Addrs) != 1 || !c.model.Options.Fencing {
		return
	}
	var evidence []string
	for _, n := range c.reported() {
		rest := c.coverage
		for _, id := range n.SharedFenceDevices {
			rest = rest.Without(id)
		}
		for _, peer := range without(c.online, n.Node) {
			route := c.coverage.Route(peer, []string{n.Node}, true)
			if route.Problem == "" && rest.Route(peer, []string{n.Node}, true).Problem != "" {
				evidence = append(evidence, n.Node+" reaches "+list(n.SharedFenceDevices)+
					" through the interface of link 0, and has no other way to fence "+peer)
			}
		}
	}
	if len(evidence) == 0 {
		return
	}
	c.warn("shared-fence-path", "", "the fence devices share the only link: while it is down no node can be fenced, "+
		"and when it returns the nodes may fence each other", "add a second link, or reach the BMCs through another "+
		"network", evidence...)
	for i, s := range c.report.Scenarios {
		if s.Kind == api.ScenarioLink {
			c.report.Scenarios[i].Survives = false
			c.report.Scenarios[i].Remark = "it is the only link, and the fence devices depend on it too"
		}
	}
}
