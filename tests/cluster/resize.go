package cluster

import (
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
)

// reloadTime is within what time all nodes have a new cluster file.
const reloadTime = 300 * time.Millisecond

// add lets the machine that is not configured join.
func (c *Cluster) add() {
	if c.size == len(c.nodes) || c.leader() == nil {
		return
	}
	n := c.nodes[c.size]
	c.note("%s is added", n.name)
	c.size++
	n.staysOff = true // until it has the cluster file
	c.net.Resize(c.size, reloadTime)
	c.net.At(2*reloadTime, func() {
		if n.staysOff = false; slices.Contains(c.present(), n) { // it may have been removed again
			n.boot()
		}
	})
}

// remove has the last node leave, and takes it out of the cluster file.
func (c *Cluster) remove() {
	n := c.nodes[c.size-1]
	if c.size != len(c.nodes) || c.size < 3 || n.crm == nil || n.paused {
		return
	}
	n.stop()
	c.removeWhenLeft(n, c.now().Add(leaveTime))
}

func (c *Cluster) removeWhenLeft(n *node, give time.Time) {
	c.net.At(100*time.Millisecond, func() {
		switch {
		case c.calm || c.now().After(give) || !n.power:
		case !n.left || n.net.Up || c.member(n) || c.leader() == nil ||
			c.leader().machine.CheckRemoval(n.name) != nil: // hcs node remove refuses it
			c.removeWhenLeft(n, give)
		default:
			c.note("%s is removed", n.name)
			n.cut("it is not needed")
			n.disk, n.fences = replica{}, fencerDisk{}
			c.size--
			c.net.Resize(c.size, reloadTime)
			c.net.At(2*reloadTime, func() {
				c.admin.write(fmt.Sprintf("standby-%d", n.id), "", func() cib.Command {
					return cib.Command{Op: cib.OpDelete, All: true, XPath: fmt.Sprintf("/cib/configuration/nodes/node[@uname='%[1]s']|/cib/status/node_state[@uname='%[1]s']", n.name)}
				})
			})
		}
	})
}

// member reports whether another node has this one in its view.
func (c *Cluster) member(n *node) bool {
	return slices.ContainsFunc(c.present(), func(o *node) bool {
		return o != n && o.crm != nil && o.crm.view != nil && slices.ContainsFunc(o.crm.view.Members, func(m api.Member) bool { return m.Name == n.name })
	})
}
