package postgres

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
)

// A timeline and an LSN do not identify WAL: a primary that was reverted, and not started by the agent, writes the same
// positions a second time. PostgreSQL does not check that. Its replicas would overwrite their own WAL, and confirm new
// commits with their old positions. So servers compare the records themselves. A comparison that fails is no match.

var (
	// errWALMismatch means that two servers have different WAL of one timeline. Either may have acknowledged commits.
	errWALMismatch = errors.New("WAL mismatch on one timeline")
	// errReverted is the same finding where the other server is known to be right.
	errReverted = errors.New("it was reverted, reset or started by hand")
)

// streamedSQL is true on a replica whose newest WAL has arrived by streaming since its start. A primary has written
// that, because no replica streams from another one that has not been checked.
const streamedSQL = "select pg_is_in_recovery() and pg_last_wal_receive_lsn() >= pg_last_wal_replay_lsn()"

// hasStreamed is false if the server does not answer.
func (s remoteServer) hasStreamed(ctx context.Context) bool {
	streamed, err := s.query(ctx, sqlConnection, streamedSQL)
	return err == nil && streamed == "t"
}

// history returns the timelines of this node's WAL up to an end.
func (w walDirectory) history(end fork) []fork { return append(w.forks(end.timeline), end) }

// sharesTimeline also compares the forks, because a restore by hand can reuse a timeline's number.
func (w walDirectory) sharesTimeline(timeline uint64, other remoteWAL) bool {
	return other.timeline == timeline && slices.Equal(w.forks(timeline), parseForks(other.historyFile))
}

// compareWAL returns errWALMismatch if the last WAL that two timeline histories share differs on another server. WAL
// that either server has removed does not differ, unless pg_resetwal has removed this node's.
func (w walDirectory) compareWAL(ctx context.Context, own, other []fork, server remoteServer) error {
	sharedEnd := findDivergence(own, other)
	if w.isResetAfter(sharedEnd) {
		return errWALMismatch
	}
	sample := w.readLastSample(own, sharedEnd)
	if sample.end() == 0 {
		return nil
	}
	// A promotion copies the segment with the fork to the new timeline, and may rename the old file.
	for len(other) > 1 && w.floor(other[0].at) <= sample.start {
		other = other[1:]
	}
	theirs, err := w.readRemoteSample(ctx, server, other[0].timeline, sample.start)
	switch {
	case err != nil:
		return fmt.Errorf("cannot compare the WAL: %w", err)
	case sample.conflictsWith(theirs):
		return errWALMismatch
	}
	return nil
}

// checkSource returns errWALMismatch if a server lacks WAL that its timeline history claims to share with this node.
// The end of this node's WAL must have been read before the server was identified.
func (w walDirectory) checkSource(ctx context.Context, end fork, source remoteWAL) error {
	if w.sharesTimeline(end.timeline, source) && source.position < end.at {
		return errWALMismatch
	}
	return w.compareWAL(ctx, w.history(end), source.history(), source.remoteServer)
}

// compareRemotes is compareWAL for two other servers. It reads only the pages before the end of the shorter WAL, so it
// fails if those have no record, as after a segment switch.
func (w walDirectory) compareRemotes(ctx context.Context, a, b remoteWAL) error {
	if a.timeline != b.timeline || a.historyFile != b.historyFile {
		return nil
	}
	last := min(a.position, b.position) - 1
	start := last - min(last%w.segmentSize, sampleSize/2)
	start -= start % walPageSize
	var ofA, ofB walSample
	err := together(
		func() (err error) { ofA, err = w.readRemoteSample(ctx, a.remoteServer, a.timeline, start); return err },
		func() (err error) { ofB, err = w.readRemoteSample(ctx, b.remoteServer, b.timeline, start); return err })
	switch {
	case err != nil:
		return fmt.Errorf("cannot compare the WAL: %w", err)
	case ofA.conflictsWith(ofB):
		return errWALMismatch
	case ofA.end() == 0 || ofB.end() == 0:
		return fmt.Errorf("cannot compare the WAL: no record after %s", formatLSN(start))
	}
	return nil
}

// mayStreamFromCandidate reports whether a candidate has streamed its own WAL, and agrees with this node's timeline. It
// does not identify the server first, because a failover waits for it.
func (x timelineFiles) mayStreamFromCandidate(ctx context.Context, node string) bool {
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	w, candidate := x.listWAL(), x.programs().remoteServer(node)
	history := w.history(fork{x.newestTerm(false), anyPosition})
	var hasStreamed bool
	err := together(
		func() error { return w.compareWAL(ctx, history, history, candidate) },
		func() error { hasStreamed = candidate.hasStreamed(ctx); return nil })
	return err == nil && hasStreamed
}

// checkFetchSource applies the rule of checkCandidate to a member that is ahead of the candidate. A check after the
// fetch would be too late: the locked replicas stream from the candidate, and overwrite their own WAL.
func (x watermarks) checkFetchSource(ctx context.Context, r arbitration.Record, all []arbitration.Member, node string,
) error {
	if x.isOpenGauss() || r.Generation == 0 {
		return nil
	}
	if err := x.prober().dialServer(ctx, x.routes.findHost(node)); err != nil {
		return err
	}
	var source remoteWAL
	var hasStreamed bool
	err := together( // a server that hangs costs one timeout
		func() (err error) { source, err = x.wal().identifyNode(ctx, node); return err },
		func() error { hasStreamed = x.programs().remoteServer(node).hasStreamed(ctx); return nil })
	if err != nil || hasStreamed {
		return err
	}
	w := x.wal().listWAL()
	rest := slices.DeleteFunc(slices.Clone(all), func(m arbitration.Member) bool { return m.Node == node })
	results := x.compareWithMembers(ctx, r, rest, func(ctx context.Context, member remoteWAL) error {
		return w.compareRemotes(ctx, source, member)
	})
	if err := findWitness(results); err != nil {
		return err
	}
	return checkMatches(r.Rule, []string{x.node, node}, results) // the fetch compares the candidate's own WAL
}

// checkCandidate precedes a promotion. Unless all of the candidate's WAL is known to come from the primary, only those
// members count for the quorum whose WAL matches.
func (x watermarks) checkCandidate(ctx context.Context, c configuration, all []arbitration.Member) error {
	if x.isOpenGauss() {
		return nil
	}
	if pg, ok := x.postgres(); ok && !x.isLoginBypassed() {
		if streamed, _ := pg.sql(ctx, streamedSQL); streamed == "t" {
			return nil
		}
	}
	marks := positionMarks{Positions: map[string]uint64{}}
	if err := x.readMarks(ctx, c, &marks); err != nil {
		x.call.Logf("cannot read the members' WAL positions: %v", err) // the comparison decides alone
	}
	if err := x.checkMarkedRecord(c, marks); err != nil {
		return err
	}
	results := x.compareWithMembers(ctx, c.record, all, x.compareOwnWAL)
	if err := x.checkWitnesses(c.record, results); err != nil {
		return err
	}
	// A start without standby.signal would have ended the transaction that blocks the logins.
	if c.record.Generation == 0 || c.record.Primary == x.node || x.isVouchedFor(marks) || x.isLoginBypassed() {
		return nil
	}
	return checkMatches(c.record.Rule, []string{x.node}, results)
}

// comparison is the result of comparing a server's WAL with that of a member.
type comparison struct {
	node string
	// err is errReverted if the member has streamed WAL that the server lacks, and errWALMismatch if either may be
	// right.
	err error
}

// checkMatches returns an error if a quorum may consist of members that are absent, or whose comparison has failed.
func checkMatches(rule arbitration.Rule, matching []string, results []comparison) error {
	var failures []string
	for _, r := range results {
		if r.err == nil {
			matching = append(matching, r.node)
		} else {
			failures = append(failures, r.node+": "+connectionCause(r.err))
		}
	}
	if failures == nil || rule.Covers(matching) {
		return nil
	}
	return fmt.Errorf("it may lack the commits of %s", strings.Join(failures, "; "))
}

// checkAgainstReplicas is the check of a running primary. It ignores replicas that do not answer.
func (x watermarks) checkAgainstReplicas(ctx context.Context, r arbitration.Record, replicas []arbitration.Member,
) error {
	if x.isOpenGauss() {
		return nil
	}
	return x.checkWitnesses(r, x.compareWithMembers(ctx, r, replicas, x.compareOwnWAL))
}

// checkWitnesses marks the data as diverged if a comparison has shown that, and then returns errReverted.
func (x watermarks) checkWitnesses(r arbitration.Record, results []comparison) error {
	if err := findWitness(results); err != nil {
		return errors.Join(err, x.writeWatermark(arbitration.NewDivergedWatermark(r)))
	}
	return nil
}

// findWitness returns errReverted, with the name of the first member that has shown it.
func findWitness(results []comparison) error {
	i := slices.IndexFunc(results, func(c comparison) bool { return errors.Is(c.err, errReverted) })
	if i < 0 {
		return nil
	}
	return fmt.Errorf("%w, and lacks WAL that %s has received", errReverted, results[i].node)
}

// walComparer compares some WAL with that of a member. A member on another timeline has nothing to compare.
type walComparer func(ctx context.Context, member remoteWAL) error

// compareWithMembers has a result for each other member of the record that runs, and has data.
func (x watermarks) compareWithMembers(ctx context.Context, r arbitration.Record, all []arbitration.Member,
	compare walComparer,
) (results []comparison) {
	for _, m := range all {
		if m.Node != x.node && !m.Dead && m.Term != 0 && slices.Contains(r.Members, m.Node) {
			results = append(results, comparison{node: m.Node})
		}
	}
	ctx, cancel := context.WithTimeout(ctx, x.call.Timeout()/4)
	defer cancel()
	var group sync.WaitGroup
	for i := range results {
		group.Go(func() { results[i].err = x.compareWithMember(ctx, results[i].node, compare) })
	}
	group.Wait()
	return results
}

// compareWithMember returns the error of a comparison.
func (x watermarks) compareWithMember(ctx context.Context, node string, compare walComparer) error {
	if err := x.prober().dialServer(ctx, x.routes.findHost(node)); err != nil {
		return err
	}
	member, err := x.wal().identifyNode(ctx, node)
	if err != nil {
		return err
	}
	if err = compare(ctx, member); errors.Is(err, errWALMismatch) && member.hasStreamed(ctx) {
		return errReverted
	}
	return err
}

// compareOwnWAL is the walComparer of this node's server.
func (x watermarks) compareOwnWAL(ctx context.Context, replica remoteWAL) error {
	w := x.wal().listWAL()
	if !w.sharesTimeline(x.wal().newestTerm(false), replica) {
		return nil
	}
	// The insert position is read last, so no replica of a running primary is ahead of it. A standby has none,
	// and may be behind.
	inserted, _ := x.pg().sql(ctx, "select pg_current_wal_insert_lsn() where not pg_is_in_recovery()")
	if inserted != "" && lsn(inserted) < replica.position {
		return errWALMismatch
	}
	return w.compareWAL(ctx, replica.history(), replica.history(), replica.remoteServer)
}
