package remote

import "time"

// schedule has a node supervised at that time at the latest. So a step costs nothing for the nodes that are not due.
func (m *Machine) schedule(at time.Time, n *node) {
	if n.wakeAt.IsZero() || at.Before(n.wakeAt) {
		n.wakeAt = at
		m.timers.Add(at, n)
	}
}

func (m *Machine) findNextTimer() (time.Time, *node) {
	return m.timers.First(func(at time.Time, n *node) bool { return n.wakeAt.Equal(at) && m.nodes[n.Name] == n })
}

func (m *Machine) expireTimers(now time.Time) {
	for at, n := m.findNextTimer(); n != nil && !now.Before(at); at, n = m.findNextTimer() {
		n.wakeAt = time.Time{}
		m.supervise(now, n)
	}
}

// Deadline is when Step needs a Wake, zero for never.
func (m *Machine) Deadline() time.Time {
	at, _ := m.findNextTimer()
	return at
}
