package arbitration

import (
	"os"
	"runtime"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// disturb is one random event.
func (w *world) disturb() {
	s := w.servers[w.rng.IntN(len(w.servers))]
	if w.rng.IntN(2) == 0 { // most of what matters happens to primaries
		for _, p := range w.servers {
			if p.primary && w.rng.IntN(2) == 0 {
				s = p
			}
		}
	}
	if w.misbehaves && w.rng.IntN(20) == 0 {
		w.misbehave(s)
	}
	if w.isUnstable {
		w.disturbElection()
	}
	switch k := w.rng.IntN(200); {
	case k < 45:
		if s.primary {
			w.write(s, 1+w.rng.IntN(8))
		}
	case k < 110:
		w.replicate(s)
	case k < 114:
		if s.up && s.primary {
			w.upkeep(s)
		}
	case k < 123:
		if !w.isUnstable {
			w.goOn()
		}
	case k < 126:
		if s.up {
			w.publish(s)
		}
	case k < 180:
		w.arbitrate()
	case k < 184:
		if s.up {
			w.say("%s dies", s.name)
			w.crash(s)
		}
	case k == 192 && w.wears:
		w.empty(w.servers[w.rng.IntN(len(w.servers))])
	case k == 191 && w.gives:
		w.giveUp()
	case k < 193:
		for _, o := range w.servers {
			o.up = o.up || w.rng.IntN(2) == 0
		}
	case k < 196:
		alone := w.rng.IntN(3) > 0 // who was cut off before comes back at the same moment
		for _, o := range w.servers {
			o.side = w.rng.IntN(2)
		}
		if alone {
			w.isolate(s)
		}
		w.say("the network is cut; %s", s.name)
	default:
		w.isolate(nil)
	}
	for _, p := range w.servers {
		if p.up && p.primary {
			w.acknowledge(p)
		}
	}
}

// history runs a random history of a set, and ends with a minute without faults, in which it has to work again.
func history(seed uint64, plant func(*world)) *world {
	w := newWorld(seed)
	plant(w)
	for range 600 {
		w.now = w.now.Add(time.Duration(w.rng.IntN(1000)) * time.Millisecond)
		w.disturb()
		if len(w.broken) > 0 {
			return w
		}
	}
	for _, s := range w.servers {
		w.damage(s, "")
		s.up, s.side = true, 0
	}
	w.quiet = true
	w.goOn()
	possible := w.bury()
	before := len(w.acked)
	w.runCalm(60)
	if w.stuck = possible && len(w.acked) == before; !w.stuck {
		w.checkLiveness()
	}
	return w
}

// setting is a number from the environment, or another one where it has none.
func setting(name string, usual int) int {
	if n, err := strconv.Atoi(os.Getenv(name)); err == nil {
		return n
	}
	return usual
}

// runs is how many histories are simulated: some in `make test`, as many as HOLDFAST_HISTORIES says in `make replicas`. HOLDFAST_FIRST is the first one.
func runs() int { return setting("HOLDFAST_HISTORIES", 400) }

// find runs n histories, or fewer if one is wrong.
func find(first, n int, plant func(*world), wrong func(*world) bool,
) (worst *world, seed uint64, promoted, acked, promised int) {
	var next, all, sum, failovers atomic.Int64
	next.Store(int64(first) - 1)
	var mu sync.Mutex
	var pool sync.WaitGroup
	for range runtime.GOMAXPROCS(0) {
		pool.Go(func() {
			for {
				i := next.Add(1)
				mu.Lock()
				done := worst != nil || i >= int64(first+n)
				mu.Unlock()
				if done {
					return
				}
				w := history(uint64(i), plant)
				failovers.Add(int64(w.promised))
				all.Add(int64(w.promoted))
				sum.Add(int64(len(w.acked)))
				if wrong(w) {
					mu.Lock()
					worst, seed = w, uint64(i)
					mu.Unlock()
				}
			}
		})
	}
	pool.Wait()
	return worst, seed, int(all.Load()), int(sum.Load()), int(failovers.Load())
}

func TestHistories_NoAcknowledgedWriteIsLost(t *testing.T) {
	w, seed, promoted, acked, promised := find(setting("HOLDFAST_FIRST", 1), runs(), func(*world) {},
		func(w *world) bool { return len(w.broken) > 0 || w.stuck })
	if w != nil {
		t.Fatalf("history %d: %v, stuck: %v, record %+v\n%s", seed, w.broken, w.stuck, w.record, w)
	}
	t.Logf("%d histories: %d promotions, %d acknowledged writes, %d promised failovers", runs(), promoted, acked,
		promised)
	if promoted < 2*runs() || promised < runs()/10 {
		t.Errorf("only %d promotions: the histories prove little", promoted)
	}
}

// A simulation that misses these mistakes would miss others.
func TestHistories_FindPlantedMistakes(t *testing.T) {
	for name, plant := range map[string]func(*world){
		"a majority of the reachable members": func(w *world) {
			w.arbiter.rules.enough = func(in Input, locked []string) string {
				here := slices.DeleteFunc(slices.Clone(in.Members), func(x Member) bool { return x.Dead })
				if 2*len(locked) <= len(here) {
					return "too few"
				}
				return ""
			}
		},
		"position before term": func(w *world) {
			w.arbiter.rules.less = func(a, b Member) int {
				if a.Position != b.Position {
					return Newest(Member{Position: a.Position}, Member{Position: b.Position})
				}
				return Newest(a, b)
			}
		},
		"unlock too early": func(w *world) {
			w.skipsRecheck = true // which would make up for it
			w.arbiter.rules.over = func(int, Record) bool { return true }
		},
		"trust a restored directory": func(w *world) { w.forgets = true },
		"trust that locks last": func(w *world) {
			w.skipsRecheck, w.isUnstable, w.fencing = true, true, len(w.servers) == 2
		},
		"skip the WAL of any unreachable member": func(w *world) {
			w.arbiter.rules.isComplete = func(Input, Member) bool { return true }
		},
	} {
		w, seed, _, _, _ := find(1, 20000, plant, func(w *world) bool { return len(w.broken) > 0 })
		if w == nil {
			t.Errorf("%s: no history shows it", name)
			continue
		}
		t.Logf("%s: history %d: %v", name, seed, w.broken)
	}
}

// The liveness check has to notice an election that waits for WAL which the quorum does not need.
func TestHistories_FindAStuckElection(t *testing.T) {
	insist := func(w *world) { w.arbiter.rules.isComplete = func(Input, Member) bool { return false } }
	if w, _, _, _, _ := find(1, 2000, insist, func(w *world) bool { return w.stuck && w.promised > 0 }); w == nil {
		t.Error("no history shows it")
	}
}
