// Package statefile writes a daemon's state files in the background, so that a full, read-only or hung disk neither
// delays nor fails the daemon's work.
package statefile

import (
	"context"
	"encoding/json"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/internal/atomicfile"
)

// retryInterval is the pause after a failed write.
const retryInterval = 5 * time.Second

// Writer holds the latest content of each file in a directory until it is on disk.
type Writer struct {
	dir    string
	mode   os.FileMode
	log    *slog.Logger
	wake   chan struct{}
	failed map[string]bool // files whose failure has been logged; only Flush uses it

	mu      sync.Mutex
	pending map[string]*[]byte
	// saves counts the calls of Save, and attempted those whose content Flush has tried to write.
	saves, attempted uint64
	written          map[string]uint64 // attempted, as of each file's last success
	flushed          chan struct{}     // closed at the end of the next Flush
}

// New returns a Writer of files with that mode. The directory is created when it is needed.
func New(dir string, mode os.FileMode, log *slog.Logger) *Writer {
	return &Writer{dir: dir, mode: mode, log: log, wake: make(chan struct{}, 1), failed: map[string]bool{},
		pending: map[string]*[]byte{}, written: map[string]uint64{}, flushed: make(chan struct{})}
}

// Path returns the location of a file.
func (w *Writer) Path(name string) string { return filepath.Join(w.dir, name) }

// Save queues the new content of a file. It never waits.
func (w *Writer) Save(name string, data []byte) {
	w.mu.Lock()
	w.pending[name] = &data
	w.saves++
	w.mu.Unlock()
	select {
	case w.wake <- struct{}{}:
	default:
	}
}

// SaveJSON is Save for a value, which it encodes before it returns.
func (w *Writer) SaveJSON(name string, v any) {
	data, err := json.Marshal(v)
	if err != nil {
		w.log.Error("cannot encode a state file", "file", w.Path(name), "err", err)
		return
	}
	w.Save(name, data)
}

// Await reports whether the content that a file has been given so far is on disk. It waits for one attempt, or until
// ctx ends.
func (w *Writer) Await(ctx context.Context, name string) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	saves := w.saves
	for ; w.pending[name] != nil && w.attempted < saves && ctx.Err() == nil; w.mu.Lock() {
		flushed := w.flushed
		w.mu.Unlock()
		select {
		case <-flushed:
		case <-ctx.Done():
		}
	}
	return w.pending[name] == nil || w.written[name] >= saves
}

// Run writes queued files until ctx ends, and then those that are left.
func (w *Writer) Run(ctx context.Context) {
	for {
		var retry <-chan time.Time
		if !w.Flush() {
			retry = time.After(retryInterval)
		}
		select {
		case <-w.wake:
		case <-retry:
		case <-ctx.Done():
			w.Flush()
			return
		}
	}
}

// Flush tries each queued file once, and reports whether all were written. It must not be called during Run.
func (w *Writer) Flush() bool {
	w.mu.Lock()
	batch, saves := maps.Clone(w.pending), w.saves
	w.mu.Unlock()
	for name, data := range batch {
		err := os.MkdirAll(w.dir, w.mode|w.mode&0o444>>2) // whoever may read the files may enter the directory
		if err == nil {
			err = atomicfile.Write(w.Path(name), *data, w.mode)
		}
		if err != nil {
			if !w.failed[name] {
				w.log.Error("cannot save a state file; will retry", "file", w.Path(name), "err", err)
			}
			w.failed[name] = true
			continue
		}
		delete(w.failed, name)
		w.mu.Lock()
		if w.written[name] = saves; w.pending[name] == data {
			delete(w.pending, name)
		}
		w.mu.Unlock()
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	close(w.flushed)
	w.attempted, w.flushed = saves, make(chan struct{})
	return len(w.failed) == 0
}
