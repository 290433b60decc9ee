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
func (x supervisor) attend(ctx context.Context) error {
	o := x.observe(ctx)
	if o.volumeErr != nil {
		return o.volumeErr
	}
	if classifyRefusal(o.serverErr) == arbitration.LoginFull && o.clusterErr == nil &&
		x.snapshot(o.config, o.members).NeedsLogin(x.node) {
		x.mayEvict = true
		o.facts, o.serverErr = x.awake(ctx)
	}
	if x.bypassLogin(o.serverErr) {
		o.facts, o.serverErr = x.awake(ctx)
	}
	if classifyRefusal(o.serverErr) != "" {
		return x.attendRefused(ctx, o)
	}
	f, c, all, silent, err := o.facts, o.config, o.members, o.serverErr, o.clusterErr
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
	if err := x.peers().stranger(c, all); err != nil && !f.primary {
		return err
	}
	m, dataAlarms := x.trackData(ctx, c, f, all)
	if f.primary && m.IsRestored() {
		return ocf.Errorf(ocf.FailedPromoted, "this node must not be the primary: %s", dataAlarms[0])
	}
	if f.primary && c.record.Generation == 0 { // it was there before the cluster, or has another database
		if own := x.dir().system(); own == unknownSystem || own == c.system { // a read of pg_control has failed
			return healthy
		}
		if err := x.peers().usurps(c, all); err != nil {
			return ocf.Errorf(ocf.FailedPromoted, "this node must not be the primary: %v", err)
		}
		if c, err = x.peers().record(ctx, c, c.record.After(m)); err != nil {
			x.call.Logf("%v", err)
			return healthy
		}
	}
	if f.receiver == 0 && f.replayState() != "" && x.snapshot(c, all).NeedsReplay(x.node, x.call.Int("min_standbys")) {
		if err := x.replayer().unblockReplay(ctx, f); err != nil {
			x.call.Logf("cannot unblock WAL replay, for which commits wait: %v", err)
		}
	}
	in := arbitration.Input{Record: c.record, Members: withMember(all, m), Quorate: true}
	for _, o := range arbitration.New(0).Step(time.Now(), in) {
		switch {
		case o.Node != x.node:
		case o.Do == arbitration.Demote:
			return ocf.Errorf(ocf.FailedPromoted, "this node must not be the primary: %s", o.Why)
		case o.Do == arbitration.Follow:
			if own := at(all, x.node); own >= 0 && all[own].Renew {
				return x.resyncer().resync(ctx, c, m, o.From, requested)
			}
			if err := x.resyncer().follow(ctx, c, f, m, o.From); err != nil {
				x.call.Logf("%v", err)
				return x.reportUnfollowed(ctx, c, f, all, o.From, err)
			}
			if !x.isPostgres() || x.call.Action == "notify" || x.resyncer().mending() != nil {
				return nil
			}
			if f, err = x.inspector().awaitStream(ctx); err == nil {
				x.followsPrimary = true
				if h, ok := x.inspector().inspect(ctx, c, f, all); ok {
					x.peers().publishHealth(ctx, h)
				}
			}
			return nil
		}
	}
	told, foreign := m, x.peers().usurps(c, all)
	if foreign != nil { // it has nothing of what the set has
		told.Term, told.Position = 0, 0
	}
	if err := x.peers().publish(ctx, told); err != nil {
		x.call.Logf("cannot publish this node's state to the other nodes: %v", err)
	}
	if f.primary {
		return x.attendPrimary(ctx, c, f, withMember(all, m), o.fullestDisk)
	}
	if err := x.engine.stalled(ctx, f); err != nil {
		return err
	}
	if f.slots && m.Locked == 0 { // a promotion was prepared and has not come
		x.engine.retire(ctx)
	}
	i := at(all, f.source)
	x.followsPrimary = m.Locked == 0 && i >= 0 && all[i].Primary
	h, inspected := x.inspector().inspect(ctx, c, f, all)
	if err := cmp.Or(foreign, x.peers().checkFirstPrimary(c, withMember(all, m)),
		x.scores().checkFirstCandidate(ctx, c, all)); err != nil {
		h.Alarms = append([]string{err.Error()}, h.Alarms...)
	}
	h.Alarms = append(dataAlarms, h.Alarms...)
	if foreign == nil {
		x.scores().date(ctx, m.Actual(), all)
		if err := x.tend(ctx, c, f, m, all); isRetained(err) {
			h.Retained, h.Alarms = true, append([]string{err.Error()}, h.Alarms...)
		} else if err != nil || x.resyncer().mending() != nil {
			return err
		}
	}
	if inspected {
		x.peers().publishHealth(ctx, h)
	}
	if err := x.scores().rank(ctx, c, m, all); err != nil {
		x.call.Logf("%v", err)
	}
	return degraded(false, h.Alarms)
}

// trackData returns this node's report, and the alarms of data that is not known to be complete.
func (x supervisor) trackData(ctx context.Context, c configuration, f facts, all []arbitration.Member,
) (m arbitration.Member, alarms []string) {
	// A replica at the end of its WAL looks busy while it retries restore_command. Its alarms must not flap with that.
	if i := at(all, x.node); i >= 0 && isReportedEnd(all[i], f.position) {
		f.whole = true
	}
	if x.call.Action != "notify" && c.other == "" {
		if f.primary && x.isPostgres() { // it may have been reverted without a start
			if err := x.watermarks().applyMarks(ctx, c); err != nil {
				x.call.Logf("%v", err)
			}
		}
		if f.streaming && f.source == c.record.Primary {
			if err := x.watermarks().boundWatermark(ctx, c.record, f.source); err != nil {
				x.call.Logf("%v", err)
			}
		}
		if err := x.restorer().trackRestore(ctx, c.record, f); err != nil {
			alarms = append(alarms, err.Error())
		}
		x.watermarks().advanceWatermark(c.record, f.position, false)
		x.watermarks().noteAcknowledged(c.record, f)
		x.dir().stampTablespaces()
	}
	m = x.watermarks().verified(c.record, f, x.self(ctx, f, all), all)
	if m.IsRestored() && f.whole && !f.streaming && !x.watermarks().reachesWatermark(c.record, f.position) {
		alarms = append(alarms, x.watermarks().describeShortfall(m))
	}
	return m, alarms
}

// isReportedEnd reports whether a restored member has published that its replay has ended at a position.
func isReportedEnd(m arbitration.Member, position uint64) bool {
	isReplaying := m.Position != 0
	return !m.Dead && m.IsRestored() && !isReplaying && m.Restored.Position == position
}

// attendRefused is attend for a server that works, but refuses the agent. A restart would not help, and a failover
// would interrupt its clients.
func (x supervisor) attendRefused(ctx context.Context, o observation) error {
	h := x.reports[x.node]
	if h.Login = classifyRefusal(o.serverErr); h.Disk == arbitration.DiskHung {
		h.Disk, h.Commits = "", ""
	}
	h.Alarms = []string{formatRefusalAlarm(o.serverErr)}
	isPrimary := !x.engine.standby()
	h.Primary, h.Probes = isPrimary, nil
	if o.clusterErr != nil {
		return degraded(isPrimary, h.Alarms)
	}
	m := x.snapshot(o.config, o.members).Member(x.node)
	m.Primary = isPrimary
	if err := checkNotDeposed(o.config.record, m, o.members); err != nil {
		return err
	}
	if isPrimary {
		if err := x.quorum().lowerWithoutLogin(ctx, o.config, o.members); err != nil {
			x.call.Logf("cannot lower the synchronous quorum: %v", err)
		}
		x.inspector().trackCommitsWithoutLogin(ctx, &h)
	}
	x.peers().publishHealth(ctx, h)
	if !isPrimary {
		if err := x.scores().rank(ctx, o.config, m, o.members); err != nil {
			x.call.Logf("%v", err)
		}
	}
	return degraded(isPrimary, h.Alarms)
}

// checkNotDeposed returns the result of a monitor if a member is a stale primary.
func checkNotDeposed(r arbitration.Record, m arbitration.Member, all []arbitration.Member) error {
	in := arbitration.Input{Record: r, Members: withMember(all, m), Quorate: true}
	for _, out := range arbitration.New(0).Step(time.Now(), in) {
		if out.Node == m.Node && out.Do == arbitration.Demote && r.Generation > 0 {
			return ocf.Errorf(ocf.FailedPromoted, "this node must not be the primary: %s", out.Why)
		}
	}
	return nil
}

// reportUnfollowed is the result of a monitor on a replica that cannot follow the primary.
func (x supervisor) reportUnfollowed(ctx context.Context, c configuration, f facts, all []arbitration.Member,
	primary string, cause error,
) error {
	h, ok := x.inspector().inspect(ctx, c, f, all)
	if !ok {
		return nil
	}
	h.Source, h.Stream, h.StreamError = primary, arbitration.Disconnected, connectionCause(cause)
	h.Alarms = append(h.Alarms, "does not stream from "+primary+": "+h.StreamError)
	if h.Retained = isRetained(cause); h.Retained && x.scores().preferred(ctx) != 0 {
		x.scores().withdraw(ctx)
	}
	x.peers().publishHealth(ctx, h)
	return degraded(false, h.Alarms)
}

// attendPrimary keeps the rule for commits, and returns the result of the monitor.
func (x supervisor) attendPrimary(ctx context.Context, c configuration, f facts, all []arbitration.Member, worst disk,
) error {
	var alarms []string
	if err := x.quorum().maintainSlots(ctx, f, all); err != nil { // commits must not wait for its repair
		alarms = append(alarms, err.Error())
	}
	c, ruleErr := x.quorum().keepRule(ctx, c, f, all)
	switch {
	case errors.Is(ruleErr, errReverted):
		return ocf.Errorf(ocf.FailedPromoted, "this node must not be the primary: %v", ruleErr)
	case errors.Is(ruleErr, errNotApplied):
		alarms = append(alarms, ruleErr.Error())
	case refusal(ruleErr) != "":
		x.call.Logf("%v", errors.Join(ruleErr, x.quorum().lowerWithoutLogin(ctx, c, all)))
	case ruleErr != nil:
		x.call.Logf("%v", ruleErr)
	}
	x.election().remember(ctx, c, all)
	if x.call.Action == "monitor" {
		x.watermarks().publishMarks(ctx, c)
	}
	if err := x.diskWatch().guard(ctx, f, worst); err != nil {
		alarms = append([]string{err.Error()}, alarms...)
	}
	if h, ok := x.inspector().inspect(ctx, c, f, all); ok {
		alarms = append(alarms, x.inspector().reportPrimary(ctx, c, h, all)...)
	} else if x.isPostgres() {
		x.inspector().expireCommitReport(ctx, c, all)
	}
	return degraded(true, alarms)
}

// tend resyncs a replica on request, or when it has diverged or needs WAL that the primary has removed.
func (x supervisor) tend(ctx context.Context, c configuration, f facts, m arbitration.Member, all []arbitration.Member,
) error {
	switch own := at(all, x.node); {
	case !slices.ContainsFunc(all, func(o arbitration.Member) bool { return o.Primary && o.Node == f.source }):
	case own >= 0 && all[own].Renew:
		return x.resyncer().resync(ctx, c, m, f.source, requested)
	case x.programs().reconnectState() == reconnectBlocked: // the primary does not answer, or was reverted
	case x.engine.strayed(ctx, f, m.Actual(), f.source):
		return x.resyncer().resync(ctx, c, m, f.source, diverged)
	case x.engine.forsaken(ctx, f, f.source):
		return x.resyncer().resync(ctx, c, m, f.source, walRemoved)
	}
	return nil
}
