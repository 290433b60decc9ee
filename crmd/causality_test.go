package crmd

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/crmd/orders"
)

func TestReadBarrier_WaitsForTheVersionOfTheActions(t *testing.T) {
	const mirrorDelay = 100 * time.Millisecond
	makeSnapshot := func(dc, epoch string, status cib.Version) *snapshot {
		return &snapshot{dc: dc, doc: cibxml.New("cib", "epoch", epoch, "num_updates", "99"), statusVersion: status,
			next: make(chan struct{})}
	}
	old, current := cib.Version{Epoch: 4, NumUpdates: 99}, cib.Version{Epoch: 5, NumUpdates: 3}
	for _, c := range []struct {
		name, dc, epoch string
		status          cib.Version
		want            time.Duration
	}{
		{"both sections arrive", "n1", "5", current, mirrorDelay},
		{"only the configuration arrives", "n1", "5", old, lagLimit},
		{"only the status arrives", "n1", "4", current, lagLimit},
		{"the DC changes", "n2", "4", old, mirrorDelay},
	} {
		synctest.Test(t, func(t *testing.T) {
			reads, began := causality{snaps: new(snapshots)}, time.Now()
			reads.snaps.latest.Store(makeSnapshot("n1", "4", old))
			for _, version := range []string{current.String(), old.String(), ""} {
				reads.applyContext("n1", orders.CausalContext{CIBVersion: version})
			}
			time.AfterFunc(mirrorDelay,
				func() { close(reads.snaps.latest.Swap(makeSnapshot(c.dc, c.epoch, c.status)).next) })
			if reads.awaitStatus(t.Context()); time.Since(began) > 0 {
				t.Errorf("%s: a client that is not an agent has waited", c.name)
			}
			for range 2 {
				if reads.awaitCIB(t.Context()); time.Since(began) != c.want {
					t.Errorf("%s: waited for %s, want %s", c.name, time.Since(began), c.want)
				}
			}
		})
	}
}

func TestCluster_EveryNodeReachesTheBarrierOfItsActions(t *testing.T) {
	cluster := newCluster(t, 2)
	cluster.up()
	reply, err := cluster.dc().cib(api.CIBRequest{Op: "create", Section: "resources",
		Input: `<primitive id="d1" class="ocf" provider="test" type="Journal"/>`})
	if err != nil {
		t.Fatal(err)
	}
	created, _ := cib.ParseVersion(reply.Version)
	for _, n := range cluster.nodes {
		cluster.until(n.name+" has the status with which d1 was probed", func() bool {
			b := n.d.causality.barrier.Load()
			return b != nil && b.version.Epoch >= created.Epoch &&
				n.d.snaps.load().statusVersion.Compare(b.version) >= 0
		})
	}
}
