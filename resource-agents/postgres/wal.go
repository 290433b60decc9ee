package postgres

import (
	"encoding/binary"
	"fmt"
	"os"
	"slices"
	"strconv"
)

// Sizes in the WAL format, in bytes.
const (
	walPageSize     = 8192
	shortPageHeader = 24
	longPageHeader  = 40 // on the first page of a segment
	maxRecordSize   = 1 << 30
)

// anyPosition is after every position in the WAL.
const anyPosition = 1<<64 - 1

// walDirectory is a listing of pg_wal.
type walDirectory struct {
	path        string
	segmentSize uint64
	segments    []string // sorted by timeline, then position
	histories   []uint64 // sorted
}

func (x timelineFiles) listWAL() walDirectory {
	w := walDirectory{path: x.file("pg_wal"), segmentSize: 16 << 20}
	entries, _ := os.ReadDir(w.path)
	for _, e := range entries {
		switch name := e.Name(); {
		case isSegmentName(name):
			if len(w.segments) == 0 {
				if info, err := e.Info(); err == nil && info.Size() >= 1<<20 && info.Size()&(info.Size()-1) == 0 {
					w.segmentSize = uint64(info.Size())
				}
			}
			w.segments = append(w.segments, name)
		case len(name) > 8 && name == historyName(parseHex(name[:8])):
			w.histories = append(w.histories, parseHex(name[:8]))
		}
	}
	return w
}

func isSegmentName(name string) bool {
	return len(name) == 24 && name == fmt.Sprintf("%08X%016X", parseHex(name[:8]), parseHex(name[8:]))
}

func parseHex(text string) uint64 {
	n, _ := strconv.ParseUint(text, 16, 64)
	return n
}

func historyName(timeline uint64) string { return fmt.Sprintf("%08X.history", timeline) }

func formatLSN(position uint64) string { return fmt.Sprintf("%X/%X", position>>32, uint32(position)) }

func (w walDirectory) segmentName(timeline, position uint64) string {
	return fmt.Sprintf("%08X%08X%08X", timeline, position>>32, position%(1<<32)/w.segmentSize)
}

// segmentStart returns the position at which the segment with this name begins.
func (w walDirectory) segmentStart(name string) uint64 {
	return parseHex(name[8:16])<<32 + parseHex(name[16:24])*w.segmentSize
}

// floor rounds a position down to the start of its segment.
func (w walDirectory) floor(position uint64) uint64 { return position - position%w.segmentSize }

func (w walDirectory) hasSegments(timeline uint64) bool {
	return slices.ContainsFunc(w.segments, func(name string) bool { return parseHex(name[:8]) == timeline })
}

// forks returns the history of a timeline, nil without a history file.
func (w walDirectory) forks(timeline uint64) []fork {
	raw, _ := os.ReadFile(w.path + "/" + historyName(timeline))
	return parseForks(string(raw))
}

// canFollow reports whether a server with this control file can replay a timeline, or has done so.
func (w walDirectory) canFollow(c controlFile, timeline uint64) bool {
	return timeline <= c.timeline ||
		slices.ContainsFunc(w.forks(timeline), func(f fork) bool {
			return f.timeline == c.timeline && f.at >= c.position
		})
}

// skipHeader returns the first position from this one on that is not the header of a page.
func (w walDirectory) skipHeader(position uint64) uint64 {
	switch {
	case position%w.segmentSize == 0:
		return position + longPageHeader
	case position%walPageSize == 0:
		return position + shortPageHeader
	}
	return position
}

// advance returns the position after n bytes of record data.
func (w walDirectory) advance(position, n uint64) uint64 {
	for n > 0 {
		position = w.skipHeader(position)
		step := min(n, walPageSize-position%walPageSize)
		position, n = position+step, n-step
	}
	return position
}

// readWord reads 8 aligned bytes from the newest timeline up to the given one that has the segment.
func (w walDirectory) readWord(timeline, position uint64) (word [8]byte, ok bool) {
	position = w.skipHeader(position)
	for _, name := range slices.Backward(w.segments) {
		if parseHex(name[:8]) > timeline || w.segmentStart(name) != w.floor(position) {
			continue
		}
		f, err := os.Open(w.path + "/" + name)
		if err != nil {
			return word, false
		}
		defer f.Close()
		_, err = f.ReadAt(word[:], int64(position%w.segmentSize))
		return word, err == nil
	}
	return word, false
}

// recordEnd returns where the record at a position ends. ok is false if no record begins there.
func (w walDirectory) recordEnd(timeline, position uint64) (end uint64, ok bool) {
	word, ok := w.readWord(timeline, position)
	size := uint64(binary.NativeEndian.Uint32(word[:]))
	if !ok || size < 24 || size > maxRecordSize {
		return 0, false
	}
	return w.advance(position, (size+7)&^7), true
}

// isReplayed reports whether every complete record up to flushed has been replayed. Streaming can stop in the middle
// of a record. That tail is never replayed, and holds no acknowledged commit.
func (w walDirectory) isReplayed(timeline, replayed, flushed uint64) bool {
	if flushed <= w.advance(replayed, 16) { // less than the header of a record
		return true
	}
	end, ok := w.recordEnd(timeline, replayed)
	word, read := w.readWord(timeline, w.advance(replayed, 8))
	previous := binary.NativeEndian.Uint64(word[:]) // xl_prev tells a record from garbage
	return ok && read && end > flushed && previous < replayed && replayed-previous <= 2*maxRecordSize
}
