package scsi

import (
	"context"
	"sync"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/fenced/plan/device"
	"github.com/holdfast-ha/holdfast/fenced/scsipr"
)

// inspect reports each disk's identifier, the key that a fence of the target would preempt, and where that key is
// registered. It changes nothing.
func (a *action) inspect(ctx context.Context, devices []string) device.Result {
	o := &api.FenceObservation{Disks: make([]api.FenceDisk, len(devices))}
	if a.own != 0 {
		o.OwnKey = a.own.String()
	}
	key, err := a.keyOf(a.v, a.target)
	if err != nil {
		o.Caveat = err.Error()
	} else {
		o.Outlet = key.String()
	}
	var all sync.WaitGroup
	for i, name := range devices {
		all.Go(func() {
			o.Disks[i].Path = name
			if err := a.inspectDisk(ctx, &o.Disks[i], key); err != nil {
				o.Disks[i].Error = err.Error()
			}
		})
	}
	all.Wait()
	return device.Result{Observation: o}
}

func (a *action) inspectDisk(ctx context.Context, disk *api.FenceDisk, key scsipr.Key) error {
	u, err := a.open(disk.Path)
	if err != nil {
		return err
	}
	defer u.close()
	keys, err := u.keys(ctx)
	if unsupported(err) {
		return u.problem("it does not support persistent reservations", "use another kind of fence device for it")
	} else if err != nil {
		return err
	}
	disk.Registered = key != 0 && keys.Count(key) > 0
	page, _ := overFirst(ctx, u, func(p *path) ([]byte, error) { // without the page the ID stays unknown
		return p.do(ctx, "INQUIRY", scsipr.DeviceIdentification(), nil, scsipr.IdentificationLength)
	})
	disk.ID = scsipr.ParseUnitID(page)
	return nil
}

// noteRegistered remembers that this incarnation of the node has had its key on a disk.
func (d *Driver) noteRegistered(disk string) { d.registeredIn.Store(disk, d.ownIncarnation()) }

func (d *Driver) ownIncarnation() uint32 {
	c := d.cfg.Cluster()
	if n := c.find(c.Local); n != nil {
		return n.Incarnation
	}
	return 0
}

// reportPreemption tells the daemon when this incarnation's key has gone from a disk that other nodes still hold.
// Storage that has lost its registrations has no reservation either.
func (d *Driver) reportPreemption(ctx context.Context, u *unit) {
	if in, ok := d.registeredIn.Load(u.device); !ok || in != d.ownIncarnation() || d.cfg.Preempted == nil {
		return
	}
	if r, err := u.reservation(ctx); err == nil && r.Held && r.Type.Registrants() {
		d.cfg.Preempted(u.device)
	}
}
