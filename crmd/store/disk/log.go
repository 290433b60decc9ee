package disk

import (
	"runtime/debug"
	"sync/atomic"

	"github.com/hashicorp/raft"
)

// Log is the raft log. Compared with the file that it uses, it also has checksums and tracks failed writes.
type Log struct {
	file   LogFile
	health *Health
	// truncated is set between a deletion at the end and the entries that replace what was deleted. Raft
	// forgets the deletion when storing those entries fails, and would then rely on entries that are gone.
	truncated atomic.Bool
}

// IsMonotonic makes raft delete the whole old log when it installs a snapshot. Otherwise entries that were
// never committed can stay below the snapshot and reach a node that catches up later.
func (l *Log) IsMonotonic() bool { return true }

// FirstIndex is the first entry's position, 0 when there is none.
func (l *Log) FirstIndex() (index uint64, err error) {
	defer recoverDamage(&err, debug.SetPanicOnFault(true))
	return l.file.FirstIndex()
}

// LastIndex is the last entry's position, 0 when there is none.
func (l *Log) LastIndex() (index uint64, err error) {
	defer recoverDamage(&err, debug.SetPanicOnFault(true))
	return l.file.LastIndex()
}

// GetLog reads an entry, and verifies its checksum.
func (l *Log) GetLog(index uint64, log *raft.Log) (err error) {
	defer recoverDamage(&err, debug.SetPanicOnFault(true))
	*log = raft.Log{} // the decoder would keep a field whose name is damaged
	if err := l.file.GetLog(index, log); err != nil {
		return err
	}
	return verifyEntry(index, log)
}

// StoreLog appends an entry.
func (l *Log) StoreLog(log *raft.Log) error { return l.StoreLogs([]*raft.Log{log}) }

// StoreLogs appends entries, all or none, durably.
func (l *Log) StoreLogs(logs []*raft.Log) error {
	fatal := func(err error) bool { return l.truncated.Load() || !isNoSpace(err) }
	err := l.health.write(logFile, fatal, func() error { return l.file.StoreLogs(addChecksums(logs)) })
	if err == nil {
		l.truncated.Store(false)
	}
	return err
}

// DeleteRange deletes entries at the beginning (behind a snapshot) or at the end (never committed).
func (l *Log) DeleteRange(first, last uint64) error {
	end, err := l.file.LastIndex()
	if err != nil {
		return err
	}
	fatal := func(err error) bool { return !isNoSpace(err) }
	err = l.health.write(logFile, fatal, func() error { return l.file.DeleteRange(first, last) })
	if err == nil && last >= end {
		l.truncated.Store(true)
	}
	return err
}
