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

// carryOut does what the arbiter has ordered. Any order may get lost.
func (w *world) carryOut(orders []Output, read Record) {
	for _, o := range orders {
		s := w.named(o.Node)
		if s == nil || !s.isManaged() || s.busy || !w.quiet && w.rng.IntN(6) == 0 {
			continue
		}
		switch o.Do {
		case Lock:
			s.source, s.locked = nil, read.Generation
			if w.quiet || w.rng.IntN(6) > 0 {
				w.publish(s)
			}
		case Fetch:
			s.source = w.named(o.From)
			w.publish(s)
		case Yield:
			s.failures++
		case Follow:
			s.published = nil // first nobody may count its lock any more
			s.source, s.locked = w.named(o.From), 0
			w.publish(s)
		case Demote:
			s.primary, s.source = false, nil
			w.publish(s)
		case Promote:
			if slices.ContainsFunc(w.servers, func(o *server) bool { return o.busy && w.quorate(o) }) && w.rng.IntN(8) > 0 {
				continue // the cluster promotes one at a time, unless it has forgotten the first one
			}
			if !w.quiet && w.rng.IntN(2) == 0 {
				s.busy = true
				w.late = append(w.late, func() { w.promote(s, read) })
			} else {
				w.promote(s, read)
			}
		}
	}
}

// goOn has the promotions take place that were decided.
func (w *world) goOn() {
	for _, do := range w.late {
		do()
	}
	for _, s := range w.servers {
		s.busy = false
	}
	w.late = nil
}

// arbitrate is a step of the side with a majority. It fences everybody else first, if it can.
func (w *world) arbitrate() {
	var in Input
	in.Record, in.Quorate = w.record, true
	for _, s := range w.servers {
		if !w.quorate(s) {
			if w.fencing {
				w.crash(s)
				in.Members = append(in.Members, Member{Node: s.name, Dead: true})
			}
			continue
		}
		if s.published == nil {
			w.publish(s)
		}
		in.Members = append(in.Members, *s.published)
	}
	if !slices.ContainsFunc(w.servers, w.quorate) {
		return
	}
	switch k := w.rng.IntN(3); {
	case slices.ContainsFunc(in.Members, func(m Member) bool { return m.Primary }):
	case w.quiet || k == 0:
		in.Choice = w.schedule(in.Members)
	case k == 1:
		in.Choice = w.servers[w.rng.IntN(len(w.servers))].name
	}
	for _, s := range w.servers {
		if in.Choice != "" && !streams(s, w.named(in.Choice)) {
			in.Unreachable = append(in.Unreachable, s.name)
		}
	}
	w.carryOut(w.arbiter.Step(w.now, in), in.Record)
}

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
		w.goOn()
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
			if alone {
				o.side = 0
			}
		}
		if alone {
			s.side = 1
		}
		w.say("the network is cut; %s", s.name)
	default:
		for _, o := range w.servers {
			o.side = 0
		}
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
			w.misbehaves = false // it is rare enough without servers that are out of order
			w.arbiter.rules.over = func(int, Record) bool { return true }
		},
		"trust a restored directory": func(w *world) { w.forgets = true },
		"skip the WAL of any unreachable member": func(w *world) {
			w.arbiter.rules.covers = func(Rule, []string) bool { return true }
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
	insist := func(w *world) { w.arbiter.rules.covers = func(Rule, []string) bool { return false } }
	if w, _, _, _, _ := find(1, 2000, insist, func(w *world) bool { return w.stuck && w.promised > 0 }); w == nil {
		t.Error("no history shows it")
	}
}
