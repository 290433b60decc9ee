package readiness

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/fencing/devices"
	"github.com/holdfast-ha/holdfast/sched/model"
	"github.com/holdfast-ha/holdfast/sched/whatif"
)

// forecast adds the scenario in which nodes fail together. It returns nil if the evaluation is canceled.
func (c *checker) forecast(kind api.ScenarioKind, subject string, nodes ...string) (*api.Scenario, whatif.Quorum) {
	if c.canceled = c.canceled || c.Canceled != nil && c.Canceled(); c.canceled {
		return nil, whatif.Quorum{}
	}
	f, err := c.forecaster.NodesFail(nodes...)
	if err != nil {
		c.skip("the loss of %s: %v", subject, err)
		return nil, whatif.Quorum{}
	}
	s := api.Scenario{Kind: kind, Subject: subject, Quorate: f.Quorum.Quorate, Fences: f.Routes}
	if len(f.Routes) == 0 && f.NotFenced != "" {
		s.Remark = "not fenced: " + f.NotFenced
	}
	for _, m := range f.Moves {
		if !whatif.IsFenceDevice(c.model, m.Resource) {
			s.Moves = append(s.Moves, api.ScenarioMove{Resource: m.Resource, To: m.To, Role: m.Role})
		}
	}
	for _, l := range f.LostServices(c.model) {
		s.Lost = append(s.Lost, api.ScenarioLoss(l))
	}
	for _, outage := range c.listDatabaseOutages(nodes...) {
		if !slices.ContainsFunc(s.Lost, func(l api.ScenarioLoss) bool { return l.Resource == outage.Resource }) {
			s.Lost = append(s.Lost, outage)
		}
	}
	// Without quorum, nothing counts as lost that is stopped already.
	policy := c.model.Options.NoQuorum
	mayRun := s.Quorate || policy == model.QuorumIgnore || policy == model.QuorumFreeze
	s.Survives = mayRun && !isHarmful(&s)
	if len(s.Moves) > 0 {
		detection := c.Facts.View.Token
		if f.Quorum.NeedsDevice {
			detection = max(detection, c.Facts.DeviceDelay)
		}
		s.Expected, s.Limit = detection+f.Expected.Milliseconds(), detection+c.Facts.View.Grace+f.Limit.Milliseconds()
		if !slices.ContainsFunc(f.Routes, c.readsPower) {
			s.Expected += c.Facts.View.Grace
		}
		for _, id := range f.Unmeasured {
			c.unmeasured = appendOnce(c.unmeasured, id)
		}
	}
	c.report.Scenarios = append(c.report.Scenarios, s)
	return &s, f.Quorum
}

// isHarmful reports whether a failure makes the cluster worse than it is now.
func isHarmful(s *api.Scenario) bool { return len(s.Lost) > 0 || findBrokenRoute(s) != nil }

func findBrokenRoute(s *api.Scenario) *api.FenceRoute {
	if i := slices.IndexFunc(s.Fences, func(r api.FenceRoute) bool { return r.Problem != "" }); i >= 0 {
		return &s.Fences[i]
	}
	return nil
}

func describeLosses(s *api.Scenario) (names, evidence []string) {
	for _, l := range s.Lost {
		name := l.Resource
		if l.Role != "" {
			name = "the promoted role of " + name
		}
		if names = append(names, name); len(evidence) < maxNames {
			evidence = append(evidence, name+": "+l.Why)
		}
	}
	return names, evidence
}

func (c *checker) checkNodeLosses() {
	for _, node := range slices.Concat(c.online, c.listForecastRemotes()) {
		s, quorum := c.forecast(api.ScenarioNode, node, node)
		if s == nil || !isHarmful(s) || len(c.Facts.View.Nodes) == 1 || c.model.Options.Maintenance {
			continue
		}
		names, evidence := describeLosses(s)
		summary := "the loss of " + node + " would not be recovered: "
		switch route := findBrokenRoute(s); {
		case !quorum.Quorate && route == nil:
			c.fail("quorum", node, summary+"the other nodes would have no quorum ("+quorum.Reason+")", c.quorumFix(),
				append([]string{quorum.Reason}, evidence...)...)
			c.alarm(api.Warning)
		case route != nil && c.forecaster.Base.IsRemote(node): // checkRemoteFencing reports it
		case route != nil:
			c.fail("unfenceable", node, summary+route.Problem, c.fenceFix(route),
				append(c.describeDevices(route), evidence...)...)
			c.alarm(api.Critical)
		case c.lacksPrerequisite(s):
			c.fail("no-target", node, summary+evidence[0], "install what is missing; hcs doctor lists it", evidence...)
			c.alarm(api.Warning)
		case c.isDatabaseOutage(s, node):
			c.warn("database", node, summary+evidence[0], "hcs database status", evidence...)
			c.alarm(api.Info)
		default: // the administrator has restricted the placement, perhaps on purpose
			c.warn("no-target", node, summary+"no other node may run "+list(names),
				"hcs explain "+s.Lost[0].Resource+" shows what keeps it off the other nodes", evidence...)
			c.alarm(api.Info)
		}
	}
}

// lacksPrerequisite reports whether a service is lost because something is not installed.
func (c *checker) lacksPrerequisite(s *api.Scenario) bool {
	for _, n := range c.reported() {
		for _, p := range n.Missing {
			if slices.ContainsFunc(s.Lost, func(l api.ScenarioLoss) bool { return strings.Contains(l.Why, p.Detail) }) {
				return true
			}
		}
	}
	return false
}

func (c *checker) quorumFix() string {
	v := &c.Facts.View
	switch absent := c.absentNodes(); {
	case len(absent) > 0:
		return "on " + list(absent) + ": hcs cluster start"
	case v.Quorum.Device.Votes > 0:
		return "restore the quorum device: hcs quorum device status"
	}
	return "add a node (hcs cluster token) or a quorum device (hcs quorum device add)"
}

// describeDevices is the evidence for a route that does not work.
func (c *checker) describeDevices(r *api.FenceRoute) (evidence []string) {
	if !r.Unlisted || len(c.coverage.Config.Devices) == 0 {
		return []string{r.Problem}
	}
	for _, d := range c.coverage.Config.Devices[:min(len(c.coverage.Config.Devices), maxNames)] {
		if hosts := devices.Hosts(d); len(hosts) > 0 {
			evidence = append(evidence, d.ID+" is configured for "+list(hosts))
		} else {
			evidence = append(evidence, d.ID+" does not list "+r.Target+", or may not run on another node")
		}
	}
	return evidence
}

func (c *checker) fenceFix(r *api.FenceRoute) string {
	if !r.Unlisted {
		return "hcs stonith health, then correct the device: hcs stonith update DEVICE"
	}
	create := "hcs stonith create fence-" + r.Target + " AGENT pcmk_host_list=" + r.Target
	for _, d := range c.coverage.Config.Devices {
		if hosts := devices.Hosts(d); len(hosts) > 1 && d.Params["pcmk_host_map"] != "" {
			return fmt.Sprintf("if %s can fence it: hcs stonith update %[1]s pcmk_host_map=%q; otherwise: %s", d.ID,
				strings.TrimRight(d.Params["pcmk_host_map"], "; ")+";"+r.Target+":PLUG", create)
		} else if len(hosts) > 1 {
			return fmt.Sprintf("if %s can fence it: hcs stonith update %[1]s pcmk_host_list=%q; otherwise: %s", d.ID,
				strings.Join(append(hosts, r.Target), " "), create)
		}
	}
	return create
}

func (c *checker) checkSiteLosses() {
	sites := map[string][]string{}
	for _, name := range c.online {
		if site := c.model.NodeNamed(name).Attrs.Get("site"); site != "" {
			sites[site] = append(sites[site], name)
		}
	}
	for _, site := range slices.Sorted(maps.Keys(sites)) {
		if len(sites[site]) == len(c.online) {
			return
		}
		s, quorum := c.forecast(api.ScenarioSite, site, sites[site]...)
		if s == nil || !isHarmful(s) || c.model.Options.Maintenance {
			continue
		}
		names, evidence := describeLosses(s)
		why, fix := "no node at another site may run "+list(names), "hcs simulate "+strings.Join(sites[site], " ")
		if route := findBrokenRoute(s); route != nil {
			why, fix = route.Problem, c.fenceFix(route)
		} else if !quorum.Quorate {
			why = "the other nodes would have no quorum (" + quorum.Reason + ")"
			fix = "put a quorum device (hcs quorum device add) or a node at a third site"
		} else if c.isDatabaseOutage(s, sites[site]...) {
			why, fix = evidence[0], "hcs database status"
		}
		c.warn("site", site, "the loss of site "+site+" would not be recovered: "+why, fix,
			append([]string{"its nodes are " + list(sites[site])}, evidence...)...)
	}
}

// checkFenceDeviceLosses adds for each device the nodes that could not be fenced without it.
func (c *checker) checkFenceDeviceLosses() {
	if !c.model.Options.Fencing {
		return
	}
	base := c.forecaster.Base
	fenceable := slices.DeleteFunc(slices.Concat(c.online, base.OnlineRemotes()), func(node string) bool {
		return c.coverage.Router(base.IsRemote)(node, without(c.online, node), true).Problem != ""
	})
	for _, d := range c.coverage.Config.Devices {
		s := api.Scenario{Kind: api.ScenarioFenceDevice, Subject: d.ID, Survives: true, Quorate: c.model.Quorum,
			Remark: "no node depends on it alone"}
		rest := c.coverage.Without(d.ID)
		exposed := slices.DeleteFunc(slices.Clone(fenceable), func(node string) bool {
			return rest.Router(base.IsRemote)(node, without(c.online, node), true).Problem == ""
		})
		if len(exposed) > 0 {
			s.Remark = list(exposed) + " could not be fenced until it is back"
		}
		c.report.Scenarios = append(c.report.Scenarios, s)
	}
}

func (c *checker) checkFencing() {
	o, config := &c.model.Options, &c.coverage.Config
	switch {
	case !o.Fencing:
		c.fail("fencing-off", "", "fencing is disabled: a service of a lost node may run twice and corrupt its data",
			"hcs stonith create, then: hcs property set stonith-enabled=true", "stonith-enabled=false")
		return
	case !c.model.HasFenceDevice:
		c.fail("no-fence-device", "", "there is no fence device, so no resource is started", "hcs stonith create",
			"stonith-enabled=true, and no resource has the class stonith")
	}
	if !o.StartupFencing {
		c.warn("startup-fencing", "", "a node that is missing when the cluster starts is assumed to be down",
			"hcs property unset startup-fencing", "startup-fencing=false")
	}
	if o.NoQuorum == model.QuorumIgnore && len(c.Facts.View.Nodes) > 2 {
		c.warn("quorum-ignored", "", "a minority partition would fence the majority",
			"hcs property unset no-quorum-policy",
			fmt.Sprintf("no-quorum-policy=ignore with %d nodes", len(c.Facts.View.Nodes)))
	}
	for _, r := range primitivesOf(c.model) {
		enabled := slices.ContainsFunc(config.Devices, func(d api.FenceDevice) bool { return d.ID == r.XMLID })
		if r.FenceDevice && !enabled {
			c.warn("fence-device", r.XMLID, "fence device "+r.XMLID+" is disabled", "hcs stonith enable "+r.XMLID,
				"target-role=Stopped")
		}
	}
	for _, d := range config.Devices {
		if evidence := c.findDeviceProblems(d.ID); len(evidence) > 0 {
			c.warn("fence-device", d.ID, "fence device "+d.ID+" does not work everywhere", "hcs stonith test "+d.ID,
				evidence...)
		}
	}
	for _, x := range c.Budget.Conflicts {
		if x.Fatal {
			c.fail("fence-timeouts", x.Device, "the fencing timeouts contradict each other",
				"hcs doctor timeouts", x.Text)
		}
	}
}

func (c *checker) findDeviceProblems(device string) (evidence []string) {
	for _, n := range c.reported() {
		if n.Fencing == nil || c.forecaster.Base.Excludes(device, n.Node) {
			continue
		}
		for _, way := range n.Fencing.Paths {
			if way.Device == device && way.Problem != "" {
				evidence = append(evidence, "from "+n.Node+": "+way.Problem)
			}
		}
	}
	return evidence
}
