package crmd

import (
	"context"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/crmd/controller"
	"github.com/holdfast-ha/holdfast/crmd/worker"
	"github.com/holdfast-ha/holdfast/daemon/loop"
	"github.com/holdfast-ha/holdfast/internal/inventory"
)

// arrivals notices what comes to this node while crmd runs, such as an interface or a disk that is late at boot. Resources that
// were refused because it was missing are tried again then. Otherwise they would stay away from the node until somebody cleans up.
type arrivals struct {
	node      string
	inventory func() map[string]bool
	control   *control
	worker    *worker.Worker
	act       func([]worker.Output)
	reports   *reports
}

// run looks at the node until ctx ends.
func (a *arrivals) run(ctx context.Context) {
	began := time.Now()
	inventory.Watcher{
		Read: a.inventory,
		NeedsDiskSpace: func() bool {
			isNeeded, _ := loop.Ask(ctx, a.control.calls, func() bool { return worker.HasRefusals(a.worker) })
			return isNeeded // false when the daemon ends
		},
		Report: func(appeared []string) { // Post fails only when the daemon ends
			_ = a.control.calls.Post(func(now time.Time) { a.retryDue(now, now.Sub(began), appeared) })
		},
	}.Run(ctx)
}

// retryDue is called by the loop after each poll.
func (a *arrivals) retryDue(now time.Time, uptime time.Duration, appeared []string) {
	findActive := sync.OnceValue(func() map[string]bool {
		return controller.FindActiveElsewhere(a.control.machine, a.node)
	})
	probes, hasReports := worker.PollRetries(a.worker, uptime,
		inventory.FindExternal(appeared, a.worker.HasParameter), func(rsc string) bool { return findActive()[rsc] })
	if a.act(probes); hasReports {
		a.reports.now(now)
	}
}
