package postgres

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
	"github.com/holdfast-ha/holdfast/resource-agents/ocf"
)

// postgres returns the engine if isPostgres holds. Only that reports its health.
func (x *instance) postgres() (postgreSQL, bool) {
	if replica, ok := x.engine.(*blockedReplica); ok {
		return replica.postgreSQL, true
	}
	pg, ok := x.engine.(postgreSQL)
	return pg, ok
}

// loadReports reads the health that the members have published.
func (x peers) loadReports(ctx context.Context) error {
	list, err := x.stack.attributes(ctx, arbitration.HealthAttribute(x.rsc))
	x.reports = map[string]arbitration.Health{}
	for _, a := range list {
		if h, ok := arbitration.ParseHealth(a.value); ok {
			x.reports[a.node] = h
		}
	}
	return err
}

func (x peers) publishHealth(ctx context.Context, h arbitration.Health) {
	if x.reports == nil {
		x.reports = map[string]arbitration.Health{}
	}
	x.reports[x.node] = h
	if err := x.stack.publish(ctx, x.node, arbitration.HealthAttribute(x.rsc), h.Text(), true); err != nil {
		x.call.Logf("cannot publish the health of this server: %v", err)
	}
}

// expireStreamReport runs before a promotion. If the former primary's node is promoted again, this replica's last
// report describes the outage, and must not be taken for the state of its next connection. It leaves x.reports alone,
// so that it can run beside the lock.
func (x peers) expireStreamReport(ctx context.Context, next string) {
	name := arbitration.HealthAttribute(x.rsc)
	list, err := x.stack.attributes(ctx, name)
	for _, a := range list {
		if h, ok := arbitration.ParseHealth(a.value); ok && a.node == x.node && h.Source == next {
			h.Source = ""
			err = x.stack.publish(ctx, x.node, name, h.Text(), true)
		}
	}
	if err != nil {
		x.call.Logf("cannot expire the report on the replication stream: %v", err)
	}
}

// baseHealth is the part of a report that needs no running server.
func (x inspector) baseHealth(position uint64) arbitration.Health {
	h := arbitration.Health{System: x.dir().system(), Kind: x.kind(x.node), Position: position}
	h.Archive.Horizon = x.archive().knownHorizon(position)
	forks := x.wal().listWAL().forks(x.wal().newestTerm(false))
	for _, f := range forks[max(0, len(forks)-3):] {
		h.Forks = append(h.Forks, arbitration.Horizon{Timeline: f.timeline, Position: f.at})
	}
	return h
}

// inspect asks the server for its health, and does the upkeep that no failover waits for. It is skipped in
// notifications, which clients wait for.
func (x inspector) inspect(ctx context.Context, c configuration, f facts, all []arbitration.Member,
) (h arbitration.Health, ok bool) {
	if !x.isPostgres() || x.call.Action == "notify" {
		return h, false
	}
	h = x.inspector().baseHealth(f.position)
	h.Primary, h.Replayed = f.primary, f.replayed
	if x.diskWatch().exhausted() {
		h.Disk = arbitration.DiskFull
	}
	if replica, ok := x.engine.(*blockedReplica); ok {
		return replica.completeReport(ctx, f, h), true
	}
	h.Unused = c.record.Generation == 0 && x.inspector().isUnused(ctx)
	probes := make(chan []arbitration.Probe, 1)
	go func() { probes <- x.prober().probePeers(ctx, c.record, all, f.primary) }()
	errs := []error{x.config().trackConfig(ctx, chooseCanary(all, x.reports), &h)}
	if err := x.config().checkSession(ctx); err != nil {
		h.Refusal = err.Error()
	}
	if err := cmp.Or(x.dir().checkRewindMounts(), x.dir().checkBackupMounts()); err != nil {
		h.Notes = append(h.Notes, err.Error())
	}
	x.keep() // not before: only a new connection is certain to see a reload
	defer x.part()
	if err := errors.Join(x.archive().trackArchive(ctx, f, &h), x.slots().trackSlots(ctx, f, &h)); err != nil {
		errs = append(errs, err)
		if before := x.reports[x.node]; f.primary && !h.Archive.Enabled { // or the replicas would release their WAL
			h.Archive = before.Archive
		}
		if f.primary && h.Slots == nil {
			h.Slots = x.reports[x.node].Slots
		}
	}
	reconnect := x.programs().reconnectState()
	if x.followsPrimary {
		reconnect = cmp.Or(reconnect, reconnectAllowed)
	}
	errs = append(errs, x.programs().writeServiceFile(reconnect))
	if f.primary {
		h.Alarms = slices.Concat(h.Alarms, x.quorum().checkKinds(ctx), x.checkLoginDatabase(ctx))
		errs = append(errs, x.inspector().inspectCommits(ctx, f, &h),
			x.slots().holdBackLogicalSlots(ctx, c.record.Rule, h.Slots))
	} else {
		x.inspector().inspectReplay(f, &h)
		errs = append(errs, x.inspector().inspectStream(ctx, f, &h))
	}
	if err := errors.Join(errs...); err != nil {
		x.call.Logf("%v", err)
		h.Notes = append(h.Notes, strings.ReplaceAll(err.Error(), "\n", "; "))
	}
	h.Probes = <-probes
	return h, true
}

// inspectCommits looks for settings under which commits do not wait for replicas.
func (x inspector) inspectCommits(ctx context.Context, f facts, h *arbitration.Health) error {
	const unreplicated = "(off|local|false|no|0)$"
	out, err := x.pg().sql(ctx, `select current_setting('synchronous_commit') in ('off', 'local'),
 current_setting('default_transaction_read_only'), current_setting('synchronous_commit') = 'remote_write',
 (select translate(string_agg(subname, ', ' order by subname), '|', ' ') from pg_subscription
  where subenabled and subsynccommit ~* '^`+unreplicated+`'),
 string_agg(datname, ', ' order by datname) filter (where setrole = 0),
 string_agg(distinct pg_get_userbyid(setrole), ', ') filter (where setrole <> 0)
 from pg_db_role_setting left join pg_database on oid = setdatabase
 where exists(select from unnest(setconfig) s where s ~* '^synchronous_commit=`+unreplicated+`')`)
	c := strings.SplitN(out, "|", 6)
	if err != nil || len(c) != 6 {
		return fmt.Errorf("cannot read synchronous_commit: %q: %w", out, err)
	}
	subscriptions, databases, roles := c[3], c[4], c[5]
	if c[0] == "t" {
		h.Unsafe = "synchronous_commit is off or local on " + x.node
	} else if databases != "" {
		h.Unsafe = "synchronous_commit is off or local in the database " + databases
	}
	if roles != "" {
		h.Notes = append(h.Notes, "a failover can lose commits of the role "+roles+", which sets synchronous_commit")
	}
	if subscriptions != "" {
		h.Notes = append(h.Notes, "a failover can lose rows of the subscription "+subscriptions+
			": set its synchronous_commit to on")
	}
	if c[2] == "t" {
		h.Notes = append(h.Notes, "a power cut of several nodes can lose commits: synchronous_commit is remote_write")
	}
	if c[1] == "on" && !f.readOnly {
		h.Notes = append(h.Notes, "default_transaction_read_only is on")
	}
	return nil
}

// inspectReplay compares the server with its last report, because a short wait for a query or for WAL is normal.
func (x inspector) inspectReplay(f facts, h *arbitration.Health) {
	before := x.reports[x.node]
	stands := before.Replayed == f.replayed && before.Position > before.Replayed
	switch state := f.replayState(); {
	case f.awaitsWAL() && (stands || x.replayer().confirmedPosition() != 0) && !x.replayer().isReplayed(f):
		h.Replay = arbitration.ReplayStuck
		advice := fmt.Sprintf("run hcs database reinit %s %s", x.rsc, x.node)
		if x.replayer().confirmedPosition() != 0 {
			advice = "to accept the loss of the rest, delete " + x.replayer().confirmedFile()
		}
		h.Alarms = append(h.Alarms, "cannot replay the WAL after "+formatLSN(f.replayed)+": "+advice)
	case state != arbitration.ReplayConflict || stands:
		h.Replay = state
	}
}

// awaitStream returns the facts of a replica that has just been told whom to follow, when it has had a moment to
// connect.
func (x inspector) awaitStream(ctx context.Context) (facts, error) {
	for end := time.Now().Add(300 * time.Millisecond); ; {
		f, err := x.engine.facts(ctx)
		if err != nil || f.streaming || time.Now().After(end) || pause(ctx, 30*time.Millisecond) != nil {
			return f, err
		}
	}
}

// inspectStream asks the primary nothing at the first sign of trouble: it may have failed, and a failover waits for
// this monitor.
func (x inspector) inspectStream(ctx context.Context, f facts, h *arbitration.Health) (err error) {
	h.Fallback = readConninfoValue(f.conninfo, "hostaddr")
	if h.Source = f.source; f.source == "" || !x.followsPrimary {
		return nil
	}
	if h.Fallback, err = x.pg().updateConninfo(ctx, f); h.Fallback != "" {
		h.Notes = append(h.Notes, "reaches "+f.source+" through "+h.Fallback+", because a cluster link is down")
	}
	if why := x.programs().explainMissingService(); why != "" {
		h.Notes = append(h.Notes, "reconnects without checking the primary's WAL: "+why)
	}
	before := x.reports[x.node]
	switch {
	case f.streaming:
		h.Stream = arbitration.Streaming
		x.restorer().closeArchive()
	case exists(x.restorer().restoreScript()):
		h.Stream = arbitration.FromArchive
		if f.replayed == before.Replayed && before.Stream == h.Stream && f.replayState() == "" {
			h.Alarms = append(h.Alarms, fmt.Sprintf("cannot get the WAL after %s from %s or from the archive: "+
				"run hcs database reinit %s %s", formatLSN(f.replayed), f.source, x.rsc, x.node))
		}
	case before.Source != f.source || before.Stream == "" || before.Stream == arbitration.Streaming:
		// It may connect right after this monitor. FromDisk or Disconnected would contradict that connection, and the
		// primary would remove the replica from the synchronous quorum.
		h.Stream = arbitration.Connecting
	case f.replayState() != "" || before.Replayed != 0 && f.replayed > before.Replayed && !f.awaitsWAL():
		h.Stream = arbitration.FromDisk
	default:
		h.Stream = arbitration.Disconnected
		if _, refused := x.engine.apart(ctx, f, x.engine.term(f), f.source); refused != nil {
			h.StreamError = connectionCause(refused)
		} else {
			h.StreamError = cmp.Or(x.process().recentFatal(), "see the server's log")
		}
		h.Alarms = append(h.Alarms, "does not stream from "+f.source+": "+h.StreamError)
	}
	return err
}

// connectionCause leaves out libpq's preamble, because the cluster shows only the first 128 bytes of a reason.
func connectionCause(err error) string {
	if _, cause, found := strings.Cut(err.Error(), " failed: "); found {
		cause, _, _ = strings.Cut(cause, " connection to server at ")
		return cause
	}
	return err.Error()
}

// reportPrimary completes and publishes the report of a primary, and returns its alarms.
func (x inspector) reportPrimary(ctx context.Context, c configuration, h arbitration.Health, all []arbitration.Member,
) []string {
	own, list, err := x.engine.receivers(ctx)
	if err == nil {
		h.Position = own
	}
	now := monotonic()
	for _, r := range list {
		if (at(all, r.node) >= 0 || slices.Contains(c.record.Members, r.node)) && !x.quorum().isImpostor(r, r.node) {
			s := arbitration.Sender{Node: r.node, Flushed: r.flushed, Replayed: r.replayed}
			h.Senders = append(h.Senders, s.Track(now, own, x.reports[x.node].Senders))
		}
	}
	if err == nil {
		x.trackCommits(ctx, c.record, &h)
	}
	x.reports[x.node] = h
	readiness := x.snapshot(c, all).Readiness()
	for _, m := range all {
		hasOwnAlarm := x.reports[m.Node].Login == arbitration.LoginPending // PostgreSQL's refusal names another cause
		if why := readiness.NetworkObstacle(m.Node); why != "" && !m.Dead && !hasOwnAlarm {
			h.Alarms = append(h.Alarms, m.Node+" "+why)
		}
	}
	if impostors := x.quorum().evictImpostors(ctx, c.record.Rule, all, list); impostors != nil {
		h.Alarms = append(h.Alarms, impostors...)
		if slices.ContainsFunc(c.record.Members, func(node string) bool {
			return slices.ContainsFunc(list, func(r receiver) bool { return x.quorum().isImpostor(r, node) })
		}) {
			h.Unsafe = cmp.Or(h.Unsafe, "a standby outside the cluster confirms commits")
		}
	}
	if d, ok := x.stack.(daemon); ok {
		h.HoldsQuorum = d.isNeededForQuorum(ctx, x.node)
	}
	x.peers().publishHealth(ctx, h)
	_, why := readiness.Candidates()
	if why == "" || x.call.Meta("clone_max") == "1" {
		return h.Alarms
	}
	// The cause of a "no" comes first, if it is known.
	return append(h.Alarms, "cannot fail over without loss: "+why)
}

// degraded is the result of a monitor of a working server with these alarms.
func degraded(primary bool, alarms []string) error {
	switch reason := strings.Join(alarms, "; "); {
	case primary && reason == "":
		return &ocf.Error{Code: ocf.RunningPromoted}
	case primary:
		return &ocf.Error{Code: ocf.DegradedPromoted, Reason: reason}
	case reason != "":
		return &ocf.Error{Code: ocf.Degraded, Reason: reason}
	}
	return nil
}
