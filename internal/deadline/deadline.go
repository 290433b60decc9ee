// Package deadline compares the times at which state machines want to be woken.
package deadline

import "time"

// Earliest returns the first of the times. The zero time means never, and is the result only when there is no other time.
func Earliest(times ...time.Time) time.Time {
	var first time.Time
	for _, t := range times {
		if !t.IsZero() && (first.IsZero() || t.Before(first)) {
			first = t
		}
	}
	return first
}

// NextTick returns the next multiple of a period on the wall clock. The result keeps the monotonic reading of now, and
// is at most one period away, so a step of the clock only shifts the phase.
func NextTick(now time.Time, period time.Duration) time.Time {
	wait := now.Truncate(period).Add(period).Sub(now.Round(0))
	if wait < period/16 {
		wait = period // the last tick was a little early
	}
	return now.Add(wait)
}
