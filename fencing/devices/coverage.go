package devices

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/internal/fencekind"
)

// Watchdog stands for a node's own watchdog in routes and fencing levels.
const Watchdog = "watchdog"

// Coverage predicts which device would fence a node, and from where.
type Coverage struct {
	Config api.FenceConfig
	// Excludes reports whether location constraints keep a device off a node.
	Excludes func(device, node string) bool
	// Facts have what each node's fenced knows. A device counts as working on a node that has not reported.
	Facts *api.ReadinessFacts
}

// Without returns the coverage that remains when a device has failed.
func (c Coverage) Without(device string) Coverage {
	c.Config.Devices = slices.DeleteFunc(slices.Clone(c.Config.Devices), func(d api.FenceDevice) bool {
		return d.ID == device
	})
	return c
}

// Route says how the survivors would fence a target.
func (c Coverage) Route(target string, survivors []string, quorate bool) api.FenceRoute {
	if len(survivors) == 0 {
		return api.FenceRoute{Target: target, Problem: "no other node is online"}
	}
	levels := LevelsOf(c.Config.Levels, c.Config.NodeAttrs, target)
	restricted := len(levels) > 0
	if !restricted {
		for _, d := range c.Config.Devices {
			if !isWatchdog(d) {
				levels = append(levels, Level{Devices: []string{d.ID}})
			}
		}
	}
	if c.trustsWatchdog(target) {
		levels = append(levels, Level{Devices: []string{Watchdog}})
	}
	var problems []string
	for _, l := range levels {
		route, works := api.FenceRoute{Target: target}, true
		for _, id := range l.Devices {
			step := c.tryDevice(id, target, survivors, quorate)
			if step.From == "" && step.problem == "" && restricted {
				step.problem = fmt.Sprintf("fencing level %d has %s, which is not configured for %s", l.Index, id,
					target)
			}
			if step.problem != "" && !slices.Contains(problems, step.problem) {
				problems = append(problems, step.problem)
			}
			works = works && step.From != ""
			route.Steps, route.Takes = append(route.Steps, step.FenceStep), route.Takes+step.takes
		}
		if works && len(route.Steps) > 0 {
			return route
		}
	}
	if len(problems) == 0 {
		return api.FenceRoute{Target: target, Unlisted: true, Problem: "no fence device is configured for " + target}
	}
	return api.FenceRoute{Target: target, Problem: strings.Join(problems, "; ")}
}

// attempt is the result of trying one device. Without From and problem the device is not meant for the target.
type attempt struct {
	api.FenceStep
	takes   int64
	problem string
}

func (c Coverage) tryDevice(id, target string, survivors []string, quorate bool) attempt {
	i := slices.IndexFunc(c.Config.Devices, func(d api.FenceDevice) bool { return d.ID == id })
	switch {
	case id == Watchdog || i >= 0 && isWatchdog(c.Config.Devices[i]):
		return c.tryWatchdog(target, survivors, quorate)
	case i < 0:
		return attempt{problem: id + " is disabled or does not exist"}
	}
	d := c.Config.Devices[i]
	if isStatic(d) && !containsFold(Hosts(d), target) {
		return attempt{}
	}
	var best attempt
	allowed := false
	for _, node := range survivors {
		if c.Excludes != nil && c.Excludes(id, node) {
			continue
		}
		allowed = true
		if a := c.tryFrom(d, target, node); a.From != "" && (best.From == "" || a.Verified && !best.Verified) {
			best = a
		} else if best.From == "" {
			best.problem = cmp.Or(best.problem, a.problem)
		}
	}
	if !allowed && containsFold(Hosts(d), target) {
		best.problem = fmt.Sprintf("location constraints keep %s off %s", id, strings.Join(survivors, " and "))
	}
	return best
}

// tryFrom judges a device by what the fenced of one node knows.
func (c Coverage) tryFrom(d api.FenceDevice, target, node string) attempt {
	works := attempt{FenceStep: api.FenceStep{Device: d.ID, From: node}, takes: baseDelay(d, target)}
	facts := c.factsOf(node)
	switch {
	case facts == nil || facts.Fencing == nil && facts.FencerError == "":
		return works
	case facts.Fencing == nil:
		return attempt{problem: fmt.Sprintf("fenced on %s does not answer: %s", node, facts.FencerError)}
	}
	var own *api.FenceMapping
	listed, miswired := false, false
	for i, m := range facts.Fencing.Mappings {
		if m.Device != d.ID {
			continue
		}
		listed, miswired = listed || m.Checked != 0, miswired || m.State == api.MappingWrong
		if strings.EqualFold(m.Node, target) {
			own = &facts.Fencing.Mappings[i]
		}
	}
	switch {
	case own == nil && listed && !isStatic(d):
		return attempt{} // the device was asked for its targets, and does not have this one
	case own != nil && own.State == api.MappingWrong:
		return attempt{problem: d.ID + " cannot fence it: " + own.Detail}
	}
	for _, way := range facts.Fencing.Paths {
		// A wrong mapping of another target is reported as a problem of the whole device.
		if way.Device == d.ID && way.Problem != "" && (!miswired || own != nil && own.Unreachable) {
			return attempt{problem: fmt.Sprintf("%s does not work from %s: %s", d.ID, node, way.Problem)}
		}
	}
	works.Verified = own != nil && own.State == api.MappingVerified
	works.takes += fenceTime(facts.Fencing, d.ID)
	return works
}

// fenceTime is the median of past fences with a device, or else fenced's estimate, in ms.
func fenceTime(h *api.FenceHealth, device string) int64 {
	for _, f := range h.Figures {
		if f.Device == device && f.Succeeded > 0 && f.Action != "on" {
			return f.Median
		}
	}
	for _, way := range h.Paths {
		if way.Device == device {
			return way.Effect
		}
	}
	return 0
}

// baseDelay is a device's pcmk_delay_base for a target, in ms.
func baseDelay(d api.FenceDevice, target string) int64 {
	delay, _ := ParseBaseDelay(d) // fenced reports what is invalid
	return delay.For(target).Milliseconds()
}

func (c Coverage) trustsWatchdog(target string) bool {
	var hosts []string
	for _, d := range c.Config.Devices {
		if isWatchdog(d) {
			hosts = append(hosts, Hosts(d)...)
		}
	}
	return c.Config.WatchdogTimeout != 0 && (hosts == nil || containsFold(hosts, target))
}

func (c Coverage) tryWatchdog(target string, survivors []string, quorate bool) attempt {
	switch {
	case !c.trustsWatchdog(target):
		return attempt{}
	case !quorate:
		return attempt{problem: "its watchdog is trusted only by a partition with quorum"}
	}
	a := attempt{FenceStep: api.FenceStep{Device: Watchdog, From: survivors[0]},
		takes: max(c.Config.WatchdogTimeout, 0)}
	facts := c.factsOf(a.From)
	if facts == nil || facts.Fencing == nil {
		return a
	}
	for _, m := range facts.Fencing.Mappings {
		if m.Device == Watchdog && strings.EqualFold(m.Node, target) && m.State == api.MappingWrong {
			return attempt{problem: Watchdog + " cannot fence it: " + m.Detail}
		}
	}
	if a.Verified = containsFold(facts.Guarded, target); !a.Verified {
		return attempt{problem: "no sbd watcher would reset " + target}
	}
	return a
}

func (c Coverage) factsOf(node string) *api.NodeFacts {
	if c.Facts == nil {
		return nil
	}
	return c.Facts.Node(node)
}

func isWatchdog(d api.FenceDevice) bool {
	return d.ID == Watchdog || fencekind.Classify(d.Agent) == fencekind.Watchdog
}

// isStatic reports whether a device fences only the hosts that its parameters name.
func isStatic(d api.FenceDevice) bool {
	check := d.Params["pcmk_host_check"]
	return check == "static-list" || check == "" && len(Hosts(d)) > 0
}

func containsFold(names []string, name string) bool {
	return slices.ContainsFunc(names, func(n string) bool { return strings.EqualFold(n, name) })
}
