package postgres

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
)

// A timeline does not show that a data directory is current: a backup of it has the same one. So each node stores how
// far its WAL has reached in the cluster's state directory, which a restore of the database does not touch.

// watermarkFormat has a fixed width, so that the file can be overwritten in place without waiting for a disk.
const watermarkFormat = "%20s %10d %10d %20d %5t %5t %20d %5t\n"

func (x watermarks) watermarkFile() string {
	return filepath.Join(x.varDir, "postgres", x.rsc+".watermark")
}

// birthTime returns when a file was created, in nanoseconds; 0 if that is unknown. No copy can preserve it.
func birthTime(path string) int64 {
	var s unix.Statx_t
	if unix.Statx(unix.AT_FDCWD, path, 0, unix.STATX_BTIME, &s) != nil || s.Mask&unix.STATX_BTIME == 0 {
		return 0
	}
	return time.Unix(s.Btime.Sec, int64(s.Btime.Nsec)).UnixNano()
}

// readWatermark returns the zero value, which all data reaches, if there is no watermark for this database.
func (x watermarks) readWatermark() arbitration.Watermark {
	w, _ := x.parseWatermark()
	return w
}

// parseWatermark also returns the birth time of the file that it was written to. Earlier versions wrote none.
func (x watermarks) parseWatermark() (w arbitration.Watermark, birth int64) {
	raw, _ := os.ReadFile(x.watermarkFile())
	var system string
	n, _ := fmt.Sscan(string(raw), &system, &w.Generation, &w.Timeline, &w.Position, &w.Final, &w.Unbounded, &birth,
		&w.Diverged)
	if n < 6 || system != x.dir().system() {
		return arbitration.Watermark{}, 0
	}
	return w, birth
}

// distrustCopiedWatermark runs before a start. A watermark that was itself restored may be as old as the data, so the
// data counts as a backup.
func (x watermarks) distrustCopiedWatermark(r arbitration.Record) error {
	_, written := x.parseWatermark()
	actual := birthTime(x.watermarkFile())
	if written == 0 || actual == 0 || written == actual || !x.isPostgres() || x.process().postmaster() != 0 {
		return nil
	}
	x.call.Logf("%s is a copy; treating the database as restored", x.watermarkFile())
	return x.writeWatermark(arbitration.Watermark{}.AfterRestore(r))
}

// writeWatermark syncs the file only if the old content would wrongly vouch for a backup after a power cut.
func (x watermarks) writeWatermark(w arbitration.Watermark) error {
	old := x.readWatermark()
	if old == w {
		return nil
	}
	sync := skipSync
	if old.Final && !w.Final || w.Unbounded {
		sync = (*os.File).Sync
	}
	if err := overwriteFile(x.watermarkFile(), func(f *os.File) error {
		_, err := fmt.Fprintf(f, watermarkFormat, x.dir().system(), w.Generation, w.Timeline, w.Position, w.Final,
			w.Unbounded, birthTime(f.Name()), w.Diverged)
		return errors.Join(err, sync(f))
	}); err != nil {
		return fmt.Errorf("cannot store the WAL position: %w", err)
	}
	return nil
}

// overwriteFile lets write replace a text of a fixed width in place.
func overwriteFile(path string, write func(*os.File) error) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	return errors.Join(write(f), f.Close())
}

// prepareWatermark runs before a start, while PostgreSQL has not yet removed the signs of a restore.
func (x watermarks) prepareWatermark(r arbitration.Record) error {
	w := x.readWatermark()
	switch {
	case x.restorer().isBackup():
		return x.writeWatermark(w.AfterRestore(r))
	case x.hasWrittenForeignTerm(r):
		x.call.Logf("the data was last used by a primary on the timeline of %s; treating it as restored", r.Primary)
		return x.writeWatermark(arbitration.NewDivergedWatermark(r))
	case !x.restorer().isRestoring():
		w.Final = false // the server may get more WAL from now on
		if err := x.writeWatermark(w); err != nil {
			x.call.Logf("%v", err) // a full state disk must not keep the database from starting
		}
	}
	return nil
}

// hasWrittenForeignTerm recognizes a replica that was started without standby.signal. It has added its own WAL to the
// primary's timeline, so its position says nothing about the commits that it has.
func (x watermarks) hasWrittenForeignTerm(r arbitration.Record) bool {
	c, err := x.dir().control()
	return err == nil && c.wasPrimary() && r.Primary != x.node && slices.Contains(r.Members, x.node) &&
		x.wal().newestTerm(false) == r.Term
}

// reachesWatermark reports whether the data has all WAL that acknowledged commits may rely on this node for.
func (x watermarks) reachesWatermark(r arbitration.Record, position uint64) bool {
	w := x.readWatermark()
	if !w.Binds(r, x.node) {
		return true
	}
	if x.isOpenGauss() { // a flushed position on a page boundary can be in a record, which a restart drops
		return position >= w.Position || w.Position%walPageSize == 0
	}
	wal, end := x.wal().listWAL(), arbitration.Horizon{Timeline: x.wal().newestTerm(false), Position: position}
	if wal.isResetAfter(w.Position) {
		return false
	}
	if end.Timeline > max(r.Term, w.Timeline) { // a timeline from outside the cluster counts only up to its fork
		for _, f := range wal.forks(end.Timeline) {
			if f.timeline <= max(r.Term, w.Timeline) {
				end = arbitration.Horizon{Timeline: f.timeline, Position: f.at}
			}
		}
	}
	// The watermark can be in the middle of a record, which a restart drops.
	return w.IsReachedBy(end) ||
		!w.Unbounded && end.Timeline == w.Timeline && wal.isReplayed(end.Timeline, end.Position, w.Position)
}

// advanceWatermark stores the position of data that reaches the old watermark.
func (x watermarks) advanceWatermark(r arbitration.Record, position uint64, final bool) {
	if position == 0 || x.replayer().confirmedPosition() != 0 || x.restorer().isRestoring() ||
		!x.reachesWatermark(r, position) {
		return
	}
	if x.readWatermark().Diverged && r.Generation > 0 && r.Primary != x.node { // that keeps its data from a resync
		return
	}
	w := arbitration.Watermark{Generation: r.Generation, Horizon: x.locate(position), Final: final}
	if err := x.writeWatermark(w); err != nil {
		x.call.Logf("%v", err)
	}
}

// locate adds the timeline to a position in this node's WAL. openGauss has none.
func (x watermarks) locate(position uint64) arbitration.Horizon {
	if x.isOpenGauss() {
		return arbitration.Horizon{Position: position}
	}
	newest := x.wal().newestTerm(false)
	for _, f := range x.wal().listWAL().forks(newest) {
		if position <= f.at { // the newest segment has nothing of its own timeline yet
			return arbitration.Horizon{Timeline: f.timeline, Position: position}
		}
	}
	return arbitration.Horizon{Timeline: newest, Position: position}
}

// sealWatermark stores the position of a server that has just been stopped.
func (x watermarks) sealWatermark(r arbitration.Record) {
	x.dir().stampTablespaces()
	if c, err := x.dir().control(); err == nil && c.isShutDown() {
		x.advanceWatermark(r, c.position, c.state == stateShutDown)
	}
}

// boundWatermark gives a restored replica a goal. Its primary has every acknowledged commit, so the replica is complete
// when it has reached the primary's present position.
func (x watermarks) boundWatermark(ctx context.Context, r arbitration.Record, primary string) error {
	if !x.readWatermark().Unbounded {
		return nil
	}
	source, err := x.wal().identifyNode(ctx, primary)
	if err != nil {
		return err
	}
	w := arbitration.Watermark{Generation: r.Generation}
	w.Timeline, w.Position = source.timeline, source.position
	return x.writeWatermark(w)
}

// verified returns this node's report, marked as restored unless its data is complete. A server that is still replaying
// its own WAL is not judged until it is locked; nothing is promoted on the word of an unlocked member.
func (x watermarks) verified(r arbitration.Record, f facts, m arbitration.Member, all []arbitration.Member,
) arbitration.Member {
	if _, isParked := x.engine.(parkedServer); isParked { // it was verified when it was parked
		return m
	}
	x.applyReplicaPositions(r, f, all)
	i := at(all, x.node)
	isJudged := f.whole || m.Locked != 0 || x.readWatermark().Unbounded || i >= 0 && all[i].IsRestored()
	switch {
	case !f.primary && x.restorer().isRestoring():
		m = m.AsRestored()
		if !f.whole {
			m.Position = f.position // shown as replaying
		}
	case isJudged && !x.watermarks().reachesWatermark(r, f.position):
		x.distrustResetWAL(r)
		m = x.readWatermark().Discount(m)
	}
	return m
}

// describeShortfall is the alarm of a member whose data does not reach the watermark.
func (x watermarks) describeShortfall(m arbitration.Member) string {
	cause := "its data is a backup, which may lack acknowledged commits"
	if w := x.readWatermark(); w.Diverged {
		cause = "it was reverted, reset or started by hand, and may lack commits"
	} else if !w.Unbounded {
		cause = fmt.Sprintf("its WAL ends at %s, but had reached %s", formatLSN(m.Restored.Position),
			formatLSN(w.Position))
	}
	return cause + "; if no other server has them: hcs database failover " + x.rsc
}
