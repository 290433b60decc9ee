package crmd

import (
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/incident"
)

// Each operation changes its incident, which is then written and sent whole. Beyond maxSavesPerWindow, such changes
// wait for the end of the window, so that a large transition does not spend its time on its own record.
const (
	saveWindow        = 250 * time.Millisecond
	maxSavesPerWindow = 16
)

// saveBurst limits how often progress is saved. Only the loop touches it.
type saveBurst struct {
	windowEnd time.Time
	saves     int
	deferred  map[string]api.Incident // the latest version of each
}

// isProgress reports whether an event only says that an operation has begun or succeeded.
func isProgress(ev incident.Event) bool {
	switch ev := ev.(type) {
	case incident.Began:
		return true
	case incident.Ended:
		return ev.OK
	}
	return false
}

// postpone reports whether saving an incident waits. If not, this version replaces one that was waiting.
func (b *saveBurst) postpone(now time.Time, ev incident.Event, in api.Incident) bool {
	delete(b.deferred, in.ID)
	if !now.Before(b.windowEnd) {
		b.windowEnd, b.saves = now.Add(saveWindow), 0
	}
	if b.saves++; b.saves <= maxSavesPerWindow || !isProgress(ev) {
		return false
	}
	if b.deferred == nil {
		b.deferred = make(map[string]api.Incident)
	}
	b.deferred[in.ID] = in
	return true
}

// deadline is when the waiting incidents are due, zero if there are none.
func (b *saveBurst) deadline() time.Time {
	if len(b.deferred) == 0 {
		return time.Time{}
	}
	return b.windowEnd
}

// saveDeferred saves the incidents that have waited.
func (i *incidents) saveDeferred() {
	for _, in := range i.burst.deferred {
		i.save(in)
	}
	clear(i.burst.deferred)
}
