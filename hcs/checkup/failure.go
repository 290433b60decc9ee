package checkup

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/hcs/state"
	"github.com/holdfast-ha/holdfast/sched/model"
	"github.com/holdfast-ha/holdfast/sched/score"
)

func (c *checker) failures() {
	for _, f := range c.Cluster.Failures {
		if isDegraded(f) {
			c.add(Bad, "fix the cause; the next healthy monitor clears this", "%s is degraded on %s: %s", f.Resource, f.Node,
				cmp.Or(f.Reason, "its agent gives no reason"))
			continue
		}
		what := fmt.Sprintf("%s of %s failed on %s: %s", f.Operation, f.Resource, f.Node, f.RCText)
		if f.Status != "complete" {
			what = fmt.Sprintf("%s of %s failed on %s: %s", f.Operation, f.Resource, f.Node, strings.ToLower(f.Status))
		}
		if f.Reason != "" {
			what += " (" + f.Reason + ")"
		}
		what += c.lasting(&f)
		c.add(Bad, c.adviseOnFailure(&f), "%s", what)
	}
}

// checkFailCounts reports the fail counts that keep a resource off a node, where no failed operation shows that. A
// restart of crmd loses the operation, and keeps the count.
func (c *checker) checkFailCounts() {
	if c.Diagnosis == nil || c.Diagnosis.Plan == nil {
		return
	}
	type place struct{ resource, node string }
	m, reported := c.Diagnosis.Plan.Model, map[place]bool{}
	for _, f := range c.Cluster.Failures {
		if !isDegraded(f) {
			reported[place{f.Resource, f.Node}] = true
		}
	}
	for _, n := range m.Nodes {
		if !n.HasFailures() || !m.State.Node(n).Online {
			continue
		}
		for _, r := range m.All {
			if r.Kind != model.Primitive || r.Orphan || reported[place{r.Name(), n.Name}] {
				continue
			}
			count, last := m.FailCount(m.State, r, n, nil)
			if count == 0 || !score.ThresholdReached(m, m.State, r, n) {
				continue
			}
			reported[place{r.Name(), n.Name}] = true
			f := state.Failure{Resource: r.Name(), Banned: true}
			if timeout := m.State.Rsc(r).FailureTimeout; timeout > 0 && last > 0 {
				f.Expires = last + timeout
			}
			c.add(Bad, c.adviseOnFailure(&f), "%s has a fail count of %s on %s%s", f.Resource, count, n.Name,
				c.lasting(&f))
		}
	}
}

// isDegraded reports whether a result says that the resource runs with a problem, which is no failure.
func isDegraded(f state.Failure) bool {
	return f.Status == "complete" && lrm.RC(f.RC) != lrm.RC(f.RC).Effective()
}

// repeatsFailure reports whether an alarm only says what the line about a degraded result says.
func (c *checker) repeatsFailure(a api.Alarm) bool {
	return a.Name == "resource.degraded" && c.Cluster != nil &&
		slices.ContainsFunc(c.Cluster.Failures, func(f state.Failure) bool {
			return isDegraded(f) && f.Node == a.Node && f.Resource == a.Subject
		})
}

// lasting says how long a failure has consequences.
func (c *checker) lasting(f *state.Failure) string {
	until := ""
	if f.Expires > c.Cluster.Now.Unix() {
		until = clock(c.Cluster.Now, time.Unix(f.Expires, 0))
	}
	switch {
	case f.Banned && until != "":
		return "; it may not run there until " + until + " (failure-timeout)"
	case f.Banned:
		return "; it may no longer run there"
	case until != "":
		return "; expires at " + until + " (failure-timeout)"
	}
	return ""
}

// clock writes a time of today without its date.
func clock(now, at time.Time) string {
	at = at.In(now.Location())
	if at.Format(time.DateOnly) == now.Format(time.DateOnly) {
		return at.Format(time.TimeOnly)
	}
	return at.Format(time.DateTime)
}
