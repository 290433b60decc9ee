package postgres

import (
	"context"
	"fmt"
	"os"
	"time"

	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
)

// An exclusive lock on a system catalog, as VACUUM FULL takes, is in the WAL. If the primary crashes while it holds
// one, no server accepts a login until it is promoted or follows a new primary. So those steps must not need a login.

// blockedReplica is the engine of such a server. It reads the facts from the files, and acts by signal or restart.
type blockedReplica struct {
	postgreSQL
	// detached caches the facts of a server whose WAL cannot grow.
	detached *facts
}

// bypassCatalogLock switches to that engine if an error shows a replica with a locked catalog. It reports whether the
// caller should retry.
func (x *instance) bypassCatalogLock(err error) bool {
	pg, ok := x.engine.(postgreSQL)
	if !ok || classifyRefusal(err) != arbitration.LoginBlocked || !pg.standby() {
		return false
	}
	x.part()
	x.engine = &blockedReplica{postgreSQL: pg}
	return true
}

func (x *instance) isCatalogLocked() bool {
	_, ok := x.engine.(*blockedReplica)
	return ok
}

// facts counts as replayed all WAL that can be replayed. A valid record after a gap raises only the position.
func (x *blockedReplica) facts(context.Context) (f facts, err error) {
	if x.detached != nil {
		return *x.detached, nil
	}
	f.conninfo = x.dir().readPrimaryConninfo()
	f.source, f.whole = readConninfoValue(f.conninfo, "host"), x.isDetached() && !x.restorer().isRestoring()
	c, err := x.dir().control()
	if err != nil {
		return facts{}, err
	}
	w := x.wal().listWAL()
	history := w.history(fork{x.wal().newestTerm(false), anyPosition})
	newest := w.readLastSample(history, anyPosition).end() // first, because a WAL receiver may be writing
	if f.replayed, err = w.findEnd(history, c.checkpoint); err != nil {
		return facts{}, err
	}
	if f.position = max(f.replayed, newest, x.replayer().confirmedPosition()); f.whole {
		x.detached = &f
	}
	return f, nil
}

// isDetached reports whether the agent has started the server without a source, and nobody has set one since.
func (x *blockedReplica) isDetached() bool {
	settings, settingsErr := os.Stat(x.file("postgresql.auto.conf"))
	start, startErr := os.Stat(x.file("postmaster.opts"))
	return settingsErr == nil && startErr == nil && settings.ModTime().Before(start.ModTime()) &&
		x.dir().readPrimaryConninfo() == "" && x.programs().hasServiceFile()
}

// detach restarts the server, because only a login could confirm a reload.
func (x *blockedReplica) detach(ctx context.Context) (facts, error) {
	x.restorer().closeArchive()
	if !x.isDetached() {
		if err := x.config().checkConfig(ctx); err != nil {
			return facts{}, fmt.Errorf("cannot restart the server to disconnect it: %w", err)
		}
		x.call.Logf("restarting the server to disconnect it from the old primary: %v", errLoginBlocked)
		if err := x.process().halt(ctx, x.call.Timeout()/4); err != nil {
			return facts{}, err
		}
		if err := x.serve(ctx, "", ""); err != nil {
			return facts{}, err
		}
	}
	return x.facts(ctx)
}

// set does not confirm the reload. A missed one is safe: the server would not follow the new primary, or would keep
// the unsatisfiable synchronous_standby_names of a replica.
func (x *blockedReplica) set(ctx context.Context, pairs ...string) error {
	x.detached = nil
	if err := (parkedServer{x.postgreSQL}).set(ctx, pairs...); err != nil {
		return err
	}
	return x.process().signalReload()
}

// fetch fails, so the member that is ahead is promoted instead if its WAL is needed.
func (x *blockedReplica) fetch(_ context.Context, from arbitration.Member) error {
	return fmt.Errorf("cannot fetch WAL from %s: %w", from.Node, errLoginBlocked)
}

// retire leaves the slots to the first monitor that can log in.
func (x *blockedReplica) retire(context.Context) {}

// checkReplay replaces finishReplay. The promotion itself replays the rest.
func (x *blockedReplica) checkReplay(ctx context.Context) error {
	f, err := x.facts(ctx)
	if err != nil || x.replayer().isReplayed(f) {
		return err
	}
	return x.replayer().recordStuckReplay(f)
}

func (x *blockedReplica) promote(ctx context.Context, _ uint64) (facts, error) {
	if _, err := x.programs().run(ctx, "pg_ctl", "promote", "--no-wait", "-D", x.data); err != nil {
		return facts{}, err
	}
	for x.standby() && x.process().postmaster() != 0 && x.time(ctx) {
		_ = pause(ctx, 10*time.Millisecond) // time reports a cancellation
	}
	x.engine = x.postgreSQL
	return x.awaitPromotion(ctx)
}

// attendBlocked lets a blocked replica follow a new primary, resyncs it on request, or publishes its data for an
// election. It returns the node's current report.
func (x supervisor) attendBlocked(ctx context.Context, o observation, m arbitration.Member,
) (arbitration.Member, error) {
	if p := x.snapshot(o.config, o.members).Member(o.config.record.Primary); m.Renew && p.Primary && !p.Dead {
		return m, x.resyncer().resync(ctx, o.config, m, p.Node, requested)
	}
	primary := ""
	in := arbitration.Input{Record: o.config.record, Members: withMember(o.members, m), Quorate: true}
	for _, out := range arbitration.New(0).Step(time.Now(), in) {
		if out.Node == x.node && out.Do == arbitration.Follow {
			primary = out.From
		}
	}
	if isUnknown := m.Term == 0 && m.Source == ""; primary == "" && !isUnknown {
		return m, nil
	}
	f, err := x.engine.facts(ctx)
	if err != nil {
		return m, err
	}
	m = x.watermarks().verified(o.config.record, f, x.self(ctx, f, o.members), o.members)
	if primary != "" {
		return m, x.resyncer().follow(ctx, o.config, f, m, primary)
	}
	return m, x.peers().publish(ctx, m)
}
