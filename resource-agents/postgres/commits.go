package postgres

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
)

// judgeCommits says whether enough replicas confirm the commits of a primary, given its report and its previous answer.
// The alarm also names stalled replicas that are not needed.
func judgeCommits(now time.Duration, r arbitration.Record, h arbitration.Health, previous arbitration.Commits,
) (commits arbitration.Commits, alarms []string) {
	var stalled []string
	confirming, suspect := 1, 0
	for _, s := range h.Senders {
		switch probe := h.ProbeOf(s.Node, r.Generation).Result; {
		case !slices.Contains(r.Members, s.Node):
		case s.IsStalled(now):
			stalled = append(stalled, s.Node)
		// Probes that keep failing do not count: a firewall may block them while replication works.
		case s.BehindSince != 0 && (probe == "" || probe == arbitration.ProbeSuspect):
			suspect++
		default:
			confirming++
		}
	}
	cause := fmt.Sprintf("%d of %d required replicas are connected", confirming+suspect-1, r.Copies-1)
	if stalled != nil {
		cause = strings.Join(stalled, " and ") + " stopped confirming WAL"
		alarms = []string{cause}
	}
	switch {
	case confirming >= r.Copies:
		return "", alarms
	case confirming+suspect >= r.Copies, stalled == nil && previous == "": // a replica may just be reconnecting
		return arbitration.CommitsUncertain, alarms
	}
	return arbitration.CommitsBlocked, []string{"commits hang: " + cause}
}
