package postgres

import (
	"context"
	"fmt"
	"time"

	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
	"github.com/holdfast-ha/holdfast/resource-agents/ocf"
)

// diskHang is the situation of an action whose disks are hung.
type diskHang struct {
	action         string
	isLock         bool // the notification before a promotion
	hasWorker      bool
	isReplicaStuck bool // the worker of a replica waits for a disk itself
	isOverdue      bool // the action has run for diskGrace
	hasTimedOut    bool // disk_timeout has passed
	isLastChance   bool // the cluster is about to kill the agent
	// These are false while the cluster does not answer.
	hasFencing     bool
	blocksElection bool
	isRoleKnown    bool // a server runs, and has reported its role
}

// endsAction reports whether to stop waiting for the disks.
func (h diskHang) endsAction() bool {
	switch h.action {
	case "start", "promote":
		return h.hasTimedOut && h.blocksElection
	case "demote", "stop":
		return h.hasTimedOut && h.hasFencing
	case probeAction: // the files are the better source, if they can be read
		return h.isOverdue && h.isRoleKnown
	case "monitor": // a failover's notifications would wait for it; but one that can run may be restarting the server
		return !h.hasWorker || h.isReplicaStuck || h.hasTimedOut || h.isLastChance
	}
	// Clients wait for notifications. But no monitor repeats a lock, so a slow disk gets all of disk_timeout for that.
	return !h.hasWorker || !h.isLock || h.hasTimedOut || h.isLastChance
}

func (x diskGuard) assessHang(ctx context.Context, o observation, w worker) diskHang {
	h := diskHang{action: x.classifyAction(),
		isLock:    x.call.Meta("notify_type") == "pre" && x.call.Meta("notify_operation") == "promote",
		hasWorker: w.done != nil, isOverdue: time.Since(began) > diskGrace, hasTimedOut: x.hasTimedOut(),
		isReplicaStuck: !x.recallSelf(o).Primary && isBlocked(w.pid), isLastChance: !x.time(ctx)}
	if o.clusterErr == nil {
		h.hasFencing, h.blocksElection = o.config.fencing, x.snapshot(o.config, o.members).IsElectionBlockedBy(x.node)
		i := at(o.members, x.node)
		h.isRoleKnown = i >= 0 && !o.members[i].Dead && x.findServer() != 0
	}
	return h
}

// observeCluster leaves the server and its files unknown.
func (x diskGuard) observeCluster(ctx context.Context) (o observation) {
	o.clusterErr = together(
		func() (err error) { o.config, err = x.peers().fetchConfigurationUnchecked(ctx); return err },
		func() error { return x.peers().loadReports(ctx) },
		func() (err error) { o.members, err = x.peers().members(ctx); return err })
	return o
}

func (x diskGuard) hasTimedOut() bool {
	return x.diskProbe().measureHang() >= x.call.Duration("disk_timeout")
}

func (x diskGuard) describeHang() string {
	return fmt.Sprintf("the disk of %s has not answered for %v", x.data, x.diskProbe().measureHang().Round(time.Second))
}

// recallSelf returns this node's last report. The cluster's view of the role outlasts a restart of its daemons.
func (x diskGuard) recallSelf(o observation) arbitration.Member {
	m := x.snapshot(o.config, o.members).Member(x.node)
	m.Primary = m.Primary && !m.Dead || x.call.Meta("role") == "Promoted" || x.call.Meta("role") == "Master"
	return m
}

// reportHang tells the other members, which then test their own disks. openGauss has no report to amend.
func (x diskGuard) reportHang(ctx context.Context, o observation) {
	h, hasReport := x.reports[x.node]
	if o.clusterErr != nil || !hasReport {
		return
	}
	h.Disk, h.Alarms = arbitration.DiskHung, []string{x.describeHang()}
	h.Primary, h.Probes = x.recallSelf(o).Primary, nil
	switch {
	case h.Primary && x.hasTimedOut():
		h.Commits = arbitration.CommitsBlocked
	case h.Primary:
		h.Commits = arbitration.CommitsUncertain
	}
	x.peers().publishHealth(ctx, h)
}

// answerForWorker returns the result of an action that the disks have kept from its work.
func (x diskGuard) answerForWorker(ctx context.Context, o observation) error {
	m, alarm := x.recallSelf(o), x.describeHang()
	if o.clusterErr == nil && !m.Primary && x.scores().preferred(ctx) != 0 {
		x.scores().withdraw(ctx)
	}
	failure := ocf.Errorf(ocf.ErrGeneric, "%s", alarm)
	switch x.classifyAction() {
	case probeAction:
		return degraded(m.Primary, nil)
	case "start":
		return ocf.MarkRetryable(failure)
	case "promote", "demote", "stop":
		return failure
	case "monitor":
	default:
		return nil
	}
	if o.clusterErr == nil {
		if x.hasTimedOut() && x.snapshot(o.config, o.members).WouldFenceHelp(x.node) {
			return failure
		}
		if err := checkNotDeposed(o.config.record, m, o.members); err != nil {
			return err
		}
		x.scores().rateForReads(ctx)
	}
	return degraded(m.Primary, []string{alarm})
}
