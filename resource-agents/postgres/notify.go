package postgres

import (
	"context"
	"errors"
	"strings"
)

// notify runs before and after the instances change.
func notify(ctx context.Context, x *instance) error {
	err := handleNotification(ctx, x)
	if isWorking(err) {
		return nil
	}
	return err
}

// handleNotification does nothing that is not needed at that moment, because the cluster waits for it.
func handleNotification(ctx context.Context, x *instance) error {
	after, what := x.call.Meta("notify_type") == "post", x.call.Meta("notify_operation")
	next := strings.TrimSpace(x.call.Meta("notify_promote_uname"))
	demoted := strings.TrimSpace(x.call.Meta("notify_demote_uname"))
	early := next == x.node && (what == "demote" || demoted == "") // a lost primary is demoted and stopped
	// After a planned stop of the primary, replicas at other sites need not wait any longer.
	vacant := after && next == "" && x.call.Duration("site_wait") > 0
	switch {
	case !after && what == "start" && x.isPostgres() && x.process().postmaster() != 0 && !x.engine.standby():
		x.pg().terminateSenders(ctx, strings.Fields(x.call.Meta("notify_start_uname")))
		return nil
	case !after && what != "promote" && !early, after && what == "demote" && !vacant:
		return nil
	case x.lifecycle().resting():
		// A parked server may have WAL that the next primary has to fetch.
		if what != "promote" || !after && (!x.lifecycle().isParked() || next == x.node) {
			return nil
		}
		if err := x.lifecycle().wake(ctx); err != nil {
			return err
		}
	}
	if m := x.resyncer().mending(); m != nil {
		if m.PID == 0 && !m.Replays && after && !x.resyncer().isDataBack(m) && !x.resyncer().hasLateFiles(m) {
			if err := x.resyncer().supply(ctx); !errors.Is(err, errResyncDeferred) { // the monitor reports that
				return err
			}
		}
		return nil
	}
	if x.process().postmaster() == 0 {
		if !after && what == "promote" && len(x.process().left()) == 0 { // the candidate would wait for its lock
			x.lifecycle().publishStopped(ctx)
		}
		return nil
	}
	if !after {
		switch {
		case !x.engine.standby():
			return nil
		case what != "promote":
			return x.election().expect(ctx)
		}
		// Every reachable replica is locked before a promotion.
		return x.election().lockNow(ctx, next)
	}
	if what == "stop" && x.engine.standby() && !vacant {
		return nil // only the primary has to update its synchronous standby quorum
	}
	return x.supervisor().attend(ctx)
}

// expect prepares the next primary for the other replicas, which stream from it as soon as they are locked.
func (x election) expect(ctx context.Context) error {
	all, err := x.peers().members(ctx)
	if err == nil {
		err = x.engine.admit(ctx, others(all, x.node))
	}
	if err != nil {
		x.call.Logf("%v", err) // they wait for the slots until it is promoted
	}
	return nil
}
