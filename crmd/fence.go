package crmd

import (
	"context"
	"net/http"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/crmd/controller"
	"github.com/holdfast-ha/holdfast/crmd/executor"
)

// fence has a node fenced and tells the controller the result.
func (d *Daemon) fence(req api.FenceRequest) {
	done := d.planner.Recovering()
	d.tasks.spawn(func(ctx context.Context) {
		defer done()
		defer d.planner.ExtendRecovery() // the starts follow
		d.exchange.Settle(ctx)           // the neighbours know why, before the node is fenced
		result, isAnswered := d.fencer.TryFence(ctx, req)
		d.control.report(controller.FenceDone{ID: req.ID, Result: result, IsFencedDown: !isAnswered})
	})
}

// tellProven tells corosyncd that a node is dead, so that corosyncd stops keeping it out.
func (d *Daemon) tellProven(ctx context.Context, n api.FencedNode) {
	one, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	if err := d.corosync.Call(one, http.MethodPost, api.PathFencedNode, n, nil); err != nil && ctx.Err() == nil {
		d.log.Warn("cannot tell corosyncd that a node was fenced", "node", n.ID, "err", err)
	}
}

// fenceHappened takes what fenced says of a fence, whoever asked for it.
func (d *Daemon) fenceHappened(ev api.FenceEvent) error {
	d.agents.Fence(ev)
	d.incidents.trackOrder(ev)
	return d.control.input(controller.FenceHappened{Event: ev})
}

// fencesMissed takes what happened while nobody listened to fenced.
func (d *Daemon) fencesMissed(events []api.FenceEvent) error {
	return d.control.input(controller.FenceHistory{Events: events})
}

// findBans tells which fence devices location constraints keep off which nodes.
func (d *Daemon) findBans(doc *cibxml.Element) func(device, node string) bool {
	banned := d.planner.Preview(doc).Excluded
	return func(device, node string) bool { return banned != nil && banned(device, node) }
}

// deviceCall serves operations on fence devices.
func (d *Daemon) deviceCall(ctx context.Context, c executor.DeviceCall) executor.Outcome {
	if c.Task == "stop" {
		return executor.Outcome{}
	}
	r, err := d.fencer.Check(ctx, api.FenceCheck{Device: c.ID, Agent: c.Agent, Params: c.Params, Action: "monitor", Timeout: c.Timeout.Milliseconds()})
	if err != nil {
		status := lrm.NotConnected
		if ctx.Err() != nil {
			status = lrm.Timeout
		}
		return executor.Outcome{Status: status, RC: lrm.RCError, ExitReason: err.Error()}
	}
	return executor.Outcome{Status: lrm.Status(r.Status), RC: lrm.RC(r.RC), ExitReason: r.Reason}
}
