package postgres

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
)

// progressTimeout is how long a replica may confirm nothing before commits that need it count as uncertain.
const progressTimeout = time.Second

// awaitProgress clears BehindSince of the senders that advance, until there are enough of them: one sample cannot tell
// a busy replica from one that has just stalled. It does not wait for a replica whose probe has just failed, because
// the recovery from that loss would wait for this monitor.
func awaitProgress(ctx context.Context, r arbitration.Record, h *arbitration.Health,
	listReceivers func(context.Context) (uint64, []receiver, error),
) {
	isAwaited := func(s arbitration.Sender) bool {
		return s.BehindSince != 0 && !s.Stalled && h.ProbeOf(s.Node, r.Generation).Result != arbitration.ProbeSuspect
	}
	for began := time.Now(); time.Since(began) < progressTimeout && slices.ContainsFunc(h.Senders, isAwaited); {
		if commits, _ := judgeCommits(monotonic(), r, *h, ""); commits != arbitration.CommitsUncertain ||
			pause(ctx, time.Millisecond+time.Since(began)/2) != nil {
			return
		}
		_, list, _ := listReceivers(ctx) // without an answer, no progress is known
		for i, s := range h.Senders {
			if slices.ContainsFunc(list, func(r receiver) bool { return r.node == s.Node && r.flushed > s.Flushed }) {
				h.Senders[i].BehindSince, h.Senders[i].Stalled = 0, false
			}
		}
	}
}

// judgeCommits says whether enough replicas confirm the commits of a primary, given its report and its previous answer.
// The alarm also names stalled replicas that are not needed.
func judgeCommits(now time.Duration, r arbitration.Record, h arbitration.Health, previous arbitration.Commits,
) (commits arbitration.Commits, alarms []string) {
	var stalled []string
	confirming, suspect := 1, 0
	for _, s := range h.Senders {
		switch {
		case !slices.Contains(r.Members, s.Node):
		case s.IsStalled(now):
			stalled = append(stalled, s.Node)
		case s.BehindSince != 0:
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
