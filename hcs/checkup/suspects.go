package checkup

import (
	"time"

	"github.com/holdfast-ha/holdfast/fencing/budget"
)

// checkSuspects reports the members in their grace period. They still count as online, but may serve nothing.
func (c *checker) checkSuspects() {
	if c.Corosync == nil {
		return
	}
	v := &c.Corosync.View
	limit := budget.Text(time.Duration(v.Token+v.Grace) * time.Millisecond)
	for _, s := range v.Suspects {
		c.add(Attention, "it is lost after "+limit+" of silence, or as soon as its fence device reads off",
			"node %s is suspect: its heartbeats are missing", s.Name)
	}
}
