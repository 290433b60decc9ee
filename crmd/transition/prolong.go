package transition

import "time"

// Ordered tells the engine when an action that it has adopted was ordered. Otherwise each new plan would begin the wait for its result anew.
func (e *Engine) Ordered(action int, at time.Time) {
	if s := e.byAction[action]; s != nil && s.state == fired {
		s.began = at
		e.setDeadline(s, at.Add(e.timeout(s.Action)))
	}
}

// Prolong makes the engine wait longer for the result of an action that is in flight: until the given time plus the cluster
// delay, unless it would wait that long anyway.
func (e *Engine) Prolong(action int, until time.Time) {
	if s := e.byAction[action]; s != nil && s.state == fired {
		if until = until.Add(e.clusterDelay()); until.After(s.deadline) {
			e.setDeadline(s, until)
		}
	}
}
