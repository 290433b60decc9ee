package crmd

import (
	"context"

	"github.com/holdfast-ha/holdfast/crmd/attrs"
	"github.com/holdfast-ha/holdfast/crmd/controller"
	"github.com/holdfast-ha/holdfast/crmd/metrics"
	"github.com/holdfast-ha/holdfast/crmd/orders"
)

// sendOrder gives an order to a node, or to this one.
func (d *Daemon) sendOrder(o controller.Send) {
	if o.Order.Waited > 0 {
		d.counts.change(func(m *metrics.Counts) { m.ThrottleWaits++; m.ThrottleWait += uint64(o.Order.Waited) })
	}
	in := o.Orders(d.node)
	if o.Node != d.node {
		d.couriers.SendRequest(o.Node, o.Session,
			orders.Request{Orders: in, Context: d.causality.makeContext(attrs.Channel{Peer: o.Node})})
		return
	}
	d.causality.raiseBarrier(d.node, controller.ReadVersion(d.control.machine)) // it is published after this step
	if err := d.operations.obey(in); err != nil {
		d.tasks.spawn(func(context.Context) { d.crmGone(o.Node, o.Session, err.Error()) })
	}
}

// crmGone tells the controller that a node's crmd does not take part any more.
func (d *Daemon) crmGone(node, session, reason string) {
	d.control.report(controller.CRMGone{Node: node, Session: session, Reason: reason})
}
