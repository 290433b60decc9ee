package guard

import (
	"context"
	"reflect"
	"slices"
	"sync"

	"github.com/holdfast-ha/holdfast/api"
)

// published is the watcher's state as other nodes rely on it. Changing it never waits for Config.Publish.
type published struct {
	mu      sync.Mutex
	state   api.SBDWatcher
	changed chan struct{} // capacity 1
}

func newPublished(c *Config) *published {
	p := &published{state: api.SBDWatcher{Slot: c.Node}, changed: make(chan struct{}, 1)}
	for _, path := range c.Devices {
		p.state.Disks = append(p.state.Disks, api.FenceDisk{Path: path, Error: "not read yet"})
	}
	p.changed <- struct{}{}
	return p
}

func (p *published) update(change func(w *api.SBDWatcher)) {
	if p == nil {
		return // nobody reads it
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	next := p.state
	next.Disks = slices.Clone(next.Disks)
	if change(&next); reflect.DeepEqual(next, p.state) {
		return
	}
	p.state = next
	select {
	case p.changed <- struct{}{}:
	default:
	}
}

// run calls publish with each new state until ctx ends.
func (p *published) run(ctx context.Context, publish func(api.SBDWatcher)) {
	for {
		select {
		case <-p.changed:
		case <-ctx.Done():
			return
		}
		p.mu.Lock()
		state := p.state
		p.mu.Unlock()
		publish(state)
	}
}
