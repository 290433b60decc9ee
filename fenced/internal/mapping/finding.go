package mapping

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/fenced/internal/identity"
	"github.com/holdfast-ha/holdfast/fenced/plan/device"
	"github.com/holdfast-ha/holdfast/internal/fencekind"
)

// Evidence is the outcome of one inspection of a device for a node that was running throughout.
type Evidence struct {
	// Unlisted is set when the agent's list does not have the node. Otherwise Result is the device's status.
	Unlisted bool
	Result   device.Result
	// Remote is the node's view of its own SCSI disks, nil when it has given none.
	Remote *api.FenceObservation
}

// ReadsOff reports whether the device says that the node has no power.
func (e *Evidence) ReadsOff(d *Device) bool {
	return d.ShowsPower && e.Result.Status == lrm.Done && e.Result.RC == 2
}

// Finding is the conclusion from an inspection. It is kept on disk, and holds after the node is lost.
type Finding struct {
	Device string           `json:"device"`
	Node   string           `json:"node"`
	State  api.MappingState `json:"state"`
	Detail string           `json:"detail"`
	// Blocks is set for a wrong mapping with which a fence could report success. Other mistakes make the fence itself
	// fail, so there is no need to rely on an earlier inspection.
	Blocks      bool   `json:"blocks,omitempty"`
	Unlisted    bool   `json:"unlisted,omitempty"`
	Unreachable bool   `json:"unreachable,omitempty"`
	Identified  bool   `json:"identified,omitempty"` // the outlet belongs to this node
	MessageRead bool   `json:"message_read,omitempty"`
	Outlet      string `json:"outlet,omitempty"`
	// Retries counts the successive findings that a later inspection may improve.
	Retries int `json:"retries,omitempty"`
	// Config and Target are digests of what was inspected.
	Config string    `json:"config"`
	Target string    `json:"target"`
	At     time.Time `json:"at"`

	isRestored bool // from disk
}

func verified(detail string) Finding {
	return Finding{State: api.MappingVerified, Detail: detail, Identified: true}
}

func unverified(format string, args ...any) Finding {
	return Finding{State: api.MappingUnverified, Detail: fmt.Sprintf(format, args...)}
}

// pending is unverified for a reason that may be gone soon.
func pending(format string, args ...any) Finding {
	f := unverified(format, args...)
	f.Retries = 1
	return f
}

func unreachable(reason string) Finding {
	f := pending("%s", reason)
	f.Unreachable = true
	return f
}

func disproved(format string, args ...any) Finding {
	return Finding{State: api.MappingWrong, Detail: fmt.Sprintf(format, args...), Blocks: true}
}

func unusable(problem string) Finding { return Finding{State: api.MappingWrong, Detail: problem} }

// conclude judges the evidence. earlier is the last finding about the same configuration and target, if any.
func (b *Book) conclude(d *Device, node string, e *Evidence, earlier Finding) Finding {
	r, o := e.Result, cmp.Or(e.Result.Observation, &api.FenceObservation{})
	answered := r.Status == lrm.Done && (r.RC == 0 || r.RC == 2)
	var f Finding
	switch {
	case e.Unlisted:
		f = Finding{State: api.MappingUnverified, Unlisted: true}
	case !answered && o.Problem != "":
		f = unusable(o.Problem)
	case !answered && earlier.Blocks:
		return earlier // silence does not clear a device
	case !answered:
		f = unreachable(cmp.Or(r.Reason, r.Status.String()))
	case d.Kind == fencekind.SBD:
		f = concludeSBD(d.Plug(node), o, b.target(node), earlier)
	case d.Kind.IsReservation():
		f = concludeSCSI(d, node, o, e.Remote)
	case e.ReadsOff(d):
		f = disproved("the device reads off while %s is running, so it controls another machine; "+
			"correct its address or plug", node)
	default:
		f = b.concludePower(node, o)
	}
	f.Outlet = o.Outlet
	return f
}

func (b *Book) concludePower(node string, o *api.FenceObservation) Finding {
	own := b.machine(node)
	match := identity.CompareMachines(o.Machine, own)
	if match != identity.Same && (o.Machine.UUID != "" || len(o.Machine.Serials) > 0) {
		for _, other := range b.config.Nodes {
			if identity.CompareMachines(o.Machine, b.machine(other)) == identity.Same {
				return disproved("the BMC belongs to %s (%s); correct the address of the device", other,
					identity.Describe(o.Machine))
			}
		}
	}
	var f Finding
	switch {
	case match == identity.Different:
		return disproved("the BMC controls the machine with %s, but %s has %s; correct the address of the device, "+
			"or set the meta attribute verify-mapping=false if the firmware is wrong",
			identity.Describe(o.Machine), node, identity.Describe(own))
	case o.Problem != "":
		f = unusable(o.Problem)
	case match == identity.Unknown:
		f = unverified("it reads on, but there is no UUID or serial number to compare; "+
			"fence %s once to verify it", node)
	case o.Caveat != "":
		f = unverified("the BMC is that of %s, but %s", node, o.Caveat)
	default:
		f = verified("the BMC has the node's " + identity.Describe(own))
	}
	f.Identified = match == identity.Same
	return f
}

const noWatcher = "no sbd watcher runs there, so nothing reads the message; see hcs stonith sbd status"

func concludeSBD(slot string, o *api.FenceObservation, t Target, earlier Finding) Finding {
	w, read := t.Watcher, o.MessageRead || earlier.MessageRead && !o.MessageLost
	match, why := identity.CompareWatcher(slot, o.Disks, w)
	var f Finding
	switch {
	case o.Problem != "":
		return unusable(o.Problem)
	case match == identity.Different:
		return disproved("%s", why)
	case w == nil && t.Reported && !read:
		return disproved(noWatcher)
	case w != nil && w.Crashed:
		return pending("its sbd watcher has died; the watchdog is about to reset the node")
	case w != nil && slices.ContainsFunc(w.Disks, func(d api.FenceDisk) bool { return d.Error != "" }) && !read:
		return pending("its sbd watcher cannot read all of %s", identity.ListDisks(w.Disks))
	case o.MessageLost:
		return disproved("its sbd watcher did not read a test message on %s; check that both nodes see the same disk, "+
			"not a copy, and that no cache is in between", identity.ListDisks(o.Disks))
	case !read:
		return pending("no test message has been read yet")
	case w == nil || w.Assumed:
		f = unverified("a test message was read, but the watcher does not tell whether it has a watchdog")
	case w.Watchdog == "":
		f = unverified("a test message was read, but the watcher has no watchdog: a node that hangs is not reset")
	default:
		f = verified("its running watcher has read a test message")
	}
	f.MessageRead, f.Identified = true, true
	return f
}

func concludeSCSI(d *Device, node string, own, remote *api.FenceObservation) Finding {
	for _, disk := range own.Disks {
		if disk.Error != "" {
			return unreachable(disk.Error)
		}
	}
	if remote == nil {
		return pending("%s has not reported its disks", node)
	}
	for _, theirs := range remote.Disks {
		same := func(disk api.FenceDisk) bool { return disk.ID == theirs.ID || disk.ID == "" || theirs.ID == "" }
		switch {
		case theirs.Error != "":
			return unreachable("on " + node + ": " + theirs.Error)
		case !slices.ContainsFunc(own.Disks, same):
			return disproved("%s has %s, but this node has %s; name the disks by /dev/disk/by-id", node,
				identity.ListDisks([]api.FenceDisk{theirs}), identity.ListDisks(own.Disks))
		}
	}
	if d.Kind != fencekind.SCSI {
		return unverified("the disks are the same on both nodes; the keys of %s are not checked", d.Agent)
	}
	missing := func(disk api.FenceDisk) bool { return !disk.Registered }
	here, there := !slices.ContainsFunc(own.Disks, missing), !slices.ContainsFunc(remote.Disks, missing)
	switch {
	case own.Caveat != "":
		return pending("%s", own.Caveat)
	case here && remote.OwnKey == own.Outlet:
		return verified("its key " + own.Outlet + " is registered on every disk")
	case remote.OwnKey == "" || remote.OwnKey == own.Outlet && !there:
		return pending("its key %s is not registered: the node has not been unfenced", own.Outlet)
	case remote.OwnKey != own.Outlet:
		return disproved("it has registered the key %s, but a fence would remove %s; unfence it again: "+
			"hcs stonith fence %s --on", remote.OwnKey, own.Outlet, node)
	}
	return disproved("its key %s is on its own disks, but not on %s of this node; name the disks by /dev/disk/by-id",
		own.Outlet, identity.ListDisks(own.Disks))
}
