// Package trigger turns events that suggest a failure into requests to run a monitor early. It decides nothing about
// the resource: a lost event costs the monitor's interval, and a false one costs one monitor.
package trigger

import (
	"context"
	"log/slog"
	"maps"
	"sync"
	"time"
)

// Source is something whose disappearance can be watched.
type Source struct {
	// ID identifies the process, unit or address.
	ID string
	// Watch calls notify, which does not block, for each event, and also if the object is already gone. It returns nil
	// when ctx ends or no more events can come, and an error when events may have been lost.
	Watch func(ctx context.Context, notify func()) error
}

// Set has at most one watch for each resource.
type Set struct {
	fire    func(rsc string)
	log     *slog.Logger
	running sync.WaitGroup

	mu      sync.Mutex
	watches map[string]*watch
	limit   rateLimit
	lastErr string
}

type watch struct {
	id     string
	cancel context.CancelFunc
	failed bool // the next call of Watch retries
}

// NewSet makes a set that calls fire, without holding a lock, when the monitor of a resource should run.
func NewSet(fire func(rsc string), log *slog.Logger) *Set {
	return &Set{fire: fire, log: log, watches: map[string]*watch{}, limit: rateLimit{}}
}

// Watch replaces the watch of a resource, unless it already has this source. The watch ends with ctx.
func (s *Set) Watch(ctx context.Context, rsc string, src Source) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if old := s.watches[rsc]; old != nil {
		if old.id == src.ID && !old.failed {
			return
		}
		old.cancel()
	}
	ctx, cancel := context.WithCancel(ctx)
	w := &watch{id: src.ID, cancel: cancel}
	s.watches[rsc] = w
	events := make(chan struct{}, 1)
	s.running.Go(func() { s.forwardEvents(ctx, rsc, events) })
	s.running.Go(func() {
		err := src.Watch(ctx, func() {
			select {
			case events <- struct{}{}:
			default:
			}
		})
		if err != nil && ctx.Err() == nil {
			s.recordFailure(rsc, w, err)
		}
	})
}

// Forget ends the watch of a resource. Its rate limit stays, so that it also slows down a crash loop.
func (s *Set) Forget(rsc string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if w := s.watches[rsc]; w != nil {
		w.cancel()
		delete(s.watches, rsc)
	}
}

// Wait returns when all watches have ended.
func (s *Set) Wait() { s.running.Wait() }

// recordFailure logs an error only when it differs from the last one, because every monitor retries the watch.
func (s *Set) recordFailure(rsc string, w *watch, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	w.failed = true
	if err.Error() != s.lastErr {
		s.lastErr = err.Error()
		s.log.Warn("cannot watch a resource for failure events; its monitor still runs at its interval",
			"resource", rsc, "watched", w.id, "err", err)
	}
}

func (s *Set) forwardEvents(ctx context.Context, rsc string, events <-chan struct{}) {
	for {
		select {
		case <-events:
		case <-ctx.Done():
			return
		}
		s.mu.Lock()
		delay := s.limit.reserve(time.Now(), rsc)
		s.mu.Unlock()
		select {
		case <-time.After(delay):
		case <-ctx.Done():
		}
		if ctx.Err() != nil {
			return
		}
		s.fire(rsc)
	}
}

// A resource gets burst early monitors without delay, and then one in each refill period.
const (
	burst  = 10
	refill = 5 * time.Second
)

// rateLimit is a token bucket for each resource, stored as the time at which the bucket is full again.
type rateLimit map[string]time.Time

// reserve takes a token and returns how long the caller has to wait for it. The debt is at most one token, because
// a reservation is abandoned when the recurring monitor finds the failure first.
func (l rateLimit) reserve(now time.Time, rsc string) time.Duration {
	maps.DeleteFunc(l, func(_ string, full time.Time) bool { return !full.After(now) })
	missing := refill
	if full, ok := l[rsc]; ok {
		missing = min(full.Sub(now)+refill, (burst+1)*refill)
	}
	l[rsc] = now.Add(missing)
	return max(0, missing-burst*refill)
}
