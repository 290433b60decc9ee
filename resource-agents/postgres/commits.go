package postgres

import (
	"context"
	"fmt"
	"maps"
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

// judgeStuckCommit covers the waits that no flush position explains, given the primary's previous report.
func judgeStuckCommit(stuck uint64, previous arbitration.Health, cause string) (arbitration.Commits, []string) {
	switch stuck {
	case 0:
		return "", nil
	case previous.StuckCommit:
		return arbitration.CommitsBlocked, []string{"commits hang: " + cause}
	}
	return arbitration.CommitsUncertain, nil
}

// findStuckReplay returns the position at which the quorum's replay has stayed behind its flushed WAL in two reports of
// a primary, or 0.
func findStuckReplay(r arbitration.Record, previous, h arbitration.Health) uint64 {
	readReplayed := func(h arbitration.Health) uint64 {
		h.Senders = slices.Clone(h.Senders)
		for i, s := range h.Senders {
			h.Senders[i].Flushed = s.Replayed
		}
		return r.QuorumPosition(h)
	}
	if position := readReplayed(h); position == readReplayed(previous) && position < r.QuorumPosition(previous) {
		return position
	}
	return 0
}

// senderTimeout is the default of wal_sender_timeout, which administrators turn off for logical replication.
const senderTimeout = time.Minute

// trackCommits adds to a primary's report whether its commits wait. It goes by the rule that the server enforces, which
// is not the recorded one if a reload has failed.
func (x inspector) trackCommits(ctx context.Context, r arbitration.Record, h *arbitration.Health) {
	out, err := x.pg().sql(ctx, "show synchronous_commit", "show synchronous_standby_names")
	level, names, _ := strings.Cut(out, "\n")
	if err == nil {
		r.Rule = parseNames(names, x.node, slices.Concat(r.Members, slices.Collect(maps.Keys(x.reports))))
	}
	now, previous := monotonic(), x.reports[x.node]
	awaitProgress(ctx, r, h, x.engine.receivers)
	commits, alarms := judgeCommits(now, r, *h, previous.Commits)
	h.Commits, h.Alarms = commits, append(alarms, h.Alarms...)
	if commits == "" {
		if level == "remote_apply" { // its clients may cancel their commits between two monitors
			h.StuckCommit = findStuckReplay(r, previous, *h)
		}
		if h.StuckCommit == 0 {
			h.StuckCommit = x.process().findStuckCommit(ctx, r.QuorumPosition(*h))
		}
		commits, alarms = judgeStuckCommit(h.StuckCommit, previous,
			"they wait for a replica's replay (remote_apply), or for the checkpointer")
		h.Commits, h.Alarms = commits, append(alarms, h.Alarms...)
	}
	for _, s := range h.Senders {
		if s.Stalled && now-s.BehindSince > senderTimeout && slices.Contains(r.Members, s.Node) {
			x.call.Logf("terminating the WAL sender of %s: it has confirmed nothing for %v", s.Node, senderTimeout)
			x.pg().terminateSenders(ctx, []string{s.Node})
		}
	}
}

// expireCommitReport replaces trackCommits in a notification. If too few members are left for the quorum, the last
// report must not vouch for commits until the next monitor.
func (x inspector) expireCommitReport(ctx context.Context, c configuration, all []arbitration.Member) {
	copies := max(c.record.Copies, x.call.Int("min_standbys")+1)
	if h := x.reports[x.node]; h.Commits == "" && x.snapshot(c, all).CountRunning() < copies {
		h.Commits = arbitration.CommitsUncertain
		x.peers().publishHealth(ctx, h)
	}
}

// trackCommitsWithoutLogin is trackCommits for a primary that refuses the agent.
func (x inspector) trackCommitsWithoutLogin(ctx context.Context, h *arbitration.Health) {
	h.StuckCommit = x.process().findStuckCommit(ctx, anyPosition)
	// A client may have just cancelled its commit. Its retry hangs too.
	if h.StuckCommit == 0 && x.call.Action == "monitor" && pause(ctx, progressTimeout) == nil {
		h.StuckCommit = x.process().findStuckCommit(ctx, anyPosition)
	}
	commits, alarms := judgeStuckCommit(h.StuckCommit, x.reports[x.node], "too few replicas confirm them")
	h.Commits, h.Alarms = commits, append(alarms, h.Alarms...)
}
