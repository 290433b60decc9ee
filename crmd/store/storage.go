package store

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/holdfast-ha/holdfast/crmd/store/content"
	"github.com/holdfast-ha/holdfast/crmd/store/disk"
)

// storage is the directory in which raft runs. Only Open and the goroutine of Run use it.
type storage struct {
	cfg      *Config
	fsm      *machine
	disk     *disk.Disk // nil while neither directory works
	fallback *fallback  // nil while disk is Config.Dir
}

// fallback is the state of a store whose raft directory is full, read-only, hung or damaged. The store continues in
// Config.FallbackDir, and is volatile: it follows the log, but neither votes nor leads. To raft, the voter is down.
type fallback struct {
	cause error
	// release waits until nothing uses the raft directory, and closes it. It is nil once it was called.
	release  func()
	createAt time.Time // the next attempt to create the fallback directory; zero unless one has failed
	retryAt  time.Time
	attempt  *diskCall[openDir] // to open the raft directory again; nil between attempts
}

// fallbackMinimum is how long a store stays volatile at least, so that a disk that fails at times cannot flap faster.
const fallbackMinimum = 5 * time.Second

// diskCall is work on a disk that may hang. Its fields are valid when done is closed.
type diskCall[T any] struct {
	done   chan struct{}
	result T
	err    error
}

func beginDiskCall[T any](work func() (T, error)) *diskCall[T] {
	c := &diskCall[T]{done: make(chan struct{})}
	go func() {
		defer close(c.done)
		c.result, c.err = work()
	}()
	return c
}

// await returns errStuck if the call takes too long. It then continues in the background.
func (c *diskCall[T]) await() error {
	select {
	case <-c.done:
		return c.err
	case <-time.After(stuckLimit):
		return errStuck
	}
}

// openDir is an open directory, with the end of its log.
type openDir struct {
	*disk.Disk
	last Position
}

func (d openDir) close() {
	if d.Disk != nil {
		_ = d.Close() // every write was flushed
	}
}

func (s *storage) makeDiskConfig(dir string) disk.Config {
	cfg := disk.Config{Dir: dir, Cluster: s.cfg.Cluster, Node: s.cfg.Node, Log: s.cfg.Log}
	if dir == s.cfg.Dir {
		cfg.OpenLog = s.cfg.openLog
	}
	return cfg
}

// openFirst chooses the directory at the start, and reads the content from it.
func (s *storage) openFirst() error {
	if s.cfg.FallbackDir == "" {
		return s.loadDir(disk.Open(s.makeDiskConfig(s.cfg.Dir), s.fsm.poke))
	}
	if s.resumeFallback() {
		s.fallback = &fallback{cause: errors.New("the raft directory was not usable when crmd last ran")}
		return nil
	}
	call := beginDiskCall(func() (*disk.Disk, error) { return disk.Open(s.makeDiskConfig(s.cfg.Dir), s.fsm.poke) })
	f := &fallback{cause: call.await()}
	if f.cause == nil {
		f.cause = s.loadDir(call.result, nil)
	} else {
		f.release = func() { <-call.done; openDir{Disk: call.result}.close() }
	}
	if f.cause == nil || errors.Is(f.cause, disk.ErrForeign) || errors.Is(f.cause, content.ErrNewer) {
		return f.cause
	}
	s.fallback = f
	copying := beginDiskCall(func() (bool, error) { return true, disk.Copy(s.cfg.Dir, s.cfg.FallbackDir) })
	if copying.await() == nil && s.resumeFallback() {
		return nil
	}
	if err := s.loadDir(s.createFallback()); err != nil {
		return errors.Join(f.cause, err)
	}
	return nil
}

// loadDir takes the result of disk.Open, and reads the content.
func (s *storage) loadDir(d *disk.Disk, err error) error {
	if err != nil {
		return err
	}
	if err := s.fsm.replay(d, d.Applied.Get()); err != nil {
		d.Close()
		return err
	}
	s.disk = d
	return nil
}

// resumeFallback opens the fallback directory if it has a configuration, and otherwise deletes it.
func (s *storage) resumeFallback() bool {
	if _, err := os.Stat(s.cfg.FallbackDir); err != nil {
		return false
	}
	if s.loadDir(disk.Open(s.makeDiskConfig(s.cfg.FallbackDir), s.fsm.poke)) == nil {
		if s.fsm.content().Doc != nil {
			return true
		}
		s.disk.Close()
	}
	s.removeFallback()
	return false
}

func (s *storage) createFallback() (*disk.Disk, error) {
	s.removeFallback()
	return disk.Open(s.makeDiskConfig(s.cfg.FallbackDir), s.fsm.poke)
}

func (s *storage) removeFallback() {
	if err := os.RemoveAll(s.cfg.FallbackDir); err != nil {
		s.cfg.Log.Warn("cannot delete the volatile copy of the raft log", "err", err)
	}
}

func (s *storage) canFallBack() bool { return s.cfg.FallbackDir != "" && s.fallback == nil }

// isRepaired reports whether a directory without a fallback can be written again, after an error that left its state in
// doubt.
func (s *storage) isRepaired() bool {
	return s.disk != nil && !s.canFallBack() && s.disk.Health.Broken() && s.disk.Probe() == nil
}

func (s *storage) explainFallback() error { return fmt.Errorf("%w: %w", ErrDisk, s.fallback.cause) }

// leaveDir gives up the present directory. pending is closed when the last call that uses it has ended.
func (s *storage) leaveDir(cause error, pending <-chan struct{}) {
	failed := s.disk
	s.disk = nil
	if s.fallback == nil {
		s.fallback = &fallback{cause: cause, retryAt: time.Now().Add(fallbackMinimum),
			release: func() { <-pending; failed.Close() }}
		return
	}
	if s.fallback.createAt.IsZero() {
		s.cfg.Log.Error("cannot keep the raft log in memory either; this node gets no configuration changes",
			"dir", s.cfg.FallbackDir, "err", cause)
	}
	s.fallback.createAt = time.Now().Add(diskInterval)
	openDir{Disk: failed}.close()
	s.removeFallback()
}

// openFallback copies the content to the fallback directory, and reports whether raft can run there.
func (s *storage) openFallback(stopped *instance) bool {
	if s.cfg.FallbackDir == "" || time.Now().Before(s.fallback.createAt) {
		return false
	}
	var err error
	if s.disk, err = s.createFallback(); err == nil {
		if meta, c := stopped.makeSnapshot(); meta.Index > 0 {
			err = s.disk.Replace(meta, c.Encode())
		} else {
			s.fsm.reset()
		}
	}
	if err != nil {
		s.leaveDir(err, nil)
	}
	return err == nil
}

// pollPrimary tries to open the raft directory again, without waiting. It returns it when that has succeeded.
func (s *storage) pollPrimary() (d openDir, ok bool) {
	switch f := s.fallback; {
	case f == nil || time.Now().Before(f.retryAt):
	case f.attempt == nil:
		release, canReplace := f.release, s.fsm.content().Doc != nil
		f.release = nil
		f.attempt = beginDiskCall(func() (openDir, error) { return s.reopenPrimary(release, canReplace) })
	case isClosed(f.attempt.done):
		attempt := f.attempt
		f.attempt, f.cause, f.retryAt = nil, cmp.Or(attempt.err, f.cause), time.Now().Add(diskInterval)
		return attempt.result, attempt.err == nil
	}
	return openDir{}, false
}

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

// reopenPrimary returns the raft directory if it can be written. A damaged state stays until there is a replacement.
// It runs as a diskCall.
func (s *storage) reopenPrimary(release func(), canReplace bool) (d openDir, err error) {
	if release != nil {
		release()
	}
	if d.Disk, err = disk.Open(s.makeDiskConfig(s.cfg.Dir), s.fsm.poke); err == nil {
		if err = d.Probe(); err == nil {
			_, d.last, err = s.replayAll(d.Disk, nil)
		}
	}
	if err == nil {
		return d, nil
	}
	if d.close(); !errors.Is(err, disk.ErrDamaged) || !canReplace {
		return openDir{}, err
	}
	path, err := disk.Quarantine(s.cfg.Dir)
	if err != nil {
		return openDir{}, fmt.Errorf("cannot move the damaged raft directory aside: %w", err)
	}
	s.cfg.announceRepair(fmt.Sprintf("the raft log of %s was damaged on its disk; it is kept in %s", s.cfg.Node, path))
	return s.reopenPrimary(nil, false)
}

// returnToPrimary continues with the log on the disk, which may have acknowledged entries that were not applied. Only
// content that is ahead of that log replaces it.
func (s *storage) returnToPrimary(stopped *instance, d openDir) {
	meta, c := stopped.makeSnapshot()
	stored := newMachine(s.cfg.Patch, s.cfg.OnCommit)
	call := beginDiskCall(func() (bool, error) {
		if (Position{c.Epoch, meta.Term, meta.Index}).Compare(d.last) > 0 {
			return false, d.Replace(meta, c.Encode())
		}
		return true, stored.replay(d.Disk, d.Applied.Get())
	})
	if err := call.await(); err != nil {
		s.fallback = &fallback{cause: err, retryAt: time.Now().Add(fallbackMinimum),
			release: func() { <-call.done; d.close() }}
		return
	}
	if isKept := call.result; isKept && pointOf(c).before(pointOf(stored.content())) {
		s.fsm.adopt(stored)
	} else { // the position may be known only from a snapshot in the fallback directory
		_, id := stopped.readApplied()
		s.fsm.current.Store(&applied{c, id})
	}
	openDir{Disk: s.disk}.close()
	s.removeFallback()
	s.disk, s.fallback = d.Disk, nil
}

// closeDirs ends the use of both directories. It leaves a hung disk to the end of the process.
func (s *storage) closeDirs() error {
	d, f := s.disk, s.fallback
	return beginDiskCall(func() (_ bool, err error) {
		if d != nil {
			err = d.Close()
		}
		if f != nil && f.release != nil {
			f.release()
		}
		if f != nil && f.attempt != nil {
			<-f.attempt.done
			f.attempt.result.close()
		}
		return true, err
	}).await()
}
