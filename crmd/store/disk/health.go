package disk

import (
	"cmp"
	"fmt"
	"sync"
	"time"
)

// Health records whether writes to the directory work. Its methods are safe for concurrent use.
type Health struct {
	changed func() // called without holding mu

	mu      sync.Mutex
	errs    map[file]error // of the last write to each file, if it failed
	broken  bool           // the log must be opened again before the next write to it
	next    uint64
	writing map[uint64]time.Time // start of each write in progress
}

func newHealth(changed func()) *Health {
	return &Health{changed: changed, errs: make(map[file]error), writing: make(map[uint64]time.Time)}
}

// file is one of the files that are written. They are distinguished because the term, which is written in place, can still
// be written on a full disk, and the log cannot.
type file string

const (
	logFile   file = "raft log"
	termsFile file = "raft term"
)

// Err is why writing fails, nil when it works.
func (h *Health) Err() error {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.err()
}

func (h *Health) err() error { return cmp.Or(h.errs[logFile], h.errs[termsFile]) }

// Broken reports whether the data on the disk may differ from what raft assumes. The files then have to be closed and
// opened again.
func (h *Health) Broken() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.broken
}

// Stuck is how long the oldest write in progress has taken so far; 0 when there is none.
func (h *Health) Stuck() time.Duration {
	h.mu.Lock()
	defer h.mu.Unlock()
	var longest time.Duration
	for _, since := range h.writing {
		longest = max(longest, time.Since(since))
	}
	return longest
}

// Mended says that the files were opened again. The next write shows whether they work.
func (h *Health) Mended() {
	h.mu.Lock()
	h.broken = false
	clear(h.errs)
	h.mu.Unlock()
	h.changed()
}

// MarkDamaged records that the log has turned out to be unreadable.
func (h *Health) MarkDamaged(err error) {
	if h.end(0, logFile, err, true) {
		h.changed()
	}
}

// write carries out one write. fatal says that after a failure raft has a wrong idea of what is on the disk.
func (h *Health) write(f file, fatal func(error) bool, do func() error) error {
	id, err := h.begin(f)
	if err != nil {
		return err
	}
	err = do()
	if err != nil {
		err = fmt.Errorf("cannot write the %s: %w", f, err)
	}
	if h.end(id, f, err, err != nil && fatal(err)) {
		h.changed()
	}
	return err
}

func (h *Health) end(id uint64, f file, err error, broken bool) (changed bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	well, whole := h.err() == nil, !h.broken
	delete(h.writing, id)
	if err != nil {
		h.errs[f] = err
	} else if whole || f != logFile {
		delete(h.errs, f)
	}
	h.broken = h.broken || broken
	return well != (h.err() == nil) || whole == h.broken
}

func (h *Health) begin(f file) (id uint64, err error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.broken && f == logFile {
		return 0, h.err()
	}
	h.next++
	h.writing[h.next] = time.Now()
	return h.next, nil
}
