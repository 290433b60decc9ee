package cluster

import (
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/controller"
)

// idleTime outlasts the controller's timeouts, and maxBusyTime is how long checkIdle waits for such a quiet period.
const idleTime, maxBusyTime = 35 * time.Second, 2 * time.Minute

// checkIdle checks that an idle DC has nothing left to do: a plan for an irrelevant change must not act. It comes
// before settle, whose writes and cleanups would hide a missing plan.
func (c *Cluster) checkIdle() {
	for end, quietSince := c.now().Add(maxBusyTime), c.now(); c.now().Sub(quietSince) < idleTime; {
		// The administrator would give up writes that the later checks count on.
		if c.net.Run(time.Second); c.now().After(end) || len(c.broken) > 0 || len(c.admin.writes) > 0 {
			return
		}
		if dc := c.leader(); dc == nil || dc.machine.State() != "S_IDLE" || c.lastAction.at.After(quietSince) {
			quietSince = c.now()
		}
	}
	dc, began := c.leader(), c.now()
	c.note("--- an irrelevant change")
	u := api.AttrUpdate{Op: "update", Name: "irrelevant", Node: dc.n.name, Value: "1", Dampen: -1}
	dc.post(func() { dc.step(controller.AttrRequest{Update: u}) })
	if c.net.Run(time.Second); c.lastAction.at.After(began) {
		c.fail("%s was idle, but an irrelevant change has caused: %s", dc.n.name, c.lastAction.what)
	}
}

// action is something that a DC has ordered, other than a monitor.
type action struct {
	at   time.Time
	what string
}
