package postgres

import (
	"context"
	"fmt"
	"strconv"
	"syscall"
	"testing"

	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
)

// Two of three nodes go into standby, one of them the primary's.
func TestPromote_TheOnlyServerThatIsLeftAfterACleanStop(t *testing.T) {
	c := newCluster(t, "", nodeA, nodeB, nodeC)
	c.ask(nodeA, "insert into t values (1)")
	c.meta["notify_promote_uname"] = nodeB
	c.must(nodeA, "demote")
	c.must(nodeA, "stop")
	c.must(nodeC, "stop")
	c.promote(nodeB)
	c.ask(nodeB, "insert into t values (2)")
	c.expect(nodeB, "select count(*) from t", "2")

	expectNoPromotion := func(node string) {
		t.Helper()
		if got := c.attr(node, "master-"+testResource); got != arbitration.NoPromotion {
			t.Errorf("%s has the score %q, so a constraint could have the primary demoted for it", node, got)
		}
	}
	expectNoPromotion(nodeA)
	c.powerOff(nodeC)
	c.meta["interval"] = "0"
	_ = c.try(nodeC, "monitor") // the probe after its boot finds no server
	expectNoPromotion(nodeC)
}

// The cluster starts no server while a promotion waits for one.
func TestPromote_FailsAtOnceIfWaitingCannotHelp(t *testing.T) {
	c := newCluster(t, "", nodeA, nodeB, nodeC)
	c.must(nodeB, "stop")
	c.ask(nodeA, "insert into t values (1)")
	c.meta["notify_promote_uname"] = nodeB
	c.must(nodeA, "demote")
	c.must(nodeA, "stop")
	c.must(nodeC, "stop")
	c.must(nodeB, "start")
	c.notifyPromotion("pre", nodeB)
	wantText(t, "a candidate that lacks a commit", fmt.Sprint(c.try(nodeB, "promote")), "servers that are stopped")

	c.must(nodeC, "start")
	c.notifyPromotion("pre", nodeB)
	err := c.call(nodeB, "promote", func(ctx context.Context, x *instance) error {
		if err := x.process().halt(ctx, 0); err != nil {
			return err
		}
		return promote(ctx, x)
	})
	wantText(t, "a candidate that has crashed", fmt.Sprint(err), "not promoted: PostgreSQL is not running")

	c.notifyPromotion("pre", nodeC)
	if !c.member(nodeB).Dead {
		t.Error("the next candidate would wait for the crashed server")
	}
}

// The cluster plans no second promotion for a lone server unless its score changes.
func TestDemote_WithdrawsTheScoreOfACrashedServerOnlyAfterAFailedPromotion(t *testing.T) {
	for failures, want := range map[string]string{"0": "1000", "1": arbitration.NoPromotion} {
		known := notes{"n1 master-db": "1000", "n1 fail-count-db#promote_0": failures}
		x := bare(instance{stack: known, node: "n1", rsc: "db", data: t.TempDir()})
		if err := demote(t.Context(), x.instance); err != nil || known["n1 master-db"] != want {
			t.Errorf("after %s failures: %v, %v", failures, known, err)
		}
	}
}

func TestReadAddress_AvoidsARebootedNodeUntilItIsMonitored(t *testing.T) {
	c := newCluster(t, "", nodeA, nodeB)
	isUnfit := func() bool { return c.attr(nodeB, arbitration.UnfitAttribute(testResource)) != "" }
	c.powerOff(nodeB)
	c.meta["interval"] = "0"
	_ = c.try(nodeB, "monitor") // the probe finds no server
	delete(c.meta, "interval")
	if c.powerOn(nodeB); !isUnfit() {
		t.Fatal("a server that has only started may get the read address")
	}
	c.await("the replica serves reads", func() bool { return !isUnfit() })
}

// A stopped WAL receiver stands for one whose machine has lost power: neither closes its connection.
func TestNotify_EndsTheOldSenderOfAStartingNode(t *testing.T) {
	c := newCluster(t, "", nodeA, nodeB, nodeC)
	receiver, err := strconv.Atoi(c.ask(nodeB, "select pid from pg_stat_wal_receiver"))
	if err != nil || syscall.Kill(receiver, syscall.SIGSTOP) != nil {
		t.Fatalf("cannot stop the WAL receiver %d: %v", receiver, err)
	}
	defer syscall.Kill(receiver, syscall.SIGCONT)
	c.ask(nodeA, "select pg_logical_emit_message(true, '', repeat('x', 20000000))") // fills the socket
	c.meta["notify_type"], c.meta["notify_operation"], c.meta["notify_start_uname"] = "pre", "start", nodeB
	c.must(nodeA, "notify")
	c.expect(nodeA, "select slot_name from pg_replication_slots where active", slot(nodeC))
}

// A smart shutdown refuses logins for as long as a client stays. Only a failed promotion has the server restarted.
func TestPromote_FailsIfItsServerKeepsRefusing(t *testing.T) {
	c := newCluster(t, "", nodeA, nodeB)
	client := c.openSession(nodeB)
	if err := syscall.Kill(c.process(nodeB).postmaster(), syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	c.powerOff(nodeA)
	c.awaitUnmonitored("the server refuses logins", func() bool {
		err := c.call(nodeB, "monitor", func(ctx context.Context, x *instance) error {
			_, err := x.engine.facts(ctx)
			return err
		})
		return refusal(err) == notNow
	})
	wantText(t, "the promotion", fmt.Sprint(c.try(nodeB, "promote")), "not promoted: PostgreSQL keeps failing")
	c.meta["notify_type"], c.meta["notify_operation"], c.meta["timeout"] = "post", "promote", "3600000"
	if err := c.call(nodeB, "notify", func(ctx context.Context, x *instance) error {
		wantText(t, "the notification", fmt.Sprint(notify(ctx, x)), "the database system is shutting down")
		return ctx.Err()
	}); err != nil {
		t.Errorf("the notification has waited for the server: %v", err)
	}
	if _, err := query(t.Context(), client, "select 1"); err != nil {
		t.Fatalf("the shutdown has ended by itself: %v", err)
	}
	c.must(nodeB, "stop")
	c.must(nodeB, "start")
	c.promote(nodeB)
	c.expect(nodeB, "select pg_is_in_recovery()", "f")
}

func TestLock_EndsASuspendedReceiver(t *testing.T) {
	c := newCluster(t, "", nodeA, nodeB)
	receiver, err := strconv.Atoi(c.ask(nodeB, "select pid from pg_stat_wal_receiver"))
	if err == nil {
		err = syscall.Kill(receiver, syscall.SIGSTOP)
	}
	if err != nil {
		t.Fatal(err)
	}
	c.powerOff(nodeA)
	c.promote(nodeB)
	c.expect(nodeB, "select pg_is_in_recovery()", "f")
}

// The monitor waited for a primary in a smart shutdown as if it were recovering, while no client could connect.
func TestMonitor_DoesNotWaitForAServerThatShutsDown(t *testing.T) {
	c := newCluster(t, "", nodeA)
	c.openSession(nodeA)
	c.signalPrimary(syscall.SIGTERM)
	c.awaitUnmonitored("the shutdown has begun", func() bool { return c.process(nodeA).hasStatus(statusStopping) })
	c.meta["timeout"] = "3600000"
	if err := c.call(nodeA, "monitor", func(ctx context.Context, x *instance) error {
		wantText(t, "the monitor", fmt.Sprint(monitor(ctx, x)), "the database system is shutting down")
		return ctx.Err()
	}); err != nil {
		t.Errorf("the monitor has waited for the server: %v", err)
	}
}
