package store

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/crmd/store/content"
	"github.com/holdfast-ha/holdfast/crmd/store/disk"
)

func TestEpoch_ReturningMajorityCannotDeposeTheSurvivor(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		n1 := w.hosts[0]
		n1.continueAlone()
		for range 3 { // each election raises their term
			for _, h := range n1.listOthers() {
				h.kill()
				h.side = 1
				h.boot()
			}
			w.pass(10 * time.Second)
		}
		before, epoch, kept := n1.Status(), n1.Epoch(), ids(n1.Document())
		for range 3 { // their CIB version is now the higher one, so only the epoch decides for the survivor
			w.writeOn(n1.listOthers())
		}
		w.net.isolate("n1", false) // raft is faster than the membership
		time.Sleep(time.Minute)
		if st := n1.Status(); !st.Ready || st.Term != before.Term {
			w.t.Errorf("the survivor was %+v, and is %+v", before, st)
		}
		w.mayLoseWrites = true // those of the returning nodes
		w.judge()
		if got := ids(n1.Document()); n1.Epoch() != epoch || len(kept) == 0 || !slices.Contains(got, kept[0]) {
			w.t.Errorf("the survivor had %v in epoch %d, and has %v in epoch %d", kept, epoch, got, n1.Epoch())
		}
	})
}

func TestRepair_RestoredMajorityTakesTheLaterConfiguration(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		for _, h := range w.hosts {
			h.backUp()
		}
		w.awaitWrite()
		w.awaitWrite()
		w.hosts[0].restoreOthers()
		w.pass(10 * time.Second)
		w.mayLoseWrites = false
		if w.judge(); w.repairs.Load() == 0 {
			w.t.Error("no repair was announced")
		}
	})
}

func TestAudit_MajorityRepairsTheOddReplica(t *testing.T) { checkAuditRepairs(t, 0) }

// Digests are compared only at equal indexes, and an idle cluster's indexes never change.
func TestAudit_RepairsContentThatIsAheadOfTheLog(t *testing.T) { checkAuditRepairs(t, 5) }

// checkAuditRepairs gives one node wrong content, which is ahead of the log by a number of entries.
func checkAuditRepairs(t *testing.T, ahead uint64) {
	for _, odd := range []string{"n1", "n3"} { // the leader, a follower
		inWorld(t, 3, func(w *world) {
			w.awaitWrite()
			w.pass(2 * auditRetry)
			c, entry := w.find(odd).fsm.readApplied()
			changed := *c
			changed.File = content.File{Version: 1, Text: "bad memory"}
			changed.Index, entry.Index = changed.Index+ahead, entry.Index+ahead
			w.find(odd).fsm.current.Store(&applied{&changed, entry})
			if w.judge(); w.find(odd).File().Text != "" || w.repairs.Load() != 1 {
				w.t.Errorf("%s has %+v after %d repairs", odd, w.find(odd).File(), w.repairs.Load())
			}
		})
	}
}

// The sender of the request is not the leader, as if it had just been deposed. So no handshake compares the logs.
func TestInbox_KeepsAppliedEntries(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		w.awaitWrite()
		sender, receiver := w.hosts[2].inst.Load(), w.hosts[1].inst.Load()
		_, last := receiver.readApplied()
		before := receiver.readEntryID(last.Index - 1)
		request := &raft.AppendEntriesRequest{RPCHeader: campaignRequest("n3").RPCHeader, Term: last.Term + 1,
			PrevLogEntry: before.Index, PrevLogTerm: before.Term,
			Entries: []*raft.Log{{Index: last.Index, Term: last.Term + 1, Type: raft.LogNoop}}}
		err := sender.trans.NetworkTransport.AppendEntries("n2", "n2", request, &raft.AppendEntriesResponse{})
		if got := receiver.readEntryID(last.Index); err == nil || got != last {
			w.t.Errorf("the applied entry %+v is now %+v, and the request returned %v", last, got, err)
		}
		w.judge()
	})
}

// A fallback has put n3's demotion into its snapshot, but the leader of that entry has failed before the commit.
func TestAudit_CorrectsVotersThatWereNeverCommitted(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		n3 := w.hosts[2]
		w.awaitWrite()
		meta, c := n3.inst.Load().makeSnapshot()
		meta.Configuration.Servers = slices.Clone(meta.Configuration.Servers)
		meta.Configuration.Servers[2].Suffrage = raft.Nonvoter
		w.must(n3.daemon.Store.perform(w.t.Context(), func(context.Context) error {
			return n3.restart(func(d *disk.Disk) error { return d.Replace(meta, c.Encode()) }, nil)
		}))
		w.await("n3 takes itself for a learner", func() bool { return n3.Status().Role == Learner })
		w.awaitWrite()
		if w.judge(); w.repairs.Load() != 0 {
			w.t.Errorf("%d repairs", w.repairs.Load())
		}
	})
}

// damageWrites changes a bit of each write in place.
func (h *host) damageWrites() {
	path := h.dir("/state/log.db")
	raw, err := os.ReadFile(path)
	h.w.must(err)
	f, err := os.OpenFile(path, os.O_WRONLY, 0)
	h.w.must(err)
	defer f.Close()
	_, err = f.Write(bytes.ReplaceAll(raw, []byte("write"), []byte("vrite")))
	h.w.must(err)
}

func TestDamage_NeverBecomesTheConfiguration(t *testing.T) {
	inWorld(t, 2, func(w *world) {
		n2 := w.hosts[1]
		w.awaitWrite()
		n2.powerOff()
		n2.damageWrites()
		n2.side = 1
		n2.boot()
		if w.pass(time.Minute); n2.Document() != nil || n2.Status().Disk == "" {
			w.t.Errorf("n2 serves %v as %+v", ids(n2.Document()), n2.Status())
		}
		w.judge()
		_, err := os.Stat(n2.dir("/state.damaged/log.db"))
		w.must(err)
	})
}

func TestDamage_OfARunningLeaderIsNotReplicated(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		n1 := w.hosts[0]
		w.hosts[2].powerOff()
		for range 3 * logCache {
			w.write()
		}
		n1.damageWrites()
		if w.judge(); w.repairs.Load() != 1 {
			w.t.Errorf("%d repairs", w.repairs.Load())
		}
	})
}

func TestFallback_OneFailedDiskOfTwoBlocksNoChange(t *testing.T) {
	for _, fault := range []error{unix.ENOSPC, unix.EROFS, errStuck} {
		for _, name := range []string{"n1", "n2"} { // the leader, the follower
			t.Run(fmt.Sprint(name, " ", fault), func(t *testing.T) {
				inWorld(t, 2, func(w *world) {
					h := w.find(name)
					h.diskError.Store(&fault)
					for _, interrupt := range []func(){func() {}, h.kill, h.powerOff} {
						interrupt()
						if h.boot(); h.Document() == nil {
							w.t.Fatal("it has started without a configuration")
						}
						w.awaitWrite()
						w.await("it follows without a vote", func() bool {
							return h.Status().Role == Learner && h.Content().Equal(h.listOthers()[0].Content())
						})
					}
					w.judge()
				})
			})
		}
	}
}

func TestFallback_StoreOutlastsTheFailureOfBothDirectories(t *testing.T) {
	for _, fault := range []error{unix.ENOSPC, errStuck} {
		for _, name := range []string{"n1", "n2"} { // the leader, the follower
			t.Run(fmt.Sprint(name, " ", fault), func(t *testing.T) {
				inWorld(t, 2, func(w *world) {
					h := w.find(name)
					w.must(h.Store.perform(w.t.Context(), func(context.Context) error {
						h.Store.cfg.FallbackDir = "/dev/null/raft"
						return nil
					}))
					h.diskError.Store(&fault)
					w.awaitWrite()
					if st := h.Status(); st.Role == Stopped || st.Disk == "" || h.Document() == nil {
						w.t.Fatalf("%s is %+v", name, st)
					}
					w.judge()
				})
			})
		}
	}
}

func TestFallback_SurvivorLeadsAndWritesWhenItsDiskIsBack(t *testing.T) {
	inWorld(t, 2, func(w *world) {
		n2 := w.hosts[1]
		w.awaitWrite()
		n2.diskError.Store(&errDiskFailed)
		w.hosts[0].powerOff()
		w.pass(time.Second)
		w.fence(n2)
		if w.pass(time.Minute); !n2.control.Acting() || n2.Status().Ready {
			w.t.Errorf("n2 is %+v", n2.Status())
		}
		n2.diskError.Store(nil)
		w.awaitWrite()
		w.judge()
	})
}

func TestFallback_DiskThatFailsAgainCostsNoConfiguration(t *testing.T) {
	inWorld(t, 2, func(w *world) {
		n2 := w.hosts[1]
		w.awaitWrite()
		w.hosts[0].powerOff()
		for round := range time.Duration(2) {
			n2.diskError.Store(&errDiskFailed)
			w.must(n2.SetHeartbeat(w.t.Context(), DefaultHeartbeat+1+round)) // reopens the directory
			n2.kill()
			n2.boot()
			n2.diskError.Store(nil)
			w.await("n2 is back on its disk", n2.isHealthy)
			if _, err := n2.Export(w.t.Context(), "n3"); err != nil {
				w.t.Fatal(err)
			}
		}
		w.judge()
	})
}

// The controllers do not run here, so nobody takes the vote away.
func TestFallback_VolatileVoterCommitsNothing(t *testing.T) {
	inWorld(t, 2, func(w *world) {
		n1, n2 := w.hosts[0], w.hosts[1]
		n2.diskError.Store(&errDiskFailed)
		if n1.Propose(w.t.Context(), add(n1.Document(), "a")) == nil {
			w.t.Error("a change was committed on one disk of two")
		}
		time.Sleep(time.Minute)
		for _, h := range w.hosts {
			if h.inst.Load().raft.State() == raft.Leader || !slices.Contains(h.Status().Volatile, "n2") {
				w.t.Errorf("%s is %+v", h.name, h.Status())
			}
		}
	})
}
