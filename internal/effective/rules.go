package effective

import (
	"time"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/sched/rule"
	"github.com/holdfast-ha/holdfast/sched/scalar"
)

// ruleSummary says what the rules of attribute sets depend on.
type ruleSummary struct {
	isDated, isPerNode bool
	nextChange         int64 // Unix time, 0 for never
}

// NextChange returns the earliest time at which a date rule may change a value. It is zero if none can.
func (c *Config) NextChange() time.Time {
	if at := c.rules().nextChange; at != 0 {
		return time.Unix(at, 0)
	}
	return time.Time{}
}

// DependsOnNode reports whether node attributes may change a value.
func (c *Config) DependsOnNode() bool { return c.rules().isPerNode }

func (c *Config) summarizeRules() (summary ruleSummary) {
	w := c.newWorld(scalar.Health{})
	followed := map[string]bool{}
	var visit func(e *cibxml.Element) bool
	visit = func(e *cibxml.Element) bool {
		switch e.Name {
		case "constraints": // their rules count only where a set refers to them
			return false
		case "rule":
			if ref := e.Get("id-ref"); ref != "" && !followed[ref] {
				followed[ref] = true
				c.lib.Resolve(e).Walk(visit)
			}
		case "expression":
			summary.isPerNode = true
		case "date_expression":
			summary.isDated = true
			_, change := rule.PhaseOf(e, w.Now)
			w.At(change)
		case "date_spec": // a recurring period can begin or end with any minute
			step := time.Minute
			if e.Get("seconds") != "" {
				step = time.Second
			}
			w.At(c.now.Truncate(step).Add(step).Unix())
		}
		return true
	}
	c.conf.Walk(visit)
	summary.nextChange = w.Recheck
	return summary
}
