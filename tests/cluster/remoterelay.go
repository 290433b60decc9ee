package cluster

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/attrs"
	"github.com/holdfast-ha/holdfast/crmd/controller"
	"github.com/holdfast-ha/holdfast/crmd/orders"
)

// relay has the host of a connection pass a request of the DC on, if it follows that DC.
func relay[T any](d *crm, host, node string, serve func(*link) (T, error), done func(T, error)) {
	callCRM(d, host, func(o *crm, reply func(T, error)) {
		if o.worker.DC() != d.n.name || o.view == nil || o.view.Stale {
			var none T
			reply(none, fmt.Errorf("%s does not follow the DC %s at the moment", host, d.n.name))
			return
		}
		callRemote(o, node, callTimeout, serve, reply)
	}, done)
}

func (d *crm) enlistRemote(o controller.EnlistRemote) {
	d.remoteQueues.Drop(o.Node)
	done := func(a api.Enlisted, err error) { d.step(controller.EnlistResult{Node: o.Node, Answer: a, Err: err}) }
	d.announce(o, func(err error) {
		if err != nil {
			done(api.Enlisted{}, err)
			return
		}
		relay(d, o.Host, o.Node, func(l *link) (api.Enlisted, error) {
			return l.daemon.join(l, api.Enlist{DC: d.n.name, Generation: o.Generation})
		}, done)
	})
}

// announce calls done when more than half of the members know that the node may be running resources.
func (d *crm) announce(o controller.EnlistRemote, done func(error)) {
	others := slices.DeleteFunc(slices.Clone(o.Members), func(name string) bool { return name == d.n.name })
	missing, open := len(o.Members)/2, len(others)
	if missing == 0 {
		d.post(func() { done(nil) })
	}
	for _, name := range others {
		d.share(name, []attrs.Entry{o.Connected}, func(err error) {
			if open--; err == nil {
				if missing--; missing == 0 {
					done(nil)
				}
			}
			if open == 0 && missing > 0 {
				done(errors.New("cannot tell the other cluster nodes of its connection"))
			}
		})
	}
}

// sendRemote delivers the actions for a node in order, with one call at a time.
func (d *crm) sendRemote(o controller.SendRemote) {
	if _, again := d.n.c.ordered[o.Order.Key]; !again {
		d.n.c.ordered[o.Order.Key] = d.n.c.now()
	}
	d.deliverRemote(d.remoteQueues.Put(
		orders.RelayCall{Node: o.Node, Host: o.Host, Session: o.Session, Orders: o.Orders(d.n.name)}))
}

func (d *crm) deliverRemote(c *orders.RelayCall) {
	if c == nil {
		return
	}
	relay(d, c.Host, c.Node, func(l *link) (struct{}, error) { return struct{}{}, l.daemon.obey(l, c.Orders) },
		func(_ struct{}, err error) {
			if err != nil && d.remoteQueues.IsCurrent(c) {
				d.step(controller.CRMGone{Node: c.Node, Session: c.Session, Reason: err.Error()})
			}
			d.deliverRemote(d.remoteQueues.End(c))
		})
}

// probeMargin is the time for the call to the member that probes.
const probeMargin = 500 * time.Millisecond

func (d *crm) probeRemote(o controller.ProbeRemote) {
	via := d.n.c.node(o.Via)
	call(d.process, via, time.Duration(o.Probe.Timeout)*time.Millisecond+probeMargin,
		func() (*crm, bool) { return via.crm, via.crm != nil },
		func(x *crm, reply func(api.RemoteProbeResult, error)) { x.probe(o.Probe, 0, reply) },
		func(r api.RemoteProbeResult, _ error) {
			if x := d.n.c.node(o.Probe.Node).remote; d.n.c.mistake == hostOnlyProbes &&
				d.machine.Takes(x.name, x.session()) && !slices.Contains(via.hosted, x) {
				r = api.RemoteProbeResult{Reachability: api.Silent}
			}
			d.step(controller.RemoteProbed{Node: o.Probe.Node, Via: o.Via, Round: o.Round, Result: r})
		})
}

// filterAttributes returns the entries that a member stores.
func (c *Cluster) filterAttributes(entries []attrs.Entry) []attrs.Entry {
	if c.mistake != unannounced {
		return entries
	}
	return slices.DeleteFunc(slices.Clone(entries), func(e attrs.Entry) bool { return e.Name == attrs.Connected })
}
