package systemd

import (
	"context"
	"sync"
	"time"
)

// The recovery of a dead unit is a stop and a start. Each would reload systemd, only to remove a drop-in and write it
// again. So the stop of a unit that is already down leaves the drop-in for a moment, in case a start follows.
const (
	// removalDelay is how long the drop-in stays.
	removalDelay = time.Second
	// removalTimeout bounds the reload after a delayed removal.
	removalTimeout = 5 * time.Second
)

// removals has the delayed removals of drop-ins, by unit.
type removals struct {
	mu      sync.Mutex
	pending map[string]*removal
}

type removal struct {
	timer *time.Timer
	run   func()
	done  chan struct{}
}

// disownLater removes the drop-in of a unit after removalDelay.
func (c *Client) disownLater(conn *connection, unit string) {
	c.removals.schedule(unit, c.removalDelay, func() {
		ctx, cancel := context.WithTimeout(c.open, removalTimeout)
		defer cancel()
		if err := c.disown(ctx, conn, unit); err != nil {
			c.o.Log.Warn("cannot remove the cluster's drop-in of a stopped unit", "unit", unit, "err", err)
		}
	})
}

// schedule delays a removal. The unit must have none pending.
func (r *removals) schedule(unit string, delay time.Duration, remove func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	x := &removal{done: make(chan struct{})}
	x.run = func() { remove(); close(x.done) }
	x.timer = time.AfterFunc(delay, x.run)
	if r.pending == nil {
		r.pending = map[string]*removal{}
	}
	r.pending[unit] = x
}

// cancel keeps the drop-in of a unit. If its removal has begun, cancel waits for it.
func (r *removals) cancel(unit string) {
	r.mu.Lock()
	x := r.pending[unit]
	delete(r.pending, unit)
	r.mu.Unlock()
	if x != nil && !x.timer.Stop() {
		<-x.done
	}
}

// flush runs all pending removals now, and waits for them.
func (r *removals) flush() {
	r.mu.Lock()
	pending := r.pending
	r.pending = nil
	r.mu.Unlock()
	for _, x := range pending {
		if x.timer.Stop() {
			go x.run() // concurrent removals share reloads
		}
	}
	for _, x := range pending {
		<-x.done
	}
}
