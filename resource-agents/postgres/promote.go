package postgres

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
	"github.com/holdfast-ha/holdfast/resource-agents/ocf"
)

// patience is how long an old primary may need to see that it has lost its quorum, where no fencing proves that it is dead.
const patience = 10 * time.Second

// maxServerErrors is how often its own server may fail a candidate, as with a full disk or in a smart shutdown. Only a
// failed promotion has that server restarted, and another one chosen.
const maxServerErrors = 10

// serverError is a failure of the candidate's own server, as opposed to one of the cluster or of another member.
type serverError struct{ error }

func (e serverError) Unwrap() error { return e.error }

// promote makes this replica the primary, or has the cluster choose again.
func promote(ctx context.Context, x *instance) error {
	err := x.election().elect(ctx)
	if err != nil && x.engine.standby() {
		x.scores().withdraw(ctx)
	}
	return err
}

// elect runs the election for the replica that the cluster has chosen. The others were locked before. It waits until it
// is certain that no acknowledged commit gets lost.
func (x election) elect(ctx context.Context) error {
	if pg, ok := x.postgres(); ok && x.lifecycle().isParked() {
		x.engine = parkedServer{pg}
	} else if x.lifecycle().resting() {
		if err := x.lifecycle().wake(ctx); err != nil {
			return err
		}
	}
	if x.process().postmaster() != 0 && !x.engine.standby() {
		return nil
	}
	if x.resyncer().mending() != nil {
		return ocf.Errorf(ocf.ErrGeneric, "not promoted: this node has no database yet")
	}
	if err := x.dir().checkVolumes(); err != nil {
		return err
	}
	x.keep()
	defer x.part()
	var unreachable []string
	serverErrors := 0
	arbiter := arbitration.New(patience)
	why := "the cluster does not answer"
	for {
		c, in, err := x.seen(ctx)
		if x.bypassLogin(err) {
			continue
		}
		if errors.Is(err, errAbsentData) { // the cluster starts no server while this action runs
			return ocf.Errorf(ocf.ErrGeneric, "not promoted: %v", err)
		}
		acted := false
		if err == nil {
			if err := errors.Join(x.peers().usurps(c, in.Members),
				x.peers().checkFirstPrimary(c, in.Members)); err != nil {
				return ocf.Errorf(ocf.ErrGeneric, "not promoted: %v", err)
			}
			in.Members = x.withoutForeignData(c.record, in.Members)
		}
		if err == nil && c.record.Generation > 0 && !slices.Contains(c.record.Members, x.node) {
			return ocf.Errorf(ocf.ErrGeneric, "not promoted: %s is not a synchronous replica, so it may lack commits",
				x.node)
		}
		if i := at(in.Members, x.node); err == nil && in.Members[i].IsRestored() {
			return errors.Join(ocf.Errorf(ocf.ErrGeneric, "not promoted: its data is restored, and may lack commits"),
				x.peers().publish(ctx, in.Members[i]))
		}
		if err == nil {
			in.Unreachable = unreachable
			for _, o := range arbiter.Step(time.Now(), in) {
				if o.Why != "" {
					why = o.Why
				}
				if o.Node != x.node {
					continue
				}
				parked, isParked := x.engine.(parkedServer)
				if isParked && (o.Do != arbitration.Promote || !mayContinueTimeline(c.record, in.Members)) {
					x.engine = parked.postgreSQL
					if err := x.lifecycle().wake(ctx); err != nil {
						return err
					}
					acted = true
					break
				}
				switch o.Do {
				case arbitration.Lock:
					_, err = x.lock(ctx, c.record, in.Members)
					if acted = err == nil; !acted {
						err = serverError{err}
					}
				case arbitration.Fetch:
					err = x.fetchWAL(ctx, c.record, in.Members, o.From)
					if errors.Is(err, errApart) {
						return ocf.Errorf(ocf.ErrGeneric, "not promoted: %v", err)
					}
					if acted = true; err != nil {
						x.call.Logf("%v", err)
						unreachable = append(unreachable, o.From)
					}
				case arbitration.Yield:
					return ocf.Errorf(ocf.ErrGeneric, "not promoted: %s", o.Why)
				case arbitration.Promote:
					if x.isPostgres() {
						if err := x.replayer().finishReplay(ctx); err != nil {
							return ocf.Errorf(ocf.ErrGeneric, "not promoted: %v", err)
						}
					}
					return x.lead(ctx, c, in.Members)
				}
			}
		}
		if err != nil {
			if why = err.Error(); x.process().postmaster() == 0 && !x.lifecycle().isParked() {
				return ocf.Errorf(ocf.ErrGeneric, "not promoted: %s is not running", x.name())
			}
		}
		if errors.As(err, new(serverError)) {
			if serverErrors++; serverErrors == maxServerErrors {
				return ocf.Errorf(ocf.ErrGeneric, "not promoted: %s keeps failing: %s", x.name(), describeRefusal(err))
			}
		}
		if !acted {
			_ = pause(ctx, 200*time.Millisecond)
		}
		if !x.time(ctx) {
			return ocf.Errorf(ocf.ErrGeneric, "not promoted: %s", why)
		}
	}
}

// fetchWAL gets the WAL that a member has beyond that of this candidate.
func (x election) fetchWAL(ctx context.Context, r arbitration.Record, all []arbitration.Member, node string) error {
	if err := x.watermarks().checkFetchSource(ctx, r, all, node); err != nil {
		return fmt.Errorf("cannot fetch WAL from %s: %w", node, err)
	}
	return x.engine.fetch(ctx, all[at(all, node)])
}

// remaining is how much time this action has. After that it can only say why something has not worked.
func (x *instance) remaining(ctx context.Context) time.Duration {
	if ctx.Err() != nil {
		return 0
	}
	return x.call.Timeout() - 5*time.Second - time.Since(began)
}

// time reports whether there is time left.
func (x *instance) time(ctx context.Context) bool { return x.remaining(ctx) > 0 }

// began is when this process started. It runs one action.
var began = time.Now()

// seen is what this node knows of the set.
func (x election) seen(ctx context.Context) (c configuration, in arbitration.Input, err error) {
	var all []arbitration.Member
	var f facts
	var here []string
	var quorate bool
	err = together(
		func() (err error) { c, err = x.peers().configured(ctx); return err },
		func() (err error) { all, err = x.peers().members(ctx); return err },
		func() (err error) {
			if f, err = x.engine.facts(ctx); err != nil {
				return serverError{err}
			}
			return nil
		},
		func() error { return x.peers().loadReports(ctx) },
		func() (err error) { here, quorate, err = x.stack.members(ctx); return err })
	if err != nil {
		return c, in, err
	}
	if c.record.Generation == 0 {
		all = slices.DeleteFunc(all, func(m arbitration.Member) bool { return !slices.Contains(here, m.Node) })
		if err := x.peers().checkAbsentData(ctx, all, nil); err != nil {
			return c, in, err
		}
		c.record.Copies, c.record.Members = 1, slices.Sorted(slices.Values(append(others(all, x.node), x.node)))
	}
	self := x.supervisor().self(ctx, f, all)
	if x.engine.traits().relays {
		self.Source = f.source // a candidate that streams is locked again: its source may be promoted instead
	}
	s := x.snapshot(c, withMember(all, x.watermarks().verified(c.record, f, self, all)))
	s.Online = here
	all = x.withFencedMembers(c, s.WithFenced())
	return c, arbitration.Input{Record: c.record, Members: all, Quorate: quorate, Choice: x.node,
		Unlockable: s.ListUnlockable()}, nil
}

// errApart is the error of a replica that cannot get what another one has.
var errApart = errors.New("this node cannot fetch them")

// lead records the next generation, and then takes writes. Before the first one is acknowledged, the rule for that is in force.
func (x election) lead(ctx context.Context, c configuration, all []arbitration.Member) error {
	m := all[at(all, x.node)]
	old := c.record.Primary
	if err := x.watermarks().checkCandidate(ctx, c, all); err != nil {
		failure := ocf.Errorf(ocf.ErrGeneric, "not promoted: %v", err)
		if !errors.Is(err, errReverted) {
			return failure
		}
		return errors.Join(failure, x.peers().publish(ctx, x.watermarks().readWatermark().Discount(m)))
	}
	next, undo, err := x.engine.prepare(c.record, m)
	if err != nil {
		return err
	}
	rule := next.Rule
	rule.Copies = max(rule.Copies, x.call.Int("min_standbys")+1)
	err = together(
		func() error { return x.quorum().enforce(ctx, rule) },
		func() (err error) { c, err = x.recordGeneration(ctx, c, next, all); return err })
	if err != nil {
		return errors.Join(err, undo())
	}
	// A watermark of an earlier record must not bind in this one.
	w := arbitration.Watermark{Generation: next.Generation, Horizon: x.watermarks().locate(m.Position)}
	if err := x.watermarks().writeWatermark(w); err != nil {
		x.call.Logf("%v", err)
	}
	x.call.Logf("promoting generation %d, term %d", next.Generation, next.Term)
	f, err := x.engine.promote(ctx, next.Term)
	if err == nil && !f.primary {
		err = errors.New("it is still replaying its WAL")
	}
	if err != nil {
		return ocf.Errorf(ocf.ErrGeneric, "%s is not promoted: %v", x.name(), err)
	}
	if err := leave(x.turnFile(), old); err != nil {
		x.call.Logf("cannot record this promotion in the history: %v", err)
	}
	m.Primary, m.Locked, m.Source, m.Position, m.Term = true, 0, "", f.position, next.Term
	// It is the primary now. What fails from here on, the next monitor does.
	if err := together(
		func() error { return x.peers().publish(ctx, m) },
		func() error { return x.scores().prefer(ctx, x.node, arbitration.Standing(next, m)) },
		func() error {
			rest := others(all, x.node)
			var err error
			// The old primary has to start before it follows, and one without data to be copied. The others follow already.
			if !slices.ContainsFunc(rest, func(node string) bool { return node != old && all[at(all, node)].Term != 0 }) {
				_, err = x.quorum().adapt(ctx, c, rule, []string{x.node})
			}
			// Those that are away, as the old primary is, need the log from now on when they are back.
			return errors.Join(err, x.engine.admit(ctx, slices.DeleteFunc(append(rest, next.Members...), func(node string) bool { return node == x.node })))
		}); err != nil {
		x.call.Logf("%v", err)
	}
	return nil
}

// recordGeneration records this node as the next primary. Its claim says that it has every acknowledged commit. While
// the old primary may be running, that is certain only if the locks have lasted until the record has changed.
func (x election) recordGeneration(ctx context.Context, c configuration, next arbitration.Record,
	all []arbitration.Member,
) (configuration, error) {
	in := arbitration.Input{Record: c.record, Members: all}
	if !in.IsPrimaryUnknown() {
		if err := x.dir().claim(next.Generation); err != nil {
			return c, err
		}
		return x.peers().record(ctx, c, next)
	}
	c, err := x.peers().record(ctx, c, next)
	if err != nil {
		return c, err
	}
	current, err := x.peers().members(ctx)
	if err != nil {
		return c, err
	}
	self := all[at(all, x.node)]
	in.Members = withMember(x.withoutForeignData(in.Record, current), self)
	if !in.IsComplete(self) {
		return c, ocf.Errorf(ocf.ErrGeneric, "not promoted: a replica has left the election, so %s may have "+
			"acknowledged more commits", in.Record.Primary)
	}
	return c, x.dir().claim(next.Generation)
}

// withoutForeignData corrects the reports of members that have another database, or were promoted by hand.
func (x election) withoutForeignData(r arbitration.Record, all []arbitration.Member) []arbitration.Member {
	return arbitration.WithoutForeignTerms(r, x.peers().withoutOtherSystems(all), x.reports)
}

// turnFile is there after a promotion until that is in the history. It has the name of the primary before.
func (x election) turnFile() string { return x.call.StateFile(".promoted") }

// remember adds the last promotion to the history. The promotion itself does not wait for that, since clients wait for it.
func (x election) remember(ctx context.Context, c configuration, all []arbitration.Member) {
	x.dir().begun()
	removeIfExists(x.replayer().confirmedFile())
	old, err := os.ReadFile(x.turnFile())
	if err != nil {
		return
	}
	if err = x.peers().note(ctx, c, x.reason(ctx, string(old), all)); err == nil {
		err = os.Remove(x.turnFile())
	}
	if err != nil {
		x.call.Logf("cannot record a promotion in the history: %v", err) // the next monitor tries again
	}
}

// reason says for people why this node is the primary now.
func (x election) reason(ctx context.Context, old string, all []arbitration.Member) string {
	here, _, err := x.stack.members(ctx)
	i := at(all, old)
	switch {
	case old == "":
		return "the first primary"
	case old == x.node:
		return "the server was started again"
	case err == nil && !slices.Contains(here, old):
		return old + " was lost"
	case i >= 0 && !all[i].Dead:
		return "it took over from " + old + ", which is a replica now"
	}
	return "the server of " + old + " was stopped"
}

// others are the members that are there besides this one.
func others(all []arbitration.Member, node string) (names []string) {
	for _, m := range all {
		if !m.Dead && m.Node != node {
			names = append(names, m.Node)
		}
	}
	return names
}

// together does several things at the same time. Most of them wait for a program.
func together(work ...func() error) error {
	errs := make([]error, len(work))
	var all sync.WaitGroup
	for i, do := range work {
		all.Go(func() { errs[i] = do() })
	}
	all.Wait()
	return errors.Join(errs...)
}
