package fenced

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"maps"
	"os"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/clusterfile"
	"github.com/holdfast-ha/holdfast/clusterfile/agent"
	"github.com/holdfast-ha/holdfast/fenced/internal/mapping"
	"github.com/holdfast-ha/holdfast/fenced/plan"
	"github.com/holdfast-ha/holdfast/fenced/plan/device"
	"github.com/holdfast-ha/holdfast/fencing/devices"
	"github.com/holdfast-ha/holdfast/internal/fencekind"
	"github.com/holdfast-ha/holdfast/sbd/sbdconf"
)

// restore takes what an earlier fenced has left on disk, so that this one can fence before crmd has spoken.
// It is called before the loop starts.
func (d *Daemon) restore(now time.Time) {
	var c api.FenceConfig
	if d.read("config.json", &c) {
		d.log.Info("using the fencing configuration from before the restart", "version", c.Version, "devices", len(c.Devices))
	}
	var saved mapping.Saved
	d.read("mappings.json", &saved)
	d.state.mappings.book = mapping.New(saved)
	d.configure(now, c) // the cluster file's settings are in force without crmd too
	var paces []device.Pace
	d.read("pace.json", &paces)
	d.give(now, device.Recall{Paces: paces})
	var guards []plan.Guarded
	d.read("guards.json", &guards)
	for _, g := range guards {
		d.give(now, g)
	}
	var events []api.FenceEvent
	if d.read("history.json", &events) {
		d.give(now, plan.Restored{Events: events})
		d.configureMappings(now)
	}
}

// read loads a file of ours. One that cannot be read counts as missing: its content comes again.
func (d *Daemon) read(name string, v any) bool {
	raw, err := os.ReadFile(d.files.Path(name))
	if errors.Is(err, os.ErrNotExist) {
		return false
	}
	if err == nil {
		err = json.Unmarshal(raw, v)
	}
	if err != nil {
		d.log.Error("cannot read a saved file; ignoring it", "file", d.files.Path(name), "err", err)
		return false
	}
	return true
}

// configure makes a configuration the one in force. Only the loop calls it.
func (d *Daemon) configure(now time.Time, c api.FenceConfig) {
	d.state.config = c
	close(d.state.configured)
	d.state.configured = make(chan struct{})
	found, hosts := splitWatchdog(c.Devices)
	limit, window := c.RateLimit, time.Duration(c.RateWindow)*time.Millisecond
	if limit == 0 {
		s := d.file.Load().Fencing
		limit, window = s.RateLimit, s.RateWindow
	}
	d.give(now, device.Configure{Devices: d.chooseAll(found)}, plan.Configure{Config: plan.Config{
		Levels: slices.Concat(c.Levels, d.state.levels), NodeAttrs: c.NodeAttrs, Timeout: time.Duration(c.Timeout) * time.Millisecond,
		Watchdog: d.watchdog(c.WatchdogTimeout), WatchdogHosts: hosts, Delays: device.Delays(found),
		RateLimit: limit, RateWindow: window, IOFence: ioFence[d.file.Load().Fencing.IOFence],
		Heartbeats: true, LeftActive: c.LeftActive, SBDDevices: listSBDDevices(found),
	}})
	d.configureMappings(now)
}

// splitWatchdog returns the real devices, and the nodes that the watchdog device names.
func splitWatchdog(all []api.FenceDevice) (found []api.FenceDevice, hosts []string) {
	for _, dev := range all {
		if dev.ID == watchdogDevice || fencekind.Classify(dev.Agent) == fencekind.Watchdog {
			hosts = append(hosts, devices.Hosts(dev)...)
		} else {
			found = append(found, dev)
		}
	}
	return found, hosts
}

func listSBDDevices(all []api.FenceDevice) (ids []string) {
	for _, dev := range all {
		if fencekind.Classify(dev.Agent) == fencekind.SBD || dev.Agent == "external/sbd" {
			ids = append(ids, dev.ID)
		}
	}
	return ids
}

// ioFence are the words of the cluster file.
var ioFence = map[string]plan.IOFence{clusterfile.IOFenceOff: plan.IOAsConfigured, clusterfile.IOFenceFirst: plan.IOFirst, clusterfile.IOFenceSufficient: plan.IOSufficient}

// The watchdog is configured like a device, but is the target's own.
const watchdogDevice = "watchdog"

// saveConfig queues a configuration for the disk, unless only its version is new. Every change of the CIB brings a new
// version, and to flush the file for that would slow down raft on the same disk. Only the loop calls it.
func (d *Daemon) saveConfig(c api.FenceConfig) (isNew bool) {
	version := c.Version
	c.Version = ""
	raw, _ := json.Marshal(c) // it was decoded from JSON
	if bytes.Equal(raw, d.state.savedConfig) {
		return false
	}
	d.state.savedConfig, c.Version = raw, version
	d.log.Info("new fencing configuration", "version", c.Version, "devices", len(c.Devices), "levels", len(c.Levels))
	d.files.SaveJSON("config.json", c)
	return true
}

// catchUpTime is how long a request waits for the configuration that it is about: crmd is about to send it.
const catchUpTime = 3 * time.Second

// catchUp waits until this node has a version of the configuration. A node that was given access to shared disks by an
// older one would lack it to those that are new.
func (d *Daemon) catchUp(ctx context.Context, version string) {
	want, err := cib.ParseVersion(version)
	if version == "" || err != nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, catchUpTime)
	defer cancel()
	for {
		type state struct {
			version string
			next    chan struct{}
		}
		now, err := query(ctx, d, func() state { return state{d.state.config.Version, d.state.configured} })
		if err != nil {
			return
		}
		if have, err := cib.ParseVersion(now.version); err == nil && (have.SameConfiguration(want) || have.Compare(want) > 0) {
			return
		}
		select {
		case <-now.next:
		case <-ctx.Done():
			d.log.Warn("a request needs a newer fencing configuration, which has not arrived; using the current one",
				"wanted", version, "has", now.version)
			return
		}
	}
}

// sbdSetting is a variable of sbd's, from the environment or from its file.
func sbdSetting(name string) string {
	file := map[string]string{}
	for _, f := range sbdconf.Files {
		if raw, err := os.ReadFile(f); err == nil {
			file = sbdconf.Parse(string(raw))
			break
		}
	}
	return sbdconf.Or(os.Getenv, file)(name)
}

// sbdDevices are this node's own.
func sbdDevices() []string { return sbdconf.Devices(sbdSetting("SBD_DEVICE")) }

// watchdog is the time that a lost node's watchdog is given. A negative setting means twice the timeout that
// sbd uses; where sbd is not set up that cannot be known, and the watchdog is not trusted.
func (d *Daemon) watchdog(ms int64) time.Duration {
	if ms >= 0 {
		return time.Duration(ms) * time.Millisecond
	}
	timeout, set := sbdconf.WatchdogTimeout(sbdSetting("SBD_WATCHDOG_TIMEOUT"))
	if !set {
		d.log.Warn("stonith-watchdog-timeout is negative, but SBD_WATCHDOG_TIMEOUT is not set; watchdogs are not " +
			"trusted for fencing")
		return 0
	}
	return 2 * timeout
}

// masked is the configuration without secrets.
func masked(c api.FenceConfig) api.FenceConfig {
	c.Devices = slices.Clone(c.Devices)
	for i := range c.Devices {
		params := maps.Clone(c.Devices[i].Params)
		for name := range params {
			if agent.LooksSecret(name) && params[name] != "lrm://" {
				params[name] = "********"
			}
		}
		c.Devices[i].Params = params
	}
	return c
}
