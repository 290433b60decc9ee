// Package mapping decides for each fence device and node whether the device reaches that node: verified, unverified or
// wrong.
//
// It draws on the configuration, on what the nodes report about themselves, on inspections of the devices, and on what
// past fences did. It is pure: fenced runs the inspections that Due asks for.
package mapping

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/fenced/internal/identity"
	"github.com/holdfast-ha/holdfast/fenced/plan/device"
	"github.com/holdfast-ha/holdfast/internal/fencekind"
	"github.com/holdfast-ha/holdfast/internal/ring"
)

// Config is the part of the configuration that mappings depend on.
type Config struct {
	Nodes   []string
	Devices []*Device
	// Levels has the devices of each node's fencing levels; a node without levels is absent.
	Levels map[string][]string
	// Watchdog is stonith-watchdog-timeout, 0 when it is off. WatchdogHosts limits it to some nodes; nil is all.
	Watchdog      time.Duration
	WatchdogHosts []string
	TwoNode       bool
	// Bans is api.FenceConfig.Bans.
	Bans map[string][]string
}

// Target is what one incarnation of a node has reported about itself.
type Target struct {
	api.FenceTarget
	Node        string          `json:"node"`
	Incarnation api.Incarnation `json:"incarnation"`
	Watcher     *api.SBDWatcher `json:"watcher,omitempty"`
	// SelfFence is the time in which its watchdog resets it after it has lost the cluster, 0 when it lives on.
	SelfFence time.Duration `json:"self_fence,omitempty"`
	// Reported is false for an older version, of which only SelfFence is known.
	Reported bool `json:"reported,omitempty"`
}

// Saved is what a Book keeps over a restart.
type Saved struct {
	Targets  []Target  `json:"targets"`
	Findings []Finding `json:"findings"`
}

// Book holds what is known. One goroutine owns it.
type Book struct {
	config   Config
	targets  map[string]Target // by lower-case name
	findings map[device.Route]Finding
	// incarnations has the last incarnation of each node that the view knows, by lower-case name.
	incarnations map[string]api.Incarnation
	self         string
	members      ring.Ring
	inspectors   map[device.Route][]string // a cache of listInspectors
}

// New returns a book with what an earlier one has saved.
func New(saved Saved) *Book {
	b := &Book{targets: map[string]Target{}, findings: map[device.Route]Finding{},
		inspectors: map[device.Route][]string{}}
	for _, t := range saved.Targets {
		b.Report(t)
	}
	for _, f := range saved.Findings {
		f.isRestored = true
		b.findings[route(f.Device, f.Node)] = f
	}
	return b
}

// Saved returns what is to be kept over a restart.
func (b *Book) Saved() Saved {
	return Saved{
		Targets: slices.SortedFunc(maps.Values(b.targets), func(x, y Target) int {
			return cmp.Compare(x.Node, y.Node)
		}),
		Findings: slices.SortedFunc(maps.Values(b.findings), func(x, y Finding) int {
			return cmp.Or(cmp.Compare(x.Device, y.Device), cmp.Compare(x.Node, y.Node))
		}),
	}
}

// Clone returns a copy with which another configuration can be tried.
func (b *Book) Clone() *Book {
	return &Book{config: b.config, targets: maps.Clone(b.targets), findings: maps.Clone(b.findings),
		incarnations: b.incarnations, self: b.self, members: b.members, inspectors: maps.Clone(b.inspectors)}
}

// Refresh gives a clone what the nodes have reported to the original since.
func (b *Book) Refresh(original *Book) {
	b.targets, b.incarnations = maps.Clone(original.targets), original.incarnations
}

func route(id, node string) device.Route {
	return device.Route{Device: id, Target: strings.ToLower(node)}
}

// Configure replaces the configuration. It forgets the findings about devices that have changed, and those that this
// node will not renew.
func (b *Book) Configure(c Config) {
	b.config = c
	clear(b.inspectors)
	maps.DeleteFunc(b.findings, func(r device.Route, f Finding) bool {
		d := b.Device(r.Device)
		return d == nil || d.digest != f.Config || !b.isInspector(b.self, d, f.Node)
	})
}

// See takes a view of the cluster.
func (b *Book) See(v *api.View) {
	b.incarnations = map[string]api.Incarnation{}
	for _, d := range v.Departed {
		b.incarnations[strings.ToLower(d.Name)] = d.Incarnation
	}
	for _, m := range v.Members {
		b.incarnations[strings.ToLower(m.Name)] = m.Incarnation
		if m.ID == v.Local {
			b.self = m.Name
		}
	}
	b.members = ring.New(v.ListMemberNames())
	clear(b.inspectors)
}

// Report takes what a node says about itself, and reports whether that is news.
func (b *Book) Report(t Target) bool {
	key := strings.ToLower(t.Node)
	old, known := b.targets[key]
	b.targets[key] = t
	return !known || digest(old) != digest(t)
}

// Device returns a configured device, nil when there is none.
func (b *Book) Device(id string) *Device {
	for _, d := range b.config.Devices {
		if d.ID == id {
			return d
		}
	}
	return nil
}

// target returns a node's report, unless the node has restarted since.
func (b *Book) target(node string) Target {
	key := strings.ToLower(node)
	if t, last := b.targets[key], b.incarnations[key]; last == 0 || last == t.Incarnation {
		return t
	}
	return Target{}
}

// machine returns the identifiers that a node shares with no other. Hardware outlasts a restart.
func (b *Book) machine(node string) api.MachineID {
	var others []api.MachineID
	for _, name := range b.config.Nodes {
		if !strings.EqualFold(name, node) {
			others = append(others, b.targets[strings.ToLower(name)].Machine)
		}
	}
	return identity.WithoutShared(b.targets[strings.ToLower(node)].Machine, others)
}

// Targets lists the nodes that a device may be asked to fence.
func (b *Book) Targets(d *Device) []string {
	var nodes []string
	for _, node := range b.config.Nodes {
		levels, restricted := b.config.Levels[node]
		switch {
		case restricted && !d.Fabric && !slices.Contains(levels, d.ID):
		case d.open() && (d.lists(node) || b.hasExecutor(d, node)), d.lists(node):
			nodes = append(nodes, node)
		}
	}
	return nodes
}

// hasExecutor reports whether a node other than the target is known to have the device. Of two nodes each often has
// the other one's BMC by a location constraint, without a host list.
func (b *Book) hasExecutor(d *Device, target string) bool {
	return slices.ContainsFunc(b.config.Nodes, func(node string) bool {
		t := b.targets[strings.ToLower(node)]
		return node != target && t.Reported && !slices.Contains(t.Banned, d.ID)
	})
}

// CanAsk reports whether a member may use a device that could show that a node is down.
func (b *Book) CanAsk(member, node string) bool {
	banned := b.targets[strings.ToLower(member)].Banned
	return slices.ContainsFunc(b.config.Devices, func(d *Device) bool {
		isWitness := d.ShowsPower || d.Kind == fencekind.Kdump || !d.Usable // this node does not know its agent
		return isWitness && !slices.Contains(banned, d.ID) && slices.Contains(b.Targets(d), node) &&
			b.isInspector(member, d, node)
	})
}

// ListPowerDevices returns the devices that can read the power state of a remote node from here.
func (b *Book) ListPowerDevices(node string) []*Device {
	return slices.DeleteFunc(slices.Clone(b.config.Devices), func(d *Device) bool {
		return !d.Usable || d.SkipVerify || !d.ShowsPower || !d.lists(node) && !(d.Lists && d.Kind.HasPlugs())
	})
}

const (
	// firstRetry is the first interval between inspections that left a question open; it doubles.
	firstRetry = 5 * time.Second
	// wrongRetry is the longest interval for a wrong mapping, so that a repair is soon noticed.
	wrongRetry = 30 * time.Second
)

// Due lists the members for which a device is to be inspected now. every is the regular interval.
func (b *Book) Due(now time.Time, d *Device, members []string, every time.Duration) []string {
	if !d.Usable || d.SkipVerify || !d.Inspectable() {
		return nil
	}
	return slices.DeleteFunc(b.Targets(d), func(node string) bool {
		t := b.target(node)
		if t.Node == "" || !b.isInspector(b.self, d, node) || !containsFold(members, node) {
			return true
		}
		f, known := b.findings[route(d.ID, node)]
		interval := every
		if f.Retries > 0 {
			interval = min(every, firstRetry<<min(f.Retries-1, 10))
		}
		if f.State == api.MappingWrong {
			interval = min(interval, wrongRetry)
		}
		if f.isRestored && d.ShowsPower {
			return false // the executor trusts off only from a device that it has seen read on
		}
		return known && f.Target == digest(t) && now.Before(f.At.Add(interval)) && !now.Before(f.At)
	})
}

// Inspectable reports whether the device can tell anything about a target without fencing it.
func (d *Device) Inspectable() bool {
	return d.Kind == fencekind.SBD || d.Kind.IsReservation() || d.ShowsPower
}

// current returns the finding about a route if the node has reported nothing new since.
func (b *Book) current(d *Device, node string) Finding {
	if f := b.findings[route(d.ID, node)]; f.Target == digest(b.target(node)) {
		return f
	}
	return Finding{}
}

// Inspection returns what the driver is given for an inspection. A watcher gets one test message from each node,
// unless thorough asks for another.
func (b *Book) Inspection(d *Device, node string, thorough bool) device.Verification {
	v := b.expectation(d, node)
	v.Inspect = true
	v.TestMessage = d.Kind == fencekind.SBD && (thorough || !b.current(d, node).MessageRead)
	return v
}

func (b *Book) expectation(d *Device, node string) device.Verification {
	if d.SkipVerify {
		return device.Verification{Disabled: true}
	}
	isOther := func(host string) bool { return !strings.EqualFold(host, node) }
	v := device.Verification{Shared: slices.ContainsFunc(d.hosts, isOther)}
	switch d.Kind.Method() {
	case fencekind.BMC:
		v.Machine = b.machine(node)
	case fencekind.Message:
		v.Watcher = b.target(node).Watcher
	}
	return v
}

// Record takes the evidence of an inspection. It is ignored when the device has changed meanwhile.
func (b *Book) Record(now time.Time, inspected *Device, node string, e Evidence) {
	d := b.Device(inspected.ID)
	if d == nil || d.digest != inspected.digest {
		return
	}
	earlier := b.current(d, node)
	if last := b.findings[route(d.ID, node)]; last.Blocks && d.ShowsPower {
		earlier = last // a restart of the node does not rewire its power
	}
	f := b.conclude(d, node, &e, earlier)
	if f.Retries > 0 || f.State == api.MappingWrong {
		f.Retries = earlier.Retries + 1
	}
	f.Device, f.Node, f.Config, f.Target, f.At = d.ID, node, d.digest, digest(b.target(node)), now
	f.isRestored = false
	b.findings[route(d.ID, node)] = f
}
