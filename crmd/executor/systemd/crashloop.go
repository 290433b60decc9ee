package systemd

import (
	"context"
	"sync"
	"time"
)

// A service of Type=simple is active as soon as it is forked, even if it cannot run on this node. Only a failed start
// moves it away. A wait after every start would delay each failover, so only the restart after an early exit has one.
const (
	// earlyExit is how soon after its start a monitor must have found the unit down. It allows for the rate limit of
	// failure events.
	earlyExit = 10 * time.Second
	// minUptime is how long the unit must then stay active.
	minUptime = 2 * time.Second
)

// crashLoops knows which units have exited right after their last start. Its zero value is ready.
type crashLoops struct {
	mu   sync.Mutex
	runs map[string]unitRun
}

type unitRun struct {
	startedAt      time.Time
	hasExitedEarly bool
}

// noteStart begins a run, and reports whether the one before has exited early.
func (l *crashLoops) noteStart(unit string, now time.Time) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.runs == nil {
		l.runs = map[string]unitRun{}
	}
	last := l.runs[unit]
	l.runs[unit] = unitRun{startedAt: now}
	return last.hasExitedEarly
}

func (l *crashLoops) noteDown(unit string, now time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if run, ok := l.runs[unit]; ok && now.Sub(run.startedAt) < earlyExit {
		l.runs[unit] = unitRun{hasExitedEarly: true}
	}
}

// awaitUptime returns the state of a unit after minUptime, or as soon as it is not running. It uses at most half of
// the time that the operation has left.
func awaitUptime(ctx context.Context, conn *connection, unit string) (state string, err error) {
	began, wait := time.Now(), minUptime
	if deadline, ok := ctx.Deadline(); ok {
		wait = min(wait, time.Until(deadline)/2)
	}
	err = poll(ctx, func() (bool, error) {
		state, err = settled(ctx, conn, unit)
		return !running(state) || time.Since(began) >= wait, err
	})
	return state, err
}
