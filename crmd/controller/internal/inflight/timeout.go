package inflight

import "time"

// A node runs the operations of a resource one at a time, so the DC's timeout includes the time in that queue.
// Otherwise a stop behind a slow operation would count as failed, and its healthy node would be fenced.

// FindDeadline returns when an operation ends if it runs last, and all use up their timeouts. The real order is
// unknown if several DCs have sent them.
func (m *Machine) FindDeadline(a *Action) time.Time {
	end := a.Since
	for _, x := range m.index[a.Node][a.Order.Rsc] {
		end = end.Add(time.Duration(x.Order.Delay+x.Order.Timeout) * time.Millisecond)
	}
	return end
}

// restartTimeouts follows the end of an operation that others may have been queued behind.
func (m *Machine) restartTimeouts(now time.Time, ended *Action) {
	for _, x := range m.index[ended.Node][ended.Order.Rsc] {
		x.Since = now
		m.out.Add(Prolonged{})
	}
}
