package fence

import (
	"time"

	"github.com/holdfast-ha/holdfast/api"
)

// attempt is the last request to fence a node.
type attempt struct {
	incarnation  api.Incarnation
	began, ended time.Time // ended is zero until the result has arrived
}

// computeBootDelay breaks a fence loop. A node that returns while its fence device is acting is reset again, and lost
// in its new incarnation. A fence for that would hit the next boot at the same moment. So it waits for as long as the
// last one took to hit, and fenced cancels it when the node is back. If that is not enough, the delays add up.
func (m *Machine) computeBootDelay(node string) time.Duration {
	last, d := m.attempts[node], m.c.Departure(node)
	if last == nil || d == nil || d.Incarnation == last.incarnation {
		return 0
	}
	heard, margin := time.UnixMilli(d.LastHeard), time.Duration(m.c.View.Token)*time.Millisecond
	if heard.Before(last.began) || !last.ended.IsZero() && heard.After(last.ended.Add(margin)) {
		return 0
	}
	return min(heard.Sub(last.began)+margin, m.timeouts.MaxBackoff)
}
