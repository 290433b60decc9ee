package controller_test

import (
	"cmp"
	"slices"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/controller"
)

// holdShutdown returns when the order to shut down is on its way to a node. It arrives when release is called.
func (c *crossing) holdShutdown(node string) (release func()) {
	isShutdown := func(s controller.Send) bool { return s.Node == node && s.Order.Kind == api.OrderShutdown }
	c.busy["to "+node] = true
	c.inject("shutdown", "", node)
	c.runUntil(time.Minute, func() bool { return slices.ContainsFunc(c.late, isShutdown) })
	if !slices.ContainsFunc(c.late, isShutdown) {
		c.t.Fatalf("%s was not told to shut down", node)
	}
	return func() {
		for c.lost.Name == "" && c.findAction(node) >= 0 {
			c.deliverAction(node)
		}
		if c.busy["to "+node] = false; !c.hasLeft {
			c.t.Fatalf("%s has not left", node)
		}
	}
}

// maintainOwner puts the node of the application into maintenance, so that its shutdown stops nothing.
func (c *crossing) maintainOwner() string {
	c.events, c.maintained = append(c.events, "node-maintenance"), c.where("app")[0]
	c.reconfigure()
	c.run(time.Minute)
	return c.maintained
}

// The DC has every member join again when its own connection breaks.
func TestCrossing_RejoinAfterTheOrderToShutDown(t *testing.T) {
	runCrossings(t, "primitive", func(c *crossing) {
		release := c.holdShutdown(c.maintainOwner())
		c.inject("reconnect", "", c.dc)
		release()
		c.run(time.Minute)
	})
}

// The removed resource is known only from the record of its start. Once it is configured again, a probe should replace
// that record, but the node has been told to leave.
func TestCrossing_ResourceIsAddedAgainWhileItsNodeLeaves(t *testing.T) {
	runCrossings(t, "primitive", func(c *crossing) {
		node := c.maintainOwner()
		c.inject("remove", "", "")
		c.inject("restart", "", node)
		c.inject("takeover", "", c.pick(node, c.dc)) // the next DC knows only what the status says
		c.run(time.Minute)
		release := c.holdShutdown(node)
		c.maintained, c.mayFence[node] = "", true
		c.reconfigure()
		c.run(5 * time.Second)
		c.busy["boot"] = true
		release()
		c.busy["boot"] = false
		if c.run(time.Minute); c.active["app@"+node] && c.lost.Name == node {
			c.t.Fatalf("%s has left with a managed resource, and was not fenced", node)
		}
	})
}

// The target is in maintenance when the migration fails, so nothing stops the machine there.
func TestCrossing_TargetOfAFailedMigrationLeavesInMaintenance(t *testing.T) {
	runCrossings(t, "vm", func(c *crossing) {
		c.failNext, c.durations["migrate_to"] = "migrate_to", 10*time.Second
		source := c.where("vm")[0]
		c.inject("takeover", "", c.pick("n1", "n3", "n3")) // the target may be the DC
		c.run(time.Minute)
		c.inject("standby", "", source)
		c.await("migrate_to")
		for _, op := range c.nodes[source].queue.Pending() {
			c.maintained = cmp.Or(op.Op.Meta["migrate_target"], c.maintained)
		}
		c.events = append(c.events, "node-maintenance")
		c.reconfigure()
		c.run(30 * time.Second)
		c.inject("shutdown", "", c.maintained)
		c.run(time.Minute)
	})
}
