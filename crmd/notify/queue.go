package notify

import (
	"context"
	"time"

	"github.com/holdfast-ha/holdfast/crmd/alert"
)

const (
	// maxAgents bounds the alert agents that run at the same time, so that one that hangs does not pile up processes.
	maxAgents = 64
	// maxQueued bounds the alerts that wait for an agent. Further ones are dropped and logged.
	maxQueued = 20000
)

// call is one run of an alert agent.
type call struct {
	agent alert.Agent
	env   []string
}

// enqueue has an agent run as soon as there is room, and reports whether it will. The caller holds mu.
func (a *Agents) enqueue(c call) bool {
	if len(a.queue) >= maxQueued {
		return false
	}
	a.queue = append(a.queue, c)
	if a.workers < maxAgents {
		a.workers++
		a.cfg.Spawn(a.work)
	}
	return true
}

// work runs queued agents until none is left.
func (a *Agents) work(ctx context.Context) {
	for {
		a.mu.Lock()
		if len(a.queue) == 0 || ctx.Err() != nil {
			a.workers--
			a.mu.Unlock()
			return
		}
		next := a.queue[0]
		a.queue[0], a.queue = call{}, a.queue[1:]
		a.mu.Unlock()
		a.run(ctx, next.agent, next.env)
	}
}

// Finish takes no more alerts, and waits for those that are queued or running. They are often about the end itself.
func (a *Agents) Finish(ctx context.Context) {
	for {
		a.mu.Lock()
		a.conf = nil
		workers, queued := a.workers, len(a.queue)
		a.mu.Unlock()
		if workers == 0 {
			return
		}
		select {
		case <-time.After(10 * time.Millisecond):
		case <-ctx.Done():
			a.cfg.Log.Warn("left the cluster before all alerts were sent", "running", workers, "queued", queued)
			return
		}
	}
}
