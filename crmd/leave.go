package crmd

import (
	"context"
	"log/slog"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/controller"
	"github.com/holdfast-ha/holdfast/crmd/mirror"
	"github.com/holdfast-ha/holdfast/crmd/notify"
	"github.com/holdfast-ha/holdfast/crmd/worker"
	"github.com/holdfast-ha/holdfast/daemon/loop"
	"github.com/holdfast-ha/holdfast/internal/effective"
	"github.com/holdfast-ha/holdfast/internal/ipc"
)

// lastTransition is how long a DC that leaves goes on with what it has begun. What takes longer, the next DC takes over.
const lastTransition = 10 * time.Second

// lastJoin is how long a DC that leaves waits for members that are joining.
const lastJoin = 15 * time.Second

// outsiderWait is how long a node that is asked to stop waits for a DC before it counts as an outsider.
const outsiderWait = 2 * time.Second

// lastAlerts is how long the alert agents of a node that has left may still run.
const lastAlerts = 5 * time.Second

// departure ends this node's part in the cluster.
type departure struct {
	marker   string // the file that tells a guard without disks that the node leaves in order
	joined   string // the file that keeps corosyncd from sending a leave message
	worker   *worker.Worker
	snaps    *snapshots
	mirrors  *mirror.Server
	raft     *raft
	corosync *ipc.Client
	client   func(node string) *ipc.Client // of another node's crmd
	agents   *notify.Agents
	tasks    *tasks
	// reset resets the machine at once.
	reset func()
	// dropAddresses begins to remove the floating addresses, and returns a function that waits for that.
	dropAddresses func() (wait func(context.Context))
	log           *slog.Logger

	leaveOnce sync.Once
	once      sync.Once
	left      chan struct{} // closed when this node has left
}

// inOrder leaves the cluster after the resources of this node were stopped. Only the loop calls it.
func (d *departure) inOrder() {
	config := effective.NewUndated(d.snaps.doc())
	device := func(rsc string) bool { return config.Resource(rsc).IsFenceDevice() } // which does not "run" anywhere
	if active := slices.DeleteFunc(d.worker.Active(), device); len(active) > 0 {
		d.log.Warn("leaving the cluster although resources are active here", "resources", active)
	}
	d.markLeft()
	d.tasks.spawn(func(ctx context.Context) {
		// A member that is just joining cannot take over before it has the log and a vote.
		_, _ = d.snaps.await(ctx, lastJoin, func(s *snapshot) bool { return !s.awaitsVote })
		// The next DC does not know which notifications are owed for what has just been done.
		_, _ = d.snaps.await(ctx, lastTransition, func(s *snapshot) bool { return !s.leads || s.status.State == "S_IDLE" })
		// It has to know that this node leaves in order. An older version cannot acknowledge that.
		_, _ = d.snaps.await(ctx, time.Second, func(s *snapshot) bool { return !s.leads || d.isMirrored(s) })
		d.snaps.awaitShutdownAcks(ctx, d.client)
		d.raft.handOver(ctx)
		d.goodbye(ctx)
		ctx, cancel := context.WithTimeout(ctx, lastAlerts)
		defer cancel()
		d.agents.Finish(ctx)
		d.end()
	})
}

// isMirrored reports whether the status was sent to every other member. After an election, some have not subscribed.
func (d *departure) isMirrored(s *snapshot) bool {
	return !slices.ContainsFunc(s.status.View.Members, func(m api.Member) bool {
		return m.Name != s.dc && !d.mirrors.HasSent(m.Name, s.doc.Child("status"))
	})
}

// ifOutsider ends crmd if no DC can carry out its shutdown and it has started nothing.
func (d *departure) ifOutsider(c *control) {
	d.tasks.spawn(func(ctx context.Context) {
		select {
		case <-time.After(outsiderWait):
		case <-ctx.Done():
			return
		}
		outsider, _ := loop.Ask(ctx, c.calls, func() bool { // fails only when crmd ends anyway
			return c.machine.Outsider() && d.worker.DC() == "" && !d.worker.HasStarted()
		})
		if outsider {
			d.log.Info("stopping without a DC: this node is not part of the cluster, and has started nothing")
			d.markLeft()
			d.goodbye(ctx)
			d.end()
		}
	})
}

// markLeft tells the sbd watcher that this node shuts down cleanly.
func (d *departure) markLeft() {
	if err := os.WriteFile(d.marker, nil, 0o644); err != nil {
		d.log.Warn("cannot notify the sbd watcher of this clean shutdown; diskless sbd will treat the node as "+
			"failed and reset it", "err", err)
	}
}

// fenced leaves the cluster as a node that has been fenced: at once, and only its floating addresses are stopped. Nothing
// brings the daemons back by itself, because they end as after an orderly leave.
func (d *departure) fenced(o controller.LetGo) {
	if o.Reset {
		d.reset()
	}
	dropped := d.dropAddresses()
	d.tasks.spawn(func(ctx context.Context) {
		dropped(ctx)
		d.goodbye(ctx)
		d.end()
	})
}

// end ends crmd.
func (d *departure) end() { d.once.Do(func() { close(d.left) }) }

// goodbye has corosyncd tell the other nodes that this one leaves. Each further plan repeats a shutdown, but corosyncd
// exits after the first request.
func (d *departure) goodbye(ctx context.Context) { d.leaveOnce.Do(func() { d.requestLeave(ctx) }) }

func (d *departure) requestLeave(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	_ = os.Remove(d.joined) // if it stays, corosyncd warns and the other nodes treat this node as lost
	if err := d.corosync.Call(ctx, "POST", api.PathLeave, nil, nil); err != nil {
		d.log.Warn("corosyncd did not send its leave message; the other nodes will treat this node as lost", "err", err)
	}
}
