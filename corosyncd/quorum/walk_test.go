package quorum

import (
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/api"
)

// walk is a cluster whose partitions split, merge, crash, start and say goodbye one after the other, as real ones do.
type walk struct {
	*world
	rng   *rand.Rand
	disk  map[api.NodeID]int // what expected_votes_tracking has written down
	parts [][]api.NodeID
	votes []int
	floor int  // down to which allow_downscale lowers the expected votes
	even  bool // the file is refused when it has an odd number of votes
	// removed are the nodes that were taken out of the cluster file, file is how many of them each node's file lacks.
	removed      []api.NodeID
	file         map[api.NodeID]int
	sum          int  // of all votes
	more         bool // more votes are expected than there are
	off          []api.NodeID
	incarnations map[api.NodeID]int
	// ends is what each node knows about the last end of others, as members tell each other.
	ends     map[api.NodeID]map[api.NodeID]end
	told     []string
	restarts bool
	// interrupts lets the next event come while a view is being adopted. adopters are the nodes that have such a view.
	interrupts bool
	adopters   []api.NodeID
	// wrong is what a removal has broken.
	wrong string
}

// end is how the incarnation of a node ended for another.
type end struct {
	incarnation int
	left        bool // with a goodbye
}

func newWalk(seed uint64) *walk {
	rng := rand.New(rand.NewPCG(seed, 3))
	n := 3 + rng.IntN(4)
	lms, down := rng.IntN(2) == 0, rng.IntN(3) == 0
	sum, votes := 0, make([]int, n)
	for i := range votes {
		if votes[i] = 1; !lms && i > 0 && rng.IntN(3) == 0 {
			votes[i] = rng.IntN(4)
		}
		sum += votes[i]
	}
	atb := rng.IntN(2) == 0 && sum%2 == 0
	wait := lms || down || rng.IntN(2) == 0
	list := rng.IntN(3)
	w := &walk{rng: rng, sum: sum, votes: votes, floor: sum, even: atb, disk: make(map[api.NodeID]int), file: make(map[api.NodeID]int),
		incarnations: make(map[api.NodeID]int), ends: make(map[api.NodeID]map[api.NodeID]end)}
	if down {
		w.floor = min(2+rng.IntN(n-1), sum)
	}
	w.world = newWorld(n, func(c *Config) {
		c.LastManStanding, c.AutoTieBreaker, c.AllowDownscale, c.Tracking, c.WaitForAll = lms, atb, down, down, wait
		c.TieBreaker, c.Expected, c.Barrier = TieBreaker(list), w.expected(w.file[c.Self]), w.disk[c.Self]
		c.All = w.all(w.file[c.Self])
		c.TieBreakerNodes, c.Votes = []api.NodeID{3, 1}, votes[c.Self-1]
	})
	w.say("%d nodes with votes %v, last_man_standing %t, auto_tie_breaker %t (%d), allow_downscale %t to %d, wait_for_all %t", n, votes, lms, atb, list, down, w.floor, wait)
	var all []api.NodeID
	for id := api.NodeID(1); id <= api.NodeID(n); id++ {
		w.boot(id)
		all = append(all, id)
	}
	w.parts = [][]api.NodeID{all}
	w.settle()
	return w
}

func (w *walk) say(format string, args ...any) { w.told = append(w.told, fmt.Sprintf(format, args...)) }

func (w *walk) step(id api.NodeID, in Input) (changed bool) {
	for _, o := range w.ms[id].Step(w.now, in) {
		if t, ok := o.(Track); ok {
			w.disk[id] = t.Expected
		}
		changed = true
	}
	return changed
}

// settle gives every node its partition as a view, in random order, and lets them hear each other.
func (w *walk) settle() {
	w.hear()
	for _, part := range w.parts {
		slices.Sort(part)
		w.share(part)
		isNew := slices.ContainsFunc(part, func(id api.NodeID) bool { return slices.Contains(w.adopters, id) })
		for _, i := range w.rng.Perm(len(part)) {
			if id := part[i]; isNew || !slices.Equal(w.part[id], part) {
				w.view(id, part)
			}
		}
	}
	w.adopters = nil
	w.hear()
	for _, part := range w.acts() { // only who may act hands the newest file out
		if slices.ContainsFunc(part, func(id api.NodeID) bool { return w.file[id] == len(w.removed) }) {
			for _, id := range part {
				w.reload(id)
			}
		}
	}
	w.hear()
}

// adoptPartly gives each new view to some of its members, who then hear each other.
func (w *walk) adoptPartly() {
	for _, part := range w.parts {
		part = slices.Sorted(slices.Values(part))
		w.share(part)
		some := slices.DeleteFunc(slices.Clone(part), func(id api.NodeID) bool {
			return slices.Equal(w.part[id], part) || w.rng.IntN(2) == 0
		})
		for _, id := range some {
			for _, other := range part {
				w.step(id, w.ms[other].Own())
			}
		}
		for _, id := range some {
			w.view(id, part)
		}
		for _, id := range some {
			for _, other := range some {
				w.step(id, w.word(other, id))
			}
		}
		w.adopters = append(w.adopters, some...)
		w.say("%v adopt %v", some, part)
	}
}

// expected are the votes that a file expects from which so many nodes were removed, all those that it has.
func (w *walk) expected(removed int) int { return min(w.floor, w.all(removed)) }

func (w *walk) all(removed int) int {
	sum := 0
	for i, v := range w.votes {
		if !slices.Contains(w.removed[:removed], api.NodeID(i+1)) {
			sum += v
		}
	}
	return sum
}

// reload gives a node the newest file.
func (w *walk) reload(id api.NodeID) {
	if w.file[id] == len(w.removed) {
		return
	}
	w.file[id] = len(w.removed)
	for _, gone := range w.removed {
		delete(w.ends[id], gone)
	}
	cfg := w.cfg(id)
	w.step(id, Reload{cfg})
}

// remove takes a dead node out of the file for good. Some members have the new one only after whatever happens next.
func (w *walk) remove(part []api.NodeID) {
	at := w.rng.IntN(len(w.off))
	id := w.off[at]
	votes := w.votes[id-1]
	ready := !slices.ContainsFunc(part, func(m api.NodeID) bool {
		return w.file[m] < len(w.removed) || !w.ms[m].Quorate() || slices.Contains(w.part[m], id)
	})
	if !ready || len(w.incarnations) < 3 || w.sum == votes || w.even && (votes%2 == 1 || id == 1 || id == 3) {
		return
	}
	w.off = slices.Delete(w.off, at, at+1)
	delete(w.incarnations, id)
	w.removed = append(w.removed, id)
	w.sum -= votes
	have := part[:1+w.rng.IntN(len(part))]
	for _, id := range have {
		w.reload(id)
	}
	w.hear()
	w.say("%v remove %v, which %v know first", part, id, have)
	for _, m := range part {
		if len(have) == len(part) && len(w.part[m]) == len(part) && !w.ms[m].Quorate() {
			w.wrong = fmt.Sprintf("the removal of %v took the quorum from %v: %+v", id, m, w.ms[m].Verdict())
		}
	}
}

// view gives a node a view. Members that it lacks are lost, unless they have said goodbye.
func (w *walk) view(id api.NodeID, part []api.NodeID) {
	var left []api.NodeID
	for _, gone := range w.ms[id].members {
		if e := (end{incarnation: w.incarnations[gone]}); !slices.Contains(part, gone) && w.ends[id][gone].incarnation < e.incarnation {
			w.ends[id][gone] = e
		}
	}
	for gone, e := range w.ends[id] {
		if e.left && !slices.Contains(part, gone) {
			left = append(left, gone)
		}
	}
	slices.Sort(left)
	w.part[id] = slices.Clone(part)
	w.step(id, View{Members: w.part[id], Left: left})
}

// share lets the members of a partition know what one of them knows about the ends of others.
func (w *walk) share(part []api.NodeID) {
	for _, id := range part {
		for _, other := range part {
			for gone, e := range w.ends[other] {
				if e.incarnation > w.ends[id][gone].incarnation || e.incarnation == w.ends[id][gone].incarnation && e.left {
					w.ends[id][gone] = e
				}
			}
		}
	}
}

// boot starts a node that remembers nothing but what is on its disk.
func (w *walk) boot(id api.NodeID) {
	w.incarnations[id]++
	w.ends[id] = make(map[api.NodeID]end)
	w.start(id)
}

func (w *walk) hear() {
	for again := true; again; {
		again = false
		for _, part := range w.parts {
			for _, id := range part {
				for _, other := range part {
					if id != other && w.step(id, w.word(other, id)) {
						again = true
					}
				}
			}
		}
	}
}

// disturb lets one thing happen, or several before anybody has noticed the first.
func (w *walk) disturb() {
	for w.event(); w.rng.IntN(4) == 0; {
		w.event()
	}
	for w.interrupts && w.rng.IntN(2) == 0 {
		w.adoptPartly()
		w.event()
	}
	for id, m := range w.ms { // corosyncd restarts wherever it can resume, in every other round
		if c, ok := m.Checkpoint(); ok && w.restarts && len(w.told)%2 == 0 {
			w.ms[id], w.part[id] = New(w.cfg(id)), nil
			w.ms[id].Resume(c)
		}
	}
	w.settle()
	if w.rng.IntN(2) == 0 {
		w.now = w.now.Add(11 * time.Second)
		for id := range w.ms {
			w.step(id, Wake{})
		}
		w.hear()
		w.say("11 s pass")
	}
}

func (w *walk) event() {
	at := w.rng.IntN(len(w.parts))
	part := w.parts[at]
	switch what := w.rng.IntN(10); {
	case what == 9:
		if len(w.off) > 0 {
			w.remove(part)
		}
	case what < 3 && len(part) > 1: // a cut
		w.rng.Shuffle(len(part), func(i, j int) { part[i], part[j] = part[j], part[i] })
		cut := 1 + w.rng.IntN(len(part)-1)
		w.parts[at] = part[:cut:cut]
		w.parts = append(w.parts, part[cut:])
		w.say("%v is cut from %v", part[:cut], part[cut:])
	case what < 5 && len(w.parts) > 1: // two partitions meet
		if other := w.rng.IntN(len(w.parts)); other != at {
			w.say("%v meets %v", part, w.parts[other])
			w.parts[at] = append(part, w.parts[other]...)
			w.parts = slices.Delete(w.parts, other, other+1)
		}
	case what == 5 && len(w.off) > 0: // a node is started
		id := w.off[0]
		w.off = w.off[1:]
		w.boot(id)
		w.parts[at] = append(part, id)
		w.say("%v starts beside %v", id, part)
	case what == 8: // more votes are expected from now on, as an administrator may want
		for _, id := range part {
			w.step(id, SetExpected{Votes: w.sum + 1})
		}
		w.more = true
		w.say("%v expect %d votes", part, w.sum+1)
	case what > 5 && len(part) > 1: // a node crashes or says goodbye
		id := part[w.rng.IntN(len(part))]
		w.parts[at] = slices.DeleteFunc(part, func(x api.NodeID) bool { return x == id })
		w.off = append(w.off, id)
		delete(w.ms, id)
		delete(w.ends, id)
		for _, other := range w.parts[at] {
			if what == 7 {
				w.ends[other][id] = end{incarnation: w.incarnations[id], left: true}
			}
		}
		w.say("%v goes, with a goodbye %t", id, what == 7)
	}
}

// heal starts what is off and brings all nodes together.
func (w *walk) heal() {
	var all []api.NodeID
	for _, id := range w.off {
		w.boot(id)
	}
	for id := range w.incarnations {
		all = append(all, id)
	}
	w.parts, w.off = [][]api.NodeID{all}, nil
	w.settle()
	for _, id := range all {
		w.reload(id)
	}
	w.hear()
}

// acts lists the partitions that may act.
func (w *walk) acts() (parts [][]api.NodeID) {
	for _, part := range w.parts {
		if slices.ContainsFunc(part, func(id api.NodeID) bool { return w.ms[id].Quorate() }) {
			parts = append(parts, part)
		}
	}
	return parts
}

// And whatever has happened, all nodes together may act.
//
// Partitions that split and meet again in small steps reach states that random partitions rarely do: a node that
// has seen expected votes fall, and meets others that have not. QUORUM_RUNS sets how many walks there are.
func TestWalk_NeverTwoQuoratePartitions(t *testing.T) {
	runs := 300
	if text := os.Getenv("QUORUM_RUNS"); text != "" {
		runs, _ = strconv.Atoi(text)
	}
	for seed := range uint64(4 * runs) {
		w := newWalk(seed / 4)
		w.restarts, w.interrupts = seed&1 != 0, seed&2 != 0
		for range 25 {
			w.disturb()
			if w.wrong != "" {
				t.Fatalf("seed %d: %s:\n%s", seed, w.wrong, strings.Join(w.told, "\n"))
			}
			if acting := w.acts(); len(acting) > 1 {
				t.Fatalf("seed %d: %v may act at the same time:\n%s", seed, acting, strings.Join(w.told, "\n"))
			}
		}
		w.heal()
		for id, m := range w.ms {
			if !m.Quorate() && !w.more {
				t.Fatalf("seed %d: all are together, and %v may not act: %+v\n%s", seed, id, m.Verdict(), strings.Join(w.told, "\n"))
			}
		}
	}
}
