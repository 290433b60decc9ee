package fenced

import (
	"context"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/fenced/driver"
	"github.com/holdfast-ha/holdfast/fenced/driver/native"
	"github.com/holdfast-ha/holdfast/fenced/internal/mapping"
	"github.com/holdfast-ha/holdfast/fenced/plan/device"
	"github.com/holdfast-ha/holdfast/internal/fencekind"
	"github.com/holdfast-ha/holdfast/internal/ipc"
	"github.com/holdfast-ha/holdfast/internal/wakeup"
)

const (
	// maxInspecting bounds the devices that are inspected in the background at a time.
	maxInspecting = 3
	// inspectionStagger is how long a node waits for each member before it, because BMCs have few sessions.
	inspectionStagger = 300 * time.Millisecond
	// offConfirmation lies between the two readings of off that disprove a mapping.
	offConfirmation = 500 * time.Millisecond
)

// watchMappings keeps this node's own report current and starts the inspections that are due, until ctx ends.
func (d *Daemon) watchMappings(ctx context.Context) {
	for native.Sleep(ctx, wakeup.Until(probeTick)) == nil {
		_, _ = d.learnTarget(ctx, d.node) // the next tick tries again
		_ = d.post(d.startInspections)
	}
}

// startInspections starts the inspections that are due. It also follows a new device, agent or member, because a
// device gives no evidence about a suspect before its first inspection. Only the loop calls it.
func (d *Daemon) startInspections(now time.Time) {
	m, v, every := &d.state.mappings, d.view.Load(), d.file.Load().Fencing.Probe
	if v == nil || v.Stale || every == 0 {
		return
	}
	var members []string
	for _, x := range v.Members {
		members = append(members, x.Name)
	}
	for _, config := range d.state.config.Devices {
		dev := m.book.Device(config.ID)
		if dev == nil || m.inspecting[dev.ID] || len(m.inspecting) == maxInspecting {
			continue
		}
		nodes := m.book.Due(now, dev, members, every)
		if len(nodes) == 0 {
			continue
		}
		m.inspecting[dev.ID] = true
		round := inspection{Daemon: d, book: m.book, device: dev}
		d.spawn(func(ctx context.Context) {
			if native.Sleep(ctx, time.Duration(slices.Index(members, d.node))*inspectionStagger) == nil {
				round.run(ctx, nodes)
			}
			_ = d.post(func(time.Time) { delete(m.inspecting, dev.ID) })
		})
	}
}

// inspection asks one device about some of its targets. The book is touched in the loop only.
type inspection struct {
	*Daemon
	book   *mapping.Book
	device *mapping.Device
	// caps is set for a device that is not configured yet, and thorough when an administrator has asked.
	caps     *device.Capabilities
	thorough bool
}

func (in inspection) run(ctx context.Context, nodes []string) {
	var list device.Result
	listed := false
	if in.device.Lists && in.device.Kind.HasPlugs() {
		list = in.ask(ctx, device.List, "", device.Verification{Inspect: true})
		listed = list.Status == lrm.Done && list.RC == 0
	}
	for _, node := range nodes {
		e, valid := mapping.Evidence{Unlisted: true}, true
		if !listed || device.Listed(list.Output, node, in.device.Plug(node)) {
			e, valid = in.gather(ctx, node)
		}
		if !valid || ctx.Err() != nil {
			continue
		}
		_ = in.calls.Do(ctx, func(now time.Time) { // fails only when nobody waits any more
			in.book.Record(now, in.device, node, e)
			if in.book == in.state.mappings.book {
				in.judgeMappings()
				in.give(now)
				in.changed()
			}
		})
	}
}

// gather inspects the device for one node. The evidence is valid only if the same incarnation of the node answers
// before and after it. Otherwise a node that has just died would disprove the device that has to fence it.
func (in inspection) gather(ctx context.Context, node string) (e mapping.Evidence, valid bool) {
	incarnation := in.liveIncarnation(ctx, node)
	if incarnation == 0 {
		return e, false
	}
	v, err := query(ctx, in.Daemon, func() device.Verification {
		if in.book != in.state.mappings.book {
			in.book.Refresh(in.state.mappings.book)
		}
		return in.book.Inspection(in.device, node, in.thorough)
	})
	if err != nil {
		return e, false
	}
	// The target looks first: a key that it sees registered must be visible from here afterwards.
	if in.device.Kind.IsReservation() {
		e.Remote = in.remoteDisks(ctx, node)
	}
	e.Result = in.ask(ctx, device.Status, node, v)
	if e.ReadsOff(in.device) && native.Sleep(ctx, offConfirmation) == nil {
		e.Result = in.confirmOff(ctx, node, v, e.Result)
	}
	return e, in.liveIncarnation(ctx, node) == incarnation
}

// confirmOff reads the status a second time. If the first reading may have been a crash, the agent has to pass a
// monitor in between. Ignoring such readings would let an agent that writes to stderr fence the wrong outlet.
func (in inspection) confirmOff(ctx context.Context, node string, v device.Verification,
	first device.Result) device.Result {
	if first.MayHaveCrashed {
		if r := in.ask(ctx, device.Monitor, "", v); r.Status != lrm.Done && r.Status != lrm.NotSupported {
			return r
		}
	}
	return in.ask(ctx, device.Status, node, v)
}

func (in inspection) ask(ctx context.Context, action, node string, v device.Verification) device.Result {
	r, _ := in.runCheck(ctx, device.Check{Device: &in.device.FenceDevice, Caps: in.caps, Verification: v,
		Check: api.FenceCheck{Device: in.device.ID, Action: action, Target: node, Timeout: probeLimit.Milliseconds()}})
	return r
}

// liveIncarnation has a node report about itself. It returns 0 when the node does not answer, or is being fenced.
func (d *Daemon) liveIncarnation(ctx context.Context, node string) api.Incarnation {
	incarnation, err := d.learnTarget(ctx, node)
	if err != nil {
		return 0
	}
	fencing, err := query(ctx, d, func() bool {
		return slices.ContainsFunc(d.state.fencer.History(node), func(e api.FenceEvent) bool {
			return e.Pending() && e.Action != device.On
		})
	})
	if err != nil || fencing {
		return 0
	}
	return incarnation
}

// remoteDisks asks a node for its view of the device's disks; nil when it gives none.
func (in inspection) remoteDisks(ctx context.Context, node string) *api.FenceObservation {
	if strings.EqualFold(node, in.node) {
		return in.ownDisks(ctx, in.device.FenceDevice)
	}
	var o api.FenceObservation
	p, err := query(ctx, in.Daemon, func() *peer { return in.state.peers[node] })
	if err != nil || p == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, probeLimit)
	defer cancel()
	if p.client.Call(ctx, http.MethodPost, api.PathFencePeerInspect, in.device.FenceDevice, &o) != nil {
		return nil
	}
	return &o
}

// ownDisks inspects a SCSI device with this node as the target.
func (d *Daemon) ownDisks(ctx context.Context, dev api.FenceDevice) *api.FenceObservation {
	in := inspection{Daemon: d, device: mapping.NewDevice(dev, nil)}
	r := in.ask(ctx, device.Status, d.node, device.Verification{Inspect: true})
	if r.Observation == nil {
		return &api.FenceObservation{Disks: []api.FenceDisk{{Error: r.Reason}}}
	}
	return r.Observation
}

func (d *Daemon) servePeerInspect(w http.ResponseWriter, r *http.Request) {
	var dev api.FenceDevice
	err := ipc.Read(r, &dev)
	if err == nil && !fencekind.Classify(dev.Agent).IsReservation() {
		err = ipc.Errorf(api.CodeInvalidParam, "cannot inspect %s: agent %s does not use SCSI disks", dev.ID, dev.Agent)
	}
	if err != nil {
		ipc.Fail(w, err)
		return
	}
	ipc.Reply(w, d.ownDisks(r.Context(), dev))
}

// inspectNatively has disks inspected by Holdfast's own drivers, also where an external agent fences with them.
func inspectNatively(c device.Call) device.Call {
	switch kind := fencekind.Classify(c.Agent); {
	case !c.Verification.Inspect:
	case kind == fencekind.Multipath:
		c.Agent, c.Driver, c.Action = fencekind.SCSI.Agents()[0], driver.Native, device.Status
		c.Params = slices.DeleteFunc(slices.Clone(c.Params), func(p device.Param) bool { return p.Name != "devices" })
	case kind == fencekind.SCSI || kind == fencekind.SBD:
		c.Driver, c.Action = driver.Native, device.Status
	}
	return c
}
