package ocf

import (
	"context"
	"errors"
	"os"

	"github.com/holdfast-ha/holdfast/internal/proc"
)

// Service is the root process of a resource, such as PostgreSQL's postmaster.
type Service struct {
	PID int
	// Start is the process's start time in clock ticks after boot, as in /proc/PID/stat.
	Start uint64
	// ChecksDisk means that the agent detects a hung disk itself, so the cluster must not kill the service for state D.
	ChecksDisk bool
}

// ReportService tells Holdfast which process to supervise for this resource. The zero Service means none. Other
// cluster managers ignore the report. A failure is only logged, because the resource works without supervision.
func (c *Call) ReportService(s Service) {
	if err := proc.WriteService(c.stateDir(), c.Instance, proc.Service(s)); err != nil {
		c.Logf("cannot report the main process, so a hang is noticed only by the monitor: %v", err)
	}
}

// ReportedService returns the process of the last ReportService. It may have exited since.
func (c *Call) ReportedService() Service {
	s, _ := proc.ReadService(c.stateDir(), c.Instance)
	return Service(s)
}

// timeoutMarker is the line on stderr that makes Holdfast record exit code 1 as a timeout. OCF has no exit code for
// that. An agent that gives up before the cluster does would otherwise bypass the retries on an overloaded node.
const timeoutMarker = "ocf-timed-out"

// isTimeout reports whether an error was caused by an expired deadline.
func isTimeout(err error) bool {
	var e *Error
	return errors.As(err, &e) && e.timedOut ||
		errors.Is(err, context.DeadlineExceeded) || errors.Is(err, os.ErrDeadlineExceeded)
}

// retryMarker is the line on stderr that reports an error from MarkRetryable.
const retryMarker = "ocf-retryable"

type retryableError struct{ error }

func (e retryableError) Unwrap() error { return e.error }

// MarkRetryable marks the error of a start that has done no harm, and may succeed later. Holdfast then retries the
// start with a backoff. The exit code stays the same, and other cluster managers ignore the mark.
func MarkRetryable(err error) error {
	if err == nil {
		return nil
	}
	return retryableError{err}
}
