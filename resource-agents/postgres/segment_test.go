package postgres

import (
	"context"
	"fmt"
	"os"
	"testing"
	"time"
)

// A replica was restarted while it received the segment in which a new timeline begins. It had confirmed a commit of the old one, and lacked it then. The
// newer timeline made it the next primary all the same.
func TestServe_HasWhatItHadBeforeTheNewTimeline(t *testing.T) {
	p := newLone(t)
	p.start(p.own, "''")
	ask := func(statement string) string { return p.ask(p.sockets(), statement) }
	ask("create table noted (n int)")
	ask("checkpoint")
	name, received := ask("select pg_walfile_name(pg_current_wal_lsn())"), ask("select file_offset from pg_walfile_name_offset(pg_current_wal_flush_lsn())")
	ask("create table more as select generate_series(1, 2000) as n")
	ask("insert into noted values (1)")
	fork := ask("select pg_current_wal_flush_lsn()")
	p.run("pg_ctl", "-D", p.own, "-w", "-t", "120", "-m", "immediate", "stop")

	wal := p.own + "/pg_wal/"
	p.run("sh", "-c", "head -c "+received+" "+wal+name+" >"+wal+"00000002"+name[8:]+" && truncate -s 16M "+wal+"00000002"+name[8:])
	if err := os.WriteFile(wal+"00000002.history", []byte("1\t"+fork+"\tno recovery target specified\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	p.within(3*time.Minute, func(ctx context.Context, x postgreSQL) error {
		if err := x.serve(ctx, "", ""); err != nil {
			return err
		}
		for {
			out, err := x.sql(ctx, "select count(*) from public.noted")
			f, err2 := x.facts(ctx)
			switch {
			case out == "1" && x.wal().newestTerm(false) == 1:
				return nil
			case err == nil && err2 == nil && f.whole:
				return fmt.Errorf("%s of 1 commits are there, on timeline %d at %X", out, x.wal().newestTerm(false),
					f.position)
			}
			if err := pause(ctx, 50*time.Millisecond); err != nil {
				return err
			}
		}
	})
}

// A replica that lagged has received everything again, and more than it had before. That must stay.
func TestSegment_KeepsWhatHasMore(t *testing.T) {
	const size, fork = 1 << 20, 1<<20 + 3*8192 + 400
	write := func(dir, timeline string, filled int) string {
		raw := make([]byte, size)
		for at := 0; at < filled; at += 8192 {
			for i := at; i < min(at+8192, filled); i++ {
				raw[i] = 7
			}
			copy(raw[at+8:], []byte{0, byte(at >> 8), byte((size + at) >> 16), 0, 0, 0, 0, 0})
		}
		path := dir + "/pg_wal/" + timeline + "0000000000000001"
		if err := os.WriteFile(path, raw, 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	for name, c := range map[string]struct {
		old, now int
		stays    bool
	}{
		"nothing of the new timeline, and less": {3*8192 + 400, 8192, false},
		"a part of the last page":               {3*8192 + 400, 3*8192 + 100, false},
		"the new timeline has begun":            {3*8192 + 400, 3*8192 + 800, true},
		"the old file has less":                 {8192 + 100, 2 * 8192, true},
		"both end at the fork":                  {3*8192 + 400, 3*8192 + 400, true},
	} {
		dir := t.TempDir()
		if err := os.Mkdir(dir+"/pg_wal", 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(dir+"/pg_wal/00000002.history", fmt.Appendf(nil, "1\t0/%X\tno recovery target specified\n", fork), 0o600); err != nil {
			t.Fatal(err)
		}
		write(dir, "00000001", c.old)
		path := write(dir, "00000002", c.now)
		(&pair{t: t, own: dir}).within(time.Minute,
			func(_ context.Context, x postgreSQL) error { return x.wal().mendSegments() })
		if exists(path) != c.stays {
			t.Errorf("%s: the new file stays: %v", name, exists(path))
		}
	}
}
