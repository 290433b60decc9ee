package cluster

import (
	"errors"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/attrs"
	"github.com/holdfast-ha/holdfast/crmd/controller"
)

// courier brings a member its orders and attributes, one after the other.
type courier struct {
	parcels []parcel
	busy    bool
	over    bool
	stale   bool // attributes were lost, so that all are sent again
}

type parcel struct {
	orders  *api.Orders
	session string
	entries []attrs.Entry
}

// meet has a courier for each member.
func (d *crm) meet() {
	member := make(map[string]bool)
	for _, name := range d.members() {
		member[name] = true
		if d.couriers[name] == nil {
			d.couriers[name] = &courier{}
		}
	}
	for name, k := range d.couriers {
		if !member[name] {
			k.over = true
			delete(d.couriers, name)
		}
	}
}

// send gives an order to a node.
func (d *crm) send(o controller.Send) {
	if _, again := d.n.c.ordered[o.Order.Key]; !again {
		d.n.c.ordered[o.Order.Key] = d.n.c.now()
	}
	o = d.handed(o)
	in := o.Orders(d.n.name)
	gone := func(why string) {
		d.post(func() { d.step(controller.CRMGone{Node: o.Node, Session: o.Session, Reason: why}) })
	}
	if d.ordering(o); d.delayed(o, in) {
		return
	}
	if o.Node != d.n.name {
		if !d.put(o.Node, parcel{orders: &in, session: o.Session}) {
			gone("it does not accept actions")
		}
	} else if err := d.obey(in); err != nil {
		gone(err.Error())
	}
}

func (d *crm) put(node string, p parcel) bool {
	k := d.couriers[node]
	if k == nil {
		return false
	}
	k.parcels = append(k.parcels, p)
	if !k.busy {
		d.post(func() { d.deliver(node, k) })
	}
	return true
}

const (
	orderTries = 3
	orderPause = 50 * time.Millisecond
	attrsPause = 300 * time.Millisecond
)

// deliver sends what waits first.
func (d *crm) deliver(node string, k *courier) {
	if k.busy || k.over || len(k.parcels) == 0 {
		return
	}
	p := k.parcels[0]
	k.parcels, k.busy = k.parcels[1:], true
	next := func() { k.busy = false; d.deliver(node, k) }
	if p.orders == nil {
		if k.stale {
			next()
			return
		}
		d.share(node, p.entries, func(err error) {
			if err != nil {
				k.stale = true
				d.after(attrsPause, func() { d.shareAgain(node, k) })
			}
			next()
		})
		return
	}
	for len(k.parcels) > 0 && k.parcels[0].orders != nil && k.parcels[0].session == p.session && k.parcels[0].orders.Generation == p.orders.Generation {
		p.orders.Orders = append(p.orders.Orders, k.parcels[0].orders.Orders...)
		k.parcels = k.parcels[1:]
	}
	d.order(node, k, p, 1, next)
}

// order has a node take orders. A crmd that refuses them, or does not answer, counts as gone.
func (d *crm) order(node string, k *courier, p parcel, try int, next func()) {
	callCRM(d, node, func(o *crm, reply func(struct{}, error)) {
		if !o.n.c.now().Before(o.n.deaf) {
			reply(struct{}{}, o.obey(*p.orders))
		}
	}, func(_ struct{}, err error) {
		switch {
		case k.over:
		case err == nil:
			next()
		case try < orderTries && (errors.Is(err, errTimeout) || errors.Is(err, errRefused)):
			d.after(orderPause, func() { d.order(node, k, p, try+1, next) })
		default:
			d.step(controller.CRMGone{Node: node, Session: p.session, Reason: err.Error()})
			next()
		}
	})
}

func (d *crm) share(node string, entries []attrs.Entry, done func(error)) {
	callCRM(d, node, func(o *crm, reply func(struct{}, error)) {
		o.step(controller.AttrReceived{Entries: o.n.c.filterAttributes(entries)})
		reply(struct{}{}, nil)
	}, func(_ struct{}, err error) { done(err) })
}

// shareAgain sends all attributes until they arrive.
func (d *crm) shareAgain(node string, k *courier) {
	if k.over {
		return
	}
	d.share(node, d.machine.AllAttrs(), func(err error) {
		if k.stale = err != nil; k.stale {
			d.after(attrsPause, func() { d.shareAgain(node, k) })
		}
	})
}
