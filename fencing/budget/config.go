package budget

import (
	"cmp"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/value"
	"github.com/holdfast-ha/holdfast/fencing/devices"
	"github.com/holdfast-ha/holdfast/internal/fencekind"
)

// kinds are the methods of which more is known than their timeout.
var kinds = map[fencekind.Method]Kind{fencekind.BMC: Card, fencekind.Message: Disk, fencekind.Reservation: Reservation}

// Add takes what the fencer is told into the cluster.
func (c Cluster) Add(f api.FenceConfig) Cluster {
	if f.Timeout > 0 {
		c.Fence = ms(f.Timeout)
	}
	c.Presumed, c.Priority = ms(f.WatchdogTimeout), ms(f.PriorityDelay)
	if f.WatchdogTimeout < 0 {
		c.Presumed = -1
	}
	c.Devices = nil
	for _, d := range f.Devices {
		c.Devices = append(c.Devices, understand(d))
	}
	slices.SortFunc(c.Devices, func(a, b Device) int { return cmp.Compare(a.ID, b.ID) })
	c.Levels = map[string][]Level{}
	levels := slices.Clone(f.Levels)
	slices.SortStableFunc(levels, func(a, b api.FenceLevel) int { return cmp.Compare(a.Index, b.Index) })
	for _, l := range levels {
		target := l.Target
		switch {
		case l.Pattern != "":
			target = "nodes that match " + l.Pattern
		case l.Attribute != "":
			target = "nodes with " + l.Attribute + "=" + l.Value
		}
		c.Levels[target] = append(c.Levels[target], l.Devices)
	}
	return c
}

func ms(n int64) time.Duration { return time.Duration(n) * time.Millisecond }

// understand reads a device's parameters. What cannot be read counts as unset: the fencer says so itself.
func understand(d api.FenceDevice) Device {
	span := func(names ...string) time.Duration {
		for _, n := range names {
			if v, err := value.Duration(d.Params[n]); err == nil && d.Params[n] != "" && v > 0 {
				return ms(v)
			}
		}
		return 0
	}
	x := Device{ID: d.ID, Kind: kinds[fencekind.Classify(d.Agent).Method()], Hosts: devices.Hosts(d),
		AgentDelay: devices.AgentDelay(d), PowerWait: span("power_wait")}
	// Agents that a cluster runs heed their own time limits only if they are told to.
	if heed, err := value.Bool(d.Params["disable_timeout"]); err == nil && !heed {
		x.Login, x.Shell, x.Power = span("login_timeout"), span("shell_timeout"), span("power_timeout")
	}
	for _, action := range []string{"off", "reboot"} {
		if t := span("pcmk_" + action + "_timeout"); t > 0 && (x.Timeout == 0 || t < x.Timeout) {
			x.Timeout = t
		}
	}
	base, _ := devices.ParseBaseDelay(d)
	x.Delay = max(span("pcmk_delay_max"), base.Longest())
	return x
}

// Report is what Check finds, as it crosses a socket.
func Report(in Cluster) api.FenceBudget {
	c, conflicts := Check(in)
	r := api.FenceBudget{Settings: c.settings(in), Conflicts: []api.FenceConflict{}, Timelines: []api.FenceTimeline{}}
	for _, x := range conflicts {
		r.Conflicts = append(r.Conflicts, api.FenceConflict{Key: x.Key, Device: x.Device, Fatal: x.Fatal, Text: x.String()})
	}
	for _, t := range c.Timelines() {
		line := api.FenceTimeline{Target: t.Target}
		for _, m := range t.Moments {
			line.Moments = append(line.Moments, api.FenceMoment{At: m.At.Milliseconds(), What: m.What})
		}
		r.Timelines = append(r.Timelines, line)
	}
	return r
}

// settings lists the timeouts in force, and which of them were derived.
func (c *Cluster) settings(in Cluster) []api.FenceSetting {
	var list []api.FenceSetting
	add := func(name string, v, set time.Duration, why string) {
		if v != 0 {
			list = append(list, api.FenceSetting{Name: name, Value: v.Milliseconds(), Derived: set <= 0, Why: why})
		}
	}
	add("token", c.Token, in.Token, "how long a node may be silent")
	add("consensus", c.Consensus, in.Consensus, "how long survivors may take to agree")
	if c.Suspicion < in.Suspicion {
		list = append(list, api.FenceSetting{Name: "stall_grace", Value: c.Suspicion.Milliseconds(), Derived: true,
			Why: "extra time for a silent node; " + Text(in.Suspicion) + " would be unsafe with the watchdog's timeouts"})
	} else {
		add("stall_grace", c.Suspicion, in.Suspicion, "extra time for a silent node that is not known to be down")
	}
	add("[fencing] budget", c.Goal, in.Goal, "deadline for fencing a lost node")
	add("stonith-timeout", c.Fence, in.Fence, "how long one device may take")
	add("priority-fencing-delay", c.Priority, in.Priority, "fence-race delay in favor of the higher-priority node")
	if c.SBD.From != "" || c.Presumed > 0 {
		add("SBD watchdog", c.SBD.Watchdog, in.SBD.Watchdog,
			"time after which an unfed watchdog resets the node; from "+cmp.Or(c.SBD.From, "the defaults"))
		add("SBD loop", c.SBD.Loop, in.SBD.Loop, "how often the disk is read")
		add("SBD I/O", c.SBD.IO, in.SBD.IO, "how long one read may take")
		add(SettingMsgwait, c.SBD.Msgwait, in.SBD.Msgwait, "time after which a message counts as delivered")
	}
	add(SettingWatchdog, c.Presumed, in.Presumed,
		"time after which a lost node with a watchdog counts as reset")
	return list
}

// The names of the settings that say how long a fence takes at least.
const (
	SettingMsgwait  = "SBD msgwait"
	SettingWatchdog = "stonith-watchdog-timeout"
)
