package healthserver

import (
	"context"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/internal/health"
)

const (
	// probeInterval is the least time between two probes of a database in one role, however many clients ask.
	probeInterval = time.Second
	// probeLifetime is how long a result counts, from the start of its probe.
	probeLifetime = 5 * time.Second
	// probeWait is how long after the start of a probe requests wait for it, if no result counts.
	probeWait = 500 * time.Millisecond
)

// probes asks the local database servers for their state, on demand and one probe at a time for each.
type probes struct {
	run   func(ctx context.Context, database string) api.DatabaseProbe
	spawn func(func(context.Context))

	mu        sync.Mutex
	databases map[string]*probeHistory
}

// probeHistory has the newest probe that was started, and the newest one that has ended.
type probeHistory struct{ started, ended *probe }

type probe struct {
	tenure health.Tenure // the result says nothing about a later one
	began  time.Time
	done   chan struct{}
	result api.DatabaseProbe
}

func (p *probe) isValid(tenure health.Tenure) bool {
	return p != nil && p.tenure == tenure && time.Since(p.began) < probeLifetime
}

// refresh starts a probe if one is due. It reports whether it has waited for the result.
func (p *probes) refresh(ctx context.Context, database string, f health.Facts) (waited bool) {
	tenure := f.Tenure(database)
	if !tenure.IsActive() {
		return false
	}
	p.mu.Lock()
	if p.databases == nil {
		p.databases = map[string]*probeHistory{}
	}
	h := p.databases[database]
	if h == nil {
		h = &probeHistory{}
		p.databases[database] = h
	}
	last := h.started
	if last == nil || last == h.ended && (last.tenure != tenure || time.Since(last.began) >= probeInterval) {
		p.start(database, h, tenure)
	}
	running, known := h.started, h.ended.isValid(tenure)
	p.mu.Unlock()
	// A promote that has just succeeded is the server's own answer, and clients are waiting for the new primary.
	if known || tenure.IsNewPrimary(time.Now(), probeLifetime) {
		return false
	}
	select {
	case <-running.done:
	case <-time.After(probeWait - time.Since(running.began)):
	case <-ctx.Done():
	}
	return true
}

// start begins a probe. The caller holds mu.
func (p *probes) start(database string, h *probeHistory, tenure health.Tenure) {
	next := &probe{tenure: tenure, began: time.Now(), done: make(chan struct{})}
	h.started = next
	p.spawn(func(ctx context.Context) {
		next.result = p.run(ctx, database)
		p.mu.Lock()
		h.ended = next
		p.mu.Unlock()
		close(next.done)
	})
}

// latest returns the result that counts, or the state unknown.
func (p *probes) latest(database string, f health.Facts) api.DatabaseProbe {
	p.mu.Lock()
	defer p.mu.Unlock()
	if h := p.databases[database]; h != nil && h.ended.isValid(f.Tenure(database)) {
		return h.ended.result
	}
	return api.DatabaseProbe{}
}
