package cluster

import (
	"strconv"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/corosyncd/engine"
	"github.com/holdfast-ha/holdfast/crmd/controller"
)

// restart has the node leave in order, and start its daemons after a while.
func (n *node) restart(pause time.Duration, then func()) {
	if n.crm == nil || n.paused {
		then()
		return
	}
	n.stop()
	n.returns(pause, n.c.now().Add(leaveTime), then)
}

// stop asks for the node to leave in order.
func (n *node) stop() {
	d := n.crm
	n.c.note("%s is to leave", n.name)
	u := api.AttrUpdate{Op: "update", Name: "shutdown", Node: n.name, Value: strconv.FormatInt(d.clock().Unix(), 10), Dampen: -1}
	d.post(func() { d.step(controller.AttrRequest{Update: u}) })
}

// leaveTime is how long an administrator waits until a node has left.
const leaveTime = time.Minute

func (n *node) returns(pause time.Duration, give time.Time, then func()) {
	n.c.net.At(100*time.Millisecond, func() {
		switch {
		case n.power && n.left && !n.net.Up:
			n.c.net.At(pause, func() {
				if n.power && n.left {
					n.startStack()
				}
				then()
			})
		case n.c.now().Before(give) && !n.c.calm:
			n.returns(pause, give, then)
		}
	})
}

// roll restarts the nodes one after the other. The next one leaves when the last one is a member again.
func (c *Cluster) roll(index int) {
	if index >= c.size || c.calm {
		return
	}
	n := c.nodes[index]
	n.restart(time.Second, func() { c.rollOn(index) })
}

func (c *Cluster) rollOn(index int) {
	if dc := c.leader(); dc != nil && dc.machine.Takes(c.nodes[index].name, c.nodes[index].session()) {
		c.roll(index + 1)
	} else if !c.calm {
		c.net.At(time.Second, func() { c.rollOn(index) })
	}
}

// session is that of the node's crmd, "" when it does not run.
func (n *node) session() string {
	if n.crm == nil {
		return ""
	}
	return n.crm.session
}

// leave ends the node's stack, after corosyncd has said goodbye.
func (n *node) leave() {
	n.c.note("%s leaves", n.name)
	n.net.Do(engine.Leave{})
	n.endCRM(true)
	n.endFencer()
	n.attrs, n.met, n.tickets, n.hosted, n.left = nil, nil, controller.Tickets{}, nil, true
	n.election = controller.ElectionMemory{}
	boots := n.boots
	n.c.net.At(2*token, func() {
		if n.left && n.boots == boots && n.net.Up { // the others have not let it go
			n.net.Crash()
		}
	})
}

// killCRM kills crmd. Something starts it again after a while.
func (n *node) killCRM(pause time.Duration) {
	if n.crm == nil || n.paused {
		return
	}
	n.c.note("%s: crmd is killed", n.name)
	n.endCRM(true)
	n.again(pause, func() {
		if n.crm == nil {
			n.crm = startCRM(n)
		}
	})
}

func (n *node) killFencer(pause time.Duration) {
	if n.fencer == nil || n.paused {
		return
	}
	n.c.note("%s: fenced is killed", n.name)
	n.endFencer()
	n.again(pause, func() {
		if n.fencer == nil {
			n.fencer = startFencer(n)
		}
	})
}

// killCorosync kills corosyncd. The other daemons hear nothing of it then, and after a token their view may be over.
func (n *node) killCorosync(pause time.Duration) {
	if !n.net.Up || n.paused {
		return
	}
	n.c.note("%s: corosyncd is killed", n.name)
	n.net.Kill()
	n.again(pause, func() {
		if !n.net.Up {
			n.net.Start()
		}
	})
	n.again(token, func() {
		if !n.net.Up {
			n.silent()
		}
	})
}

// loseDisk replaces a broken disk, unless too few others have all that was committed: without a majority of the logs somebody has to help.
func (n *node) loseDisk() {
	var all *node // that was committed
	for _, o := range n.c.present() {
		if all == nil || o.disk.committed > all.disk.committed {
			all = o
		}
	}
	have, last := 0, all.disk.committed
	for _, o := range n.c.present() {
		if o != n && last > 0 && len(o.disk.entries) >= last && o.disk.entries[last-1] == all.disk.entries[last-1] {
			have++
		}
	}
	if 2*have > n.c.size {
		n.replaceDisk()
	}
}

func (n *node) replaceDisk() {
	n.cut("its disk is broken")
	n.disk, n.fences = replica{}, fencerDisk{}
	n.c.note("%s has a new disk", n.name)
}

// again does something later, if the machine still runs and its stack has not ended.
func (n *node) again(pause time.Duration, f func()) {
	boots := n.boots
	n.c.net.At(pause, func() {
		switch {
		case !n.power || n.boots != boots || n.left:
		case n.paused:
			n.again(100*time.Millisecond, f)
		default:
			f()
		}
	})
}

// setClock changes the wall clock that the daemons see when they start.
func (n *node) setClock(skew time.Duration) {
	n.c.note("%s: its clock is set to %s", n.name, skew)
	n.net.Skew = skew
}
