package mapping

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/fenced/plan/device"
	"github.com/holdfast-ha/holdfast/internal/fencekind"
)

// WatchdogDevice stands for the nodes' own watchdogs in a Verdict.
const WatchdogDevice = "watchdog"

// Verdict is the state of one route, with what the drivers are to check on it.
type Verdict struct {
	api.FenceMapping
	Verification device.Verification

	device     *Device
	outlet     outlet
	identified bool
}

// Blocked reports whether the device must not be used for the node.
func (v *Verdict) Blocked() bool { return v.Verification.Refusal != "" }

func (v *Verdict) block(detail string) {
	v.State, v.Detail, v.Verification.Refusal = api.MappingWrong, detail, detail
}

// Judge returns the verdicts on all routes, by device and node. history is the fencing history, newest first.
func (b *Book) Judge(history []api.FenceEvent) []Verdict {
	effects := latestEffects(history)
	var all []Verdict
	for _, d := range b.config.Devices {
		for _, node := range b.Targets(d) {
			if f := b.findings[route(d.ID, node)]; !f.Unlisted {
				ref := api.FenceDeviceRef{ID: d.ID, Fingerprint: d.Fingerprint}
				all = append(all, b.judgeRoute(d, node, f, effects[effectKey{ref, strings.ToLower(node)}]))
			}
		}
	}
	blockSharedOutlets(all)
	return append(all, b.judgeWatchdogs(all)...)
}

type effectKey struct {
	device api.FenceDeviceRef
	node   string
}

// effect is what the last conclusive fence did to a node.
type effect struct {
	at       int64 // Unix ms; 0 when there was none
	survived bool
}

func latestEffects(history []api.FenceEvent) map[effectKey]effect {
	effects := map[effectKey]effect{}
	for _, e := range slices.Backward(history) {
		x := e.Result.Effect
		if x == nil {
			continue
		}
		for _, ref := range x.Survived {
			effects[effectKey{ref, strings.ToLower(e.Target)}] = effect{e.Result.Done, true}
		}
		for _, ref := range x.Used {
			if x.Silenced {
				effects[effectKey{ref, strings.ToLower(e.Target)}] = effect{at: e.Result.Done}
			}
		}
	}
	return effects
}

func (b *Book) judgeRoute(d *Device, node string, f Finding, past effect) Verdict {
	v := Verdict{device: d, Verification: b.expectation(d, node), identified: f.Identified,
		FenceMapping: api.FenceMapping{Device: d.ID, Node: node, State: api.MappingUnverified}}
	if !d.SkipVerify {
		v.outlet = d.outletOf(node, f.Outlet)
	}
	v.Verification.Unchecked = f.At.IsZero() && b.members.IsSparse() && d.Inspectable() && !d.SkipVerify
	if !f.At.IsZero() {
		v.State, v.Detail, v.Unreachable, v.Checked = f.State, f.Detail, f.Unreachable, f.At.UnixMilli()
	}
	t, when := b.target(node), time.UnixMilli(past.at).UTC().Format("2006-01-02 15:04:05 UTC")
	switch {
	case past.survived:
		v.Survived = true
		v.block(fmt.Sprintf("%s kept running after the device reported it fenced (%s), so another machine may "+
			"have been reset; correct the device, or clear this with: hcs stonith history cleanup %s",
			node, when, node))
	case d.SkipVerify:
		v.Detail = "the checks are disabled (verify-mapping=false)"
	case f.Blocks:
		v.block(f.Detail)
	case d.Kind == fencekind.SBD && t.Reported && t.Watcher == nil && !b.current(d, node).MessageRead:
		v.block(noWatcher)
	case past.at != 0 && v.State == api.MappingUnverified && !f.Unreachable && d.Kind != fencekind.SBD:
		v.State, v.identified = api.MappingVerified, true
		v.Detail = "the node went silent when it was fenced (" + when + ")"
	case v.Checked != 0:
	case d.Banned:
		v.Detail = "a location constraint keeps the device off this node"
	case d.Usable && !d.Inspectable():
		v.Detail = "the agent cannot show the node's power state"
	case !b.isInspector(b.self, d, node):
		v.Detail = "checked by " + strings.Join(b.listInspectors(d, node), ", ")
	default:
		v.Detail = "not checked yet"
	}
	return v
}

// blockSharedOutlets blocks routes of different nodes that end at the same outlet, except the one that has the better
// claim to it.
func blockSharedOutlets(all []Verdict) {
	byOutlet := map[string][]*Verdict{}
	for i := range all {
		if v := &all[i]; v.outlet.key != "" && !v.Blocked() {
			byOutlet[v.outlet.key] = append(byOutlet[v.outlet.key], v)
		}
	}
	for _, group := range byOutlet {
		for _, v := range group {
			i := slices.IndexFunc(group, func(o *Verdict) bool {
				return o.Node != v.Node && o.claim() >= v.claim() && !areOnDifferentHosts(v.device, o.device)
			})
			if i >= 0 {
				v.block(sharedOutletText(v, group[i]))
			}
		}
	}
}

// areOnDifferentHosts reports whether two devices have a loopback address, such as the end of a tunnel, and this node
// does not run both. The same address may then stand for two BMCs.
func areOnDifferentHosts(x, y *Device) bool {
	addr, _ := netip.ParseAddr(x.param("ip", "ipaddr")) // a host name is the same host everywhere
	return x != y && addr.IsLoopback() && (x.Banned || y.Banned)
}

// claim ranks the reasons to believe that an outlet is the node's. A SCSI key is no node's when two register it.
func (v *Verdict) claim() int {
	switch d := v.device; {
	case d.Kind.IsReservation():
		return 0
	case v.identified:
		return 3
	case d.Kind.Method() != fencekind.BMC && strings.EqualFold(d.Plug(v.Node), v.Node):
		return 2
	case d.lists(v.Node):
		return 1
	}
	return 0
}

func sharedOutletText(v, other *Verdict) string {
	text := v.outlet.label + " is also used for " + other.Node
	if other.Device != v.Device {
		text += " (by " + other.Device + ")"
	}
	switch {
	case v.device.Kind.IsReservation():
		return text + "; remove the parameter key, so that each node has its own"
	case v.device.lists(v.Node):
		return text + "; give each node its own device, or its own plug in pcmk_host_map"
	case len(v.device.hosts) > 0:
		return text + "; remove pcmk_host_check, so that the device is used only for the nodes that it lists"
	}
	return text + "; name the one node that it fences in pcmk_host_list"
}

// judgeWatchdogs checks the nodes that depend on stonith-watchdog-timeout because they have no other device.
func (b *Book) judgeWatchdogs(others []Verdict) []Verdict {
	var all []Verdict
	c := &b.config
	for _, node := range c.Nodes {
		if c.Watchdog == 0 || c.WatchdogHosts != nil && !containsFold(c.WatchdogHosts, node) ||
			slices.ContainsFunc(others, func(v Verdict) bool { return v.Node == node }) {
			continue
		}
		m := api.FenceMapping{Device: WatchdogDevice, Node: node, State: api.MappingWrong}
		switch t := b.target(node); {
		case t.Node == "":
			m.State, m.Detail = api.MappingUnverified, "not checked yet"
		case t.SelfFence == 0:
			m.Detail = "it has no diskless sbd watcher with a watchdog, so the node does not reset itself; see hcs " +
				"stonith sbd status"
		case t.SelfFence > c.Watchdog:
			m.Detail = fmt.Sprintf("its watchdog timeout is %v, but stonith-watchdog-timeout is %v; raise that to %v",
				t.SelfFence, c.Watchdog, 2*t.SelfFence)
		case c.TwoNode:
			m.Detail = "without a disk, both nodes of a two-node cluster reset themselves when they lose contact; " +
				"add an sbd disk or a quorum device"
		case t.Watcher == nil || t.Watcher.Assumed:
			m.State, m.Detail = api.MappingUnverified, "only the settings of its sbd watcher are known"
		case t.Watcher.Watchdog == "":
			m.State = api.MappingUnverified
			m.Detail = "its watcher runs without a watchdog: a node that hangs is not reset"
		default:
			m.State, m.Detail = api.MappingVerified, "its running watcher has armed "+t.Watcher.Watchdog
		}
		all = append(all, Verdict{FenceMapping: m})
	}
	return all
}

// Harm lists how changing the given devices would break what works. A device that cannot unfence a node stops all
// resources there, and a device that duplicates an outlet takes the other one out of use.
func Harm(before, after []Verdict, changed []string) []string {
	var list []string
	for _, v := range after {
		wasBlocked := slices.ContainsFunc(before, func(o Verdict) bool {
			return o.Device == v.Device && o.Node == v.Node && o.Blocked()
		})
		text := ""
		switch {
		case v.device == nil:
		case !slices.Contains(changed, v.Device):
			if v.Blocked() && !wasBlocked {
				text = fmt.Sprintf("%s could no longer fence %s: %s", v.Device, v.Node, v.Detail)
			}
		case v.device.Kind.IsReservation() && v.Unreachable:
			text = fmt.Sprintf("%s cannot unfence the nodes, so every resource would stop: %s", v.Device, v.Detail)
		case v.device.Kind.IsReservation() && v.Blocked():
			text = fmt.Sprintf("%s cannot fence %s: %s", v.Device, v.Node, v.Detail)
		}
		if text != "" && !slices.Contains(list, text) {
			list = append(list, text)
		}
	}
	return list
}
