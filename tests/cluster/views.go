package cluster

import (
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/corosyncd/engine"
	"github.com/holdfast-ha/holdfast/crmd/controller"
	"github.com/holdfast-ha/holdfast/crmd/executor/opqueue"
	"github.com/holdfast-ha/holdfast/fencing/devices"
)

// renewPause is the time between two questions to corosyncd whether the view still holds.
const renewPause = 20 * time.Millisecond

// seen takes a view of corosyncd.
func (d *crm) seen(v *api.View) {
	shrunk := d.received != nil && len(v.Members) < len(d.received.Members)
	d.received = v
	d.adopt(*v)
	if shrunk && d.n.c.mistake == needlessElection {
		d.raft.stand(false, true)
	}
}

// adopt puts a view in force.
func (d *crm) adopt(v api.View) {
	v.Stale = (v.Stale || d.doubt) && d.n.c.mistake != oldView
	v.Quorum.Quorate = v.Quorum.Quorate || d.n.c.mistake == falseQuorum
	d.view = &v
	d.raft.known.observe(d.listView())
	d.meet()
	d.step(controller.ViewChanged{View: v})
	d.execute(opqueue.Freeze{On: d.doubt && d.n.c.mistake != oldView})
}

// goOn is the end of a standstill. After one that was longer than the token, the view may be over, and it is stale before anything
// that has waited is done.
func (d *crm) goOn(since time.Time) {
	if d.n.c.tooLong(since) {
		d.silent()
	}
	d.catchUp()
}

// silent makes the view stale until corosyncd has confirmed it.
func (d *crm) silent() {
	if d.view == nil || d.doubt {
		return
	}
	d.doubt = true
	d.adopt(*d.received)
	d.after(renewPause, d.renew)
}

func (n *node) silent() {
	if n.crm != nil {
		n.crm.silent()
	}
	if n.fencer != nil {
		n.fencer.silent()
	}
}

// renew ends the doubt once corosyncd has confirmed the view that came last.
func (d *crm) renew() {
	if !d.n.confirms(d.received) {
		d.after(renewPause, d.renew)
		return
	}
	d.doubt = false
	d.adopt(*d.received)
}

// tooLong reports whether a standstill was longer than the token, so that the others may have lost the node.
func (c *Cluster) tooLong(since time.Time) bool { return c.now().Sub(since) > token }

// token is how long a node may be silent.
const token = time.Second

// confirms reports whether corosyncd still has this view.
func (n *node) confirms(v *api.View) bool {
	return n.net.Up && !n.net.Paused() && n.net.View == v && !v.Stale
}

// tellProven tells corosyncd that a node is dead.
func (n *node) tellProven(o controller.Proven) {
	n.net.Do(engine.Fenced{ID: o.ID, Incarnation: o.Incarnation})
}

// hearFencer takes the fencing history, after a time in which this crmd did not hear of fences.
func (d *crm) hearFencer() {
	d.after(localLatency, func() {
		if f := d.n.fencer; f != nil {
			d.pushed = nil
			d.step(controller.FenceHistory{Events: f.plan.History("")})
		}
	})
}

func (d *crm) fenceHappened(ev api.FenceEvent) { d.step(controller.FenceHappened{Event: ev}) }

func (d *crm) fenceDone(req api.FenceRequest, r api.FenceResult) {
	d.n.c.note("%s: %s of %s: status %d rc %d %s", d.n.name, req.Action, req.Target, r.Status, r.RC, r.Reason)
	d.step(controller.FenceDone{ID: req.ID, Result: r})
}

// push has fenced know the devices of the configuration.
func (d *crm) push() {
	doc := d.machine.Document()
	if doc == nil || doc.Child("configuration") == d.pushed || d.n.fencer == nil {
		return
	}
	d.pushed = doc.Child("configuration")
	c := devices.From(doc, nil)
	f := d.n.fencer
	d.after(localLatency, func() { f.do(func() { f.configure(c) }) })
}
