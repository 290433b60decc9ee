package postgres

import (
	"errors"
	"fmt"
	"hash/crc32"
	"os"
	"slices"

	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
)

// A position does not reveal a server that was reverted or started by hand, and has then written past it. So the marks
// also identify the primary's newest WAL record, and each server looks for that in its own WAL.

const walRecordFormat = "%d-%d:%d"

// MarshalText encodes a record for the marks.
func (r walRecord) MarshalText() ([]byte, error) {
	return fmt.Appendf(nil, walRecordFormat, r.start, r.end, r.checksum), nil
}

// UnmarshalText is the inverse of MarshalText.
func (r *walRecord) UnmarshalText(text []byte) error {
	_, err := fmt.Sscanf(string(text), walRecordFormat, &r.start, &r.end, &r.checksum)
	return err
}

// readRecordBefore returns the last record that is complete at a position, or the zero value. It reads only pages that
// were just written: the others are not cached, and the disk may hang.
func (w walDirectory) readRecordBefore(timeline, position uint64) walRecord {
	s := w.readSample(w.segmentName(timeline, position-1), position-min(position, sampleSize/2), position)
	if len(s.records) == 0 {
		return walRecord{}
	}
	return s.records[len(s.records)-1]
}

func (w walDirectory) hasRecord(timeline uint64, r walRecord) bool {
	return slices.Contains(w.readSample(w.segmentName(timeline, r.start), r.start, r.end).records, r)
}

// noBackup is the result of identifyBackup for data that was never started from a base backup.
const noBackup = "none"

// identifyBackup returns a checksum of the label of the last base backup from which the server was started. It is ""
// if that is unknown.
func (x dataDir) identifyBackup() string {
	switch label, err := x.readUserFile(x.file("backup_label.old")); {
	case os.IsNotExist(err):
		return noBackup
	case err != nil:
		return ""
	default:
		return fmt.Sprintf("%08x", crc32.ChecksumIEEE(label))
	}
}

// hasRunFromAnotherBackup recognizes a primary that was replaced with a base backup, and started by hand. A base backup
// has no slots, so its next checkpoints remove the WAL that would show a conflict.
func (x watermarks) hasRunFromAnotherBackup(r arbitration.Record, marks positionMarks) bool {
	c, err := x.dir().control()
	return err == nil && c.wasPrimary() && r.Primary == x.node && marks.Backup != "" && !x.restorer().isBackup() &&
		!slices.Contains([]string{marks.Backup, noBackup, ""}, x.dir().identifyBackup())
}

// checkMarkedRecord marks the data as diverged if it has another record in the place of the marked one, or is a backup
// that lacks it. It then returns errReverted.
func (x watermarks) checkMarkedRecord(c configuration, marks positionMarks) error {
	if marks.Record.end == 0 || c.other != "" || x.dir().empty() || x.wal().newestTerm(false) != marks.Timeline {
		return nil
	}
	w, marked := x.wal().listWAL(), walSample{records: []walRecord{marks.Record}}
	if w.hasRecord(marks.Timeline, marks.Record) || !x.hasRunFromAnotherBackup(c.record, marks) &&
		!w.readLastSample(w.history(fork{marks.Timeline, anyPosition}), marks.Record.end).conflictsWith(marked) {
		return nil
	}
	return errors.Join(fmt.Errorf("%w, and lacks the WAL record at %s", errReverted, formatLSN(marks.Record.start)),
		x.writeWatermark(arbitration.NewDivergedWatermark(c.record)))
}

// isVouchedFor reports whether the marks show that this replica has never written WAL itself. It has the marked record,
// and no later checkpoint, with which a start without standby.signal begins.
func (x watermarks) isVouchedFor(marks positionMarks) bool {
	c, err := x.dir().control()
	return err == nil && c.checkpoint < marks.Record.end && x.wal().listWAL().hasRecord(marks.Timeline, marks.Record)
}
