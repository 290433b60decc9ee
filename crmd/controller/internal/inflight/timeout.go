package inflight

import "time"

// A node runs the operations of a resource one at a time, so the timeout of each begins when the one before it ends.
// Otherwise a stop that is queued behind a long start would count as failed, and its healthy node would be fenced.

// FindDeadline returns when an operation ends if it and those ahead of it use up their timeouts.
func (m *Machine) FindDeadline(a *Action) (end time.Time) {
	for _, x := range m.List(a.Node, a.Order.Rsc) {
		if x.serial > a.serial {
			break
		}
		if x.Since.After(end) {
			end = x.Since
		}
		end = end.Add(time.Duration(x.Order.Delay+x.Order.Timeout) * time.Millisecond)
	}
	return end
}

// restartTimeouts follows the end of an operation that others were queued behind.
func (m *Machine) restartTimeouts(now time.Time, ended *Action) {
	for _, x := range m.List(ended.Node, ended.Order.Rsc) {
		if x.serial > ended.serial {
			x.Since = now
			m.out.Add(Prolonged{})
		}
	}
}
