package supervisor

import (
	"context"
	"time"

	"github.com/holdfast-ha/holdfast/hcs/supervisor/policy"
	"github.com/holdfast-ha/holdfast/internal/ondemand"
)

// pollDemand does for an on-demand daemon what a path unit does under systemd.
func (s *Supervisor) pollDemand(ctx context.Context, name string) {
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
			if ondemand.IsWanted(s.cfg.Dirs, name) {
				s.post(ctx)(policy.Wanted{Name: name})
			}
		case <-ctx.Done():
			return
		}
	}
}
