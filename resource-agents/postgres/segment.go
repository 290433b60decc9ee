package postgres

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
)

// A replica that goes over to a new timeline receives the segment in which that begins once more, from its start. A server that starts in the middle of
// this reads the new file, which ends early, and not the old one, which has everything up to the fork. It would lack commits that it has confirmed.

// mendSegments deletes the files of new timelines that have less than those of the old ones. The server must not run.
func (x timelineFiles) mendSegments() error {
	for _, history := range x.dir().glob("pg_wal/????????.history") {
		raw, err := os.ReadFile(history)
		if err != nil {
			return err
		}
		timeline := strings.TrimSuffix(filepath.Base(history), ".history")
		forks := parseForks(string(raw))
		if len(forks) == 0 {
			continue
		}
		begin := forks[len(forks)-1].at
		now, err := readSegment(x.data, timeline, begin)
		if err != nil {
			return err
		}
		if now == nil || now.reaches(begin) { // most often it was deleted long ago
			continue
		}
		for _, f := range forks {
			if f.at < now.start {
				continue
			}
			old, err := readSegment(x.data, fmt.Sprintf("%08X", f.timeline), begin)
			if err != nil {
				return err
			}
			if old != nil && old.end(f.at) > now.end(f.at) {
				x.call.Logf("%s was received only in part; what is missing is in %s", now.path, old.path)
				if err := os.Remove(now.path); err != nil {
					return err
				}
				break
			}
		}
	}
	return nil
}

// fork is where a timeline was left.
type fork struct{ timeline, at uint64 }

// parseForks reads a file of PostgreSQL that says from which timelines one comes.
func parseForks(history string) (forks []fork) {
	for line := range strings.Lines(history) {
		if c := strings.Fields(line); len(c) >= 2 {
			if t, err := strconv.ParseUint(c[0], 10, 32); err == nil {
				forks = append(forks, fork{t, lsn(c[1])})
			}
		}
	}
	return forks
}

// segment is a file of the log.
type segment struct {
	path              string
	start, size, page uint64
	data              []byte
}

// readSegment reads the file in which a timeline has a position. It returns nil if there is none that has begun.
func readSegment(data, timeline string, at uint64) (*segment, error) {
	for _, path := range globIn(data, "pg_wal/"+timeline+"????????????????") {
		info, err := os.Stat(path)
		if err != nil {
			return nil, err
		}
		size := uint64(info.Size())
		if size == 0 || size&(size-1) != 0 || filepath.Base(path)[8:] != fmt.Sprintf("%08X%08X", at>>32, at%(1<<32)/size) {
			continue
		}
		raw, err := os.ReadFile(path)
		if err != nil {
			return nil, err
		}
		return &segment{path: path, start: at - at%size, size: size, page: 8192, data: raw}, nil
	}
	return nil, nil
}

// reaches reports whether there is anything at a position: a record begins with its length, and a page with a number that says what it is.
func (s *segment) reaches(at uint64) bool {
	at -= s.start
	return at+4 <= s.size && binary.NativeEndian.Uint32(s.data[at:]) != 0
}

// end is up to where the segment is filled before a position. Each page says where it belongs, since files are used again.
func (s *segment) end(before uint64) (end uint64) {
	for at := uint64(0); at < before-s.start; at += s.page {
		page := s.data[at:min(at+s.page, before-s.start)]
		if len(page) < 16 || binary.NativeEndian.Uint64(page[8:]) != s.start+at {
			break
		}
		end = at + uint64(len(bytes.TrimRight(page, "\x00")))
	}
	return end
}
