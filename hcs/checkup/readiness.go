package checkup

import (
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/sched/whatif"
)

// riskAlarm repeats the findings of the readiness check.
const riskAlarm = "failover.at-risk"

// risks lists the findings of the readiness check for which the cluster raises an alarm.
func (c *checker) risks() {
	if c.Readiness == nil {
		c.quorumDevice()
		return
	}
	for _, f := range c.Readiness.Findings {
		switch f.Alarm {
		case "":
		case api.Info:
			c.add(Note, "hcs doctor", "%s", f.Summary)
		default:
			c.add(Attention, f.Fix, "%s", f.Summary)
		}
	}
}

func (c *checker) quorumDevice() {
	if c.Corosync == nil || c.Corosync.View.Quorum.Device.Votes == 0 {
		return
	}
	var cut []string
	for _, m := range c.Corosync.View.Members {
		if !whatif.HasDeviceVote(&c.Corosync.View, m) {
			cut = append(cut, m.Name)
		}
	}
	if len(cut) > 0 {
		c.add(Attention, "hcs quorum device status", "the quorum device does not vote for %s",
			strings.Join(cut, ", "))
	}
}

// repeatsRisk reports whether an alarm is superseded by a readiness check that has just reached every node.
func (c *checker) repeatsRisk(a api.Alarm) bool {
	return a.Name == riskAlarm && c.Readiness != nil &&
		!slices.ContainsFunc(c.Readiness.Facts.Nodes, func(n api.NodeFacts) bool { return n.Error != "" })
}
