package ocfexec

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"syscall"
	"time"
)

// ErrExhausted is the cause when a command could not be run in time, because the host had no file descriptors,
// processes or memory left. It says nothing about the command.
var ErrExhausted = errors.New("the host is out of resources")

// ShortagePolicy delays a command while the host has room for its process, but not for its threads, children or
// memory. With the zero value, the command is not delayed at all.
type ShortagePolicy struct {
	// MaxDelay is when the last attempt is made, however little room there is.
	MaxDelay time.Duration
	// IsUrgent lets the first attempt begin at once, even during a known shortage.
	IsUrgent bool
	// MayRetry reports whether a run has failed, and can be repeated.
	MayRetry func(Exit) bool
}

// The headroom is an estimate. Our own agents need almost 80 MiB, mostly for the Go runtime.
const (
	headroomPIDs   = 16
	headroomMemory = 128 << 20
)

// MaxShortageDelay is how long a service's agent or check waits for the end of a shortage. The service lacks the same
// resources and may be down, so a lasting shortage has to end in a recovery, even if that takes a fence.
const MaxShortageDelay = time.Minute

// shortage is the last time that the runner lacked something of its own.
type shortage struct {
	at  time.Time
	err error
}

// shortageMemory is how long Shortage reports one.
const shortageMemory = time.Minute

// Shortage returns what the runner has lacked lately, such as space for its ledger or file descriptors; nil if nothing.
func (r *Runner) Shortage() error {
	if s := r.shortage.Load(); s != nil && time.Since(s.at) < shortageMemory {
		return s.err
	}
	return nil
}

// IsDelaying reports whether a command is waiting for the end of a shortage.
func (r *Runner) IsDelaying() bool { return r.delayed.Load() > 0 && r.isExhausted.Load() }

// noteShortage records a shortage, and logs its beginning.
func (r *Runner) noteShortage(consequence string, err error) {
	if r.Shortage() == nil {
		r.log.Warn(consequence, "err", err)
	}
	r.shortage.Store(&shortage{time.Now(), err})
}

func isExhaustion(err error) bool {
	return errors.Is(err, syscall.EMFILE) || errors.Is(err, syscall.ENFILE) || errors.Is(err, syscall.EAGAIN) ||
		errors.Is(err, syscall.ENOMEM)
}

// Exec runs a command until it ends. An error means that the command could not be started, and wraps the errno. How a
// command ended is in Exit. When ctx or Run ends, the group is killed and Exit.Cancelled is set.
//
// While the host is out of resources, the start is retried for as long as the command's timeout, or as its
// ShortagePolicy says. The command still gets the whole timeout afterwards.
func (r *Runner) Exec(ctx context.Context, c Command) (Exit, error) {
	policy := cmp.Or(c.Shortage, &ShortagePolicy{MaxDelay: c.Timeout})
	deadline, isUrgent := time.Now().Add(policy.MaxDelay), policy.IsUrgent
	const firstPause = 10 * time.Millisecond
	for pause := firstPause; time.Now().Before(deadline); pause = min(2*pause, time.Second) {
		x, err := r.execWithHeadroom(ctx, c, isUrgent)
		if !isExhaustion(err) {
			return x, err
		}
		if pause == firstPause {
			r.delayed.Add(1)
			defer r.delayed.Add(-1)
		}
		isUrgent = false
		r.isExhausted.Store(true)
		r.noteShortage("delayed an agent", fmt.Errorf("%w: %w", ErrExhausted, err))
		if !x.Started.IsZero() && !time.Now().Before(deadline) { // it has run, and used up the time
			return x, nil
		}
		select {
		case <-time.After(min(pause, time.Until(deadline))):
		case <-ctx.Done():
			return x, ctx.Err()
		case <-r.ended:
			return x, ErrStopped
		}
	}
	x, err := r.execOnce(ctx, c)
	r.isExhausted.Store(isExhaustion(err)) // a host may stay short of headroom for good, and still run its agents
	if isExhaustion(err) {
		err = fmt.Errorf("%w: %w", ErrExhausted, err)
		r.noteShortage("cannot start an agent", err)
	}
	return x, err
}

// execWithHeadroom checks the headroom only on a suspicion, because that costs more than most agents.
func (r *Runner) execWithHeadroom(ctx context.Context, c Command, isUrgent bool) (Exit, error) {
	if c.Shortage == nil {
		return r.execOnce(ctx, c)
	}
	if !isUrgent && r.isExhausted.Load() {
		if err := r.checkHeadroom(); err != nil {
			return Exit{}, err
		}
	}
	x, err := r.execOnce(ctx, c)
	if err == nil && !x.Cancelled && x.Gone == nil && c.Shortage.MayRetry(x) {
		err = r.checkHeadroom()
	}
	return x, err
}

// DetectShortage returns an ErrExhausted if the host lacks the headroom now. It explains the failure of a command that
// cannot simply be repeated.
func (r *Runner) DetectShortage() error {
	err := r.checkHeadroom()
	if err != nil {
		err = fmt.Errorf("%w: %w", ErrExhausted, err)
		r.isExhausted.Store(true)
		r.noteShortage("an agent failed during a shortage", err)
	}
	return err
}

// checkHeadroom takes the headroom for a moment, which tests the PID limits and the commit limit, but not free memory.
// Each process is killed immediately, and keeps its PID as a zombie.
func (r *Runner) checkHeadroom() error {
	r.headroomCheck.Lock() // concurrent checks would take each other's room
	defer r.headroomCheck.Unlock()
	memory, err := syscall.Mmap(-1, 0, headroomMemory, syscall.PROT_WRITE, syscall.MAP_PRIVATE|syscall.MAP_ANON)
	if err != nil {
		return fmt.Errorf("cannot commit %d MiB: %w", headroomMemory>>20, syscall.ENOMEM)
	}
	_ = syscall.Munmap(memory) // cannot fail for a whole mapping
	for range headroomPIDs {
		pid, err := forkExec("/bin/sh", []string{"sh", "-c", ":"}, nil)
		if isExhaustion(err) {
			return fmt.Errorf("cannot create %d processes: %w", headroomPIDs, err)
		} else if err != nil {
			break // that shows no shortage
		}
		ch := &child{pid: pid}
		ch.kill(true)
		defer ch.reap()
	}
	r.isExhausted.Store(false)
	return nil
}

// forkExec is replaced by tests, because root is exempt from RLIMIT_NPROC.
var forkExec = syscall.ForkExec
