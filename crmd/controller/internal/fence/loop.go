package fence

import (
	"time"

	"github.com/holdfast-ha/holdfast/api"
)

// coversNewBoot reports whether a request's confirmation will hold although its target is a member again: the machine
// has rebooted, and has not joined since. With sbd, a boot can be faster than every confirmation.
func (m *Machine) coversNewBoot(r *request) bool {
	x := m.members.Member(r.target)
	return r.action != "on" && r.boot != 0 && x != nil && !x.HasJoined && x.Boot != 0 && x.Boot != r.boot
}

// awaitsConfirmation reports whether a fence in flight makes another one of the node needless.
func (m *Machine) awaitsConfirmation(node string) bool {
	for _, r := range m.requests {
		if r.target == node && m.coversNewBoot(r) {
			return true
		}
	}
	return false
}

// overlap is a fence during which its target has booted and joined.
type overlap struct {
	incarnation api.Incarnation // the new one
	ended       time.Time
	took        time.Duration
}

func (m *Machine) recordOverlap(now time.Time, node string, result api.FenceResult) {
	if result.Effect != nil && result.Effect.Overlapped != 0 {
		m.overlaps[node] = overlap{result.Effect.Overlapped, now, durationOf(result)}
	}
}

// computeBootDelay breaks a fence loop. A node that returns while its fence device is acting is reset again, and lost
// in its new incarnation. A fence for that would hit the next boot at the same moment. So it waits for as long as the
// last one took, and fenced cancels it when the node is back. If that is not enough, the delays add up.
//
// A node that has outlived the last fence gets no delay, which would let it win a fence race.
func (m *Machine) computeBootDelay(node string) time.Duration {
	last, hasOverlap := m.overlaps[node]
	d, margin := m.c.Departure(node), time.Duration(m.c.View.Token)*time.Millisecond
	if !hasOverlap || d == nil || d.Incarnation != last.incarnation ||
		time.UnixMilli(d.LastHeard).After(last.ended.Add(margin)) {
		return 0
	}
	return min(last.took+margin, m.timeouts.MaxBackoff)
}
