package crmd

import (
	"context"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/controller"
	"github.com/holdfast-ha/holdfast/crmd/internal/fencerepair"
)

// perform carries out a decision of the controller. It never waits: what takes time is a task that reports back.
func (d *Daemon) perform(now time.Time, o controller.Output) {
	switch o := o.(type) {
	case controller.Plan:
		d.plan(o)
	case controller.Fence:
		d.fence(o.Request)
	case controller.Proven:
		d.tasks.spawn(func(ctx context.Context) { d.tellProven(ctx, api.FencedNode{ID: o.ID, Incarnation: o.Incarnation}) })
	case controller.LetGo:
		d.departure.fenced(o)
	case controller.Enlist:
		d.enlistment.enlist(o)
	case controller.Send:
		d.sendOrder(o)
	case controller.EnlistRemote:
		d.remotes.enlist(o)
	case controller.SendRemote:
		d.remotes.send(o)
	case controller.ProbeRemote:
		d.remotes.probe(o)
	case controller.Share:
		d.couriers.Share(o.Entries)
	case controller.ShareWith:
		d.couriers.ShareWith(o.Node, o.Entries)
	case controller.Propose:
		d.raft.propose(o)
	case controller.ProposeGroup:
		d.raft.proposeGroup(o, d.abilities.allSpeak(protocolGroups))
	case controller.Provisional:
		d.fenceRepairs.add(fencerepair.Repair(o))
	case controller.AskProgress:
		d.raft.askProgress(o.Nodes)
	case controller.Note:
		d.timeline.note(now, o)
	case controller.Happened:
		d.incidents.happened(now, o.Event)
	case controller.Answer:
		d.control.answer(o)
	default:
		d.raft.perform(o)
	}
}
