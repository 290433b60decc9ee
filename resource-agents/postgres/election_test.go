package postgres

import (
	"context"
	"fmt"
	"testing"

	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
)

// electWithoutPrimary locks nodeB and nodeC as if a partition had hidden nodeA, which stays the primary. The function
// that it returns is the rest of nodeB's promotion.
func (c *testCluster) electWithoutPrimary() (finish func() error) {
	c.t.Helper()
	var config configuration
	var members []arbitration.Member
	for _, node := range []string{nodeC, nodeB} {
		c.ask(node, fmt.Sprintf(`do $$ begin while pg_last_wal_replay_lsn() - '0/0' < %d
			loop perform pg_sleep(0.01); end loop; end $$`, c.member(nodeC).Position)) // nodeB must not be behind
		if err := c.call(node, "notify", func(ctx context.Context, x *instance) (err error) {
			if config, err = x.peers().configured(ctx); err != nil {
				return err
			}
			return x.election().lockNow(ctx, nodeB)
		}); err != nil {
			c.t.Fatal(err)
		}
		members = append(members, c.member(node))
	}
	return func() error {
		return c.call(nodeB, "promote", func(ctx context.Context, x *instance) error {
			return x.election().lead(ctx, config, members)
		})
	}
}

func TestPromote_BesideAnUnfencedPrimary(t *testing.T) {
	c := newCluster(t, "", nodeA, nodeB, nodeC)
	if err := c.electWithoutPrimary()(); err != nil {
		t.Fatal(err)
	}
	c.expect(nodeB, "select pg_is_in_recovery()", "f")
}

// A restart ends a lock. The replica then confirms commits of the old primary, which the candidate lacks.
func TestPromote_NoticesALostLock(t *testing.T) {
	c := newCluster(t, "", nodeA, nodeB, nodeC)
	finish := c.electWithoutPrimary()

	candidate := [2]string{nodeB, arbitration.Property(testResource)}
	report := c.attrs[candidate]
	delete(c.attrs, candidate) // the partition has moved
	c.powerOff(nodeC)
	c.powerOn(nodeC)
	c.must(nodeC, "monitor")
	c.ask(nodeA, "insert into t values (1)")
	c.attrs[candidate] = report

	if err := finish(); err == nil {
		t.Fatalf("promoted with %s of 1 rows", c.ask(nodeB, "select count(*) from t"))
	}
	if isWorking(c.try(nodeA, "monitor")) {
		t.Error("the old primary continues in the new generation")
	}
	c.must(nodeA, "demote")
	c.promote(nodeB)
	c.expect(nodeB, "select count(*) from t", "1")
}

// A replica that confirms commits of the recorded primary must not count as locked against it.
func TestLock_DoesNotStreamFromTheRecordedPrimary(t *testing.T) {
	c := newCluster(t, "", nodeA, nodeB, nodeC)
	c.powerOff(nodeA)
	c.notifyPromotion("pre", nodeB)
	candidate := [2]string{nodeB, arbitration.Property(testResource)}
	report := c.attrs[candidate]
	c.must(nodeB, "promote")
	c.attrs[candidate] = report // it has not published its new role yet

	c.notifyPromotion("pre", nodeB)
	if locked, generation := c.member(nodeC).Locked, c.record().Generation; locked != generation {
		t.Fatalf("%s is locked in generation %d, want %d", nodeC, locked, generation)
	}
	c.expect(nodeC, "show primary_conninfo", "")
}

// If its promotion paused, the candidate would confirm the commits of a source that is promoted instead.
func TestPromote_StopsStreamingAfterAFetch(t *testing.T) {
	c := newCluster(t, "", nodeA, nodeB, nodeC)
	c.powerOff(nodeB)
	c.ask(nodeA, "insert into t values (1)")
	c.powerOff(nodeA)
	c.powerOn(nodeB)
	c.notifyPromotion("pre", nodeB)
	c.must(nodeB, "promote")
	c.expect(nodeB, "select count(*) from t", "1")
	c.expect(nodeB, "show primary_conninfo", "")
}
