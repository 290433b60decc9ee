package store

import (
	"errors"

	"github.com/holdfast-ha/holdfast/crmd/store/disk"
)

// restart stops raft, changes its directory, and starts it again. If the disk fails, the change is made in the fallback
// directory. change may be abandoned on a hung disk, so it must not touch the store; succeeded may. Both may be nil.
// Only the goroutine of Run calls it.
func (s *Store) restart(change func(*disk.Disk) error, succeeded func()) error {
	hadFallback := s.storage.canFallBack()
	err := s.tryRestart(change, succeeded)
	if err != nil && hadFallback && s.fsm.failed() == nil {
		err = s.tryRestart(change, succeeded)
	}
	return err
}

// restartDurably is restart for a change that makes this node a voter, and so must be on its disk.
func (s *Store) restartDurably(change func(*disk.Disk) error, succeeded func()) error {
	if s.storage.fallback != nil {
		return s.storage.explainFallback()
	}
	return s.tryRestart(change, succeeded)
}

// tryRestart leaves a directory that cannot be opened again, and the raft directory after any error.
func (s *Store) tryRestart(change func(*disk.Disk) error, succeeded func()) error {
	d, pending := s.storage.disk, s.inst.Load().halted
	if d == nil {
		return s.storage.explainFallback()
	}
	run := func(step func(*disk.Disk) error) error {
		if !s.storage.canFallBack() {
			return step(d)
		}
		call := beginDiskCall(func() (bool, error) { return true, step(d) })
		pending = call.done
		return call.await()
	}
	err := s.stop()
	if err == nil {
		err = run((*disk.Disk).Reopen)
	}
	isOpen := err == nil
	if isOpen {
		if d.Health.Mended(); change != nil {
			err = run(change)
		}
	}
	switch {
	case err == nil && succeeded != nil:
		succeeded()
	case !isOpen, err != nil && s.storage.canFallBack():
		s.storage.leaveDir(err, pending)
	}
	if fatal := s.resume(); fatal != nil {
		return s.fsm.fail(errors.Join(err, fatal))
	}
	return err
}

// checkDisk leaves a raft directory that has failed, and returns to one that works again.
func (s *Store) checkDisk() error {
	i := s.inst.Load()
	if cause := i.diskError(); cause != nil && s.storage.canFallBack() {
		_ = s.stop() // raft may hang in a write
		s.storage.leaveDir(cause, i.halted)
	} else if primary, ok := s.storage.pollPrimary(); ok {
		if err := s.stop(); err != nil {
			return err
		}
		s.storage.returnToPrimary(i, primary)
	}
	return s.resume()
}

// resume starts raft if it is stopped. While no directory works, it stays stopped, and the loop retries: the node's
// resources do not need raft, and would be fenced if crmd exited.
func (s *Store) resume() error {
	switch i := s.inst.Load(); {
	case !i.stopped:
	case s.storage.disk != nil:
		return s.start()
	case s.storage.openFallback(i):
		if err := s.start(); err != nil {
			s.storage.leaveDir(err, nil)
		}
	}
	return nil
}
