package postgres

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
)

// facts are what the server says of itself.
type facts struct {
	primary bool
	// term is that of the newest write, where the server tells it.
	term uint64
	// position is that of the newest write which is on this node's disk.
	position uint64
	replayed uint64
	receiver int    // pid of the process that receives from another server, 0 if there is none
	source   string // the node from which it is set to receive
	// whole is set when everything that is on the disk is in position.
	whole bool
	names string // synchronous_standby_names
	// readOnly is set when the agent has made the database read-only.
	readOnly bool
	// slots is set when there are slots that no replica uses.
	slots bool
	// paused is set when a replica does not replay what it receives.
	paused bool
	// astray is set when a replica has found that its log does not fit that of the primary.
	astray bool
	// streaming is set when the WAL receiver is connected, and conninfo is its setting.
	streaming bool
	conninfo  string
	waitEvent string // of the process that replays WAL
}

// retryWindow is how long a monitor repeats a query that fails at once.
const retryWindow = time.Second

// awake returns the server's facts. One failed query does not show a failed server: a disk may be busy, or the session
// may have been terminated. A recovery, after a start or the crash of a backend, gets half of the timeout, except in a
// notification: that reports no failure, and delays the server's restart.
func (x supervisor) awake(ctx context.Context) (facts, error) {
	limit := x.call.Timeout() / 2
	if x.call.Action == "notify" {
		limit = retryWindow
	}
	watch := &recovery{x: x.instance}
	for since, isFirst := time.Now(), true; ; isFirst = false {
		f, err := x.engine.facts(ctx)
		isStarting := errors.Is(err, errSnapshotPending)
		if isStarting {
			watch.observe(monotonic())
		}
		if watch.isSettled(err) || time.Since(since) > limit {
			return f, err
		}
		isRecovering := isStarting || refusal(err) == notNow && !x.process().hasStatus(statusStopping)
		mayPass := isRecovering || time.Since(since) < retryWindow && x.process().postmaster() != 0
		if !isFirst && !mayPass || pause(ctx, 100*time.Millisecond) != nil {
			return f, err
		}
	}
}

// lsn reads a position such as 0/3000148.
func lsn(text string) uint64 {
	high, low, _ := strings.Cut(text, "/")
	h, err1 := strconv.ParseUint(high, 16, 32)
	l, err2 := strconv.ParseUint(low, 16, 32)
	if err1 != nil || err2 != nil {
		return 0
	}
	return h<<32 | l
}

// self describes this node as a member. What it was locked against, it has published itself, and it publishes the end of that before it receives from
// that primary again. Until then it may only receive from another locked member.
func (x supervisor) self(ctx context.Context, f facts, all []arbitration.Member) arbitration.Member {
	m := arbitration.Member{Node: x.node, Primary: f.primary, Position: f.position, Source: f.source,
		Term: x.engine.term(f), Claim: x.dir().claimed()}
	i := at(all, x.node)
	if i >= 0 {
		m.Site, m.Priority = all[i].Site, all[i].Priority
		if !f.primary && !all[i].Dead && all[i].Locked != 0 {
			m.Locked, m.Source = all[i].Locked, ""
		}
	}
	if i < 0 || x.call.Action == "monitor" { // clients wait for the other actions
		x.scores().updateSite(ctx, &m)
	}
	return m
}

func at(all []arbitration.Member, node string) int {
	return slices.IndexFunc(all, func(m arbitration.Member) bool { return m.Node == node })
}

// withMember replaces what a member has published by what is known now.
func withMember(all []arbitration.Member, m arbitration.Member) []arbitration.Member {
	all = slices.Clone(all)
	if i := at(all, m.Node); i >= 0 {
		all[i] = m
		return all
	}
	return append(all, m)
}

func pause(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// lock cuts this replica off from the primary of a generation, and says so.
func (x election) lock(ctx context.Context, r arbitration.Record, all []arbitration.Member) (arbitration.Member,
	error) {
	f, err := x.engine.detach(ctx)
	if x.bypassLogin(err) {
		f, err = x.engine.detach(ctx)
	}
	if err != nil {
		return arbitration.Member{}, err
	}
	return x.locked(ctx, f, r, all)
}

func (x election) locked(ctx context.Context, f facts, r arbitration.Record,
	all []arbitration.Member) (arbitration.Member, error) {
	m := x.supervisor().self(ctx, f, all)
	m.Locked = r.Generation
	m = x.watermarks().verified(r, f, m, all)
	return m, x.peers().publish(ctx, m)
}

// lockNow does the same for the present generation. Then it receives from the one that is promoted next, so that the first commits there need not
// wait until this one is told to follow. The old primary gains nothing by that: it counts only who receives from itself.
func (x election) lockNow(ctx context.Context, next string) error {
	x.keep()
	defer x.part()
	var f facts
	var c configuration
	var all []arbitration.Member
	var mayStream bool
	err := together(
		func() (err error) { f, err = x.engine.detach(ctx); return err },
		func() error {
			mayStream = x.isPostgres() && next != x.node && x.wal().mayStreamFromCandidate(ctx, next)
			return nil
		},
		func() error { x.peers().expireStreamReport(ctx, next); return nil },
		func() (err error) { c, err = x.peers().configured(ctx); return err },
		func() (err error) { all, err = x.peers().members(ctx); return err })
	if x.bypassLogin(err) {
		if !x.peers().isRecorded(ctx) { // no commit relies on it, and the promotion would wait for its restart
			return nil
		}
		return x.lockNow(ctx, next)
	} else if err != nil {
		return err
	}
	m, err := x.locked(ctx, f, c.record, all)
	// Only a primary is certain to have the commits that a restored member lacks.
	if err != nil || m.IsRestored() || !mayStream {
		return err
	}
	if i := at(all, next); i < 0 || !c.record.MayStreamFrom(all[i]) {
		return nil
	}
	return x.engine.receive(ctx, next)
}

// follow makes this replica receive from a primary. Before that nobody may count its lock any more.
func (x resyncer) follow(ctx context.Context, c configuration, f facts, m arbitration.Member, primary string) error {
	apart, err := x.engine.apart(ctx, f, m.Actual().Term, primary)
	if err != nil {
		return err
	}
	m.Locked, m.Source = 0, primary
	if apart {
		return x.resync(ctx, c, m, primary, diverged)
	}
	if err := x.peers().publish(ctx, m); err != nil {
		return err
	}
	x.dir().begun()
	removeIfExists(x.replayer().confirmedFile()) // the primary has every acknowledged commit
	if x.isPostgres() {
		if err := x.archive().disownHorizon(f.position); err != nil {
			return err
		}
		if err := x.programs().writeServiceFile(reconnectAllowed); err != nil {
			x.call.Logf("cannot enable the check before a reconnect: %v", err) // the next monitor retries
		}
	}
	x.engine.retire(ctx)
	x.call.Logf("receiving from %s", primary)
	return x.engine.receive(ctx, primary)
}

// resyncCause is the reason why a replica's data has to be replaced.
type resyncCause string

const (
	requested  resyncCause = "an administrator requested it"
	diverged   resyncCause = "this replica has WAL that the primary lacks"
	walRemoved resyncCause = "the primary has removed WAL that this replica needs"
)

// errRetained is the error of a replica whose data only an administrator may replace.
var errRetained = errors.New("its data is kept")

// isRetained reports whether an error leaves a replica with data that cannot follow the primary.
func isRetained(err error) bool {
	return errors.Is(err, errRetained) || errors.Is(err, errResyncDeferred)
}

var errCommitsLost = fmt.Errorf("this replica has commits that the primary has lost; %w", errRetained)

// checkOverwrite returns errRetained if a resync would destroy data that may matter and that no other server has.
func checkOverwrite(c configuration, m arbitration.Member, kind arbitration.Kind, cause resyncCause) error {
	switch history := arbitration.ParseHistory(c.history); {
	case cause == requested:
	case kind == arbitration.Delayed:
		return fmt.Errorf("%s; %w, because it is delayed", cause, errRetained)
	case cause == diverged && !history.IsUnacknowledged(c.record, m.Node, m.Actual().Term):
		return errCommitsLost
	}
	return nil
}

func (x resyncer) adviseReinit(cause error) error {
	return fmt.Errorf("%w. To replace it: hcs database reinit %s %s", cause, x.rsc, x.node)
}

// resync replaces this replica's data with the primary's, by a rewind if it has only diverged.
func (x resyncer) resync(ctx context.Context, c configuration, m arbitration.Member, primary string,
	cause resyncCause,
) error {
	err := checkOverwrite(c, m, x.kind(x.node), cause)
	if err == nil && cause != requested && x.watermarks().readWatermark().Diverged { // no WAL may be left to compare
		err = fmt.Errorf("%v; %w", errReverted, errRetained)
	}
	if err == nil && cause == diverged {
		err = x.watermarks().checkAcknowledged(ctx, c, primary)
	}
	if err != nil {
		return x.adviseReinit(err)
	}
	if err := x.checkBackoff(primary); err != nil && cause != requested {
		return err
	}
	x.call.Logf("replacing the data with that of %s: %s", primary, cause)
	m.Source = primary
	if err := x.peers().hollow(ctx, m); err != nil {
		return err
	}
	if cause == diverged {
		return x.startResync(primary, "")
	}
	return x.startResync(primary, copyAll)
}
