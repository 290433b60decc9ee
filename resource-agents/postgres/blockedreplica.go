package postgres

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
)

// Two states of a primary are in its WAL, and make a standby refuse every login: an exclusive lock on a system catalog,
// and an overflowed snapshot. If the primary is lost meanwhile, they last until the standby is promoted or follows a
// new primary. So those steps must not need a login.

// blockedReplica is the engine of such a server. It reads the facts from the files, and acts by signal or restart.
type blockedReplica struct {
	postgreSQL
	// refusal is the error of the login.
	refusal error
	// detached caches the facts of a server whose WAL cannot grow.
	detached *facts
}

// bypassLogin switches to that engine if an error shows such a replica. It reports whether the caller should retry.
func (x *instance) bypassLogin(err error) bool {
	pg, ok := x.engine.(postgreSQL)
	login := classifyRefusal(err)
	if !ok || login != arbitration.LoginBlocked && login != arbitration.LoginPending || !pg.standby() {
		return false
	}
	x.part()
	x.engine = &blockedReplica{postgreSQL: pg, refusal: err}
	return true
}

func (x *instance) isLoginBypassed() bool {
	_, ok := x.engine.(*blockedReplica)
	return ok
}

// facts counts as replayed all WAL that can be replayed. What a WAL receiver has written counts even after a gap.
func (x *blockedReplica) facts(context.Context) (f facts, err error) {
	if x.detached != nil {
		return *x.detached, nil
	}
	f.conninfo = x.dir().readPrimaryConninfo()
	f.source = readConninfoValue(f.conninfo, "host")
	for _, p := range childrenOf(x.process().postmaster()) {
		if title := readTitle(p.PID); strings.Contains(title, " walreceiver") {
			f.receiver, f.streaming = p.PID, strings.Contains(title, " streaming ")
		}
	}
	isDetached, isRestoring, from := x.isDetached(), x.restorer().isRestoring(), fromNewestRecord
	if isDetached {
		from = fromRecoveryPoint
	}
	_, isBusy := x.replaying()
	if f.replayed, err = x.wal().findWALEnd(from); err != nil {
		return facts{}, err
	}
	f.position, f.whole = max(f.replayed, x.replayer().confirmedPosition()), !isRestoring || !isBusy
	if isDetached && !isRestoring {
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
		x.call.Logf("restarting the server to disconnect it from the old primary: %v", x.refusal)
		if err := x.process().halt(ctx, x.call.Timeout()/4); err != nil {
			return facts{}, err
		}
		if err := errors.Join(x.recordGap(), x.serve(ctx, "", "")); err != nil {
			return facts{}, err
		}
	}
	return x.facts(ctx)
}

// recordGap stores how much WAL a stopped replica has received, if it cannot replay all of that after its start.
func (x *blockedReplica) recordGap() error {
	received, err := x.wal().findWALEnd(fromNewestRecord)
	if err != nil {
		return err
	}
	replayable, err := x.wal().findWALEnd(fromRecoveryPoint)
	if err != nil || replayable >= received {
		return err
	}
	return x.replayer().storeConfirmedPosition(max(received, x.replayer().confirmedPosition()))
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
	return fmt.Errorf("cannot fetch WAL from %s: %w", from.Node, x.refusal)
}

// retire leaves the slots to the first monitor that can log in.
func (x *blockedReplica) retire(context.Context) {}

// checkReplay replaces finishReplay. The promotion itself replays the rest.
func (x *blockedReplica) checkReplay(ctx context.Context) error {
	f, err := x.facts(ctx)
	if err == nil {
		f.replayed, err = x.wal().findWALEnd(fromReplay)
	}
	if err != nil || x.replayer().isReplayed(f) {
		return err
	}
	return x.replayer().recordStuckReplay(f)
}

func (x *blockedReplica) promote(ctx context.Context, _ uint64) (facts, error) {
	if _, err := x.programs().run(ctx, "pg_ctl", "promote", "--no-wait", "-D", x.data); err != nil {
		return facts{}, err
	}
	for p := x.process(); (x.standby() || p.hasStatus(statusStarting)) && p.postmaster() != 0 && x.time(ctx); {
		_ = pause(ctx, 10*time.Millisecond) // time reports a cancellation
	}
	x.engine = x.postgreSQL
	return x.awaitPromotion(ctx)
}

// completeReport adds to a report what is known without a login, and keeps the rest from the last report.
func (x *blockedReplica) completeReport(ctx context.Context, f facts, h arbitration.Health) arbitration.Health {
	last := x.reports[x.node]
	h.Unused, h.Config, h.Slots, h.Archive = last.Unused, last.Config, last.Slots, cmp.Or(last.Archive, h.Archive)
	h.Login, h.Alarms = classifyRefusal(x.refusal), []string{formatRefusalAlarm(x.refusal)}
	h.Replayed = 0 // the files do not tell how far the server has replayed them

	// Only the title of a WAL receiver shows that it streams, and update_process_title may be off.
	if f.streaming || f.receiver == 0 {
		if err := x.inspector().inspectStream(ctx, f, &h); err != nil {
			x.call.Logf("%v", err)
		}
	}
	if !x.replayer().isReplayed(f) {
		h.Replay = arbitration.ReplayStuck
	}
	return h
}
