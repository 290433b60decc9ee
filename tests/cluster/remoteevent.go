package cluster

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/controller"
)

// onRemote makes a fault of the event's remote node.
func onRemote(k kind, do func(c *Cluster, r *remoteNode, e event)) faultKind {
	return faultKind{k, func(c *Cluster, e event) { do(c, c.remotes.all[e.remote-1], e) }}
}

// remoteMoments are parts of the history's lines that concern remote nodes.
var remoteMoments = []string{" is connected through ", " of the connection ", " fence-asked: ", " fence-done: ",
	" lost: ", " joined: ", " dc: ", " cannot be reached from ", " was disconnected", " op-start: "}

// atMoment has something happen right after the next such line.
func (c *Cluster) atMoment(e event, do func()) {
	c.lasts(10 * time.Second)
	c.surprise(remoteMoments[e.with%len(remoteMoments)], func(*node) { do() })
}

var remoteKinds = []faultKind{
	onRemote("a remote node loses power", func(_ *Cluster, r *remoteNode, _ event) { r.crash(0) }),
	onRemote("a remote node reboots", func(_ *Cluster, r *remoteNode, e event) { r.crash(e.last + 1) }),
	onRemote("a remote node reboots fast", func(_ *Cluster, r *remoteNode, e event) { r.crash(e.last/6 + 1) }),
	onRemote("a remote node loses power at a moment", func(c *Cluster, r *remoteNode, e event) {
		c.atMoment(e, func() { r.crash(e.last + 1) })
	}),
	onRemote("holdfast-remote is killed", func(_ *Cluster, r *remoteNode, e event) { r.restartDaemon(e.last) }),
	onRemote("holdfast-remote is killed at a moment", func(c *Cluster, r *remoteNode, e event) {
		c.atMoment(e, func() { r.restartDaemon(e.last / 2) })
	}),
	onRemote("holdfast-remote hangs", func(c *Cluster, r *remoteNode, e event) {
		if d, last := r.daemon, e.last*time.Duration(1+e.with%2*5); d != nil {
			c.lasts(last)
			d.hang(last, func(time.Time) { d.catchUp() })
		}
	}),
	onRemote("a remote node shuts down", func(c *Cluster, r *remoteNode, e event) {
		if d := r.daemon; d != nil && !r.inBundle {
			d.do(d.drain)
			r.again(2*e.last, r.startDaemon)
		}
	}),
	onRemote("the path from the host breaks", func(c *Cluster, r *remoteNode, e event) {
		c.lasts(3 * e.last)
		r.cutPath(r.findHost(), 3*e.last)
	}),
	onRemote("some paths break", func(c *Cluster, r *remoteNode, e event) { r.cutPaths(e.with, 2*e.last) }),
	onRemote("all paths break", func(c *Cluster, r *remoteNode, e event) { r.cutPaths(-1, e.last) }),
	onRemote("a path breaks at a moment", func(c *Cluster, r *remoteNode, e event) {
		c.atMoment(e, func() { r.cutPaths(e.with/10, 2*e.last) })
	}),
	onRemote("partition with the remote node on one side", func(c *Cluster, r *remoteNode, e event) {
		c.disturb(c.apart(e.with), 3*e.last)
		r.cutPaths([]int{e.with, ^e.with, -1}[e.node%3], 3*e.last)
	}),
	onRemote("the host is alone with the remote node", func(c *Cluster, r *remoteNode, e event) {
		c.disturb(c.apart(1<<r.findHost().index), 3*e.last)
		r.cutPaths(^(1 << r.findHost().index), 3*e.last)
	}),
	onRemote("the host loses power", func(c *Cluster, r *remoteNode, _ event) { r.findHost().cut("an accident") }),
	onRemote("the host and the DC lose power", func(c *Cluster, r *remoteNode, _ event) {
		c.findDC().cut("an accident")
		r.findHost().cut("an accident")
	}),
	onRemote("the host or the DC loses power at a moment", func(c *Cluster, r *remoteNode, e event) {
		c.atMoment(e, func() { []*node{r.findHost(), c.findDC()}[e.node%2].cut("an accident") })
	}),
	onRemote("the target of a move loses power", func(c *Cluster, r *remoteNode, e event) {
		c.surprise("migrate_from of the connection", func(n *node) { n.cut("an accident") })
		c.lasts(3 * e.last)
		r.cutPath(r.findHost(), 3*e.last)
	}),
	onRemote("the host's crmd is killed", func(c *Cluster, r *remoteNode, e event) {
		r.findHost().killCRM(e.last / 2)
	}),
	onRemote("the crmds of host and DC are killed", func(c *Cluster, r *remoteNode, e event) {
		c.findDC().killCRM(e.last / 2)
		r.findHost().killCRM(e.last / 3)
	}),
	onRemote("the crmd of host or DC is killed at a moment", func(c *Cluster, r *remoteNode, e event) {
		c.atMoment(e, func() { []*node{r.findHost(), c.findDC()}[e.node%2].killCRM(e.last / 2) })
	}),
	onRemote("the host leaves for a while", func(c *Cluster, r *remoteNode, e event) {
		r.findHost().restart(2*e.last, func() {})
	}),
	onRemote("a remote node is fenced from outside", func(c *Cluster, r *remoteNode, e event) {
		if f := c.nodes[e.node].fencer; f != nil && r.container == "" {
			r.justifyFence()
			f.do(func() {
				f.request(api.FenceRequest{ID: c.name(), Target: r.name, Action: "reboot", Timeout: 20000,
					Client: "stonith_admin", Origin: f.n.name}, false, func(api.FenceResult) {})
			})
		}
	}),
	onRemote("a stop fails on a remote node", func(c *Cluster, r *remoteNode, e event) {
		if rsc := c.site.resources[0]; slices.Contains(c.agents.where(rsc.id), rsc.home) {
			c.agents.upset(mood{rsc: rsc.id, task: "stop", how: refuses, node: rsc.home})
			c.agents.die(rsc.id)
		}
	}),
	onRemote("a connection is disabled for a while", func(c *Cluster, r *remoteNode, e event) {
		c.admin.setConnectionMeta(r, "target-role", "Stopped")
		c.net.At(e.last, func() { c.admin.setConnectionMeta(r, "target-role", "Started") })
	}),
	onRemote("a remote node is in maintenance for a while", func(c *Cluster, r *remoteNode, e event) {
		c.admin.setConnectionMeta(r, "maintenance", "true")
		c.net.At(e.last, func() { c.admin.setConnectionMeta(r, "maintenance", "false") })
	}),
	onRemote("a connection is removed for a while", func(c *Cluster, r *remoteNode, e event) {
		c.admin.removeConnection(r)
		c.net.At(e.last, func() { c.admin.addConnection(r) })
	}),
	onRemote("a connection is unmanaged for a while", func(c *Cluster, r *remoteNode, e event) {
		c.lasts(3 * e.last)
		c.admin.setConnectionMeta(r, "is-managed", "false")
		c.net.At(3*e.last, func() { c.admin.setConnectionMeta(r, "is-managed", "true") })
	}),
	onRemote("a connection is removed, and the power fails", func(c *Cluster, r *remoteNode, e event) {
		c.lasts(6 * e.last)
		c.admin.removeConnection(r)
		c.net.At(e.last/100, func() { c.blackOut(e.last) })
		c.net.At(6*e.last, func() { c.admin.addConnection(r) })
	}),
	onRemote("all but the host are in standby for a while", func(c *Cluster, r *remoteNode, e event) {
		c.lasts(3 * e.last)
		for _, n := range c.present() {
			if n != r.findHost() {
				c.admin.standby(n, "on")
				c.net.At(3*e.last, func() { c.admin.standby(n, "off") })
			}
		}
	}),
	{"all restart while a guest is unmanaged", func(c *Cluster, e event) {
		if c.remotes.byContainer["vm"] == nil {
			return
		}
		vm := &resource{id: "vm", agent: "Machine"}
		c.lasts(20*time.Second + e.last)
		c.admin.manage(vm, false)
		for _, n := range c.present() {
			c.net.At(time.Second, func() { n.restart(5*time.Second, func() {}) })
		}
		c.net.At(20*time.Second+e.last, func() { c.admin.manage(vm, true) })
	}},
	{"all cluster nodes lose power", func(c *Cluster, e event) { c.blackOut(e.last) }},
	onRemote("a connection is refreshed", func(c *Cluster, r *remoteNode, _ event) {
		c.admin.refresh(&resource{id: r.name})
	}),
	{"everything is refreshed", func(c *Cluster, _ event) { c.admin.refresh(&resource{}) }},
	{"a cleanup", func(c *Cluster, _ event) {
		if dc := c.leader(); dc != nil {
			dc.ask(func(ticket int) controller.Input { return controller.Cleanup{Ticket: ticket} },
				func(controller.Answer) {})
		}
	}},
	{"concurrent writes", func(c *Cluster, e event) { c.admin.writeConcurrently(2 + e.with%8) }},
	{"concurrent writes while the DC loses power", func(c *Cluster, e event) {
		c.admin.writeConcurrently(2 + e.with%8)
		c.net.At(e.last/2000, func() { c.findDC().cut("an accident") })
	}},
}

// sharedKinds are the faults of cluster nodes that also happen where there are remote nodes.
var sharedKinds = []kind{"power cut", "power is back", "crmd is killed", "fenced is killed", "corosyncd is killed",
	"stands still", "crmd hangs", "partition", "alone", "a resource dies", "the power switch is broken",
	"the power switch is slow", "all leave in turn", "standby for a while", "maintenance for a while", "refreshed"}

// gentleKinds must not touch the services on a remote machine, as long as they come one at a time.
var gentleKinds = []kind{"the host loses power", "the host's crmd is killed", "the crmds of host and DC are killed",
	"the host leaves for a while", "the path from the host breaks", "power cut", "crmd is killed",
	"standby for a while", "holdfast-remote is killed", "a connection is refreshed", "everything is refreshed",
	"maintenance for a while", "a remote node is in maintenance for a while", "all leave in turn"}

// gentlePause lets a fenced node come back before the next gentle fault.
const gentlePause = 40 * time.Second

func makeRemoteEvents(rng *rand.Rand, s *site) (out []event) {
	all, count := slices.Clone(sharedKinds), 3+rng.IntN(16)
	for _, k := range remoteKinds {
		all = append(all, k.kind)
	}
	if s.gentle {
		all, count = gentleKinds, 1+rng.IntN(3)
	}
	some := make([]kind, 3+rng.IntN(6))
	for i := range some {
		some[i] = all[rng.IntN(len(all))]
	}
	at := time.Duration(0)
	for i := range count {
		out = append(out, event{number: i, at: at, kind: some[rng.IntN(len(some))], node: rng.IntN(s.nodes),
			rsc: rng.IntN(len(s.resources)), remote: 1 + rng.IntN(len(s.remotes))*rng.IntN(2), with: rng.IntN(100),
			last: time.Duration(rng.Int64N(int64(6 * time.Second)))})
		if s.gentle {
			at += gentlePause
		} else if rng.IntN(3) > 0 { // the others come together
			at += time.Duration(rng.Int64N(int64(6 * time.Second)))
		}
	}
	return out
}

// blackOut cuts the power of all cluster nodes for a while.
func (c *Cluster) blackOut(last time.Duration) {
	for _, n := range c.present() {
		n.cut("an accident")
		c.net.At(last+c.between(0, time.Second), n.boot)
	}
}

// findHost returns a node that hosts the connection, or else the first one.
func (r *remoteNode) findHost() *node {
	return r.c.nodes[max(0, slices.IndexFunc(r.c.nodes, func(n *node) bool {
		return n.power && slices.Contains(n.hosted, r)
	}))]
}

// findDC returns a node that leads, or else the first one.
func (c *Cluster) findDC() *node {
	leads := func(n *node) bool { return n.crm != nil && n.crm.machine.Leads() }
	return c.nodes[max(0, slices.IndexFunc(c.nodes, leads))]
}

// crash cuts the power, which is back after a pause unless that is zero. A guest's container dies.
func (r *remoteNode) crash(pause time.Duration) {
	if r.container != "" {
		r.c.agents.die(r.container)
		return
	}
	if !r.power {
		return
	}
	r.cut("an accident")
	if cutAt := r.cutAt; pause > 0 {
		r.c.net.At(pause, func() {
			if r.cutAt.Equal(cutAt) {
				r.powerOn()
			}
		})
	}
}

// cutPaths breaks the paths from a group of cluster nodes, given as bits.
func (r *remoteNode) cutPaths(group int, last time.Duration) {
	r.c.lasts(last)
	for _, n := range r.c.nodes {
		if group>>n.index&1 == 1 {
			r.cutPath(n, last)
		}
	}
}

func (c *Cluster) endRemoteFaults() {
	for _, r := range c.remotes.all {
		clear(r.cutUntil)
	}
}

// reviveRemoteNodes starts what nothing else is going to start.
func (c *Cluster) reviveRemoteNodes() {
	for _, r := range c.remotes.all {
		if r.halted {
			r.startDaemon()
		}
		if !r.power && r.container == "" && c.now().Sub(r.cutAt) > 2*bootTime {
			r.powerOn()
		}
	}
}
