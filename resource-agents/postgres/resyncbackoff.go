package postgres

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"time"
)

// A failed resync fails the monitor, and the cluster restarts the instance, which begins the next one. So a lasting
// cause needs a backoff that survives the restart. Meanwhile the instance keeps what data it has, and is degraded.

const (
	minResyncBackoff = 10 * time.Second
	maxResyncBackoff = time.Minute
)

var errResyncDeferred = errors.New("the resync will be retried")

// resyncFailure is the last of the consecutive failures to resync from one node.
type resyncFailure struct {
	From    string
	Reason  string
	At      time.Duration // on the monotonic clock
	Backoff time.Duration
}

// next returns the state after another failure. The first one is retried at once.
func (f resyncFailure) next(now time.Duration, from, reason string) resyncFailure {
	next := resyncFailure{From: from, Reason: reason, At: now}
	if from == f.From {
		next.Backoff = min(max(2*f.Backoff, minResyncBackoff), maxResyncBackoff)
	}
	return next
}

// check returns errResyncDeferred during the backoff. Another primary ends that.
func (f resyncFailure) check(now time.Duration, from string) error {
	if from != f.From || now < f.At || now >= f.At+f.Backoff {
		return nil
	}
	return fmt.Errorf("%s; %w", f.Reason, errResyncDeferred)
}

func (x resyncer) failureFile() string { return x.call.StateFile(".resync-failure") }

func (x resyncer) readFailure() (f resyncFailure) {
	raw, _ := os.ReadFile(x.failureFile())
	_ = json.Unmarshal(raw, &f) // without the file, nothing has failed
	return f
}

func (x resyncer) checkBackoff(from string) error { return x.readFailure().check(monotonic(), from) }

// recordResult starts or ends the backoff.
func (x resyncer) recordResult(from string, result error) {
	if result == nil {
		removeIfExists(x.failureFile())
		return
	}
	raw, err := json.Marshal(x.readFailure().next(monotonic(), from, result.Error()))
	if err == nil {
		err = leave(x.failureFile(), string(raw))
	}
	if err != nil {
		x.call.Logf("cannot record the failed resync: %v", err)
	}
}
