// Package revstore keeps the configuration history on a node's disk, and fetches missing revisions from other nodes.
//
// Every node records the raft entries that it applies. The history is not part of the replicated content, so raft's
// entries and snapshots stay readable for older versions.
package revstore

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/crmd/internal/revision"
	"github.com/holdfast-ha/holdfast/internal/atomicfile"
)

// Default bounds of the history.
const (
	defaultMaxRevisions = 1000
	defaultMaxBytes     = 64 << 20
)

// maxQueued bounds the commits that wait for the disk. It exceeds the raft log that is replayed at a start.
const maxQueued = 4096

// Config is what a Store needs.
type Config struct {
	Dir string
	// Private returns the parameter names that the agents of the resources in a tree declare private.
	Private func(context.Context, *cibxml.Element) []string
	// MaxRevisions and MaxBytes bound the history; 0 is the default.
	MaxRevisions, MaxBytes int
	Log                    *slog.Logger
}

// Store is a node's configuration history. Its methods are safe for concurrent use.
type Store struct {
	cfg     Config
	wake    chan struct{}      // capacity 1: commits are queued
	flushes chan chan struct{} // Run closes each one when the queue is written
	dropped atomic.Int64

	queueMu sync.Mutex
	queue   []revision.Commit

	writeMu sync.Mutex // held while a file is added
	mu      sync.Mutex
	headers []revision.Header // from old to new
	files   map[revision.Key]storedFile
	bytes   int // of all files
}

type storedFile struct {
	path string
	size int
}

// New returns a Store. It does not touch the disk before Run.
func New(cfg Config) *Store {
	if cfg.MaxRevisions == 0 {
		cfg.MaxRevisions = defaultMaxRevisions
	}
	if cfg.MaxBytes == 0 {
		cfg.MaxBytes = defaultMaxBytes
	}
	return &Store{cfg: cfg, wake: make(chan struct{}, 1), flushes: make(chan chan struct{}),
		files: map[revision.Key]storedFile{}}
}

// Record queues a commit. It never waits for the disk, and ignores a commit that is already recorded.
func (s *Store) Record(c revision.Commit) {
	if !c.IsRecorded() {
		return
	}
	c.Key.At = c.At.UnixMilli()
	s.queueMu.Lock()
	if s.queue = append(s.queue, c); len(s.queue) > maxQueued { // the oldest would be evicted first
		s.queue[0] = revision.Commit{}
		s.queue = s.queue[1:]
		s.dropped.Add(1)
	}
	s.queueMu.Unlock()
	select {
	case s.wake <- struct{}{}:
	default:
	}
}

// Run writes queued commits until ctx ends. What is left then is replayed from the raft log at the next start.
func (s *Store) Run(ctx context.Context) {
	if err := s.load(); err != nil {
		s.cfg.Log.Error("cannot read the configuration history", "dir", s.cfg.Dir, "err", err)
	}
	for {
		select {
		case <-s.wake:
			s.awaitEndOfBurst(ctx)
			s.writeQueue(ctx, true)
		case done := <-s.flushes:
			s.writeQueue(ctx, false)
			close(done)
		case <-ctx.Done():
			return
		}
	}
}

// A burst lasts while burstCommits arrive within each burstInterval, and until half of the queue is full.
const (
	burstCommits  = 4
	burstInterval = 50 * time.Millisecond
)

// awaitEndOfBurst keeps the history's flushes from competing with raft's.
func (s *Store) awaitEndOfBurst(ctx context.Context) {
	for before := 0; ctx.Err() == nil; time.Sleep(burstInterval) {
		s.queueMu.Lock()
		queued := len(s.queue)
		s.queueMu.Unlock()
		if queued < before+burstCommits || queued >= maxQueued/2 {
			return
		}
		before = queued
	}
}

func (s *Store) load() error {
	files, err := os.ReadDir(s.cfg.Dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	for _, file := range files {
		path := filepath.Join(s.cfg.Dir, file.Name())
		if strings.HasPrefix(file.Name(), ".") && strings.Contains(file.Name(), suffix) { // an interrupted write
			_ = os.Remove(path)
		} else if !strings.HasSuffix(path, suffix) {
			continue
		} else if err := s.loadHeader(path); err != nil {
			s.cfg.Log.Warn("skipped an unreadable revision of the configuration history", "file", path, "err", err)
		}
	}
	return err
}

func (s *Store) loadHeader(path string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return err
	}
	h, _, err := decodeHeader(f)
	if err == nil {
		s.insert(h, storedFile{path, int(info.Size())})
	}
	return err
}

// requeue puts unwritten commits back if a burst has begun, and reports whether it has.
func (s *Store) requeue(unwritten []revision.Commit) bool {
	s.queueMu.Lock()
	defer s.queueMu.Unlock()
	if len(s.queue) < burstCommits || len(s.queue)+len(unwritten) >= maxQueued/2 {
		return false
	}
	s.queue = slices.Concat(unwritten, s.queue) // the new commits have signalled wake
	return true
}

// writeQueue writes the queued commits. With yield it stops when a burst begins or resumes.
func (s *Store) writeQueue(ctx context.Context, yield bool) {
	s.queueMu.Lock()
	queue := s.queue
	s.queue = nil
	s.queueMu.Unlock()
	if n := s.dropped.Swap(0); n > 0 {
		s.cfg.Log.Error("dropped changes from the configuration history: the disk is too slow", "changes", n)
	}
	for i, c := range queue {
		if yield && i > 0 && s.requeue(queue[i:]) {
			return
		}
		if !s.wants(c.Key, c.Origin().Automatic()) {
			continue
		}
		h := revision.Describe(c, func(e *cibxml.Element) []string { return s.cfg.Private(ctx, e) })
		if ctx.Err() != nil { // the agents could not say which parameters are private
			return
		}
		r := h.Revision
		s.cfg.Log.Info("configuration changed", "revision", r.ID, "at", c.At, "user", r.User, "origin", r.Node,
			"command", r.Command, "change", revision.Summary(r))
		raw, err := encode(h, c.Before, c.After)
		if err == nil {
			err = s.add(h, raw)
		}
		if err != nil {
			s.cfg.Log.Error("cannot save a revision of the configuration history", "revision", r.ID, "err", err)
		}
	}
}

// wants reports whether a revision is missing, and would not be evicted at once.
func (s *Store) wants(k revision.Key, automatic bool) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	at, found := s.search(k)
	if found {
		return false
	}
	if at == len(s.headers) || !s.exceeds(1, s.files[s.headers[0].Key].size) {
		return true
	}
	h := revision.Header{Key: k}
	h.Revision.Cluster = automatic
	return revision.NextToEvict(slices.Insert(slices.Clone(s.headers), at, h)) != at
}

func (s *Store) search(k revision.Key) (int, bool) {
	compare := func(h revision.Header, k revision.Key) int { return h.Key.Compare(k) }
	return slices.BinarySearchFunc(s.headers, k, compare)
}

// exceeds reports whether the history would be over its bounds with more revisions and bytes.
func (s *Store) exceeds(revisions, bytes int) bool {
	return len(s.headers)+revisions > s.cfg.MaxRevisions || s.bytes+bytes > s.cfg.MaxBytes
}

func (s *Store) insert(h revision.Header, file storedFile) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if at, found := s.search(h.Key); !found {
		s.headers = slices.Insert(s.headers, at, h)
		s.files[h.Key] = file
		s.bytes += file.size
	}
}

// add saves a revision and evicts old ones.
func (s *Store) add(h revision.Header, raw []byte) error {
	s.writeMu.Lock()
	defer s.writeMu.Unlock()
	if err := os.MkdirAll(s.cfg.Dir, 0o700); err != nil {
		return err
	}
	path := s.path(h.Key)
	if err := atomicfile.Write(path, raw, 0o600); err != nil {
		return err
	}
	s.insert(h, storedFile{path, len(raw)})
	var errs []error
	for _, path := range s.evict() {
		errs = append(errs, os.Remove(path))
	}
	return errors.Join(errs...)
}

func (s *Store) evict() (paths []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for len(s.headers) > 1 && s.exceeds(0, 0) {
		at := revision.NextToEvict(s.headers)
		file := s.files[s.headers[at].Key]
		paths, s.bytes = append(paths, file.path), s.bytes-file.size
		delete(s.files, s.headers[at].Key)
		s.headers = slices.Delete(s.headers, at, at+1)
	}
	return paths
}

// path returns the file of a revision. Only the second one at a position has the time in its name, because older
// versions derive the name from the position.
func (s *Store) path(k revision.Key) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	if at, found := s.search(k); found {
		return s.files[s.headers[at].Key].path
	}
	if _, isTaken := s.search(revision.Key{Epoch: k.Epoch, Index: k.Index}); isTaken {
		return filepath.Join(s.cfg.Dir, fmt.Sprintf("%d-%d-%d%s", k.Epoch, k.Index, k.At, suffix))
	}
	return filepath.Join(s.cfg.Dir, fileName(k))
}

// flushTimeout is how long a reader waits for queued commits. After it, the reader gets what is written.
const flushTimeout = 10 * time.Second

// Headers returns all revisions from old to new, including those of the commits that were queued before the call.
func (s *Store) Headers(ctx context.Context) []revision.Header {
	ctx, cancel := context.WithTimeout(ctx, flushTimeout)
	defer cancel()
	done := make(chan struct{})
	select {
	case s.flushes <- done:
		select {
		case <-done:
		case <-ctx.Done():
		}
	case <-ctx.Done():
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.headers)
}

// States returns the configuration before and after a revision.
func (s *Store) States(k revision.Key) (before, after revision.State, err error) {
	f, err := os.Open(s.path(k))
	if err == nil {
		defer f.Close()
		before, after, err = decodeStates(f)
	}
	if err != nil {
		err = fmt.Errorf("cannot read revision %d from %s: %w", k.Index, s.path(k), err)
	}
	return before, after, err
}
