// Package wakeup has periodic work run at the same moments: at multiples of its period on the wall clock. Waking up
// costs an idle daemon more than its work does, and this way it wakes once for all of it.
package wakeup

import (
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/internal/deadline"
)

// Ticker is like time.Ticker, but its first tick may come early.
type Ticker struct {
	C <-chan time.Time

	mu    sync.Mutex
	timer *time.Timer // nil when stopped
}

// NewTicker returns a running ticker.
func NewTicker(period time.Duration) *Ticker {
	ticks := make(chan time.Time, 1)
	t := &Ticker{C: ticks}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.timer = time.AfterFunc(Until(period), func() {
		t.mu.Lock()
		defer t.mu.Unlock()
		if t.timer == nil {
			return
		}
		t.timer.Reset(Until(period))
		select {
		case ticks <- time.Now():
		default:
		}
	})
	return t
}

// Stop ends the ticks.
func (t *Ticker) Stop() {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.timer != nil {
		t.timer.Stop()
		t.timer = nil
	}
}

// Until returns the time until the next tick of a period.
func Until(period time.Duration) time.Duration {
	now := time.Now()
	return deadline.NextTick(now, period).Sub(now)
}
