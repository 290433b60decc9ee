package engine

import (
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/corosyncd/member"
)

// pathHistory has the last times at which an echo of one incarnation of a peer was overdue.
type pathHistory struct {
	incarnation     api.Incarnation
	lossy, degraded time.Time
}

// trackPath is called for each heartbeat, before its echo is recorded. The age of the previous echo covers latency and
// loss in both directions.
func (e *Engine) trackPath(now time.Time, i int, incarnation api.Incarnation) {
	h, t := &e.peers[i].path, &e.cfg.Timing
	switch age := e.measureEchoAge(now, i); {
	case h.incarnation != incarnation:
		*h = pathHistory{incarnation: incarnation}
	case age <= t.Interval*5/2: // each direction waits for up to one interval
	case age-e.LateSince(now.Add(-age)) > t.Token: // this node's own pause is no fault of the peer
		h.lossy, h.degraded = now, now
	default:
		h.lossy = now
	}
}

// ratePath holds an overdue echo against a path for as long as another path needs to time out.
func (e *Engine) ratePath(now time.Time, i int) member.PathState {
	h := &e.peers[i].path
	switch since := now.Add(-e.cfg.Timing.Token - e.suspicion.grace); {
	case h.degraded.After(since):
		return member.DegradedPath
	case h.lossy.After(since):
		return member.LossyPath
	}
	return member.HealthyPath
}
