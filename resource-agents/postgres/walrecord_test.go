package postgres

import (
	"encoding/binary"
	"os"
	"regexp"
	"slices"
	"testing"
)

func TestSample_ConflictsOnlyWhereRecordsOverlap(t *testing.T) {
	own := walSample{records: []walRecord{{40, 80, 1}, {80, 160, 2}, {400, 480, 3}}}
	for _, c := range []struct {
		name  string
		other []walRecord
		want  bool
	}{
		{"equal", own.records, false},
		{"no records", nil, false},
		{"shorter", own.records[:1], false},
		{"fills a gap, and is longer", []walRecord{{160, 400, 7}, {400, 480, 3}, {480, 520, 8}}, false},
		{"another checksum", []walRecord{{40, 80, 1}, {80, 160, 9}, {400, 480, 3}}, true},
		{"other boundaries", []walRecord{{392, 472, 3}}, true},
	} {
		other := walSample{records: c.other}
		if own.conflictsWith(other) != c.want || other.conflictsWith(own) != c.want {
			t.Errorf("%s: want %t in both directions", c.name, c.want)
		}
	}
}

func TestSample_HasTheRecordsOfPgWaldump(t *testing.T) {
	p := newServer(t, "5432", "", "--wal-segsize=1")
	files := timelineFiles{&instance{data: p.own}}
	w := files.listWAL()
	sample := w.readLastSample([]fork{{1, anyPosition}}, anyPosition)
	if c, err := files.dir().control(); err != nil || sample.end() <= c.checkpoint {
		t.Fatalf("the sample ends at %X, before the shutdown checkpoint at %X (%v)", sample.end(), c.checkpoint, err)
	}
	var got, want []uint64
	for _, r := range sample.records {
		got = append(got, r.start)
	}
	dump := p.run("pg_waldump", "-p", w.path, "-s", formatLSN(sample.start), "-e", formatLSN(sample.end()))
	for _, match := range regexp.MustCompile(`lsn: (\S+),`).FindAllStringSubmatch(dump, -1) {
		want = append(want, lsn(match[1]))
	}
	if !slices.Equal(got, want) {
		t.Fatalf("got records at %X, want %X", got, want)
	}
	last := sample.records[len(sample.records)-1]
	if r := w.readRecordBefore(1, last.end); r != last || !w.hasRecord(1, r) || w.readRecordBefore(1, last.end-8) == r {
		t.Errorf("got %v as the last complete record, want %v", r, last)
	}

	segment, err := os.ReadFile(w.path + "/" + w.segmentName(1, sample.start))
	if err != nil {
		t.Fatal(err)
	}
	data := segment[sample.start%w.segmentSize:][:sample.end()-sample.start]
	for i := 0; i < len(data); i += 97 {
		damaged := slices.Clone(data)
		damaged[i] ^= 0x55
		for _, other := range [][]byte{damaged, data[:i]} {
			if sample.conflictsWith(w.parseSample(sample.start, other)) {
				t.Fatalf("WAL that is damaged or ends at byte %d conflicts with the original", i)
			}
		}
	}

	// Streaming has ended in the middle of a page that has a copy of an earlier one.
	for _, r := range sample.records {
		if (2*r.end-r.start)/walPageSize == r.start/walPageSize {
			streamed := data[:r.end-sample.start]
			stale := streamed[r.start-sample.start:]
			if s := w.parseSample(sample.start, slices.Concat(streamed, stale)); s.end() != r.end {
				t.Fatalf("WAL that ends at %X has a stale record up to %X", r.end, s.end())
			}
		}
	}

	recycled := sample.start + w.segmentSize
	binary.NativeEndian.PutUint64(data[8:], recycled)
	if old := w.parseSample(recycled, data); old.records != nil {
		t.Errorf("a recycled file has %d records of its previous use", len(old.records))
	}
}
