package postgres

import (
	"encoding/binary"
	"hash/crc32"
	"os"
	"path/filepath"
	"slices"
	"sort"
)

const (
	recordHeaderSize = 24
	// sampleSize is how much WAL two servers compare, in bytes. Different histories can have one equal record, but not
	// many: each commit has a timestamp.
	sampleSize = 16 * walPageSize
)

// walRecord identifies a complete WAL record whose checksum is correct.
type walRecord struct {
	start, end uint64
	checksum   uint32
}

// walSample is the records that are complete within some pages of one segment.
type walSample struct {
	start   uint64 // of the first page
	records []walRecord
}

// end returns the position after the last record, 0 without one.
func (s walSample) end() uint64 {
	if len(s.records) == 0 {
		return 0
	}
	return s.records[len(s.records)-1].end
}

// conflictsWith reports whether the samples have different records at one position. Missing or damaged WAL has no
// records, so it never conflicts.
func (s walSample) conflictsWith(other walSample) bool {
	for a, b := s.records, other.records; len(a) > 0 && len(b) > 0; {
		switch {
		case a[0] == b[0] || a[0].end <= b[0].start:
			a = a[1:]
		case b[0].end <= a[0].start:
			b = b[1:]
		default:
			return true
		}
	}
	return false
}

// readLastSample returns the newest records of a timeline history that begin before a position.
func (w walDirectory) readLastSample(history []fork, limit uint64) walSample {
	for _, name := range slices.Backward(w.segments) {
		i := slices.IndexFunc(history, func(f fork) bool { return f.timeline == parseHex(name[:8]) })
		if i < 0 || w.segmentStart(name) >= limit {
			continue
		}
		if s := w.searchSegment(name, min(limit, history[i].at)); s.end() != 0 {
			return s
		}
	}
	return walSample{}
}

// searchSegment is readLastSample for one file.
func (w walDirectory) searchSegment(name string, limit uint64) walSample {
	f, err := os.Open(filepath.Join(w.path, name))
	if err != nil {
		return walSample{}
	}
	defer f.Close()
	first, buffer := w.segmentStart(name), make([]byte, shortPageHeader)
	// The sample extends past the position, because a conflicting record may end there.
	readAround := func(position uint64) walSample {
		start := position - min(position-first, sampleSize/2)
		s := w.readSample(name, start, start-start%walPageSize+sampleSize)
		s.records = slices.DeleteFunc(s.records, func(r walRecord) bool { return r.start >= limit })
		return s
	}
	pages := sort.Search(int(w.segmentSize/walPageSize), func(page int) bool {
		_, err := f.ReadAt(buffer, int64(page)*walPageSize)
		return err != nil || pageAddress(buffer) != first+uint64(page)*walPageSize
	})
	for end := min(limit, first+uint64(pages)*walPageSize); end > first; end -= min(end-first, sampleSize/2) {
		if s := readAround(end); s.end() != 0 {
			return s
		}
	}
	return walSample{}
}

// readSample returns the records of a segment that are complete between the page of one position and another position.
func (w walDirectory) readSample(name string, from, to uint64) walSample {
	first := w.segmentStart(name)
	start := max(first, from-from%walPageSize)
	f, err := os.Open(filepath.Join(w.path, name))
	if err != nil {
		return walSample{}
	}
	defer f.Close()
	buffer := make([]byte, min(to-min(to, start), sampleSize))
	n, _ := f.ReadAt(buffer, int64(start-first)) // a short read only has fewer records
	return w.parseSample(start, buffer[:n])
}

// pageAddress returns xlp_pageaddr. It differs from the page's position in the unused part of a file.
func pageAddress(header []byte) uint64 { return binary.NativeEndian.Uint64(header[8:]) }

// parseSample parses WAL that begins at a page boundary. After an invalid record it continues on the next page.
func (w walDirectory) parseSample(start uint64, data []byte) walSample {
	s := walSample{start: start}
	for page := start; page+shortPageHeader <= start+uint64(len(data)); page += walPageSize {
		header := data[page-start:]
		if pageAddress(header) != page {
			continue
		}
		continued := uint64(binary.NativeEndian.Uint32(header[16:])) // xlp_rem_len
		for next := w.skipHeader(page) + (continued+7)&^7; next < page+walPageSize; {
			r, previous, ok := w.parseRecord(next, data[min(next-start, uint64(len(data))):])
			if !ok || !w.continuesSample(s, r.start, previous) {
				break
			}
			s.records, next = append(s.records, r), r.end
		}
	}
	return s
}

// continuesSample checks the xl_prev of a record, because the checksum does not cover its position. After the end of
// streamed WAL, a page has what was in the file before: the records of a recycled segment, or those before a fork.
// A promotion repeats that page in the rest of the new segment, and pg_rewind copies it.
func (w walDirectory) continuesSample(s walSample, start, previous uint64) bool {
	if len(s.records) > 0 && w.skipHeader(s.end()) == start {
		return previous == s.records[len(s.records)-1].start
	}
	return start-previous <= w.segmentSize
}

// parseRecord parses the record at the beginning of data, which is the WAL from a position on. previous is xl_prev.
func (w walDirectory) parseRecord(start uint64, data []byte) (r walRecord, previous uint64, ok bool) {
	if len(data) < recordHeaderSize {
		return r, 0, false
	}
	size := uint64(binary.NativeEndian.Uint32(data))
	if size < recordHeaderSize || size > uint64(len(data)) {
		return r, 0, false
	}
	r = walRecord{start: start, end: w.advance(start, (size+7)&^7)}
	if r.end-start > uint64(len(data)) {
		return r, 0, false
	}
	var body []byte
	for position := start; position < r.end; {
		pageEnd := position - position%walPageSize + walPageSize
		body = append(body, data[position-start:min(pageEnd, r.end)-start]...)
		position = w.skipHeader(pageEnd)
	}
	table := crc32.MakeTable(crc32.Castagnoli)
	r.checksum = crc32.Update(crc32.Checksum(body[recordHeaderSize:size], table), table, body[:20])
	return r, binary.NativeEndian.Uint64(body[8:]), r.checksum == binary.NativeEndian.Uint32(body[20:])
}
