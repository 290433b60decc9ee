package postgres

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
	"github.com/holdfast-ha/holdfast/resource-agents/ocf"
)

// attend looks after the server: a replica follows the primary, and a primary keeps its rule. Its result is that of a
// monitor.
func (x *instance) attend(ctx context.Context) error {
	var f facts
	var c configuration
	var all []arbitration.Member
	var silent error
	var worst disk
	err := together(
		func() error { worst = x.disks(ctx); return nil },
		func() error { f, silent = x.awake(ctx); return nil },
		func() (err error) { c, err = x.configured(ctx); return err },
		func() error { return x.loadReports(ctx) },
		func() (err error) { all, err = x.members(ctx); return err })
	if err == nil {
		if err := x.tryDisks(c, all); err != nil {
			return err
		}
	}
	if refusal(silent) == tooManyClients { // it works, and another server would be as full soon
		code := ocf.DegradedPromoted
		if x.engine.standby() {
			code = ocf.Degraded
		}
		return ocf.Errorf(code, "no connection is free for the agent, so it cannot manage the server: %v", silent)
	}
	if silent != nil {
		return ocf.Errorf(ocf.ErrGeneric, "%s is running but does not answer: %v", x.name(), silent)
	}
	healthy := error(nil)
	if f.primary {
		healthy = &ocf.Error{Code: ocf.RunningPromoted}
	}
	if err != nil { // the cluster's daemons may be away for a moment, which is no failure of the database
		x.call.Logf("%v", err)
		return healthy
	}
	if err := x.stranger(c, all); err != nil && !f.primary {
		return err
	}
	m := x.self(ctx, f, all)
	if f.primary && c.record.Generation == 0 {
		if c, err = x.adopt(ctx, c, m, all); err != nil {
			x.call.Logf("%v", err)
			return healthy
		}
	}
	in := arbitration.Input{Record: c.record, Members: withMember(all, m), Quorate: true}
	for _, o := range arbitration.New(0).Step(time.Now(), in) {
		switch {
		case o.Node != x.node:
		case o.Do == arbitration.Demote:
			return ocf.Errorf(ocf.FailedPromoted, "this node must not be the primary: %s", o.Why)
		case o.Do == arbitration.Follow:
			if err := x.follow(ctx, f, m, o.From); err != nil {
				x.call.Logf("%v", err)
				return x.reportUnfollowed(ctx, c, f, o.From, err)
			}
			if _, reports := x.postgres(); !reports || x.call.Action == "notify" || x.mending() != nil {
				return nil
			}
			if f, err = x.awaitStream(ctx); err == nil {
				x.followsPrimary = true
				if h, ok := x.inspect(ctx, c, f); ok {
					x.publishHealth(ctx, h)
				}
			}
			return nil
		}
	}
	told, foreign := m, x.usurps(c, all)
	if foreign != nil { // it has nothing of what the set has
		told.Term, told.Position = 0, 0
	}
	if err := x.publish(ctx, told); err != nil {
		x.call.Logf("cannot publish this node's state to the other nodes: %v", err)
	}
	if f.primary {
		return x.attendPrimary(ctx, c, f, withMember(all, m), worst)
	}
	if err := x.engine.stalled(ctx, f); err != nil {
		return err
	}
	if f.slots && m.Locked == 0 { // a promotion was prepared and has not come
		x.engine.retire(ctx)
	}
	i := at(all, f.source)
	x.followsPrimary = m.Locked == 0 && i >= 0 && all[i].Primary
	h, inspected := x.inspect(ctx, c, f)
	if err := cmp.Or(foreign, x.checkFirstPrimary(c, withMember(all, m))); err != nil {
		h.Alarms = append([]string{err.Error()}, h.Alarms...)
	}
	if inspected {
		x.publishHealth(ctx, h)
	}
	if err := x.rank(ctx, c, m, all); err != nil {
		x.call.Logf("%v", err)
	}
	if foreign == nil {
		x.date(ctx, m, all)
		if err := x.tend(ctx, f, m, all); err != nil || x.mending() != nil {
			return err
		}
	}
	return degraded(false, h.Alarms)
}

// reportUnfollowed is the result of a monitor on a replica that cannot reach the primary that it has to follow.
func (x *instance) reportUnfollowed(ctx context.Context, c configuration, f facts, primary string, cause error) error {
	h, ok := x.inspect(ctx, c, f)
	if !ok {
		return nil
	}
	h.Source, h.Stream, h.StreamError = primary, arbitration.Disconnected, connectionCause(cause)
	h.Alarms = append(h.Alarms, "does not stream from "+primary+": "+h.StreamError)
	x.publishHealth(ctx, h)
	return degraded(false, h.Alarms)
}

// attendPrimary keeps the rule for commits, and returns the result of the monitor.
func (x *instance) attendPrimary(ctx context.Context, c configuration, f facts, all []arbitration.Member, worst disk,
) error {
	var alarms []string
	c, ruleErr := x.keepRule(ctx, c, f, all)
	if errors.Is(ruleErr, errNotApplied) {
		alarms = append(alarms, ruleErr.Error())
	} else if ruleErr != nil {
		x.call.Logf("%v", ruleErr)
	}
	x.remember(ctx, c, all)
	if err := x.guard(ctx, f, worst); err != nil {
		alarms = append([]string{err.Error()}, alarms...)
	}
	if h, ok := x.inspect(ctx, c, f); ok {
		alarms = append(alarms, x.reportPrimary(ctx, c, h, all)...)
	}
	return degraded(true, alarms)
}

// tend resyncs a replica on request, or when it has diverged or needs WAL that the primary has removed.
func (x *instance) tend(ctx context.Context, f facts, m arbitration.Member, all []arbitration.Member) error {
	i := slices.IndexFunc(all, func(o arbitration.Member) bool { return o.Primary && o.Node == f.source })
	if i < 0 {
		return nil
	}
	if own := at(all, x.node); own >= 0 && all[own].Renew {
		return x.renew(ctx, m, f.source, "an administrator requested it")
	}
	if x.engine.strayed(ctx, f, m, f.source) {
		return x.rewound(ctx, m, f.source)
	}
	if x.engine.forsaken(ctx, f, f.source) {
		return x.renew(ctx, m, f.source, "the primary has removed WAL that this replica needs")
	}
	return nil
}

// adopt records a primary that was there before the cluster.
func (x *instance) adopt(ctx context.Context, c configuration, m arbitration.Member,
	all []arbitration.Member) (configuration, error) {
	if err := x.usurps(c, all); err != nil {
		return c, err
	}
	return x.record(ctx, c, c.record.After(m))
}
