package checkup

import (
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/lrm"
)

// fenceRetryWindow is for how long a failed fence is reported. A client that still needs it has retried by then.
const fenceRetryWindow = 2 * time.Minute

// checkMemberFences reports the members that a client such as DLM has just failed to fence. That client is blocked,
// although its resources look healthy. The fences of crmd are reported with their unclean nodes.
func (c *checker) checkMemberFences() {
	if c.Corosync == nil {
		return
	}
	for _, m := range c.Corosync.View.Members {
		i := slices.IndexFunc(c.FenceHistory, func(e api.FenceEvent) bool {
			return strings.EqualFold(e.Target, m.Name) && e.Incarnation == m.Incarnation && !e.Pending() &&
				e.Action != "on" && !strings.HasPrefix(e.Client, api.FenceControllerClient)
		})
		if i < 0 {
			continue
		}
		e := &c.FenceHistory[i]
		if e.State == api.FenceFailed && lrm.Status(e.Result.Status) != lrm.Cancelled &&
			c.FenceHistoryAt.Sub(time.UnixMilli(e.Result.Done)) < fenceRetryWindow {
			c.add(Bad, "hcs stonith history", "%s on %s has requested a fence of node %s, which has failed: %s",
				e.Client, e.Origin, m.Name, e.Result.Reason)
		}
	}
}
