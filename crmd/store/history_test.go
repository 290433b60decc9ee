package store

import (
	"bytes"
	"cmp"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/crmd/controller"
	"github.com/holdfast-ha/holdfast/crmd/internal/revision"
)

// TestHistories runs random faults against real stores and controllers. A seed fixes the faults, but not raft's own
// random timeouts. "make store" runs more of them.
func TestHistories(t *testing.T) {
	first, _ := strconv.Atoi(os.Getenv("STORE_FIRST"))
	count, _ := strconv.Atoi(os.Getenv("STORE_SEEDS"))
	for seed := first; seed < first+cmp.Or(count, 24); seed++ {
		t.Run(strconv.Itoa(seed), func(t *testing.T) {
			t.Parallel()
			random := rand.New(rand.NewPCG(uint64(seed), 0))
			inWorld(t, pick(random, 2, 2, 3, 3, 3, 5), func(w *world) {
				w.write()
				for _, h := range w.hosts {
					h.backUp()
				}
				for range 4 + random.IntN(16) {
					w.write()
					event, h := pick(random, events...), pick(random, w.hosts...)
					w.trace("%s: %s", h.name, event.name)
					event.happen(h, random)
					w.pass(pick(random, 0, tick, time.Second, 4*time.Second, 12*time.Second))
				}
				w.judge()
			})
		})
	}
}

func pick[T any](random *rand.Rand, choices ...T) T { return choices[random.IntN(len(choices))] }

type event struct {
	name   string
	happen func(*host, *rand.Rand)
}

var events = []event{
	{"loses power", func(h *host, _ *rand.Rand) { h.powerOff() }},
	{"restarts", func(h *host, _ *rand.Rand) { h.kill(); h.boot() }},
	{"changes sides", func(h *host, _ *rand.Rand) { h.side = 1 - h.side }},
	{"is backed up", func(h *host, _ *rand.Rand) { h.backUp() }},
	{"is restored", func(h *host, _ *rand.Rand) { h.restore(); h.boot() }},
	{"has a flipped bit", (*host).flipBit},
	{"has a disk fault", func(h *host, random *rand.Rand) {
		h.diskError.Store(new(pick(random, errStuck, errDiskFailed, error(unix.ENOSPC))))
	}},
	{"has a working disk", func(h *host, _ *rand.Rand) { h.diskError.Store(nil) }},
	{"sees the DC fence", func(h *host, random *rand.Rand) {
		for _, i := range random.Perm(len(h.w.hosts)) {
			h.w.fence(h.w.hosts[i])
		}
	}},
	{"sees all return", func(h *host, random *rand.Rand) {
		for _, i := range random.Perm(len(h.w.hosts)) {
			h.w.hosts[i].side = 0
			h.w.hosts[i].boot()
			h.w.pass(pick(random, 0, 3*time.Second))
		}
	}},
	{"continues alone, and the others return apart", func(h *host, _ *rand.Rand) {
		h.continueAlone()
		h.w.mayLoseWrites = h.w.mayLoseWrites || len(h.w.hosts) > 2 // they are a majority of the old epoch
		for _, o := range h.listOthers() {
			o.side = 1 - h.side
			o.boot()
		}
	}},
	{"is down while all others are restored", func(h *host, _ *rand.Rand) { h.restoreOthers() }},
}

func (h *host) listOthers() []*host {
	return slices.DeleteFunc(slices.Clone(h.w.hosts), func(o *host) bool { return o == h })
}

// continueAlone is hcs node give-up.
func (h *host) continueAlone() {
	h.boot()
	var lost []string
	for _, o := range h.listOthers() {
		o.powerOff()
		lost = append(lost, o.name)
	}
	h.w.survivor = h
	h.w.pass(tick)
	h.step(controller.GivenUp{Nodes: lost})
	h.w.fence(h)
	h.w.pass(time.Second)
	h.w.write()
	h.w.survivor = nil
}

func (h *host) copyDir(from, to string) {
	h.w.must(os.RemoveAll(h.dir(to)))
	h.w.must(os.CopyFS(h.dir(to), os.DirFS(h.dir(from))))
}

func (h *host) backUp() {
	if h.isHealthy() {
		h.copyDir("", ".backup")
		h.mu.Lock()
		defer h.mu.Unlock()
		h.saved = slices.Clone(h.history)
	}
}

// restore puts the disk back. A write of which no node has a trace any more cannot be reported.
func (h *host) restore() {
	w := h.w
	h.powerOff()
	h.copyDir(".backup", "")
	h.history, w.mayLoseWrites = slices.Clone(h.saved), true
	remaining := mergeHistories(w.hosts...)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.acked = slices.DeleteFunc(w.acked, func(id string) bool {
		return !slices.ContainsFunc(remaining, func(r revision.Header) bool { return strings.HasSuffix(r.After, id) })
	})
}

func (h *host) restoreOthers() {
	h.powerOff()
	for _, o := range h.listOthers() {
		o.restore()
	}
	for _, o := range h.listOthers() {
		o.boot()
	}
}

// flipBit damages a write, or any byte that is in use, unless this is the last good copy.
func (h *host) flipBit(random *rand.Rand) {
	if !slices.ContainsFunc(h.listOthers(), (*host).isHealthy) {
		return
	}
	h.powerOff()
	defer h.boot()
	files, _ := filepath.Glob(h.dir("/state/snapshots/*/*"))
	path := pick(random, h.dir("/state/log.db"),
		pick(random, append(files, h.dir("/state/log.db"), h.dir("/state/terms"), h.dir("/state/applied"))...))
	raw, _ := os.ReadFile(path)
	var used []int
	for at, b := range raw {
		if b != 0 {
			used = append(used, at)
		}
	}
	if len(used) == 0 {
		return
	}
	if id := pick(random, h.w.written...); bytes.Contains(raw, []byte(id)) && pick(random, true, false) {
		raw = bytes.ReplaceAll(raw, []byte(id), []byte("v"+id[1:])) // also the copies in free pages
	} else {
		raw[pick(random, used...)] ^= 1 << random.IntN(8)
	}
	h.w.must(os.WriteFile(path, raw, 0o600))
	h.w.mayLoseWrites = true
}
