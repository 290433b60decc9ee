package store

import (
	"context"
	"errors"
	"os"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/crmd/store/content"
	"github.com/holdfast-ha/holdfast/crmd/store/disk"
)

// split makes a cluster of two nodes and cuts the connection. The leader n1 then writes the given number of entries, which
// n2 never gets. After that, n1 loses its power.
func split(t *testing.T, c *cluster, diverge int) {
	t.Helper()
	c.form(2)
	n1 := c.nodes["n1"]
	c.add(n1, "a")
	c.same()
	c.net.set("n1", "n2", true)
	doc := n1.Document()
	for i := range diverge {
		id := "lost" + string(rune('0'+i))
		n1.Submit(add(doc, id))
		doc, _ = appendPatch(doc, id)
	}
	time.Sleep(time.Millisecond)
	c.stop("n1")
}

func TestRecover_SurvivorGoesOnAlone(t *testing.T) {
	inBubble(t, func(t *testing.T, c *cluster) {
		split(t, c, 5)
		n2 := c.nodes["n2"]
		if err := n2.Propose(t.Context(), add(n2.Document(), "x")); err == nil {
			t.Error("one of two nodes wrote without a recovery")
		}
		start := time.Now()
		c.must(n2.Recover(t.Context(), 2))
		if took := time.Since(start); took > 150*time.Millisecond {
			t.Errorf("took %s of virtual time, without the disk", took)
		}
		c.add(n2, "b")
		want(t, ids(n2.Document()), []string{"a", "b"})
		if n2.Epoch() != 2 {
			t.Errorf("epoch is %d", n2.Epoch())
		}
		c.stop("n2")
		n2 = c.start("n2")
		if n2.Epoch() != 2 {
			t.Errorf("epoch after a restart is %d", n2.Epoch())
		}
		c.leader()
		want(t, ids(n2.Document()), []string{"a", "b"})
	})
}

// The fenced node comes back with entries that no other node ever had.
// The controller sees a log without a leader while it begins anew, and makes the node stand for election as well.
func TestRecover_CampaignsDoNotUnseatTheSurvivor(t *testing.T) {
	inBubble(t, func(t *testing.T, c *cluster) {
		split(t, c, 0)
		n2 := c.nodes["n2"]
		var campaigns sync.WaitGroup
		recovered := make(chan struct{})
		for range 8 {
			campaigns.Go(func() {
				for {
					select {
					case <-recovered:
						return
					default:
						_ = n2.Campaign(t.Context()) // refused while raft starts anew
					}
				}
			})
		}
		c.must(n2.Recover(t.Context(), 2))
		close(recovered)
		term := n2.Status().Term
		campaigns.Wait()
		c.add(n2, "b")
		if now := n2.Status().Term; now != term {
			t.Errorf("the only voter was elected again: term %d, then %d", term, now)
		}
	})
}

func TestRecover_ReturningNodeTakesTheSurvivorsLog(t *testing.T) {
	for _, reset := range []bool{true, false} {
		name := "after a reset"
		if !reset {
			name = "even without a reset"
		}
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(t *testing.T, c *cluster) {
				split(t, c, 5)
				n2 := c.nodes["n2"]
				c.must(n2.Recover(t.Context(), 2))
				c.add(n2, "b")
				n1 := c.start("n1")
				c.net.set("n1", "n2", false)
				time.Sleep(3 * DefaultHeartbeat)
				if c.leader("n2"); n1.Status().Leader != "" || n1.Last().Compare(n2.Last()) >= 0 {
					t.Errorf("the old node disturbs: %+v, %+v and %+v", n1.Status(), n1.Last(), n2.Last())
				}
				if reset {
					c.must(n1.Reset(t.Context()))
					if st := n1.Status(); !st.Fresh || st.Role != Outsider || n1.Document() != nil || n1.Epoch() != 0 {
						t.Errorf("after the reset: %+v, epoch %d", st, n1.Epoch())
					}
				}
				c.must(n2.AddLearner(t.Context(), "n1"))
				c.must(n2.Promote(t.Context(), "n1"))
				c.add(n2, "c")
				c.leader()
				want(t, c.same(), []string{"a", "b", "c"})
				// The cluster is complete again, so n2 can be lost now.
				c.powerCut("n2")
				c.must(n1.Recover(t.Context(), 3))
				c.add(n1, "d")
				want(t, ids(n1.Document()), []string{"a", "b", "c", "d"})
			})
		})
	}
}

// The returning node has entries where the survivor's snapshot is, as many as it had by then, fewer or more.
func TestRecover_ReturningNodeTakesTheSurvivorsSnapshot(t *testing.T) {
	for _, diverge := range []int{1, 2, 3, 4, 5, 20} {
		t.Run(strconv.Itoa(diverge), func(t *testing.T) {
			inBubble(t, func(t *testing.T, c *cluster) {
				split(t, c, diverge)
				n2 := c.nodes["n2"]
				c.must(n2.Recover(t.Context(), 2))
				c.add(n2, "b")
				c.must(n2.Recover(t.Context(), 3))
				c.start("n1")
				c.net.set("n1", "n2", false)
				c.must(n2.AddLearner(t.Context(), "n1"))
				c.must(n2.Promote(t.Context(), "n1"))
				c.add(n2, "c")
				want(t, c.same(), []string{"a", "b", "c"})
			})
		})
	}
}

// The answer to the first entries after a snapshot is lost, so the leader sends them again from there.
func TestRecover_LogContinuesAtTheSnapshot(t *testing.T) {
	inBubble(t, func(t *testing.T, c *cluster) {
		c.form(1)
		n1 := c.nodes["n1"]
		c.must(n1.Recover(t.Context(), 2))
		_, snapshot := n1.inst.Load().ends()
		c.start("n2")
		c.must(n1.AddLearner(t.Context(), "n2"))
		c.add(n1, "a")
		want(t, c.same(), []string{"a"})
		for _, restarted := range []bool{false, true} {
			if restarted {
				c.stop("n2")
				c.start("n2")
			}
			again := raft.AppendEntriesRequest{
				RPCHeader: raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte("n1"), Addr: []byte("n1")},
				Term:      n1.Status().Term, PrevLogEntry: snapshot.Index, PrevLogTerm: snapshot.Term,
			}
			var resp raft.AppendEntriesResponse
			c.must(retryBroken(func() error { return n1.inst.Load().trans.NetworkTransport.AppendEntries("n2", "n2", &again, &resp) }))
			if !resp.Success {
				t.Errorf("restarted %v: refused what follows the snapshot at %d; the log ends at %d", restarted, snapshot.Index, resp.LastLog)
			}
		}
		c.add(n1, "b")
		want(t, c.same(), []string{"a", "b"})
	})
}

// The survivor has entries in its log of which it does not know whether they are committed. They may have been confirmed to
// a client.
func TestRecover_KeepsEntriesThatMayBeCommitted(t *testing.T) {
	inBubble(t, func(t *testing.T, c *cluster) {
		c.form(2)
		n1, n2 := c.nodes["n1"], c.nodes["n2"]
		c.add(n1, "a") // n2 learns of the commit with the next heartbeat
		if len(ids(n2.Document())) != 0 {
			t.Fatal("the entry is applied on n2 already; the test needs it not to be")
		}
		c.powerCut("n1")
		c.must(n2.Recover(t.Context(), 2))
		want(t, ids(n2.Document()), []string{"a"})
		last := n2.applied[len(n2.applied)-1]
		if last.Change != nil || !last.Content.Equal(n2.Content()) {
			t.Errorf("the new content was announced as %+v", last)
		}
	})
}

// Two of four nodes survive. The one with the longer log continues, and the other one joins it.
func TestRecover_TwoOfFour(t *testing.T) {
	inBubble(t, func(t *testing.T, c *cluster) {
		c.form(4)
		c.same()
		n1 := c.nodes["n1"]
		c.net.isolate("n4", true)
		c.add(n1, "a")
		c.net.isolate("n1", true)
		c.net.isolate("n2", true)
		c.net.set("n3", "n4", false)
		c.stop("n1")
		c.stop("n2")
		n3, n4 := c.nodes["n3"], c.nodes["n4"]
		if n3.Last().Compare(n4.Last()) <= 0 {
			t.Fatalf("n3 has %+v, n4 has %+v", n3.Last(), n4.Last())
		}
		c.must(n3.Recover(t.Context(), 2))
		c.must(n4.Reset(t.Context()))
		c.must(n3.AddLearner(t.Context(), "n4"))
		c.must(n3.Promote(t.Context(), "n4"))
		c.add(n3, "b")
		want(t, c.same(), []string{"a", "b"})
	})
}

func TestRecover_Refuses(t *testing.T) {
	inBubble(t, func(t *testing.T, c *cluster) {
		c.form(1)
		fresh := c.start("n2")
		for _, tc := range []struct {
			n     *node
			epoch uint64
			want  string
		}{
			{c.nodes["n1"], 1, "epoch 1 is not above the current 1"},
			{fresh, 1, "has no raft log"},
		} {
			if err := tc.n.Recover(t.Context(), tc.epoch); err == nil || !strings.Contains(err.Error(), tc.want) {
				t.Errorf("got %v, want %s", err, tc.want)
			}
		}
		if err := c.nodes["n1"].Bootstrap(t.Context(), "n1"); err == nil || !strings.Contains(err.Error(), "already has a raft log") {
			t.Errorf("a second bootstrap: %v", err)
		}
		c.add(c.nodes["n1"], "a")
	})
}

func TestRecover_FailureLeavesTheOldLog(t *testing.T) {
	inBubble(t, func(t *testing.T, c *cluster) {
		var isFull atomic.Bool
		c.cfg = func(cfg *Config) {
			cfg.openLog = func(path string) (disk.LogFile, error) {
				if _, err := os.Stat(path); err != nil && isFull.Load() {
					return nil, unix.ENOSPC
				}
				return raftboltdb.NewBoltStore(path)
			}
		}
		split(t, c, 0)
		isFull.Store(true)
		if err := c.nodes["n2"].Recover(t.Context(), 2); !errors.Is(err, unix.ENOSPC) {
			t.Fatalf("got %v", err)
		}
		c.stop("n2")
		isFull.Store(false)
		n2 := c.start("n2")
		c.must(n2.Recover(t.Context(), 2))
		c.add(n2, "b")
		want(t, ids(n2.Document()), []string{"a", "b"})
	})
}

// Recovery is as fast on a leader that still believes it has a majority.
func TestRecover_OfALeaderWithPendingChanges(t *testing.T) {
	inBubble(t, func(t *testing.T, c *cluster) {
		c.form(2)
		n1 := c.nodes["n1"]
		c.powerCut("n2")
		p := n1.Submit(add(n1.Document(), "pending"))
		start := time.Now()
		c.must(n1.Recover(t.Context(), 2))
		if took := time.Since(start); took > 300*time.Millisecond {
			t.Errorf("took %s", took)
		}
		if err := p.Wait(t.Context()); err == nil {
			t.Error("a change that no majority had was acknowledged before the recovery")
		}
		want(t, ids(n1.Document()), []string{"pending"})
		c.must(n1.Propose(t.Context(), content.SetFile{File: content.File{Version: 1}}))
	})
}

func TestRecover_GivesUpWithItsContext(t *testing.T) {
	inBubble(t, func(t *testing.T, c *cluster) {
		c.form(1)
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		if err := c.nodes["n1"].Recover(ctx, 2); err == nil {
			t.Error("recovered although nobody waits")
		}
	})
}
