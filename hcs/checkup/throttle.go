package checkup

import (
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/api"
)

const throttleAdvice = "hcs throttle shows the limits, and hcs throttle --help how to change them"

// findWaiter returns the start of a resource, if the throttle holds it back.
func (c *checker) findWaiter(rsc string) *api.ThrottleWaiter {
	for _, n := range c.Throttled {
		for i, w := range n.Waiting {
			if id, _, _ := strings.Cut(w.Resource, ":"); id == rsc && w.Task == "start" {
				return &n.Waiting[i]
			}
		}
	}
	return nil
}

// explainWait completes the line about a resource that is about to start.
func (c *checker) explainWait(rsc, why, advice string) (string, string) {
	if w := c.findWaiter(rsc); w != nil {
		c.explained = append(c.explained, w)
		return why + ", but waits for the throttle: " + w.Reason, throttleAdvice
	}
	return why, advice
}

// throttle has one line for each node and limit behind which other actions wait.
func (c *checker) throttle() {
	for _, n := range c.Throttled {
		var reasons []string
		actions := make(map[string][]string)
		for i, w := range n.Waiting {
			if slices.Contains(c.explained, &n.Waiting[i]) {
				continue
			}
			if !slices.Contains(reasons, w.Reason) {
				reasons = append(reasons, w.Reason)
			}
			name := w.Action
			if w.Resource != "" {
				name = w.Task + " of " + w.Resource
			}
			actions[w.Reason] = append(actions[w.Reason], name)
		}
		for _, reason := range reasons {
			why := ""
			if reason != "" { // a DC of an older version does not say
				why = "; " + reason
			}
			waiting := names(actions[reason])
			c.add(Attention, throttleAdvice, "waiting for the throttle on %s: %s%s", n.Node, waiting, why)
		}
	}
}
