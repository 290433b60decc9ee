package postgres

import (
	"context"
	"fmt"
	"os"
	"path/filepath"

	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
)

// A rewind relies on the primary having every acknowledged commit. A primary from a snapshot that no running node could
// detect does not. So each node notes how much of its own WAL the quorum has confirmed, and checks before a rewind.

// acknowledgedFormat has a fixed width, like watermarkFormat.
const acknowledgedFormat = "%20s %10d %10d %20d\n"

func (x watermarks) acknowledgedFile() string {
	return filepath.Join(x.varDir, "postgres", x.rsc+".acknowledged")
}

// noteAcknowledged runs in each monitor of the primary, and of the replicas that stream from it.
func (x watermarks) noteAcknowledged(r arbitration.Record, f facts) {
	isPrimary, isStreaming := f.primary && r.Primary == x.node, f.streaming && f.source == r.Primary
	if !x.isPostgres() || !isPrimary && !isStreaming {
		return
	}
	position := min(r.QuorumPosition(x.reports[r.Primary]), f.position)
	end := x.locate(position)
	if position%walPageSize == 0 || !r.IsDurable(end) { // a page can end in a record, which a promotion drops
		return
	}
	x.storeAcknowledged(r, end)
}

// noteManualPromotion runs before a start. A server that was promoted by hand has acknowledged commits of its own if
// the administrator has also replaced its synchronous_standby_names.
func (x watermarks) noteManualPromotion(r arbitration.Record) {
	c, err := x.dir().control()
	timeline := x.wal().newestTerm(false)
	names, forks := x.dir().readStandbyNames(), x.wal().listWAL().forks(timeline)
	if err != nil || !c.wasPrimary() || r.Generation == 0 || timeline <= r.Term || len(forks) == 0 ||
		names == unready || r.Copies > 1 && names == formatNames(r.Rule, x.node) {
		return
	}
	x.storeAcknowledged(r, arbitration.Horizon{Timeline: timeline, Position: max(c.position, forks[len(forks)-1].at+1)})
}

func (x watermarks) storeAcknowledged(r arbitration.Record, end arbitration.Horizon) {
	text := fmt.Sprintf(acknowledgedFormat, x.dir().system(), r.Generation, end.Timeline, end.Position)
	if old, _ := os.ReadFile(x.acknowledgedFile()); string(old) == text {
		return
	}
	if err := overwriteFile(x.acknowledgedFile(), func(f *os.File) error {
		_, err := f.WriteString(text)
		return err
	}); err != nil {
		x.call.Logf("cannot store the acknowledged WAL position: %v", err)
	}
}

// checkAcknowledged returns errRetained unless a primary has the WAL that this node knows to be acknowledged.
func (x watermarks) checkAcknowledged(ctx context.Context, c configuration, primary string) error {
	raw, _ := os.ReadFile(x.acknowledgedFile())
	var system string
	var generation int
	var end arbitration.Horizon
	if _, err := fmt.Sscan(string(raw), &system, &generation, &end.Timeline, &end.Position); err != nil ||
		system != x.dir().system() || arbitration.ParseHistory(c.history).IsForcedAfter(generation) {
		return nil
	}
	switch isLost, err := x.pg().apart(ctx, facts{replayed: end.Position}, end.Timeline, primary); {
	case err != nil:
		return fmt.Errorf("%w; %w", err, errRetained)
	case isLost:
		return errCommitsLost
	}
	return nil
}
