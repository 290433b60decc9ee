package ocfexec

import (
	"context"
	"errors"
	"fmt"
	"syscall"
	"time"
)

// ErrExhausted is the cause when a command could not be started within its timeout, because the host had no file
// descriptors, processes or memory left. It says nothing about the command.
var ErrExhausted = errors.New("the host is out of resources")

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
// While the host is out of resources, the start is retried for as long as the command's timeout. The command still gets
// the whole timeout afterwards.
func (r *Runner) Exec(ctx context.Context, c Command) (Exit, error) {
	began := time.Now()
	for pause := 10 * time.Millisecond; ; pause = min(2*pause, time.Second) {
		x, err := r.execOnce(ctx, c)
		if !isExhaustion(err) {
			return x, err
		}
		err = fmt.Errorf("%w: %w", ErrExhausted, err)
		r.noteShortage("delayed an agent", err)
		if time.Since(began) >= c.Timeout {
			return x, err
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return x, ctx.Err()
		case <-r.ended:
			return x, ErrStopped
		}
	}
}
