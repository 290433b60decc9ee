package plan

import "time"

// The scheduler does not always reach its result in one plan. For example, the plan that restarts an instance after a
// failed promotion never promotes it. So a transition that leaves something inactive is followed by another plan.
// That one is only carried out if it activates more than it deactivates: placement can oscillate, and a working primary
// must not be demoted at once for the candidate that has just failed.

const (
	reasonFollowUp   = "The last transition left resources inactive"
	maxFollowUpDelay = time.Minute
)

// followUp is the timer for that plan. Its zero value is idle.
type followUp struct {
	at time.Time
	// delay is the backoff for the next one, so that a lasting failure causes no restart loop at full speed.
	delay time.Duration
}

func (f *followUp) arm(now time.Time) {
	f.at, f.delay = now.Add(f.delay), min(max(2*f.delay, time.Second), maxFollowUpDelay)
}
