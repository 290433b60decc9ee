package cluster

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/attrs"
	"github.com/holdfast-ha/holdfast/crmd/controller"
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
	queue, busy := d.remoteQueues[o.Node]
	if d.remoteQueues[o.Node] = append(queue, o); !busy {
		d.sendNextRemote(o.Node)
	}
}

func (d *crm) sendNextRemote(node string) {
	queue := d.remoteQueues[node]
	if len(queue) == 0 {
		delete(d.remoteQueues, node)
		return
	}
	first, batch := queue[0], queue[0].Orders(d.n.name)
	for queue = queue[1:]; len(queue) > 0 && queue[0].Host == first.Host && queue[0].Session == first.Session &&
		queue[0].Generation == first.Generation; queue = queue[1:] {
		batch.Orders = append(batch.Orders, queue[0].Orders(d.n.name).Orders...)
	}
	d.remoteQueues[node] = queue
	relay(d, first.Host, node, func(l *link) (struct{}, error) { return struct{}{}, l.daemon.obey(batch) },
		func(_ struct{}, err error) {
			if err != nil {
				d.step(controller.CRMGone{Node: node, Session: first.Session, Reason: err.Error()})
			}
			d.sendNextRemote(node)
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
