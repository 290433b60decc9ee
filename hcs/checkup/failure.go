package checkup

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/hcs/state"
)

func (c *checker) failures() {
	for _, f := range c.Cluster.Failures {
		if rc := lrm.RC(f.RC); rc != rc.Effective() && f.Status == "complete" { // it ends with its cause
			c.add(Attention, "", "%s is degraded on %s: %s", f.Resource, f.Node, cmp.Or(f.Reason, "the agent gives no reason"))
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
		c.add(Bad, "when the cause is gone: hcs resource cleanup "+f.Resource, "%s", what)
	}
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
		return "; it may not run there any more"
	case until != "":
		return "; forgotten at " + until + " (failure-timeout)"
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
