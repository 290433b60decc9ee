package transition

import (
	"cmp"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/sched/graph"
)

// laneKey is everything about an action on which its limits depend.
type laneKey struct {
	host, class      string
	recovery, device bool
	source, target   string // of a migration; target is also a stop's destination
}

// A lane has ready actions that the limits treat alike, the most urgent first. If its first one has to wait, all do. So
// a step costs the number of lanes, whatever the size of the graph.
type lane struct {
	actions []*synapse
	sorted  bool
	heldBy  Limit
}

// dispatch starts everything that may start: first pseudo actions, then the others by urgency.
func (e *Engine) dispatch(now time.Time) (out []Output) {
	e.nextSlot = time.Time{}
	if e.finished {
		return nil
	}
	e.enqueueReady(now)
	var open []*lane
	for key, l := range e.lanes {
		if len(l.actions) == 0 {
			delete(e.lanes, key)
			continue
		}
		if !l.sorted {
			slices.SortFunc(l.actions, compareUrgency)
			l.sorted = true
		}
		open = append(open, l)
	}
	if len(open) == 0 {
		return nil
	}
	busy, recoveryWaits := e.usage(now), false
	for len(open) > 0 {
		l := slices.MinFunc(open, func(a, b *lane) int { return compareUrgency(a.actions[0], b.actions[0]) })
		s := l.actions[0]
		if l.heldBy = e.findLimit(busy, s); l.heldBy == "" {
			out = append(out, Run{Action: s.Action, Waited: now.Sub(s.held)})
			l.actions = l.actions[1:]
			e.begin(now, s)
			busy.add(e, s)
		}
		recoveryWaits = recoveryWaits || l.heldBy != "" && e.isRecovery(s)
		if l.heldBy != "" || len(l.actions) == 0 {
			open = slices.DeleteFunc(open, func(x *lane) bool { return x == l })
		}
	}
	if recoveryWaits {
		e.nextSlot = e.findNextSlot(now)
	}
	return out
}

func compareUrgency(a, b *synapse) int {
	return cmp.Or(cmp.Compare(a.rank, b.rank), cmp.Compare(a.urgency, b.urgency), cmp.Compare(b.Priority, a.Priority),
		cmp.Compare(a.Action.ID, b.Action.ID))
}

// requeue has the lanes built again, after a change that affects which actions may start, or their order.
func (e *Engine) requeue() { e.lanes = nil }

// enqueueReady completes the pseudo actions that have become ready, and puts the other actions into their lanes.
func (e *Engine) enqueueReady(now time.Time) {
	if e.lanes == nil {
		e.lanes, e.released = make(map[laneKey]*lane), slices.Clone(e.synapses)
		for _, s := range e.synapses {
			s.lane = nil
		}
	}
	for i := 0; i < len(e.released); i++ { // confirm appends
		switch s := e.released[i]; {
		case !s.ready() || s.lane != nil:
		case s.Action.Kind == graph.Pseudo, e.isReused(s.Action):
			e.confirm(s)
		case s.Priority >= e.abort.Priority:
			e.enqueue(now, s)
		}
	}
	e.released, e.notified = nil, nil
}

func (e *Engine) enqueue(now time.Time, s *synapse) {
	a := s.Action
	key := laneKey{host: host(a), class: Class(a), recovery: e.isRecovery(s), device: ofDevice(a),
		target: s.destination}
	if isMigration(a) {
		key.source, key.target = a.Meta("migrate_source"), a.Meta("migrate_target")
	}
	if e.lanes[key] == nil {
		e.lanes[key] = &lane{sorted: true}
	}
	l := e.lanes[key]
	s.lane, s.rank, s.urgency = l, e.rank(s), e.urgency(a)
	if s.held.IsZero() {
		s.held = now
	}
	if n := len(l.actions); n > 0 && compareUrgency(l.actions[n-1], s) > 0 {
		l.sorted = false
	}
	l.actions = append(l.actions, s)
}

// hasQueued reports whether a limit keeps any action from starting.
func (e *Engine) hasQueued() bool {
	for _, l := range e.lanes {
		if len(l.actions) > 0 {
			return true
		}
	}
	return false
}

// begin marks an action as in flight.
func (e *Engine) begin(now time.Time, s *synapse) {
	s.state, s.began, s.held, s.lane = fired, now, time.Time{}, nil
	e.setDeadline(s, now.Add(e.timeout(s.Action)))
	at, _ := slices.BinarySearchFunc(e.inFlight, s, func(a, b *synapse) int { return cmp.Compare(a.index, b.index) })
	e.inFlight = slices.Insert(e.inFlight, at, s)
	if !ofDevice(s.Action) {
		e.jobs = append(e.jobs, s)
	}
}

// end gives an action its final state.
func (e *Engine) end(s *synapse, result state) {
	if s.state == fired {
		at := slices.Index(e.inFlight, s)
		e.inFlight = slices.Delete(e.inFlight, at, at+1)
		e.jobs = slices.DeleteFunc(e.jobs, func(x *synapse) bool { return x == s })
	}
	s.state = result
	e.ended++
}
