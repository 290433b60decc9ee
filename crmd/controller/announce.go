package controller

import (
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/sched/graph"
)

// announcement is a live migration of the running transition that waits for its target's answer.
type announcement struct {
	action *graph.Action
	waited time.Duration
}

// announce tells a node that a resource is going to be sent to it. If the DC and the source are lost then, only the target can tell
// the next DC that the resource may be there.
func (m *Machine) announce(a *graph.Action, waited time.Duration) {
	key := m.transitionKey(a)
	key.Action += 2 * beyond
	m.plan.announced[key.String()] = announcement{a, waited}
	m.send(a.Meta("migrate_target"), api.Order{Kind: api.OrderExpect, Key: key.String(), Rsc: a.Resource.ID})
}

// expected begins the migration that an event is the answer for. An older version answers that it does not know the order, which will do.
func (m *Machine) expected(ev api.OpEvent) bool {
	x, waits := m.plan.announced[ev.Key]
	delete(m.plan.announced, ev.Key)
	if waits && m.plan.engine != nil {
		m.startOperation(x.action, x.waited)
	}
	return waits
}

// announceAgain asks for a new plan when a node that is enlisted again may have missed an announcement.
func (m *Machine) announceAgain(node string) {
	for _, x := range m.plan.announced {
		if x.action.Meta("migrate_target") == node {
			m.want("Node join: " + node)
		}
	}
}
