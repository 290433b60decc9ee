package checkup

import (
	"slices"

	"github.com/holdfast-ha/holdfast/internal/verdict"
)

// Health is the state of the whole cluster in one word.
type Health string

const (
	// Healthy means that nothing needs attention. What an administrator has asked for, such as standby, does not count.
	Healthy Health = "healthy"
	// Degraded means that every service runs, but something needs attention.
	Degraded Health = "degraded"
	// Unknown means that no service is known to be down, but the state of some is stale, unmonitored or hidden.
	Unknown Health = "unknown"
	// Unavailable means that a service which should run does not, or that this partition may run none.
	Unavailable Health = "unavailable"
)

// JudgeHealth sums up the facts, and the problems that were found in them.
func JudgeHealth(f Facts, problems []Problem) Health {
	switch availability := f.judge().Availability; {
	case availability == verdict.Unavailable:
		return Unavailable
	case availability == verdict.Uncertain:
		return Unknown
	case slices.ContainsFunc(problems, func(p Problem) bool { return p.Severity != Note }):
		return Degraded
	}
	return Healthy
}

// Observe returns the input for the verdict on the facts.
func (f Facts) Observe() verdict.Input {
	in := f.Diagnosis.Observe()
	if f.CRM != nil || f.Corosync != nil {
		in.Daemons = &verdict.Daemons{CRM: f.CRM, Alarms: f.Alarms}
	}
	if f.Corosync != nil {
		in.Daemons.View = &f.Corosync.View
	}
	return in
}

func (f Facts) judge() *verdict.Verdict {
	if f.Verdict != nil {
		return f.Verdict
	}
	v := verdict.Judge(f.Observe())
	return &v
}

// checkVisibleServices reports what a restricted user can observe, without the causes.
func (c *checker) checkVisibleServices() {
	for _, s := range c.Verdict.List(verdict.Down) {
		if s.Unpromoted {
			c.add(Bad, "hcs explain "+s.ID, "%s has no promoted instance", s.ID)
		} else {
			c.add(Bad, "hcs explain "+s.ID, "%s does not run", s.ID)
		}
	}
	c.failures()
	c.add(Note, "", "access control hides a part of the configuration from this user")
}

// checkOutages reports the services that are down although the scheduler has nothing to say about them, as during a
// slow start.
func (c *checker) checkOutages() {
	for _, s := range c.Verdict.List(verdict.Down) {
		if x := c.Diagnosis.Of(s.ID); s.Cause == "" && (x == nil || x.Cause == "") {
			c.add(Bad, "hcs explain "+s.ID, "%s is not available: %s", s.ID, s.Why)
		}
	}
}

// checkUnknown names the services whose state is not known, one line for each reason.
func (c *checker) checkUnknown() {
	var reasons []string
	ids := map[string][]string{}
	for _, s := range c.Verdict.List(verdict.Unknown) {
		if ids[s.Why] == nil {
			reasons = append(reasons, s.Why)
		}
		ids[s.Why] = append(ids[s.Why], s.ID)
	}
	for _, why := range reasons {
		c.add(Note, "", "the state of %s is unknown: %s", names(ids[why]), why)
	}
}
