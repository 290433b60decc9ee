package cluster

import (
	"errors"
	"time"

	"github.com/holdfast-ha/holdfast/crmd/attrs"
	"github.com/holdfast-ha/holdfast/crmd/controller"
	"github.com/holdfast-ha/holdfast/crmd/orders"
)

// courier carries out what crmd's own queue decides for a member.
type courier struct {
	queue  orders.Queue
	over   bool
	wakeAt time.Time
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
	d.ordering(o) // before a mistake turns it into another start, whose loss would hide that mistake
	o = d.handed(o)
	in := o.Orders(d.n.name)
	gone := func(why string) {
		d.post(func() { d.step(controller.CRMGone{Node: o.Node, Session: o.Session, Reason: why}) })
	}
	if d.delayed(o, in) {
		return
	}
	if o.Node != d.n.name {
		causal := orders.CausalContext{Attributes: controller.TakeAttrChanges(d.machine, attrs.Channel{Peer: o.Node})}
		if !d.put(o.Node, orders.Parcel{Orders: &in, Session: o.Session, Context: causal}) {
			gone("it does not accept actions")
		}
	} else if err := d.obey(in); err != nil {
		gone(err.Error())
	}
}

func (d *crm) put(node string, p orders.Parcel) bool {
	k := d.couriers[node]
	if k != nil {
		d.post(func() { d.deliver(node, k, orders.Put{Parcels: []orders.Parcel{p}}) })
	}
	return k != nil
}

// orderTries is how often orders.Queue sends actions that get no answer.
const orderTries = 3

func (d *crm) deliver(node string, k *courier, in orders.Input) {
	if k.over {
		return
	}
	for _, o := range k.queue.Step(d.clock(), in) {
		switch o := o.(type) {
		case orders.Gone:
			d.step(controller.CRMGone{Node: node, Session: o.Session, Reason: o.Reason})
		case orders.Call:
			d.callMember(node, k, o)
		}
	}
	if at := k.queue.Deadline(); !at.IsZero() && !at.Equal(k.wakeAt) {
		k.wakeAt = at
		d.after(max(at.Sub(d.clock()), 10*time.Microsecond), func() {
			k.wakeAt = time.Time{}
			d.deliver(node, k, orders.Wake{})
		})
	}
}

func (d *crm) callMember(node string, k *courier, call orders.Call) {
	if call.AllAttributes {
		call.Entries = d.machine.AllAttrs()
		call.Context.Attributes = call.Entries
	}
	callCRM(d, node, func(o *crm, reply func(struct{}, error)) {
		if call.Orders == nil {
			o.mergeAttributes(call.Entries)
			reply(struct{}{}, nil)
		} else if !o.n.c.now().Before(o.n.deaf) {
			o.mergeAttributes(call.Context.Attributes)
			reply(struct{}{}, o.obey(*call.Orders))
		}
	}, func(_ struct{}, err error) {
		d.deliver(node, k, orders.Ended{Err: err, Refused: !errors.Is(err, errTimeout) && !errors.Is(err, errRefused)})
	})
}

// share sends attributes to a member, past its queue.
func (d *crm) share(node string, entries []attrs.Entry, done func(error)) {
	callCRM(d, node, func(o *crm, reply func(struct{}, error)) {
		o.mergeAttributes(entries)
		reply(struct{}{}, nil)
	}, func(_ struct{}, err error) { done(err) })
}

func (d *crm) mergeAttributes(entries []attrs.Entry) {
	if len(entries) > 0 {
		d.step(controller.AttrReceived{Entries: d.n.c.filterAttributes(entries)})
	}
}
