package cluster

import (
	"fmt"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/attrs"
	"github.com/holdfast-ha/holdfast/crmd/controller"
	"github.com/holdfast-ha/holdfast/crmd/worker"
	"github.com/holdfast-ha/holdfast/tests/simnet"
)

// node is a machine.
type node struct {
	c     *Cluster
	index int
	id    api.NodeID
	name  string
	net   *simnet.Node // its corosyncd
	// remote is set on a remote or guest node, which has none of the daemons of a cluster node.
	remote *remoteNode

	power  bool
	cutAt  time.Time
	boots  int
	paused bool
	// pausedAt is when it began to stand still.
	pausedAt  time.Time
	filtered  time.Time // until when a firewall drops its connections
	deaf      time.Time // until when orders do not reach it
	slowUntil time.Time // until when its disk takes seconds for a write
	full      bool      // its disk takes no log
	tears     bool      // it loses its power during the next write to its log
	caches    bool      // its disk loses with the power what was not flushed
	staysOff  bool      // it does not boot, whatever the power switch does
	left      bool      // its stack has ended in order, and nothing starts it by itself
	isRetired bool      // the cluster has recorded that it is down, and it never returns
	crm       *crm
	fencer    *fencer

	// disk, fences and records outlast a loss of power, run, arrivals, attrs and met do not.
	disk     replica
	fences   fencerDisk
	records  []attrs.Entry // of the remote nodes
	run      map[string]worker.Started
	arrivals map[string]worker.Started
	// These outlast a restart of crmd: the attributes, the members that may run resources, and the tickets.
	attrs    []attrs.Entry
	met      []controller.Met
	election controller.ElectionMemory
	tickets  controller.Tickets
	hosted   []*remoteNode // the nodes whose connections it hosts
}

func newNode(c *Cluster, index int, n *simnet.Node, first replica) *node {
	return &node{c: c, index: index, id: n.ID, name: fmt.Sprintf("n%d", n.ID), net: n, disk: first}
}

// boot switches the machine on. Its daemons start.
func (n *node) boot() {
	if n.remote != nil {
		n.remote.powerOn()
		return
	}
	if n.power || n.staysOff || n.index >= n.c.size {
		return
	}
	n.power, n.paused, n.left, n.run = true, false, false, make(map[string]worker.Started)
	n.arrivals = make(map[string]worker.Started)
	n.attrs, n.met, n.tickets, n.hosted = nil, nil, controller.Tickets{}, nil
	n.election = controller.ElectionMemory{}
	n.boots++
	n.c.note("%s boots", n.name)
	n.startStack()
}

// startStack starts the daemons on a machine that runs.
func (n *node) startStack() {
	if n.left && n.net.Up {
		return // it is still saying goodbye
	}
	n.left = false
	if !n.net.Up {
		n.net.Start()
	}
	if n.fencer == nil {
		n.fencer = startFencer(n)
	}
	if n.crm == nil {
		n.crm = startCRM(n)
	}
}

// cut takes the machine's power.
func (n *node) cut(why string) {
	if !n.power {
		return
	}
	n.c.note("%s has no power: %s", n.name, why)
	n.power, n.paused, n.cutAt = false, false, n.c.now()
	if n.remote != nil {
		n.remote.endDaemon()
		n.c.agents.lost(n)
		return
	}
	for _, guest := range n.listGuests() {
		guest.cut("its host has no power")
	}
	n.endCRM(false)
	n.endFencer()
	n.net.Crash()
	if n.caches {
		n.loseCache()
	}
	n.c.agents.lost(n)
}

// endCRM ends crmd. The resources go on running. told says that the machine is still there to close its connections.
func (n *node) endCRM(told bool) {
	d := n.crm
	if d == nil {
		return
	}
	n.crm, d.over = nil, true
	if told {
		n.c.agents.killed(n)
		d.hangUp()
	}
}

func (n *node) endFencer() {
	if n.fencer != nil {
		n.fencer.over = true
		n.fencer = nil
	}
}

// pause stops everything on the machine, as its suspension does.
func (n *node) pause() {
	if n.power && !n.paused {
		n.c.note("%s stands still", n.name)
		n.paused, n.pausedAt = true, n.c.now()
		n.net.Pause()
		for _, guest := range n.listGuests() {
			guest.paused = true
		}
	}
}

// resume lets it go on.
func (n *node) resume() {
	if !n.power || !n.paused {
		return
	}
	n.c.note("%s goes on", n.name)
	n.paused = false
	n.net.Resume()
	for _, guest := range n.listGuests() {
		guest.thaw()
	}
	if n.crm != nil && !n.crm.hangs {
		n.crm.goOn(n.pausedAt)
	}
	if n.fencer != nil && !n.fencer.hangs {
		n.fencer.goOn(n.pausedAt)
	}
}

// published tells the daemons of a new view.
func (n *node) published() {
	view := n.net.View
	if n.crm != nil {
		n.crm.after(localLatency, func() { n.crm.seen(view) })
	}
	if n.fencer != nil {
		n.fencer.after(localLatency, func() { n.fencer.seen(view) })
	}
}

// localLatency is what a message between two daemons of a node takes.
const localLatency = 50 * time.Microsecond

// process is one run of a daemon.
type process struct {
	n       *node
	over    bool
	skew    time.Duration // of its wall clock
	hangs   bool          // it stands still, and its machine does not
	waiting []func()      // what has come while it stood still
}

func (n *node) process() *process { return &process{n: n, skew: n.net.Skew} }

// stands reports whether the process stands still.
func (p *process) stands() bool { return p.hangs || p.n.paused }

// hang has the process stand still for a while. goOn is what it does first afterwards.
func (p *process) hang(last time.Duration, goOn func(since time.Time)) {
	if p.over || p.stands() {
		return
	}
	p.hangs = true
	p.release(p.n.c.now(), last, goOn)
}

func (p *process) release(since time.Time, last time.Duration, goOn func(since time.Time)) {
	p.n.c.net.At(last, func() {
		switch {
		case p.over:
		case p.n.paused:
			p.release(since, 100*time.Millisecond, goOn)
		default:
			p.hangs = false
			goOn(since)
		}
	})
}

// clock is the time as the process sees it.
func (p *process) clock() time.Time { return p.n.c.now().Add(p.skew) }

// do lets the process do something, as soon as it runs.
func (p *process) do(f func()) {
	switch {
	case p.over:
	case p.stands():
		p.waiting = append(p.waiting, f)
	default:
		f()
	}
}

func (p *process) after(d time.Duration, f func()) { p.n.c.net.At(d, func() { p.do(f) }) }

// catchUp does what has waited.
func (p *process) catchUp() {
	waiting := p.waiting
	p.waiting = nil
	for _, f := range waiting {
		p.do(f)
	}
}
