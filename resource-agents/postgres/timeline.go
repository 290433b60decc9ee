package postgres

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"

	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
)

// taken is what the history of a timeline has that another node may have used.
const taken = "# taken by another node\n"

// reserve keeps PostgreSQL from using a timeline again that another node may have used without this one knowing: a timeline is
// taken where its history is.
func (x timelineFiles) reserve(from, to uint64) error {
	for t := from; t <= to; t++ {
		if path := x.file("pg_wal/" + historyName(t)); !exists(path) {
			if err := x.dir().replaceOwned(path, taken, skipSync); err != nil {
				return err
			}
		}
	}
	return nil
}

// unreserve takes that back after a promotion that has not come about. A server that starts wants to get to the newest timeline of which there is a
// history, and would wait for ever. Older ones stay, since replicas ask the primary for all of them.
func (x timelineFiles) unreserve() error {
	histories := x.dir().glob("pg_wal/????????.history")
	slices.Sort(histories)
	for _, path := range slices.Backward(histories) {
		text, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		if !bytes.HasPrefix([]byte(taken), text) { // a power cut may have left a part of it
			return nil
		}
		if err := os.Remove(path); err != nil {
			return err
		}
	}
	return nil
}

// removeUnusableHistories removes, before a start, the newest history files that the server must not follow: those of
// timelines of which it has no WAL, or that forked before its own position. With the second kind it would not start at
// all. It gets the right ones from the primary again.
func (x timelineFiles) removeUnusableHistories() error {
	if err := x.unreserve(); err != nil || exists(x.file("backup_label")) {
		return err
	}
	c, err := x.dir().control()
	if err != nil {
		return nil // the server says what is wrong
	}
	w := x.listWAL()
	for _, timeline := range slices.Backward(w.histories) {
		if timeline <= c.timeline || w.hasSegments(timeline) && w.canFollow(c, timeline) {
			break
		}
		x.call.Logf("removing %s: this server is on timeline %d, and cannot follow it", historyName(timeline), c.timeline)
		if err := os.Remove(x.file("pg_wal/" + historyName(timeline))); err != nil {
			return err
		}
	}
	return nil
}

// newestTerm is the newest timeline of which this node has WAL that continues its own, going by pg_control. With
// histories it is the newest one that it has heard of.
func (x timelineFiles) newestTerm(histories bool) (newest uint64) {
	w := x.listWAL()
	c, err := x.dir().control()
	for _, name := range slices.Backward(w.segments) {
		if timeline := parseHex(name[:8]); histories || err != nil || w.canFollow(c, timeline) {
			newest = timeline
			break
		}
	}
	if histories && len(w.histories) > 0 {
		newest = max(newest, slices.Max(w.histories))
	}
	return newest
}

// term is the timeline.
func (x postgreSQL) term(facts) uint64 { return x.wal().newestTerm(false) }

func (x postgreSQL) prepare(r arbitration.Record, m arbitration.Member) (arbitration.Record, func() error, error) {
	if err := x.archive().markInheritedWAL(m.Position); err != nil {
		x.call.Logf("cannot mark the inherited WAL: %v", err)
	}
	known := x.wal().newestTerm(true)
	r.Term = x.restorer().newestArchivedTimeline(max(r.Term, known))
	next := r.After(m)
	// The server looks for a free timeline from its own on, so each one in between needs a history file.
	return next, x.wal().unreserve, x.wal().reserve(x.wal().newestTerm(false)+1, next.Term-1)
}

// apart reports whether this node has replayed writes that are not in the primary's history. It returns errRetained if
// the history does not explain the difference: pg_rewind would then begin at the wrong position.
func (x postgreSQL) apart(ctx context.Context, f facts, term uint64, primary string) (bool, error) {
	source, err := x.wal().identifyNode(ctx, primary)
	if err != nil {
		return false, err
	}
	w := x.wal().listWAL()
	if isChecked := f.streaming && f.source == primary; !isChecked {
		if err := w.checkSource(ctx, fork{term, f.replayed}, source); errors.Is(err, errWALMismatch) {
			return false, x.resyncer().adviseReinit(fmt.Errorf("%w; %w", err, errRetained))
		} else if err != nil {
			return false, err
		}
	}
	if source.timeline <= 1 {
		return source.timeline < term, nil
	}
	// A restore by hand can use the number of a timeline again, with another history.
	own, theirs := w.forks(term), parseForks(source.historyFile)
	if !slices.Equal(own, theirs[:min(len(own), len(theirs))]) {
		return true, nil
	}
	return source.timeline != term && forked(source.historyFile, term, f.replayed), nil
}

// forked reports whether a history has left a term before a position.
func forked(history string, term, position uint64) bool {
	for _, f := range parseForks(history) {
		if f.timeline == term {
			return position > f.at
		}
	}
	return true
}
