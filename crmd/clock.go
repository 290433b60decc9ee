package crmd

import (
	"context"
	"maps"
	"time"

	"github.com/holdfast-ha/holdfast/internal/wakeup"
)

// watchClocks keeps the status and the log informed of clocks that make certificates invalid, until ctx ends.
func (d *Daemon) watchClocks(ctx context.Context) {
	var known map[string]string
	for {
		if found := d.findClockProblems(); !maps.Equal(found, known) {
			for node, problem := range found {
				if known[node] != problem {
					d.log.Error("cannot authenticate connections between nodes; correct the clock", "why", problem)
				}
			}
			known = found
			_ = d.calls.Post(func(time.Time) { d.clockProblems = found }) // fails only when the daemon ends
		}
		select {
		case <-time.After(wakeup.Until(2 * time.Second)):
		case <-ctx.Done():
			return
		}
	}
}

func (d *Daemon) findClockProblems() map[string]string {
	if err := d.identity.Identity().CheckClock(); err != nil {
		return map[string]string{d.node: err.Error()}
	}
	found := map[string]string{}
	for _, m := range d.certificates.latest().Members {
		if problem := d.peers.ClockProblem(m.Name); problem != "" {
			found[m.Name] = problem
		}
	}
	return found
}
