package mapping

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/value"
	"github.com/holdfast-ha/holdfast/clusterfile/agent"
	"github.com/holdfast-ha/holdfast/fenced/plan/device"
	"github.com/holdfast-ha/holdfast/fencing/devices"
	"github.com/holdfast-ha/holdfast/internal/fencekind"
)

// Device is a configured fence device.
type Device struct {
	api.FenceDevice
	device.Traits
	Kind fencekind.Kind
	// Usable is set when this node may use the device and knows its agent.
	Usable bool

	digest string
	hosts  []string
	plugs  map[string]string // by lower-case node name
}

// NewDevice describes a device. caps is nil while its agent's metadata is unknown.
func NewDevice(config api.FenceDevice, caps *device.Capabilities) *Device {
	d := &Device{FenceDevice: config, Traits: device.Describe(config, caps), Kind: fencekind.Classify(config.Agent),
		Usable: caps != nil && !config.Banned, digest: digest(config), hosts: devices.Hosts(config),
		plugs: map[string]string{}}
	for _, h := range devices.ParseMap(config.Params["pcmk_host_map"]) {
		d.plugs[strings.ToLower(h.Name)] = h.Value
	}
	return d
}

func digest[T api.FenceDevice | Target](v T) string {
	raw, _ := json.Marshal(v) // strings, numbers and maps of strings
	sum := sha256.Sum256(raw)
	return hex.EncodeToString(sum[:8])
}

// param returns the first of the named parameters that is set.
func (d *Device) param(names ...string) string {
	for _, name := range names {
		if v := strings.TrimSpace(d.Params[name]); v != "" {
			return v
		}
	}
	return ""
}

// fixedPlug returns the outlet that the device uses for every target, "" when the target selects it.
func (d *Device) fixedPlug() string {
	names := []string{d.PlugParam}
	if d.PlugParam == "plug" || d.PlugParam == "port" {
		names = []string{"plug", "port"}
	}
	if plug := d.param(names...); plug != "dynamic" {
		return plug
	}
	return ""
}

// Plug returns the outlet that the agent is given for a node.
func (d *Device) Plug(node string) string {
	return cmp.Or(d.fixedPlug(), d.plugs[strings.ToLower(node)], node)
}

// lists reports whether the device's host list or host map names a node.
func (d *Device) lists(node string) bool { return containsFold(d.hosts, node) }

// open reports whether the device claims nodes that it does not list.
func (d *Device) open() bool {
	check := d.Params["pcmk_host_check"]
	return len(d.hosts) == 0 && check != "static-list" || check != "" && check != "static-list"
}

// outlet is what a fence acts on. Two routes with the same key act on the same thing.
type outlet struct{ key, label string }

// outletOf returns the outlet for a node; the zero value when it is unknown. observed is the driver's own answer.
func (d *Device) outletOf(node, observed string) outlet {
	switch d.Kind {
	case fencekind.IPMI:
		bmc := d.bmcAddress(node, "623")
		return outlet{"ipmi " + bmc + " " + d.param("target"), "the BMC " + bmc}
	case fencekind.Redfish:
		bmc := d.bmcAddress(node, "443")
		system := cmp.Or(observed, strings.TrimSuffix(d.param("systems_uri", "systems-uri"), "/"))
		if system == "" && d.Driver != "legacy" { // the external agent takes the first system, whatever the plug is
			system = d.Plug(node)
		}
		return outlet{"redfish " + bmc + " " + strings.ToLower(system),
			strings.TrimSpace("the BMC " + bmc + " " + system)}
	case fencekind.SBD:
		return outlet{"sbd " + d.param("devices") + " " + strings.ToLower(d.Plug(node)), "the sbd slot " + d.Plug(node)}
	case fencekind.SCSI, fencekind.Multipath:
		key := strings.ToLower(cmp.Or(d.param("key"), observed, d.Plug(node)))
		return outlet{"scsi " + d.param("devices") + " " + strings.TrimPrefix(key, "0x"), "the SCSI key " + key}
	}
	if d.PlugParam == "" {
		return outlet{}
	}
	key := d.Agent + " " + strings.ToLower(d.Plug(node))
	for _, name := range slices.Sorted(maps.Keys(d.Params)) {
		if locatesDevice(name) && name != d.PlugParam {
			key += fmt.Sprintf(" %s=%q", name, d.Params[name])
		}
	}
	return outlet{key, d.PlugParam + " " + d.Plug(node)}
}

// locatesDevice reports whether a parameter may tell one physical device from another.
func locatesDevice(name string) bool {
	return !strings.HasPrefix(name, "pcmk_") && !agent.LooksSecret(name) && !strings.HasSuffix(name, "_timeout") &&
		!slices.Contains([]string{"plug", "port", "delay", "power_wait"}, name)
}

func (d *Device) bmcAddress(node, defaultPort string) string {
	host := d.param("ip", "ipaddr")
	if value.IsTrue(d.param("port_as_ip")) {
		host = d.Plug(node)
	}
	if strings.Count(host, ":") == 1 {
		return strings.ToLower(host)
	}
	return joinPort(strings.ToLower(strings.Trim(host, "[]")), cmp.Or(d.param("ipport"), defaultPort))
}

func joinPort(host, port string) string {
	if strings.Contains(host, ":") {
		host = "[" + host + "]"
	}
	return host + ":" + port
}

func containsFold(names []string, name string) bool {
	return slices.ContainsFunc(names, func(n string) bool { return strings.EqualFold(n, name) })
}
