package fenced

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/fenced/internal/mapping"
	"github.com/holdfast-ha/holdfast/fenced/plan"
	"github.com/holdfast-ha/holdfast/fenced/plan/device"
	"github.com/holdfast-ha/holdfast/internal/fencekind"
)

// mappings is what the loop knows about which device reaches which node.
type mappings struct {
	book     *mapping.Book
	verdicts []mapping.Verdict
	// inspecting has the devices for which a round of inspections is in flight.
	inspecting map[string]bool
}

// mappingConfig describes a configuration for the book. caps returns nil for an agent that is not known yet.
func (d *Daemon) mappingConfig(c api.FenceConfig, caps func(api.FenceDevice) *device.Capabilities) mapping.Config {
	found, hosts := splitWatchdog(c.Devices)
	out := mapping.Config{Levels: map[string][]string{}, Watchdog: d.watchdog(c.WatchdogTimeout), WatchdogHosts: hosts,
		Bans: c.Bans}
	for _, dev := range found {
		dev = d.choose(dev)
		out.Devices = append(out.Devices, mapping.NewDevice(dev, caps(dev)))
	}
	v := d.view.Load()
	if v == nil {
		return out
	}
	out.TwoNode = v.TwoNode
	topology := plan.Config{Levels: slices.Concat(c.Levels, d.state.levels), NodeAttrs: c.NodeAttrs}
	for _, n := range v.Nodes {
		out.Nodes = append(out.Nodes, n.Name)
		if devices := topology.Restricts(n.Name); devices != nil {
			out.Levels[n.Name] = devices
		}
	}
	return out
}

// configureMappings gives the book the configuration in force. Only the loop calls it.
func (d *Daemon) configureMappings(now time.Time) {
	d.state.mappings.book.Configure(d.mappingConfig(d.state.config, d.state.exec.Capabilities))
	d.judgeMappings()
	d.give(now)
}

// judgeMappings renews the verdicts and queues them for the executor. Only the loop calls it.
func (d *Daemon) judgeMappings() {
	m := &d.state.mappings
	wasWrong := map[device.Route]string{}
	for _, v := range m.verdicts {
		if v.State == api.MappingWrong {
			wasWrong[routeOf(&v)] = v.Detail
		}
	}
	m.verdicts = m.book.Judge(d.state.fencer.History(""))
	routes := map[device.Route]device.Verification{}
	for _, v := range m.verdicts {
		routes[routeOf(&v)] = v.Verification
		switch old := wasWrong[routeOf(&v)]; {
		case v.State == api.MappingWrong && old != v.Detail:
			d.log.Error("a fence device cannot fence a node", "device", v.Device, "node", v.Node, "err", v.Detail)
		case v.State != api.MappingWrong && old != "":
			d.log.Info("a fence device's mapping error has cleared", "device", v.Device, "node", v.Node)
		}
	}
	d.later(device.Verifications{Routes: routes})
}

func routeOf(v *mapping.Verdict) device.Route {
	return device.Route{Device: v.Device, Target: strings.ToLower(v.Node)}
}

func mappingsOf(verdicts []mapping.Verdict) []api.FenceMapping {
	list := []api.FenceMapping{}
	for _, v := range verdicts {
		list = append(list, v.FenceMapping)
	}
	return list
}

// mappingProblem names the nodes that a device cannot fence, with the first reason. Only the loop calls it.
func (d *Daemon) mappingProblem(id string) string {
	var nodes []string
	detail := ""
	for _, v := range d.state.mappings.verdicts {
		if v.Device == id && v.State == api.MappingWrong {
			nodes, detail = append(nodes, v.Node), cmp.Or(detail, v.Detail)
		}
	}
	switch len(nodes) {
	case 0:
		return ""
	case 1:
		return "cannot fence " + nodes[0] + ": " + detail
	}
	return "cannot fence " + strings.Join(nodes, ", ") + "; " + nodes[0] + ": " + detail
}

// ways returns the health of this node's devices. One that answers but misses a node is broken. Only the loop calls it.
func (d *Daemon) ways() []api.FenceWay {
	d.meetPaths(time.Now())
	ways := d.state.health.List()
	for i := range ways {
		if problem := d.mappingProblem(ways[i].Device); problem != "" {
			ways[i].OK, ways[i].Problem = false, problem
		}
		for _, v := range d.state.mappings.verdicts {
			if v.Device == ways[i].Device && v.State == api.MappingWrong {
				ways[i].Checked = max(ways[i].Checked, v.Checked)
			}
		}
	}
	if problem := d.mappingProblem(mapping.WatchdogDevice); problem != "" {
		ways = append(ways, api.FenceWay{Device: mapping.WatchdogDevice, Agent: fencekind.Watchdog.Agents()[0],
			Problem: problem})
	}
	return ways
}

// readMachineID reads what the firmware says about this machine. Only root can, and many machines have no SMBIOS.
func readMachineID(dir string) api.MachineID {
	read := func(name string) string {
		raw, _ := os.ReadFile(filepath.Join(dir, name))
		return strings.TrimSpace(string(raw))
	}
	m := api.MachineID{UUID: read("product_uuid")}
	if serial := read("product_serial"); serial != "" {
		m.Serials = []string{serial, read("board_serial")}
	}
	return m
}
