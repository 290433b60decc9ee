package postgres

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestResyncFailure_BacksOffForTheSamePrimary(t *testing.T) {
	var f resyncFailure
	var now time.Duration
	var waits []time.Duration
	for range 6 {
		f = f.next(now, "n1", "no room")
		for f.check(now, "n1") != nil {
			now += time.Second
		}
		waits = append(waits, (now-f.At)/time.Second)
	}
	if want := []time.Duration{0, 10, 20, 40, 60, 60}; !slices.Equal(waits, want) {
		t.Errorf("it waits for %d s, want %d", waits, want)
	}
	if f.check(f.At, "n2") != nil || f.next(now, "n2", "no room").Backoff != 0 {
		t.Error("the backoff applies to another primary")
	}
}

// expectDeferredResync renews the backoff before each monitor, so that it outlasts a slow machine.
func (c *testCluster) expectDeferredResync(node, from string) {
	c.t.Helper()
	c.await("the monitor reports the backoff", func() bool {
		c.recordResync(node, from, errors.New("no room"))
		return strings.Contains(c.must(node, "monitor"), "no room; the resync will be retried")
	})
}

// recordResync records a result often enough for the longest backoff.
func (c *testCluster) recordResync(node, from string, result error) {
	_ = c.call(node, "resync", func(_ context.Context, x *instance) error {
		for range 5 {
			x.resyncer().recordResult(from, result)
		}
		return nil
	})
}

func TestResync_IsDeferredAfterFailures(t *testing.T) {
	c := newMachines(t, "restore_command=''\narchive_mode=off\n", nodeA, nodeB)
	c.must(nodeA, "start")
	c.must(nodeB, "start")
	c.recordResync(nodeB, nodeA, errors.New("no room"))
	c.promote(nodeA)
	c.expectDeferredResync(nodeB, nodeA) // without data
	c.recordResync(nodeB, nodeA, nil)
	c.awaitMembers(nodeA, nodeB)

	c.ask(nodeA, "create table t (n int)")
	c.diverge()
	c.expectDeferredResync(nodeA, nodeB)
	c.expect(nodeA, "select count(*) from t", "1")
	c.recordResync(nodeA, nodeB, nil)
	c.awaitMembers(nodeA, nodeB)

	c.restartWithoutWAL(nodeA, nodeB)
	c.expectDeferredResync(nodeA, nodeB) // with removed WAL
	if !c.health(nodeA).Retained || c.score(nodeA) > 0 {
		t.Errorf("the stale replica counts as usable, with the score %d", c.score(nodeA))
	}
}
