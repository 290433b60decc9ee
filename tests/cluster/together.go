package cluster

import (
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/controller"
)

// These faults do harm only when they come together, which random events hardly ever do.

// lasts has the faults go on for a while.
func (c *Cluster) lasts(d time.Duration) {
	if end := c.now().Add(d); end.After(c.until) {
		c.until = end
	}
}

// behind lets a node miss a write, because its disk is full. Of the two others, one loses its disk then, and the other one its power.
func (c *Cluster) behind(index int, last time.Duration) {
	n, dc := c.nodes[index], c.leader()
	if c.size != 3 || dc == nil || n.crm == nil || dc == n.crm {
		return
	}
	at := slices.IndexFunc(c.present(), func(o *node) bool { return o != n && o != dc.n })
	other := c.nodes[at]
	c.lasts(15*time.Second + last)
	n.full = true
	c.admin.mark()
	c.net.At(500*time.Millisecond, func() {
		if c.size == 3 && dc.raft.ready() && dc.n.crm == dc && len(dc.n.disk.servers().voters) == 3 && len(n.disk.servers().voters) == 3 {
			other.replaceDisk() // the two that are left can elect the one that has everything
		}
		dc.n.cut("an accident")
		n.full = false
		c.net.At(time.Second, other.boot)
		c.net.At(10*time.Second+last, dc.n.boot)
	})
}

// relieve has the DC lose its power when a node is back that has missed a write, and whose disk was full until then.
func (c *Cluster) relieve(index int) {
	n, dc := c.nodes[index], c.leader()
	if dc == nil || dc.n == n || !n.power {
		return
	}
	c.lasts(40 * time.Second)
	n.cut("an accident")
	n.full = true
	c.net.At(4*time.Second, func() { c.admin.mark() })
	c.surprise(" joined: "+n.name+" now follows the DC", func(dc *node) {
		c.net.At(time.Second, func() {
			dc.cut("an accident")
			c.net.At(time.Second, func() { n.full = false })
		})
	})
}

// unfinished has the DC lose its power with a write in its log that no other node has got.
func (c *Cluster) unfinished() {
	dc := c.leader()
	if dc == nil {
		return
	}
	c.disturb(c.apart(1<<dc.n.index), 100*time.Millisecond)
	c.admin.mark()
	c.net.At(50*time.Millisecond, func() { dc.n.cut("an accident") })
}

// nap lets a resource die. The node that is to start one next stands still before the order comes, and cannot be fenced meanwhile.
func (c *Cluster) nap(rsc *resource, last time.Duration) {
	c.lasts(last + 5*time.Second)
	c.atStart(rsc, func(o controller.Send) {
		c.supply.brokenUntil = c.now().Add(last)
		c.node(o.Node).pause()
		c.net.At(last, c.node(o.Node).resume)
	})
}

// lose lets a resource die. The next order to start one gets lost until its DC gives up, and the resource is moved away meanwhile.
func (c *Cluster) lose(rsc *resource) {
	const last = orderTries * callTimeout
	c.lasts(last + 10*time.Second)
	c.atStart(rsc, func(o controller.Send) {
		c.note("the order to start %s on %s is lost", o.Order.Rsc, o.Node)
		c.node(o.Node).deaf = c.now().Add(last - time.Second)
		c.admin.move(c.site.resource(o.Order.Rsc), o.Node, "-INFINITY")
	})
}

// atStart lets a resource die, and has something happen when the next order to start one leaves a DC.
func (c *Cluster) atStart(rsc *resource, do func(controller.Send)) {
	c.ambushes = append(c.ambushes, do)
	c.agents.die(rsc.id)
}

// ordering is called when an order leaves the DC.
func (d *crm) ordering(o controller.Send) {
	if c := d.n.c; len(c.ambushes) > 0 && o.Order.Kind == api.OrderOp && o.Order.Task == "start" && o.Node != d.n.name && !c.site.device(o.Order.Rsc) {
		do := c.ambushes[0]
		c.ambushes = c.ambushes[1:]
		do(o)
	}
}

// late has the next order to start something arrive when its DC is none any more and the resource may not run there.
func (c *Cluster) late(wait time.Duration) {
	c.lasts(wait + 2*time.Second)
	c.delays = append(c.delays, wait)
}

// delayed reports whether an order is still on its way when its DC ends.
func (d *crm) delayed(o controller.Send, in api.Orders) bool {
	c := d.n.c
	if len(c.delays) == 0 || o.Order.Task != "start" || o.Node == d.n.name || c.site.device(o.Order.Rsc) {
		return false
	}
	wait := c.delays[0]
	c.delays = c.delays[1:]
	c.note("%s: the order to start %s on %s takes %s", d.n.name, o.Order.Rsc, o.Node, wait)
	to := c.node(o.Node)
	c.net.At(time.Millisecond, func() { d.n.killCRM(time.Second) })
	c.net.At(time.Second, func() {
		if !c.calm {
			c.admin.move(c.site.resource(o.Order.Rsc), to.name, "-INFINITY")
		}
	})
	c.net.At(wait, func() {
		if to.crm != nil {
			to.crm.do(func() { to.crm.obey(in) })
		}
	})
	return true
}

// estrange keeps the DC and another node from hearing each other, while nobody can be fenced. All others hear both.
func (c *Cluster) estrange(index int, last time.Duration) {
	dc := c.leader()
	if dc == nil || dc.n.index == index {
		return
	}
	c.lasts(last)
	c.supply.brokenUntil = c.now().Add(last)
	c.disturb(wire{cut: [][2]int{{index, dc.n.index}, {dc.n.index, index}}}, last)
}
