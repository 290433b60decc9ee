package crmd

import (
	"context"
	"fmt"
	"time"

	"github.com/holdfast-ha/holdfast/crmd/worker"
	"github.com/holdfast-ha/holdfast/daemon/loop"
	"github.com/holdfast-ha/holdfast/internal/sdnotify"
)

const (
	exitPollInterval = 500 * time.Millisecond
	// exitQueryTimeout keeps a hung loop from delaying the exit.
	exitQueryTimeout = 5 * time.Second
	// exitExtension is how much more time each poll asks of systemd.
	exitExtension = 30 * time.Second
)

// delayExit returns a context that ends after exit, as soon as this node runs no live migration. An exit kills the
// running agents. That only repeats a start or a stop, but it would reboot a virtual machine that is serving clients.
func (d *Daemon) delayExit(exit context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(context.WithoutCancel(exit))
	release := context.AfterFunc(exit, func() {
		defer cancel()
		migrating := d.listMigrating(ctx)
		if len(migrating) > 0 {
			d.log.Info("delayed the exit until the live migrations have ended", "resources", migrating)
		}
		for ; len(migrating) > 0; migrating = d.listMigrating(ctx) {
			sdnotify.Notify(fmt.Sprint("EXTEND_TIMEOUT_USEC=", exitExtension.Microseconds()))
			select {
			case <-time.After(exitPollInterval):
			case <-ctx.Done():
				return
			}
		}
	})
	return ctx, func() { release(); cancel() }
}

func (d *Daemon) listMigrating(ctx context.Context) []string {
	ctx, cancel := context.WithTimeout(ctx, exitQueryTimeout)
	defer cancel()
	resources, _ := loop.Ask(ctx, d.calls, func() []string { return worker.ListMigrating(d.worker) }) // none on error
	return resources
}
