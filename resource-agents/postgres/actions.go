package postgres

import (
	"context"
	"errors"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
	"github.com/holdfast-ha/holdfast/resource-agents/ocf"
)

// start starts the server as a replica that receives from nobody yet. Whom it follows, or whether it takes the writes, is decided
// when all instances have started. Where there is no database, that will be copied.
func start(ctx context.Context, x *instance) error {
	c, unknown := x.peers().configured(ctx)
	if err := x.watermarks().distrustCopiedWatermark(c.record); err != nil {
		return err
	}
	if unknown == nil {
		if err := x.watermarks().applyMarks(ctx, c); err != nil {
			x.call.Logf("%v", err) // a broken state disk must not keep the database from starting
		}
	}
	if x.process().postmaster() == 0 && x.resyncer().mending() == nil && !x.dir().empty() &&
		x.lifecycle().stayParked(ctx) {
		x.call.Logf("the server has unlogged tables; it stays stopped until its role is decided")
		return nil
	}
	if x.lifecycle().isParked() {
		removeIfExists(x.lifecycle().restFile())
	}
	return x.lifecycle().startServer(ctx)
}

func (x lifecycle) startServer(ctx context.Context) error {
	if x.process().postmaster() != 0 || x.resyncer().mending() != nil {
		return nil
	}
	if err := x.process().halt(ctx, 10*time.Second); err != nil { // what a crashed server has left behind
		return err
	}
	if err := x.dir().checkVolumes(); err != nil {
		return err
	}
	m := arbitration.Member{Node: x.node}
	x.scores().updateSite(ctx, &m)
	if x.dir().empty() {
		if x.call.Logf("there is no database in %s yet; a base backup will be taken from the primary",
			x.data); exists(x.dir().copying()) {
			x.call.Logf("its contents are treated as an unfinished base backup. If it is a restored backup, delete %s",
				x.dir().copying())
		}
		if err := x.resyncer().await(); err != nil {
			return err
		}
		return x.peers().hollow(ctx, m)
	}
	err := x.begin(ctx)
	switch {
	case err == errIncomplete:
		return x.surrender(ctx, m)
	case err == errReplays:
		return x.replay(ctx, m)
	case err != nil:
		return err
	}
	f, err := x.engine.facts(ctx)
	if x.bypassLogin(err) {
		if _, err := x.wal().findWALEnd(fromReplay); errors.Is(err, errIncomplete) {
			return x.surrender(ctx, m)
		}
		f, err = x.engine.facts(ctx)
	}
	if classifyRefusal(err) != "" {
		// It counts as having no data until a monitor can log in. The first election must not go by that.
		if c, unknown := x.peers().configured(ctx); unknown == nil && c.record.Generation > 0 {
			return x.peers().hollow(ctx, m)
		}
	}
	if err != nil {
		return err
	}
	m.Term, m.Position, m.Claim = x.engine.term(f), f.position, x.dir().claimed()
	if x.isPostgres() {
		h := x.inspector().baseHealth(f.position)
		if replica, ok := x.engine.(*blockedReplica); ok {
			h = replica.completeReport(ctx, f, h)
		} else if h.Unused = x.inspector().isUnused(ctx); x.replayer().confirmedPosition() != 0 {
			h.Replay = arbitration.ReplayStuck
		}
		x.peers().publishHealth(ctx, h)
	}
	return x.introduce(ctx, f, m)
}

// introduce tells the others of the server that was started. If the cluster's daemons are away for a moment, the next monitor does. Until then the
// others go by what this node was before, and it receives from nobody.
func (x lifecycle) introduce(ctx context.Context, f facts, m arbitration.Member) error {
	var all []arbitration.Member
	c, err := x.peers().configured(ctx)
	if err == nil {
		m = x.watermarks().verified(c.record, f, m, nil)
		if c.other == "" {
			x.watermarks().advanceWatermark(c.record, f.position, false)
		}
	}
	err = errors.Join(err, x.peers().publish(ctx, m))
	if err == nil {
		all, err = x.peers().members(ctx)
	}
	if err == nil {
		err = x.peers().loadReports(ctx)
	}
	if err == nil && c.text == "" && x.reports[x.node].Unused {
		return nil // the first monitor ranks it, when the nodes that may have a used database have started
	}
	if err == nil {
		if err := x.peers().stranger(c, all); err != nil {
			if failed := x.process().halt(ctx, 10*time.Second); failed != nil {
				x.call.Logf("%v", failed)
			}
			return err
		}
		err = x.scores().rank(ctx, c, m, all)
	}
	if err != nil {
		x.call.Logf("%v", err)
	}
	return nil
}

// surrender gives a database that is not whole, for example one from a snapshot, what it lacks of the primary's. Where there was no other
// primary, that may be the only one.
func (x lifecycle) surrender(ctx context.Context, m arbitration.Member) error {
	c, err := x.peers().configured(ctx)
	if err != nil {
		return err
	}
	if c.record.Generation == 0 || c.record.Primary == x.node {
		return ocf.Errorf(ocf.ErrGeneric, "%v; restore a backup with all of its WAL, or empty %s on this node if "+
			"another node has the database", errIncomplete, x.data)
	}
	if x.kind(x.node) == arbitration.Delayed {
		return ocf.Errorf(ocf.ErrGeneric, "%v; to replace this delayed replica, empty %s", errIncomplete, x.data)
	}
	x.call.Logf("%v; fetching them from the primary", errIncomplete)
	if err := x.process().halt(ctx, 10*time.Second); err != nil {
		return err
	}
	if err := x.resyncer().await(); err != nil {
		return err
	}
	return x.peers().hollow(ctx, m)
}

func stop(ctx context.Context, x *instance) error {
	x.resyncer().stopMending()
	x.archive().stopBackfill()
	_ = os.Remove(x.lifecycle().restFile())
	wasRunning := x.process().postmaster() != 0
	if err := x.process().halt(ctx, x.call.Timeout()*3/4); err != nil {
		return err
	}
	if wasRunning && !x.dir().empty() {
		if c, err := x.peers().configured(ctx); err == nil && c.other == "" {
			x.watermarks().sealWatermark(c.record)
		}
	}
	if x.isPostgres() && !x.dir().empty() {
		if err := x.lifecycle().releaseIfRemoved(ctx); err != nil {
			x.call.Logf("cannot make the server standalone: %v", err)
		}
	}
	if x.call.Int("disk_limit") != 0 { // a server that does not run keeps nobody from writing
		if err := x.stack.publish(ctx, x.node, arbitration.DiskAttribute(x.rsc), "", true); err != nil {
			x.call.Logf("cannot clear this node's disk usage for the other nodes: %v", err)
		}
	}
	// Whoever is promoted next may rely on it. Without this he has to find more members that are locked.
	if err := together(
		func() error { return x.peers().publish(ctx, x.lifecycle().describeStopped(ctx)) },
		func() error { return x.peers().publishEmptiness(ctx) }); err != nil {
		x.call.Logf("cannot notify the other nodes that the server has stopped: %v", err)
	}
	return nil
}

// describeStopped tells a successor where the WAL of this server ends. Without one, the server may stay stopped for
// long, and be started by hand meanwhile.
func (x lifecycle) describeStopped(ctx context.Context) arbitration.Member {
	var all []arbitration.Member
	if x.isPostgres() && strings.TrimSpace(x.call.Meta("notify_promote_uname")) != "" {
		all, _ = x.peers().members(ctx) // without its last report, the end is unknown
	}
	return arbitration.Snapshot{Members: all}.Member(x.node).AsStopped()
}

// demote makes the primary a replica that receives from nobody. The server can only do that with a restart, and the start can wait.
func demote(ctx context.Context, x *instance) error {
	isDown := x.process().postmaster() == 0
	isReplica := !isDown && x.engine.standby()
	if isReplica || x.scores().hasFailedPromotion(ctx) {
		x.scores().withdraw(ctx)
	}
	if isDown || isReplica && !x.lifecycle().promised(ctx) {
		return nil
	}
	// What the server would write at its end is written while it still works. Before a switchover that was done a moment ago.
	if last, err := os.Stat(x.file("global/pg_control")); err != nil || time.Since(last.ModTime()) > 10*time.Second {
		early, cancel := context.WithTimeout(ctx, x.call.Timeout()/4)
		defer cancel()
		if _, err := x.engine.sql(early, "checkpoint"); err != nil {
			x.call.Logf("%v", err)
		}
	}
	marks := x.watermarks().collectShutdownMarks(ctx)
	if err := x.process().halt(ctx, x.call.Timeout()/2); err != nil {
		return err
	}
	x.watermarks().storeShutdownMarks(ctx, marks)
	if err := x.lifecycle().rest(ctx); errors.Is(err, errNoRecord) { // it joins the first election like the others
		return start(ctx, x)
	} else if err != nil {
		x.call.Logf("starting the server as a replica at once: %v", err)
		return x.lifecycle().startServer(ctx)
	}
	return nil
}

// promised reports whether this replica may have been told to take the writes. It may have much to replay, and would take them long after the
// promotion was given up.
func (x lifecycle) promised(ctx context.Context) bool {
	c, err := x.peers().configured(ctx)
	return err != nil || c.record.Primary == x.node
}

func monitor(ctx context.Context, x *instance) error {
	if x.call.Probe {
		x.scores().withdrawLeftoverScore(ctx)
	}
	if x.lifecycle().resting() {
		if x.call.Probe {
			return nil
		}
		if x.lifecycle().isParked() && x.lifecycle().stayParked(ctx) {
			return x.lifecycle().reportParked(ctx)
		}
		if err := x.lifecycle().wake(ctx); err != nil {
			return err
		}
	}
	m, running := x.resyncer().mending(), x.process().postmaster() != 0
	switch {
	case m != nil && !x.call.Probe:
		defer x.scores().rateForReads(ctx)
		return m.state(ctx, x)
	case m != nil:
		return nil
	case !running && x.call.Probe && len(x.process().left()) > 0: // no stop would follow "not running"
		return ocf.Errorf(ocf.ErrGeneric, "%s has processes in %s, but postmaster.pid names none of them",
			x.name(), x.data)
	case !running:
		if x.call.Probe {
			x.lifecycle().publishStopped(ctx)
		}
		return ocf.ErrNotRunning
	case !x.call.Probe:
		err := x.supervisor().attend(ctx)
		if isWorking(err) {
			x.scores().rateForReads(ctx)
		}
		x.supervisor().flush(ctx)
		if isWorking(err) && x.resyncer().mending() == nil && x.lifecycle().isRestartRequested(ctx) {
			return x.lifecycle().restartOnRequest(ctx, err)
		}
		return err
	case x.engine.standby():
		return nil
	}
	return &ocf.Error{Code: ocf.RunningPromoted}
}

// publishStopped tells the others that a recorded member runs no server, as after a boot or a crash. They would wait
// for it until it is started, which a node in standby never does. Nor may a constraint have the primary demoted for
// such a node, or the read address move there before a monitor has checked its data.
func (x lifecycle) publishStopped(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	defer func() {
		if err := x.peers().publishEmptiness(ctx); err != nil {
			x.call.Logf("cannot publish whether this node has a database: %v", err)
		}
	}()
	c, err := x.peers().configured(ctx)
	if err != nil || c.record.Generation == 0 {
		return
	}
	all, _ := x.peers().members(ctx)
	if len(others(all, x.node)) > 0 { // or there is no primary to protect
		x.scores().withdraw(ctx)
	}
	if m := x.snapshot(c, all).Member(c.record.Primary); m.Node != x.node && m.Primary && !m.Dead {
		if err := x.stack.publish(ctx, x.node, arbitration.UnfitAttribute(x.rsc), "1", false); err != nil {
			x.call.Logf("cannot keep the read address off this node: %v", err)
		}
	}
	if slices.Contains(c.record.Members, x.node) {
		if err := x.peers().publish(ctx, arbitration.Member{Node: x.node, Dead: true}); err != nil {
			x.call.Logf("cannot publish that the server is stopped: %v", err)
		}
	}
}

// isWorking reports whether the result of a monitor is that of a server which keeps its role.
func isWorking(result error) bool {
	e, ok := result.(*ocf.Error)
	return result == nil || ok && (e.Code == ocf.RunningPromoted || e.Code == ocf.DegradedPromoted || e.Code == ocf.Degraded)
}

// flush writes to the disk what the server would have to write at its end, when somebody wants that before a switchover. Clients still work then.
func (x supervisor) flush(ctx context.Context) {
	name := arbitration.FlushAttribute(x.rsc)
	list, err := x.stack.attributes(ctx, name)
	if err != nil || !slices.ContainsFunc(list, func(a attribute) bool { return a.node == x.node && a.value != "" }) {
		return
	}
	early, cancel := context.WithTimeout(ctx, x.call.Timeout()/3)
	defer cancel()
	if _, err = x.engine.sql(early, "checkpoint"); err == nil { // else the next monitor goes on to wait
		err = x.stack.publish(ctx, x.node, name, "", true)
	}
	if err != nil {
		x.call.Logf("checkpoint before the switchover failed: %v", err)
	}
}
