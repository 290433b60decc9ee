package remoted

import (
	"context"
	"net/http"
	"time"

	"github.com/holdfast-ha/holdfast/crmd/worker"
	"github.com/holdfast-ha/holdfast/daemon/loop"
	"github.com/holdfast-ha/holdfast/internal/inventory"
	"github.com/holdfast-ha/holdfast/internal/remotelink"
)

// placementInterval is the shortest time between two queries for the resources of other nodes. A node that lacks some
// software on purpose keeps asking.
const placementInterval = 30 * time.Second

// retrier retries failed starts and probes by the rules of a cluster node. One goroutine owns it.
type retrier struct {
	*Daemon
	began     time.Time
	nextQuery time.Time
}

// retryFailures watches the machine only while an operation is in flight or has failed, so an idle daemon stays asleep.
func (d *Daemon) retryFailures(ctx context.Context) {
	r := retrier{Daemon: d, began: time.Now()}
	for {
		select {
		case <-d.submitted:
			r.watchUntilIdle(ctx)
		case <-ctx.Done():
			return
		}
	}
}

func (r *retrier) watchUntilIdle(ctx context.Context) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	check := func(predicate func(*worker.Worker) bool) bool {
		holds, _ := loop.Ask(ctx, r.calls, func() bool { return predicate(r.worker) }) // fails only when ctx ends
		return holds
	}
	inventory.Watcher{
		Read:           inventory.Read,
		NeedsDiskSpace: func() bool { return check(worker.HasRefusals) },
		Report: func(appeared []string) {
			if r.retryDue(ctx, appeared, nil) && !time.Now().Before(r.nextQuery) {
				r.retryDue(ctx, nil, r.fetchActiveElsewhere(ctx))
			}
			if check(worker.IsIdle) {
				cancel()
			}
		},
	}.Run(ctx)
}

// retryDue spares the resources that are active elsewhere. If that set is nil, it spares all that could be, and reports
// whether there was one.
func (r *retrier) retryDue(ctx context.Context, appeared []string, elsewhere map[string]bool) bool {
	needsSet, _ := loop.Ask(ctx, r.calls, func() (needsSet bool) { // fails only when ctx ends
		outputs, isRetrying := worker.PollRetries(r.worker, time.Since(r.began),
			inventory.FindExternal(appeared, r.worker.HasParameter), func(rsc string) bool {
				needsSet = elsewhere == nil
				return needsSet || elsewhere[rsc]
			})
		if len(outputs) > 0 || isRetrying {
			r.perform(outputs)
		}
		return needsSet
	})
	return needsSet
}

// fetchActiveElsewhere returns nil if no cluster node answers.
func (r *retrier) fetchActiveElsewhere(ctx context.Context) (active map[string]bool) {
	link, _, _ := r.links.current()
	if link == nil {
		return nil
	}
	r.nextQuery = time.Now().Add(placementInterval)
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	if link.Client.Call(ctx, http.MethodGet, remotelink.PathElsewhere, nil, &active) != nil {
		return nil
	}
	return active
}
