// Package retry repeats an attempt with backoff for as long as its operation may take.
package retry

import (
	"context"
	"time"
)

// Do calls attempt until it succeeds, fails with an error that is not transient, or ctx ends. The pause doubles up to
// maxPause. If ctx ends during a repetition that then fails, Do returns the previous error, which names the real cause.
func Do(ctx context.Context, maxPause time.Duration, transient func(error) bool, attempt func() error) error {
	err := attempt()
	for pause := maxPause / 32; err != nil && transient(err); pause = min(2*pause, maxPause) {
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return err
		}
		if next := attempt(); next == nil || !hasEnded(ctx) {
			err = next
		}
	}
	return err
}

// hasEnded also checks the deadline, because a socket's timer may fire before that of the context.
func hasEnded(ctx context.Context) bool {
	deadline, ok := ctx.Deadline()
	return ctx.Err() != nil || ok && !time.Now().Before(deadline)
}

// Always treats every error as transient.
func Always(error) bool { return true }
