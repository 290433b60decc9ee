package store

import (
	"errors"
	"fmt"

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
		return fmt.Errorf("%w: %w", ErrDisk, s.storage.fallback.cause)
	}
	return s.tryRestart(change, succeeded)
}

// tryRestart ends Run if raft cannot be started in any directory.
func (s *Store) tryRestart(change func(*disk.Disk) error, succeeded func()) error {
	d, pending := s.storage.disk, s.inst.Load().halted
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
	fatal := err
	if err == nil {
		if d.Health.Mended(); change != nil {
			err = run(change)
		}
	}
	switch {
	case err == nil && succeeded != nil:
		succeeded()
	case err != nil && s.storage.canFallBack():
		fatal = s.storage.fallBack(s.inst.Load(), err, pending)
	}
	if fatal == nil {
		fatal = s.start()
	}
	if fatal != nil {
		return s.fsm.fail(errors.Join(err, fatal))
	}
	return err
}

// checkDisk leaves a raft directory that has failed, and returns to one that works again.
func (s *Store) checkDisk() error {
	i := s.inst.Load()
	if cause := i.diskError(); cause != nil && s.storage.canFallBack() {
		_ = s.stop() // raft may hang in a write
		if err := s.storage.fallBack(i, cause, i.halted); err != nil {
			return err
		}
	} else if primary, ok := s.storage.pollPrimary(); ok {
		if err := s.stop(); err != nil {
			return err
		}
		s.storage.returnToPrimary(i, primary)
	} else {
		return nil
	}
	return s.start()
}
