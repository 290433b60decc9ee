package fenced

import (
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/clusterfile"
	"github.com/holdfast-ha/holdfast/daemon/node"
	"github.com/holdfast-ha/holdfast/fenced/driver"
)

// adoptFile takes a cluster file that has changed.
func (d *Daemon) adoptFile(f *clusterfile.File) {
	_ = d.post(func(now time.Time) { // fails only when the daemon ends
		d.useFile(f)
		d.configure(now, d.state.config)
		d.spawn(d.checkBudget)
	})
}

// useFile carries out what a cluster file says of the log and of who serves a device. The rest is read where it is needed.
func (d *Daemon) useFile(f *clusterfile.File) {
	node.SetLevel(d.cfg.Level, f)
	d.drivers.Prefer(driver.Choice{Default: f.Fencing.Driver, Agents: f.Fencing.Drivers})
}

// choose decides who serves a device.
func (d *Daemon) choose(dev api.FenceDevice) api.FenceDevice {
	dev.Driver, _ = d.drivers.Choose(dev)
	return dev
}

// chooseAll decides who serves the devices of a configuration, and says once why one is not served natively. Only
// the loop calls it.
func (d *Daemon) chooseAll(devices []api.FenceDevice) []api.FenceDevice {
	left := map[string]string{}
	for i := range devices {
		dev := &devices[i]
		name, why := d.drivers.Choose(*dev)
		if why != "" {
			left[dev.ID] = why
		}
		if why != "" && d.state.left[dev.ID] != why {
			d.log.Warn("using the installed fence agent, because Holdfast's driver does not support this device's "+
				"configuration",
				"device", dev.ID, "agent", dev.Agent, "err", why)
		}
		dev.Driver = name
	}
	d.state.left = left
	return devices
}
