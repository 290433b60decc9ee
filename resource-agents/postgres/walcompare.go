package postgres

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
)

// A timeline and an LSN do not identify WAL: a primary that was reverted, and not started by the agent, writes the same
// positions a second time. PostgreSQL does not check that. Its replicas would overwrite their own WAL, and confirm new
// commits with their old positions. So servers compare the records themselves.

var (
	// errWALMismatch means that two servers have different WAL of one timeline. Either may have acknowledged commits.
	errWALMismatch = errors.New("WAL mismatch on one timeline")
	// errReverted is the same finding where the other server is known to be right.
	errReverted = errors.New("it was reverted or started by hand")
)

// streamedSQL is true on a replica whose newest WAL has arrived by streaming since its start. It cannot have written
// that itself.
const streamedSQL = "select pg_is_in_recovery() and pg_last_wal_receive_lsn() >= pg_last_wal_replay_lsn()"

// sqlConnection runs SQL in a WAL sender, which does not count towards max_connections.
const sqlConnection = "replication=database dbname=postgres"

// remoteQuery runs a statement on another server, with additional connection settings.
type remoteQuery func(ctx context.Context, settings, statement string) (string, error)

// remoteWAL describes the WAL of another server.
type remoteWAL struct {
	query              remoteQuery
	system             string
	timeline, position uint64
	historyFile        string
}

// identifyServer needs only the privileges of a WAL receiver.
func identifyServer(ctx context.Context, query remoteQuery) (remoteWAL, error) {
	out, err := query(ctx, "replication=true", "IDENTIFY_SYSTEM")
	if err != nil {
		return remoteWAL{}, err
	}
	c := strings.Split(out, "|")
	if len(c) < 3 {
		return remoteWAL{}, fmt.Errorf("unexpected result of IDENTIFY_SYSTEM: %q", out)
	}
	r := remoteWAL{query: query, system: c[0], position: lsn(c[2])}
	if r.timeline, err = strconv.ParseUint(c[1], 10, 64); err != nil || r.timeline <= 1 {
		return r, err
	}
	out, err = query(ctx, "replication=true", fmt.Sprintf("TIMELINE_HISTORY %d", r.timeline))
	_, out, _ = strings.Cut(out, "|")
	r.historyFile = strings.ReplaceAll(out, `\x0a`, "\n")
	return r, err
}

// identifyNode fails if the node has another database.
func (x timelineFiles) identifyNode(ctx context.Context, node string) (remoteWAL, error) {
	r, err := identifyServer(ctx, x.programs().queryNode(node))
	if err != nil {
		return r, fmt.Errorf("cannot get the timeline history from %s: %w", node, err)
	}
	if r.system != x.dir().system() {
		return r, x.peers().anotherDatabase(node, r.system)
	}
	return r, nil
}

func (x programs) queryNode(node string) remoteQuery {
	return func(ctx context.Context, settings, statement string) (string, error) {
		return x.remote(ctx, node, settings, statement)
	}
}

// history returns the server's timelines with their ends.
func (r remoteWAL) history() []fork {
	return append(parseForks(r.historyFile), fork{r.timeline, r.position})
}

// history returns the timelines of this node's WAL up to an end.
func (w walDirectory) history(end fork) []fork { return append(w.forks(end.timeline), end) }

// sharesTimeline also compares the forks, because a restore by hand can reuse a timeline's number.
func (w walDirectory) sharesTimeline(timeline uint64, other remoteWAL) bool {
	return other.timeline == timeline && slices.Equal(w.forks(timeline), parseForks(other.historyFile))
}

// hasConflict compares the last WAL that two timeline histories share. It finds no conflict if the other server has
// removed that WAL, or refuses pg_read_binary_file: replication must not depend on that privilege.
func (w walDirectory) hasConflict(ctx context.Context, own, other []fork, query remoteQuery) bool {
	sample := w.readLastSample(own, findDivergence(own, other))
	if sample.end() == 0 {
		return false
	}
	// A promotion copies the segment with the fork to the new timeline, and may rename the old file.
	for len(other) > 1 && w.floor(other[0].at) <= sample.start {
		other = other[1:]
	}
	out, err := query(ctx, sqlConnection, fmt.Sprintf(
		"select encode(pg_read_binary_file('pg_wal/%s', %d, %d, true), 'hex')",
		w.segmentName(other[0].timeline, sample.start), sample.start%w.segmentSize, sampleSize))
	data, _ := hex.DecodeString(out)
	return err == nil && sample.conflictsWith(w.parseSample(sample.start, data))
}

// checkSource returns errWALMismatch if a server lacks WAL that its timeline history claims to share with this node.
// The end of this node's WAL must have been read before the server was identified.
func (w walDirectory) checkSource(ctx context.Context, end fork, source remoteWAL) error {
	if w.sharesTimeline(end.timeline, source) && source.position < end.at ||
		w.hasConflict(ctx, w.history(end), source.history(), source.query) {
		return errWALMismatch
	}
	return nil
}

// conflictsWithCandidate takes one query, because a failover waits for it. It compares this node's timeline only.
func (x timelineFiles) conflictsWithCandidate(ctx context.Context, node string) bool {
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	w := x.listWAL()
	history := w.history(fork{x.newestTerm(false), anyPosition})
	return w.hasConflict(ctx, history, history, x.programs().queryNode(node)) || ctx.Err() != nil
}

// checkCandidate compares a candidate with the other members, unless it has streamed its WAL.
func (x watermarks) checkCandidate(ctx context.Context, r arbitration.Record, all []arbitration.Member) error {
	if pg, ok := x.postgres(); ok {
		if streamed, _ := pg.sql(ctx, streamedSQL); streamed == "t" {
			return nil
		}
	}
	return x.checkAgainstReplicas(ctx, r, all)
}

// checkAgainstReplicas looks for a member that has streamed WAL of this server's timeline which this server should
// have. If it finds one, the data counts as restored, and the result is errReverted.
func (x watermarks) checkAgainstReplicas(ctx context.Context, r arbitration.Record, replicas []arbitration.Member,
) error {
	if x.isOpenGauss() {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, x.call.Timeout()/4)
	defer cancel()
	witnesses := make([]string, len(replicas))
	var group sync.WaitGroup
	for i, m := range replicas {
		group.Go(func() {
			isMember := m.Node != x.node && !m.Dead && m.Term != 0 && slices.Contains(r.Members, m.Node)
			if isMember && x.lacksWALOf(ctx, m.Node) {
				witnesses[i] = m.Node
			}
		})
	}
	group.Wait()
	witness := cmp.Or(witnesses...)
	if witness == "" {
		return nil
	}
	return errors.Join(fmt.Errorf("%w, and lacks WAL that %s has received", errReverted, witness),
		x.writeWatermark(arbitration.NewDivergedWatermark(r)))
}

// lacksWALOf is false for a replica that does not answer.
func (x watermarks) lacksWALOf(ctx context.Context, node string) bool {
	if x.prober().dialServer(ctx, x.routes.findHost(node)) != nil {
		return false
	}
	w := x.wal().listWAL()
	replica, err := x.wal().identifyNode(ctx, node)
	if err != nil || !w.sharesTimeline(x.wal().newestTerm(false), replica) {
		return false
	}
	if streamed, _ := replica.query(ctx, sqlConnection, streamedSQL); streamed != "t" {
		return false
	}
	// The insert position is read last, so no replica of a running primary is ahead of it. A standby has none,
	// and may be behind.
	inserted, err := x.pg().sql(ctx, "select pg_current_wal_insert_lsn() where not pg_is_in_recovery()")
	return err == nil && inserted != "" && lsn(inserted) < replica.position ||
		w.hasConflict(ctx, replica.history(), replica.history(), replica.query)
}
