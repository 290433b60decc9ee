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
