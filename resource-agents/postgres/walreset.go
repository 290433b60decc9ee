package postgres

import (
	"os"
	"path/filepath"

	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
)

// pg_resetwal discards the commits since the last checkpoint, and continues the same timeline in a later segment. By
// its position, such a server is ahead of all others, and has merely removed the WAL that they need.

// isResetAfter reports whether the WAL begins after a position, with a record that has no predecessor. The members'
// slots keep that segment.
func (w walDirectory) isResetAfter(position uint64) bool {
	if position == 0 || len(w.segments) == 0 || w.segmentStart(w.segments[0]) < position {
		return false
	}
	f, err := os.Open(filepath.Join(w.path, w.segments[0]))
	if err != nil {
		return false
	}
	defer f.Close()
	data := make([]byte, walPageSize-longPageHeader)
	n, _ := f.ReadAt(data, longPageHeader) // a short read has no valid record
	_, previous, isValid := w.parseRecord(w.segmentStart(w.segments[0])+longPageHeader, data[:n])
	return isValid && previous == 0
}

// distrustResetWAL marks the data as diverged if its WAL was reset after the watermark.
func (x watermarks) distrustResetWAL(r arbitration.Record) {
	if w := x.readWatermark(); w.Binds(r, x.node) && x.wal().listWAL().isResetAfter(w.Position) {
		x.call.Logf("the WAL was reset after %s; treating the database as restored", formatLSN(w.Position))
		if err := x.writeWatermark(arbitration.NewDivergedWatermark(r)); err != nil {
			x.call.Logf("%v", err)
		}
	}
}
