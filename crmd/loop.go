package crmd

import (
	"context"
	"reflect"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/crmd/confirm"
	"github.com/holdfast-ha/holdfast/crmd/controller"
	"github.com/holdfast-ha/holdfast/crmd/incident"
	"github.com/holdfast-ha/holdfast/crmd/store/content"
	"github.com/holdfast-ha/holdfast/daemon/loop"
	"github.com/holdfast-ha/holdfast/internal/version"
)

// maxCalls bounds what waits for the loop. Beyond it, those who want something of the loop wait themselves.
const maxCalls = 4096

// loop owns the machines until ctx ends.
func (d *Daemon) loop(ctx context.Context) {
	d.publish()
	d.calls.Run(ctx, loop.Owner{
		Before: d.views.Doubt,
		Deadline: func() time.Time {
			return loop.Earliest(d.control.machine.Deadline(), d.incidents.machine.Deadline(), d.operations.confirm.Deadline(),
				d.incidents.burst.deadline(), d.contacts.Deadline())
		},
		Wake: func(now time.Time) {
			d.control.step(now, controller.Wake{})
			d.incidents.saveDeferred()
			d.incidents.step(now, incident.Wake{})
			d.operations.judge(now, confirm.Wake{})
		},
		After: d.publish, // once for all calls that had piled up, so that many small reports make one new version of the CIB
	})
}

// publish lets others see the present state. Only the loop calls it, and Run before there is one.
func (d *Daemon) publish() {
	old, m := d.snaps.load(), d.control.machine
	d.attributes.keep()
	d.health.trackRejoin(time.Now(), m.Document())
	d.host.tune(m.Document())
	s := &snapshot{doc: m.Document(), dc: m.DC(), leads: m.Leads(), acting: m.Acting(), obeys: d.worker.DC(), log: api.LogPosition(m.Committed()),
		tickets: m.TicketRevision(), awaitsVote: m.AwaitsVote(), pendingFences: m.CountPendingFences(),
		leftActive: controller.ListLeftActive(m), next: make(chan struct{})}
	s.status = m.Status()
	s.status.Version, s.status.Node, s.status.NodeID = version.Number, d.node, d.id
	epoch := s.status.ClusterEpoch
	s.status.ClusterEpoch, s.status.ClusterEpochBy = content.Number(epoch), api.NodeID(content.BegunBy(epoch))
	s.status.StaleStatus, s.status.ClockProblems = d.staleStatus, d.clockProblems
	s.status.Fencing = d.fencer.State()
	s.status.Unconfirmed = unconfirmed(d.store.Content().Trial)
	if v := d.views.Load(); v != nil {
		s.status.View = *v
	}
	if s.doc != nil {
		s.status.CIBVersion = cib.VersionOf(s.doc).String()
	}
	if s.leads {
		s.dc = d.node
	} else if s.dc == "" {
		s.dc = s.obeys
	}
	if s.leads {
		s.statusVersion = cib.VersionOf(s.doc)
	} else if d.enlistment.loaded.dc == s.dc {
		s.statusVersion = d.enlistment.loaded.Version
	}
	d.updateContacts(time.Now(), s)
	if old != nil && s.doc == old.doc && s.dc == old.dc && s.obeys == old.obeys && s.leads == old.leads && s.acting == old.acting && s.log == old.log &&
		s.tickets == old.tickets && s.awaitsVote == old.awaitsVote && s.pendingFences == old.pendingFences &&
		s.statusVersion == old.statusVersion &&
		slices.Equal(s.leftActive, old.leftActive) && reflect.DeepEqual(s.status, old.status) {
		return // nobody needs to be woken
	}
	d.snaps.latest.Store(s)
	if old != nil {
		if s.leads {
			d.agents.Attributes(old.doc, s.doc)
			d.agents.RemoteNodes(old.doc, s.doc)
		}
		close(old.next)
	}
}
