package cluster

import (
	"os"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
)

// number is a setting from the environment.
func number(t *testing.T, name string, otherwise uint64) uint64 {
	text := os.Getenv(name)
	if text == "" {
		return otherwise
	}
	n, err := strconv.ParseUint(text, 10, 64)
	if err != nil {
		t.Fatalf("%s: %v", name, err)
	}
	return n
}

// maxFailed is after how many seeds that fail no others are tried, shrinkTries how many histories may be needed to make one short.
const maxFailed, shrinkTries = 3, 60

func TestMain(m *testing.M) {
	debug.SetGCPercent(800) // half of the time would go into collecting little garbage
	os.Exit(m.Run())
}

// TestHistories checks the histories of many seeds. `make simulate` sets how many there are, or shows one of them.
func TestHistories(t *testing.T) {
	if os.Getenv("SIMULATE_SEED") != "" {
		h := newHistory(number(t, "SIMULATE_SEED", 0))
		if keep := os.Getenv("SIMULATE_EVENTS"); keep != "" {
			h.only(strings.Split(keep, ","))
		}
		h.inputs, h.checksIdle = saveInputs(t), checksIdle(h.seed)
		for _, b := range h.run(t.Logf).broken {
			t.Error(b)
		}
		return
	}
	checkSeeds(t, number(t, "SIMULATE_FIRST", 0), 100)
}

// saveInputs returns a function that writes the schedulers' inputs to the folder SIMULATE_INPUTS, nil without one.
func saveInputs(t *testing.T) func(name string, doc *cibxml.Element) {
	dir := os.Getenv("SIMULATE_INPUTS")
	if dir == "" {
		return nil
	}
	return func(name string, doc *cibxml.Element) {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(doc.Compact()), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

// TestRemoteHistories checks clusters with remote nodes, guests and bundles.
func TestRemoteHistories(t *testing.T) { checkSeeds(t, firstRemoteSeed, 12) }

// TestUnfencedHistories checks that a cluster whose fencing never works recovers when all nodes are back.
func TestUnfencedHistories(t *testing.T) {
	checkSeeds(t, number(t, "SIMULATE_FIRST", firstGraceSeed)+firstUnfencedSeed, 12)
}

// TestBurstHistories checks faults that come in quick succession, with and without remote nodes.
func TestBurstHistories(t *testing.T) {
	checkSeeds(t, firstBurstSeed, 24)
	checkSeeds(t, firstRemoteSeed+firstBurstSeed, 12)
}

// checksIdle picks half of the seeds. In the others, the repairs come while the cluster is still busy.
func checksIdle(seed uint64) bool { return seed/2%2 == 1 }

func checkSeeds(t *testing.T, first, count uint64) {
	if testing.Short() {
		count /= 4
	}
	seeds := first + number(t, "SIMULATE_SEEDS", count)
	var next, failed atomic.Uint64
	next.Store(first)
	var all sync.WaitGroup
	for range runtime.GOMAXPROCS(0) {
		all.Go(func() {
			for seed := next.Add(1) - 1; seed < seeds && failed.Load() < maxFailed; seed = next.Add(1) - 1 {
				h := newHistory(seed)
				if h.checksIdle = checksIdle(seed); len(h.run(nil).broken) == 0 {
					continue
				}
				failed.Add(1)
				short := h.shrink(shrinkTries)
				t.Errorf("seed %d: %s", seed, short.report(short.run(nil).broken))
			}
		})
	}
	all.Wait()
	t.Logf("%d histories", min(next.Load(), seeds)-first)
}

// A seed that fails can be looked at only if it fails again.
func TestHistories_ASeedReplays(t *testing.T) {
	for _, seed := range []uint64{0, 1, 2, 3, 4, firstRemoteSeed, firstRemoteSeed + 1} {
		h := newHistory(seed)
		if a, b := h.run(nil), h.run(nil); a.history != b.history {
			t.Errorf("seed %d has two histories", seed)
		}
	}
}
