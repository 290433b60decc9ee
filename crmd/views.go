package crmd

import (
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/controller"
	"github.com/holdfast-ha/holdfast/crmd/incident"
)

// adopt takes a view that has come into force. The controller decides what follows from it. Only the loop calls it; old is nil for
// the first view.
func (d *Daemon) adopt(now time.Time, old, v *api.View) {
	if old != nil && (len(v.Suspects) > len(old.Suspects) || len(v.Members) < len(old.Members)) {
		d.planner.ExtendRecovery()
	}
	d.precheckAddresses(now, old, v)
	d.couriers.Members(v)
	d.updateContacts(now, d.snaps.load())
	d.neighbours.View(old, v)
	d.agents.View(old, v)
	d.control.step(now, controller.ViewChanged{View: *v})
	if pause, isOurs := incident.FindPause(old, v); isOurs {
		d.incidents.step(now, pause)
	}
	d.health.trackRejoin(now, nil)
	if !v.Stale {
		d.exec.Thaw() // it starts nothing while the view may be over
	}
}

// yieldToRecovery delays the writing of incidents, unless this node may be fenced before it has written why.
func (d *Daemon) yieldToRecovery() {
	if v := d.views.Load(); v != nil && v.Quorum.Quorate && 2*len(v.Members) > len(v.Nodes) {
		d.planner.AwaitRecovery()
	}
}
