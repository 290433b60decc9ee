package crmd

import (
	"context"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crmd/store"
)

// transferAttempts is small, because the leader refuses writes during each attempt.
const transferAttempts = 3

type leadership interface {
	Transfer(ctx context.Context, node string) error
	Status() store.Status
}

// transferLeadership makes target the raft leader. Raft gives up after one election timeout, which a busy target can
// miss and still win the election. So the leader is read back after a failure, and the transfer is retried.
func transferLeadership(ctx context.Context, l leadership, self, target string) error {
	for attempt := 1; ; attempt++ {
		err := l.Transfer(ctx, target)
		if err == nil || target == self || !slices.Contains(l.Status().Voters, target) {
			return err
		}
		leader := ""
		for leader == "" {
			select {
			case <-time.After(retryPause):
				leader = l.Status().Leader
			case <-ctx.Done():
				return err
			}
		}
		if leader == target {
			return nil
		}
		if leader != self || attempt == transferAttempts {
			return err
		}
	}
}
