package systemd

import (
	"context"
	"strings"

	"github.com/holdfast-ha/holdfast/internal/proc"
)

// systemd can stall, as on a hung NFS mount, while its services keep working. A failed monitor would lead to a stop
// that fails too, and then to a fence. So a unit keeps its state meanwhile, unless its main process exits.

// recordSighting notes that a unit is running.
func (c *Client) recordSighting(ctx context.Context, conn *connection, unit string) {
	var main proc.Process
	if strings.HasSuffix(unit, ".service") {
		p, err := conn.GetUnitTypePropertyContext(ctx, unit, "Service", "MainPID")
		if err != nil {
			return
		}
		if pid, _ := p.Value.Value().(uint32); pid != 0 {
			if main, err = proc.Read(int(pid)); err != nil {
				c.sightings.Delete(unit)
				return
			}
		}
	}
	c.sightings.Store(unit, main)
}

// isStillRunning checks a unit without systemd.
func (c *Client) isStillRunning(unit string) bool {
	sighting, _ := c.sightings.Load(unit)
	main, ok := sighting.(proc.Process)
	return ok && (main.PID == 0 || proc.Alive(main.PID, main.Start))
}
