// Package devices reads the part of a CIB that fenced needs: fence devices, fencing levels and options.
package devices

import (
	"cmp"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/internal/effective"
	"github.com/holdfast-ha/holdfast/sched/scalar"
)

// From reads a CIB without a clock, so sets with a date rule do not apply. banned says which devices location
// constraints keep away from this node.
func From(doc *cibxml.Element, banned func(device string) bool) api.FenceConfig {
	return ReadForNode(doc, time.Time{}, "", banned)
}

// Read is ReadForNode for reports about the whole cluster. doc may also be a configuration element.
func Read(doc *cibxml.Element, now time.Time) api.FenceConfig { return ReadForNode(doc, now, "", nil) }

// ReadForNode returns what the fenced of a node needs; "" stands for the first node. A device has the parameters that
// the scheduler gives its start and monitor on that node. banned may be nil.
func ReadForNode(doc *cibxml.Element, now time.Time, node string, banned func(device string) bool) api.FenceConfig {
	config := effective.New(doc, now)
	o := config.Options()
	c := api.FenceConfig{Version: cib.VersionOf(doc).String(), Enabled: o.FencingEnabled, Action: o.FenceAction,
		Timeout: o.FenceTimeout.Milliseconds(), WatchdogTimeout: o.WatchdogTimeout.Milliseconds(),
		PriorityDelay: o.PriorityDelay.Milliseconds(), NodeAttrs: nodeAttrs(config),
		Levels: levels(config.Section("fencing-topology"))}
	here := config.DefaultNode()
	if node != "" {
		here = config.Node(node, doc)
	}
	for _, r := range config.FenceDevices() {
		if !r.IsDisabled() && !r.Top().IsBundle() {
			d := readDevice(r, here)
			d.Banned = banned != nil && banned(r.ID)
			c.Devices = append(c.Devices, d)
		}
	}
	return c
}

func readDevice(r *effective.Resource, node effective.Node) api.FenceDevice {
	d := api.FenceDevice{ID: r.ID, Agent: r.Agent.Type, Params: r.Params(node).Map()}
	meta := r.Meta()
	d.Unfencing = strings.EqualFold(cmp.Or(meta.Get("provides"), d.Params["provides"]), "unfencing")
	d.Driver = cmp.Or(meta.Get("driver"), d.Params["holdfast_driver"])
	delete(d.Params, "holdfast_driver")
	d.SkipVerify = scalar.IsFalse(meta.Get("verify-mapping"))
	return d
}

func levels(topology *cibxml.Element) []api.FenceLevel {
	var out []api.FenceLevel
	for e := range topology.Tags("fencing-level") {
		index, err := strconv.Atoi(e.Get("index"))
		if err != nil || index < 1 || index > 9 {
			continue // the schema refuses it; an old CIB may still hold it, and Pacemaker ignores it then
		}
		var devices []string
		for _, d := range strings.Split(e.Get("devices"), ",") {
			if d = strings.TrimSpace(d); d != "" {
				devices = append(devices, d)
			}
		}
		out = append(out, api.FenceLevel{ID: e.ID(), Index: index, Devices: devices, Target: e.Get("target"),
			Pattern: e.Get("target-pattern"), Attribute: e.Get("target-attribute"), Value: e.Get("target-value")})
	}
	return out
}

func nodeAttrs(config *effective.Config) map[string]map[string]string {
	out := make(map[string]map[string]string)
	for n := range config.Section("nodes").Tags("node") {
		if attrs := config.Attributes(n, "instance_attributes"); len(attrs) > 0 {
			out[n.Get("uname")] = attrs.Map()
		}
	}
	return out
}

// HasLocations reports whether there are location constraints, so that the scores of the devices have to be
// computed to know which are banned from a node.
func HasLocations(doc *cibxml.Element) bool {
	return doc.Child("configuration").Child("constraints").Child("rsc_location") != nil
}
