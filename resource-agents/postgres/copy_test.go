package postgres

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
)

// newLone makes the database of a server that listens only on a unix socket. It does not run.
func newLone(t *testing.T) *pair {
	t.Helper()
	return newServer(t, "5432", "listen_addresses=''\n")
}

// sockets is the address of that server, as the name of a node.
func (p *pair) sockets() string { return p.own + ".sockets" }

// slowly replaces the program that copies databases by one that takes minutes.
func (p *pair) slowly() {
	p.t.Helper()
	dir := p.own + ".programs"
	p.run("mkdir", dir)
	p.run("sh", "-c", "ln -s "+p.programs+"/* "+dir+" && rm "+dir+"/pg_basebackup")
	if err := os.WriteFile(dir+"/pg_basebackup", []byte("#!/bin/sh\nexec "+p.programs+"/pg_basebackup --max-rate=32 \"$@\"\n"), 0o755); err != nil {
		p.t.Fatal(err)
	}
	p.programs = dir
}

// While the database was copied to a new replica, which may take hours, all commits waited for that: what the copy receives of the log seemed to
// be a replica that is there.
func TestCopy_NoCommitWaitsForIt(t *testing.T) {
	p := newLone(t)
	p.start(p.own, "''")
	p.slowly()
	p.within(time.Minute, func(ctx context.Context, x postgreSQL) error {
		copying, stop := context.WithCancel(ctx)
		done := make(chan error, 1)
		replica := bare(*x.instance)
		replica.node, replica.data = "n2", p.other
		go func() { done <- replica.backup().copy(copying, p.sockets()) }()
		defer func() { stop(); <-done }()
		for {
			select {
			case err := <-done:
				done <- err
				return fmt.Errorf("the copy has ended: %w", err)
			default:
			}
			if out, err := x.sql(ctx, "select count(*) from pg_stat_replication where state = 'streaming'"); err != nil {
				return err
			} else if out == "1" {
				break
			}
			if err := pause(ctx, 10*time.Millisecond); err != nil {
				return err
			}
		}
		if present, err := x.quorum().present(ctx, []string{"n2"}, nil); err != nil ||
			!slices.Equal(present, []string{"n1"}) {
			return fmt.Errorf("%v count for commits (%v)", present, err)
		}
		return nil
	})
}

// A database whose log and tables are on disks of their own could not be copied anew, and what was there filled them.
func TestCopy_WithDisksOfItsOwn(t *testing.T) {
	p := newLone(t)
	p.start(p.own, "''")
	dir := filepath.Dir(p.own)
	major := strings.TrimSpace(p.run("cat", p.own+"/PG_VERSION"))
	version := "PG_" + major + "_1"
	p.run("sh", "-ec", `cd `+dir+`; mkdir -p b/pg_tblspc log/archive_status tables/`+version+` tables/PG_9.6_1; echo `+major+` >b/PG_VERSION
touch log/archive_status/old; ln -s `+dir+`/log b/pg_wal; ln -s `+dir+`/tables b/pg_tblspc/1`)
	p.within(5*time.Minute, func(ctx context.Context, x postgreSQL) error {
		replica := bare(*x.instance)
		replica.node, replica.data = "n2", p.other
		for range 2 { // the second time after an interruption
			if err := replica.backup().copy(ctx, p.sockets()); err != nil {
				return err
			}
			if at, err := os.Readlink(p.other + "/pg_wal"); at != dir+"/log" || exists(dir+"/log/archive_status/old") {
				t.Errorf("the log is in %q (%v)", at, err)
			}
			if exists(dir+"/tables/"+version) || !exists(dir+"/tables/PG_9.6_1") {
				t.Error("old tables are left, or those of another server are deleted")
			}
			if err := os.Remove(p.other + "/pg_wal"); err != nil {
				return err
			}
		}
		return nil
	})
}

// A node with a small disk became a replica. The copy filled the disk up to the limit, and nobody could write any more.
func TestCopy_OnlyWhereThereIsRoom(t *testing.T) {
	p := newLone(t)
	var s syscall.Statfs_t
	if err := syscall.Statfs(filepath.Dir(p.own), &s); err != nil || slices.Contains(compressing, int64(s.Type)) {
		t.Skipf("the file system may compress (%v)", err)
	}
	if share(s.Blocks-s.Bfree, s.Blocks) < 3 { // such as a large tmpfs
		fill(t, filepath.Dir(p.own)+"/full", int64(s.Blocks/30)*s.Bsize)
	}
	p.start(p.own, "''")
	p.params = map[string]string{"disk_limit": "1"}
	p.run("sh", "-ec", "mkdir -m 700 "+p.other+"; cp "+p.own+"/PG_VERSION "+p.other)
	p.within(time.Minute, func(ctx context.Context, x postgreSQL) error {
		replica := bare(*x.instance)
		replica.node, replica.data = "n2", p.other
		if err := replica.backup().copy(ctx, p.sockets()); err == nil ||
			!strings.Contains(err.Error(), "has room for") || !exists(p.other+"/PG_VERSION") {
			t.Errorf("it is copied, or what was there is deleted: %v", err)
		}
		return nil
	})
}

// fill takes room from a file system.
func fill(t *testing.T, file string, size int64) {
	t.Helper()
	f, err := os.Create(file)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	if err := syscall.Fallocate(int(f.Fd()), 0, 0, size); err != nil {
		t.Skipf("the disk cannot be filled: %v", err)
	}
}

// What was kept for a replica that never came back filled the primary's disk.
func TestSlots_OfNodesThatAreGone(t *testing.T) {
	p := newLone(t)
	if err := appendFile(p.own+"/postgresql.conf", "max_wal_size=32MB\nmin_wal_size=32MB\n"); err != nil {
		t.Fatal(err)
	}
	p.start(p.own, "''")
	for _, c := range []struct{ limit, want string }{{"100", "holdfast_n2 holdfast_n3"}, {"1", "holdfast_n2"}} {
		p.params = map[string]string{"disk_limit": c.limit}
		p.within(time.Minute, func(ctx context.Context, x postgreSQL) error {
			x.stack = notes{"nodes": `<node id="1" uname="n1"/><node id="2" uname="n2"/><node id="3" uname="n3"/>`}
			for _, do := range []func() error{
				func() error { return x.admit(ctx, []string{"n2", "n3", "removed"}) },
				func() error {
					_, err := x.sql(ctx, "set search_path = public", "create table if not exists noted (n int)",
						"insert into noted values (1)", "select pg_switch_wal()",
						"insert into noted values (1)", "select pg_switch_wal()", "insert into noted values (1)", "select pg_switch_wal()")
					return err
				},
				func() error { return x.prune(ctx, []string{"n2"}) },
			} {
				for err := do(); err != nil; err = do() { // a loaded machine may take long to let anybody in
					if ctx.Err() != nil {
						return err
					}
				}
			}
			if got, err := x.sql(ctx, "select string_agg(slot_name, ' ' order by slot_name) from pg_replication_slots"); got != c.want {
				t.Errorf("with a limit of %s %% there are slots for %s, want %s (%v)", c.limit, got, c.want, err)
			}
			return nil
		})
	}
}

// The primary was copied after the last failovers, so it has only its own timeline's part of the log. A replica that was away during them asked for the others
// for ever, where little was written.
func TestForsaken_AfterSeveralFailovers(t *testing.T) {
	p := newLone(t)
	p.set("archive_mode=off\n") // or each shutdown begins a new segment
	p.start(p.own, "''")
	name := p.ask(p.sockets(), "select pg_walfile_name(pg_current_wal_lsn())")
	position := lsn(p.ask(p.sockets(), "select pg_current_wal_flush_lsn()"))
	for range 2 {
		p.stop(p.own)
		p.run("touch", p.own+"/standby.signal")
		p.start(p.own, "''")
		p.ask(p.sockets(), "select pg_promote()")
	}
	p.within(3*time.Minute, func(ctx context.Context, x postgreSQL) error {
		replica := bare(*x.instance)
		replica.node, replica.data = "n2", p.other
		p.run("sh", "-ec", "mkdir -p "+p.other+"/pg_wal "+p.other+"/global; cp "+p.own+"/global/pg_control "+p.other+"/global; touch "+p.other+"/pg_wal/"+name)
		f := facts{position: position, replayed: position, whole: true}
		p.run("mkdir", p.other+"/base")
		source, err := replica.wal().identifyNode(ctx, p.sockets())
		if err != nil {
			return err
		}
		isRemoved := func() bool { return replica.wal().listWAL().isRemovedFrom(ctx, source, 1, position) }
		if isRemoved() {
			t.Error("WAL that the primary streams counts as removed")
		}
		if replica.forsaken(ctx, f, p.sockets()) || replica.strayed(ctx, f, arbitration.Member{Term: 1}, p.sockets()) {
			t.Error("a replica that can go on is given up")
		}
		if !replica.strayed(ctx, facts{position: 1 << 40, replayed: 1 << 40}, arbitration.Member{Term: 1}, p.sockets()) {
			t.Error("a replica that has gone on with the old timeline is not found")
		}
		p.run("sh", "-ec", "rm "+p.own+"/pg_wal/00000002"+name[8:])
		if !replica.forsaken(ctx, f, p.sockets()) || !isRemoved() {
			t.Error("a replica that can never go on is not found")
		}
		return nil
	})
}

// The log may be in a directory that others use too.
func TestClear_LeavesTheFilesOfOthers(t *testing.T) {
	dir := t.TempDir()
	x := bare(instance{data: dir + "/data"})
	for _, file := range []string{"data/PG_VERSION", "log/000000010000000000000001", "log/00000002.history", "log/archive_status/x", "log/accounts.ods"} {
		if err := errors.Join(os.MkdirAll(filepath.Dir(filepath.Join(dir, file)), 0o700), os.WriteFile(filepath.Join(dir, file), nil, 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	if err := x.backup().clear([]string{dir + "/log/*"}); err != nil {
		t.Fatal(err)
	}
	left, err := filepath.Glob(dir + "/*/*")
	if want := []string{dir + "/log/accounts.ods"}; err != nil || !slices.Equal(left, want) {
		t.Errorf("%v are left, %v", left, err)
	}
}
