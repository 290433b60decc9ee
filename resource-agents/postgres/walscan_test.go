package postgres

import (
	"os"
	"testing"
)

func TestFindEnd_AgreesWithReplay(t *testing.T) {
	c := newCluster(t, "wal_keep_size=64MB\nautovacuum=off\n", nodeA, nodeB, nodeC)
	files := timelineFiles{&instance{data: c.data(nodeC)}}
	control, err := files.dir().control()
	if err != nil {
		t.Fatal(err)
	}
	findEnd := func() uint64 {
		t.Helper()
		w := files.listWAL()
		end, err := w.findEnd(w.history(fork{files.newestTerm(false), anyPosition}), control.checkpoint)
		if err != nil {
			t.Fatal(err)
		}
		return end
	}
	wantEndOfReplay := func(primary, statement string) {
		t.Helper()
		c.ask(primary, statement)
		flushed := lsn(c.ask(primary, "select pg_current_wal_flush_lsn()"))
		c.awaitUnmonitored("the scan ends where replay does after "+statement, func() bool {
			end := findEnd()
			return end >= flushed && end == lsn(c.ask(nodeC, "select pg_last_wal_replay_lsn()"))
		})
	}
	wantEndOfReplay(nodeA, "insert into t select generate_series(1, 50000)")
	wantEndOfReplay(nodeA, "select pg_logical_emit_message(true, 'three segments', repeat('x', 3000000))")
	wantEndOfReplay(nodeA, "select pg_switch_wal()")
	wantEndOfReplay(nodeA, "insert into t values (1)")
	c.powerOff(nodeA)
	c.promote(nodeB)
	wantEndOfReplay(nodeB, "insert into t select generate_series(1, 50000)")

	c.powerOff(nodeC)
	w, damage := files.listWAL(), findEnd()-100_000
	segment, err := os.OpenFile(w.path+"/"+w.segmentName(files.newestTerm(false), damage), os.O_WRONLY, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer segment.Close()
	if _, err := segment.WriteAt([]byte("more than a long page header, and more than padding"),
		int64(damage%w.segmentSize)); err != nil {
		t.Fatal(err)
	}
	if end := findEnd(); end > damage+longPageHeader || end < damage-walPageSize {
		t.Errorf("the scan ends at %s, with damage at %s", formatLSN(end), formatLSN(damage))
	}
}

// A primary that recovers from a crash by itself leaves the beginning of an incomplete record in its WAL.
func TestFindEnd_SkipsAnAbortedRecord(t *testing.T) {
	c := newCluster(t, "wal_keep_size=64MB\narchive_mode=off\n", nodeA)
	before := lsn(c.ask(nodeA, "select pg_current_wal_insert_lsn()"))
	end := lsn(c.ask(nodeA, "select pg_logical_emit_message(true, 'two segments', repeat('x', 1500000))"))
	c.powerOff(nodeA)
	files := timelineFiles{&instance{data: c.data(nodeA)}}
	w, timeline := files.listWAL(), files.newestTerm(false)
	c.run("rm", w.path+"/"+w.segmentName(timeline, end))
	c.startOnAddress(nodeA)
	flushed := lsn(c.ask(nodeA, "insert into t values (1) returning pg_current_wal_insert_lsn()"))
	got, err := files.listWAL().findEnd(w.history(fork{timeline, anyPosition}), before)
	if err != nil || got < flushed {
		t.Errorf("the scan ends at %s, before %s: %v", formatLSN(got), formatLSN(flushed), err)
	}
}
