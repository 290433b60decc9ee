package attribute

import (
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/attrs"
)

// A shutdown request outlasts a restart of crmd or of corosyncd, but not one of both: the node has then been started
// again. That can happen within the token, so that no view shows a departure.

// renewShutdown repeats this node's request for the new incarnation, if crmd has outlasted its corosyncd.
func (m *Machine) renewShutdown(now time.Time) {
	self := m.c.Member(m.c.Node)
	if self == nil || self.Incarnation == m.own {
		return
	}
	if value, ok := m.Store.Get(attrs.Shutdown, m.c.Node); ok && m.own != 0 {
		// Unlike "update", this operation sends an unchanged value.
		m.set(now, api.AttrUpdate{Op: "update-both", Name: attrs.Shutdown, Value: value, Dampen: -1})
	}
	m.own = self.Incarnation
}

// endStaleShutdown deletes a request that a member has not renewed. That of an older version names no incarnation.
func (m *Machine) endStaleShutdown(now time.Time, node string) {
	member := m.c.Member(node)
	m.publish(m.Store.End(now, slices.DeleteFunc(m.Store.Of(node), func(e attrs.Entry) bool {
		return e.Name != attrs.Shutdown || member == nil || e.Incarnation == 0 || e.Incarnation == member.Incarnation
	})))
}
