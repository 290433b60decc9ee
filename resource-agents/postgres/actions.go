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
	if x.postmaster() != 0 || x.mending() != nil {
		return nil
	}
	if err := x.halt(ctx, 10*time.Second); err != nil { // what a crashed server has left behind
		return err
	}
	m := arbitration.Member{Node: x.node}
	m.Site, m.Priority = x.site(ctx)
	if x.empty() {
		if err := x.missing(); err != nil {
			return err
		}
		if x.call.Logf("there is no database in %s yet; the primary's will be copied", x.data); exists(x.copying()) {
			x.call.Logf("what is in there counts as an unfinished copy. If it is a backup, delete %s", x.copying())
		}
		if err := x.await(); err != nil {
			return err
		}
		return x.hollow(ctx, m)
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
	if err != nil {
		return err
	}
	m.Term, m.Position, m.Claim = x.engine.term(f), f.position, x.claimed()
	return x.introduce(ctx, m)
}

// introduce tells the others of the server that was started. If the cluster's daemons are away for a moment, the next monitor does. Until then the
// others go by what this node was before, and it receives from nobody.
func (x *instance) introduce(ctx context.Context, m arbitration.Member) error {
	var c configuration
	var all []arbitration.Member
	err := x.publish(ctx, m)
	if err == nil {
		c, err = x.configured(ctx)
	}
	if err == nil {
		all, err = x.members(ctx)
	}
	if err == nil {
		if err := x.stranger(c, all); err != nil {
			if failed := x.halt(ctx, 10*time.Second); failed != nil {
				x.call.Logf("%v", failed)
			}
			return err
		}
		err = x.rank(ctx, c, m, all)
	}
	if err != nil {
		x.call.Logf("%v", err)
	}
	return nil
}

// surrender gives a database that is not whole, for example one from a snapshot, what it lacks of the primary's. Where there was no other
// primary, that may be the only one.
func (x *instance) surrender(ctx context.Context, m arbitration.Member) error {
	c, err := x.configured(ctx)
	if err != nil {
		return err
	}
	if c.record.Generation == 0 || c.record.Primary == x.node {
		return ocf.Errorf(ocf.ErrGeneric, "%v; put back a backup with all of its log, or empty %s on this node if another one has the database", errIncomplete, x.data)
	}
	x.call.Logf("%v; they are taken from the primary", errIncomplete)
	if err := x.halt(ctx, 10*time.Second); err != nil {
		return err
	}
	if err := x.await(); err != nil {
		return err
	}
	return x.hollow(ctx, m)
}

func stop(ctx context.Context, x *instance) error {
	x.stopMending()
	_ = os.Remove(x.restFile())
	if err := x.halt(ctx, x.call.Timeout()*3/4); err != nil {
		return err
	}
	if x.call.Int("disk_limit") != 0 { // a server that does not run keeps nobody from writing
		if err := x.stack.publish(ctx, x.node, arbitration.DiskAttribute(x.rsc), "", true); err != nil {
			x.call.Logf("the other nodes are not told that the disk does not matter: %v", err)
		}
	}
	// Whoever is promoted next may rely on it. Without this he has to find more members that are locked.
	if err := x.publish(ctx, arbitration.Member{Node: x.node, Dead: true}); err != nil {
		x.call.Logf("the other nodes are not told that the server has stopped: %v", err)
	}
	return nil
}

// demote makes the primary a replica that receives from nobody. The server can only do that with a restart, and the start can wait.
func demote(ctx context.Context, x *instance) error {
	if x.postmaster() == 0 || x.engine.standby() && !x.promised(ctx) {
		return nil
	}
	// What the server would write at its end is written while it still works. Before a switchover that was done a moment ago.
	if last, err := os.Stat(x.file("global/pg_control")); x.unanswered() == 0 && (err != nil || time.Since(last.ModTime()) > 10*time.Second) {
		if x.waits() { // the time of this checkpoint counts if the disk hangs
			x.suspectDisks()
		}
		early, cancel := context.WithTimeout(ctx, x.call.Timeout()/4)
		defer cancel()
		if _, err := x.engine.sql(early, "checkpoint"); err != nil {
			x.call.Logf("%v", err)
		}
	}
	if err := x.halt(ctx, x.call.Timeout()/2); err != nil {
		return err
	}
	if err := x.rest(ctx); err != nil {
		x.call.Logf("starting the server as a replica at once: %v", err)
		return start(ctx, x)
	}
	return nil
}

// promised reports whether this replica may have been told to take the writes. It may have much to replay, and would take them long after the
// promotion was given up.
func (x *instance) promised(ctx context.Context) bool {
	c, err := x.configured(ctx)
	return err != nil || c.record.Primary == x.node
}

func monitor(ctx context.Context, x *instance) error {
	if x.resting() {
		if x.call.Probe {
			return nil
		}
		if err := x.wake(ctx); err != nil {
			return err
		}
	}
	m, running := x.mending(), x.postmaster() != 0
	switch {
	case m != nil && !x.call.Probe:
		return m.state(ctx, x)
	case m != nil:
		return nil
	case !running:
		return ocf.ErrNotRunning
	case !x.call.Probe:
		err := x.attend(ctx)
		x.flush(ctx)
		return err
	case x.engine.standby():
		return nil
	}
	return &ocf.Error{Code: ocf.RunningPromoted}
}

// flush writes to the disk what the server would have to write at its end, when somebody wants that before a switchover. Clients still work then.
func (x *instance) flush(ctx context.Context) {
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
		x.call.Logf("writing everything to the disk before a switchover: %v", err)
	}
}

// notify is told before and after the other instances change. The cluster waits for it, so it does nothing that is not needed at that moment.
func notify(ctx context.Context, x *instance) error {
	after, what := x.call.Meta("notify_type") == "post", x.call.Meta("notify_operation")
	next, demoted := strings.TrimSpace(x.call.Meta("notify_promote_uname")), strings.TrimSpace(x.call.Meta("notify_demote_uname"))
	early := next == x.node && (what == "demote" || demoted == "") // a lost primary is demoted and stopped
	// After a planned stop of the primary, replicas at other sites need not wait any longer.
	vacant := after && next == "" && x.call.Duration("site_wait") > 0
	switch {
	case !after && what != "promote" && !early, after && what == "demote" && !vacant:
		return nil
	case x.resting():
		if !after || what != "promote" {
			return nil
		}
		if err := x.wake(ctx); err != nil {
			return err
		}
	}
	if m := x.mending(); m != nil {
		if m.PID == 0 && !m.Replays && after {
			return x.supply(ctx)
		}
		return nil
	}
	if x.postmaster() == 0 {
		return nil
	}
	if !after {
		switch {
		case !x.engine.standby():
			return nil
		case what != "promote":
			return x.expect(ctx)
		}
		// Everybody who can be reached is locked before one is promoted.
		return x.lockNow(ctx, next)
	}
	if what == "stop" && x.engine.standby() && !vacant {
		return nil // only the primary has to count the others anew
	}
	err := x.attend(ctx)
	if e, ok := err.(*ocf.Error); ok && slices.Contains([]ocf.Code{ocf.RunningPromoted, ocf.DegradedPromoted, ocf.Degraded}, e.Code) {
		return nil
	}
	return err
}

// expect prepares a replica that is about to be promoted for the others, which receive from it as soon as they are locked.
func (x *instance) expect(ctx context.Context) error {
	all, err := x.members(ctx)
	if err == nil {
		err = x.engine.admit(ctx, others(all, x.node))
	}
	if err != nil {
		x.call.Logf("%v", err) // they wait for the slots until it is promoted
	}
	return nil
}

// attend looks after the server: a replica follows the primary, and a primary keeps its rule. Its result is that of a monitor.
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
		return ocf.Errorf(code, "no connection is free for the agent, which cannot look after the server: %v", silent)
	}
	if silent != nil {
		return ocf.Errorf(ocf.ErrGeneric, "%s runs and does not answer: %v", x.name(), silent)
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
	for _, o := range arbitration.New(0).Step(time.Now(), arbitration.Input{Record: c.record, Members: withMember(all, m), Quorate: true}) {
		switch {
		case o.Node != x.node:
		case o.Do == arbitration.Demote:
			return ocf.Errorf(ocf.FailedPromoted, "this node must not be the primary: %s", o.Why)
		case o.Do == arbitration.Follow:
			if err := x.follow(ctx, f, m, o.From); err != nil {
				x.call.Logf("%v", err)
			}
			return nil
		}
	}
	told, foreign := m, x.usurps(c, all)
	if foreign != nil { // it has nothing of what the set has
		told.Term, told.Position = 0, 0
	}
	if err := x.publish(ctx, told); err != nil {
		x.call.Logf("the other nodes are not told of this one: %v", err)
	}
	if !f.primary {
		if err := x.engine.stalled(ctx, f); err != nil {
			return err
		}
		if f.slots && m.Locked == 0 { // a promotion was prepared and has not come
			x.engine.retire(ctx)
		}
		if err := x.rank(ctx, c, m, all); err != nil {
			x.call.Logf("%v", err)
		}
		if foreign != nil {
			return ocf.Errorf(ocf.Degraded, "%v", foreign)
		}
		x.date(ctx, m, all)
		return x.tend(ctx, f, m, all)
	}
	if err := x.keepRule(ctx, c, f, withMember(all, m)); errors.Is(err, errNotApplied) {
		healthy = ocf.Errorf(ocf.DegradedPromoted, "%v", err)
	} else if err != nil {
		x.call.Logf("%v", err)
	}
	x.remember(ctx, c, all)
	if err := x.guard(ctx, f, worst); err != nil {
		return err
	}
	return healthy
}

// tend copies the database of a replica anew where somebody wants that, or nothing else helps.
func (x *instance) tend(ctx context.Context, f facts, m arbitration.Member, all []arbitration.Member) error {
	i := slices.IndexFunc(all, func(o arbitration.Member) bool { return o.Primary && o.Node == f.source })
	if i < 0 {
		return nil
	}
	if own := at(all, x.node); own >= 0 && all[own].Renew {
		return x.renew(ctx, m, f.source, "an administrator wants that")
	}
	if x.engine.strayed(ctx, f, m, f.source) {
		return x.rewound(ctx, m, f.source)
	}
	if x.engine.forsaken(ctx, f, f.source) {
		return x.renew(ctx, m, f.source, "the primary has no longer got the log that this replica needs")
	}
	return nil
}

// adopt records a primary that was there before the cluster.
func (x *instance) adopt(ctx context.Context, c configuration, m arbitration.Member, all []arbitration.Member) (configuration, error) {
	if err := x.usurps(c, all); err != nil {
		return c, err
	}
	return x.record(ctx, c, c.record.After(m))
}
