package executor

import (
	"context"
	"errors"
	"slices"
	"syscall"

	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/internal/ocfexec"
)

// Shortage returns what this host has lacked lately for running agents, nil if nothing.
func (e *Executor) Shortage() error { return e.runner.Shortage() }

// IsDelayingAgents reports whether an agent is waiting for the end of a shortage.
func (e *Executor) IsDelayingAgents() bool { return e.runner.IsDelaying() }

// runAgent does not take a passing shortage on the host for a failure of the resource: its stop would fail too.
func (e *Executor) runAgent(ctx context.Context, op Op, c ocfexec.Command) (ocfexec.Exit, error) {
	c.Shortage = &ocfexec.ShortagePolicy{MaxDelay: min(c.Timeout, ocfexec.MaxShortageDelay),
		IsUrgent: op.Task == "stop" || op.Task == "demote", // quorum or a ticket may be lost
		MayRetry: func(x ocfexec.Exit) bool { return isRetryableFailure(op, x.Code) }}
	if op.IntervalMs > 0 {
		c.Shortage.MaxDelay = ocfexec.MaxShortageDelay
	}
	for {
		x, err := e.runner.Exec(ctx, c)
		if err == nil && op.Task == "start" && x.Code != 0 && !x.TimedOut && !x.Cancelled {
			// The exit code would mislead: a shell that cannot fork exits with "invalid parameter", at any step.
			err = e.runner.DetectShortage()
		}
		if op.IntervalMs == 0 || !errors.Is(err, syscall.EMFILE) { // that limit is this daemon's own
			return x, err
		}
	}
}

// isRetryableFailure reports whether an exit code is a failure of an operation that is safe to repeat.
func isRetryableFailure(op Op, code int) bool {
	const lsbStopped = 3
	switch rc := lrm.RC(code); {
	case op.Task != "monitor":
		return op.Task == "stop" && rc != lrm.RCOK
	case op.Class == "ocf" && rc == lrm.RCNotRunning, op.Class != "ocf" && code == lsbStopped:
		return op.IntervalMs > 0 // a probe expects it
	default:
		return !slices.Contains([]lrm.RC{lrm.RCOK, lrm.RCPromoted, lrm.RCDegraded, lrm.RCDegradedPromoted}, rc)
	}
}
