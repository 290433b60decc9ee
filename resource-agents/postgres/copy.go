package postgres

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// planCopy finds out whether a base backup can succeed, and returns what the database has elsewhere.
func (x baseBackup) planCopy(ctx context.Context, from string) (away []string, err error) {
	if err := x.dir().checkBackupMounts(); err != nil {
		return nil, err
	}
	hasDatabase := x.dir().version() != "" || exists(x.dir().copying())
	err = checkTarget(x.data, func(name string) bool {
		_, notLink := os.Readlink(x.file(name))
		return hasDatabase || name == "pg_wal" && notLink == nil
	})
	if err != nil {
		return nil, fmt.Errorf("nothing is copied: %w", err)
	}
	if _, err := x.primary(ctx, from); err != nil { // then this one may be needed
		return nil, err
	}
	if err := x.fits(ctx, from); err != nil {
		return nil, err
	}
	if away, err = x.elsewhere(ctx, from); err != nil {
		return nil, err
	}
	if err := x.checkCopy(ctx, from, away); err != nil {
		return nil, fmt.Errorf("cannot copy the database of %s, so nothing was deleted: %w", from, err)
	}
	return away, nil
}

// copy replaces what is in the data directory by the database of another node.
func (x baseBackup) copy(ctx context.Context, from string) error {
	if !exists(x.data) { // planCopy needs its file system
		if err := x.dir().createOwnedDirectory(x.data); err != nil {
			return err
		}
	}
	away, err := x.planCopy(ctx, from)
	if err != nil {
		return err
	}
	if err := x.process().halt(ctx, time.Minute); err != nil {
		return err
	}
	if err := x.beginOverwrite(away); err != nil {
		return err
	}
	if err := errors.Join(x.dir().createOwnedDirectory(x.data), x.clear(away)); err != nil {
		return err
	}
	if dir := x.walLocation(away); dir != "" {
		if err := x.clear([]string{dir + "/*"}); err != nil {
			return err
		}
	}
	args := []string{"-D", x.data, "-d", x.uncounted(from), "-X", "stream", "-c", "fast", "-w"}
	if dir := x.walLocation(away); dir != "" {
		args = append(args, "--waldir", dir)
	}
	if x.lacksFreeSlot(ctx, from) { // for a temporary one; this node's own slot holds the WAL too
		args = append(args, "--no-slot")
	}
	if _, err := x.programs().run(ctx, "pg_basebackup", args...); err != nil {
		return fmt.Errorf("cannot copy the database of %s: %w", from, err)
	}
	base, err := os.Lstat(x.file("base")) // it has the primary's group access, but a directory that existed does not
	if err != nil {
		return err
	}
	return os.Chmod(x.data, base.Mode()&0o750)
}

func (x baseBackup) lacksFreeSlot(ctx context.Context, node string) bool {
	out, err := x.programs().remote(ctx, node, "dbname=postgres",
		"select count(*) >= current_setting('max_replication_slots')::int from pg_replication_slots")
	return err == nil && out == "t"
}

// compressing are the numbers of file systems on which a database may need less than its size: btrfs, ZFS, bcachefs.
var compressing = []int64{0x9123683e, 0x2fc12fc1, 0xca451a4e}

// fits makes certain that there is room for the database of another node. A copy that ends for want of room would begin again and again, and above
// disk_limit the whole set is read-only.
func (x baseBackup) fits(ctx context.Context, from string) error {
	out, err := x.programs().remote(ctx, from, "dbname=postgres",
		"select sum(pg_tablespace_size(oid))::bigint from pg_tablespace where pg_tablespace_location(oid) = ''")
	if err != nil { // without pg_read_all_stats a role sees only the databases that it may connect to
		out, err = x.programs().remote(ctx, from, "dbname=postgres",
			`select coalesce(sum(pg_database_size(oid)), 0)::bigint
 from pg_database where has_database_privilege(oid, 'connect')`)
	}
	if err != nil {
		return fmt.Errorf("cannot get the database size from %s: %w", from, err)
	}
	need, err := strconv.ParseInt(out, 10, 64)
	if err != nil {
		return fmt.Errorf("%s reported an invalid database size: %q", from, out)
	}
	var s syscall.Statfs_t
	if err := syscall.Statfs(x.data, &s); err != nil {
		return err
	}
	if slices.Contains(compressing, int64(s.Type)) {
		return nil
	}
	room := x.diskWatch().spaceBelowLimit(s) + sizeOf(x.data) // what is there is deleted before
	for _, name := range logDirectories {
		room -= sizeOf(x.file(name)) // but these are kept
	}
	if need > room {
		return fmt.Errorf("the database of %s has %d MB, and %s has room for %d MB", from, need>>20, x.data, max(0, room)>>20)
	}
	return nil
}

// sizeOf is how much of a disk the files below a directory use, in bytes.
func sizeOf(dir string) (size int64) {
	_ = filepath.WalkDir(dir, func(_ string, e fs.DirEntry, err error) error {
		if err != nil {
			return nil
		}
		if info, err := e.Info(); err == nil {
			if s, ok := info.Sys().(*syscall.Stat_t); ok {
				size += s.Blocks * 512
			}
		}
		return nil
	})
	return size
}

// elsewhere are the patterns of what a database has outside of its directory: everything in the one for its log, and its part of each tablespace. PostgreSQL
// copies only to where nothing is, so what an interrupted copy has left there is known from the file that it leaves.
func (x baseBackup) elsewhere(ctx context.Context, from string) (patterns []string, err error) {
	before, _ := os.ReadFile(x.dir().copying())
	for pattern := range strings.Lines(string(before)) {
		patterns = append(patterns, strings.TrimSpace(pattern))
	}
	if dir, err := os.Readlink(x.file("pg_wal")); err == nil {
		if !filepath.IsAbs(dir) {
			dir = filepath.Join(resolve(x.data), dir)
		}
		patterns = append(patterns, filepath.Join(dir, "*"))
	}
	for _, link := range x.dir().glob("pg_tblspc/*") {
		if dir, err := os.Readlink(link); err == nil && filepath.IsAbs(dir) && x.dir().version() != "" {
			patterns = append(patterns, filepath.Join(dir, "PG_"+x.dir().version()+"_*"))
		}
	}
	out, err := x.programs().remote(ctx, from, "dbname=postgres",
		`select pg_tablespace_location(oid) || '/PG_' || current_setting('server_version_num')::int / 10000 || '_*'
 from pg_tablespace where pg_tablespace_location(oid) like '/%'`)
	if err != nil {
		return nil, fmt.Errorf("cannot get the tablespaces of %s: %w", from, err)
	}
	for pattern := range strings.Lines(out) {
		pattern = strings.TrimSpace(pattern)
		if checkTarget(filepath.Dir(pattern), func(string) bool { return false }) == nil { // else it may be somebody else's
			patterns = append(patterns, pattern)
		}
	}
	slices.Sort(patterns)
	return slices.Compact(patterns), nil
}

// ofLog are the names that PostgreSQL gives to what is in the directory of its log.
var ofLog = regexp.MustCompile(`^([0-9A-F]{24}(\.partial|\.[0-9A-F]{8}\.backup)?|[0-9A-F]{8}\.history|` +
	`archive_status|summaries|xlogtemp\.\d+|RECOVERYXLOG|RECOVERYHISTORY|holdfast\.written|pgsql_tmp\..*)$`)

// clear deletes the database, with what it has elsewhere. Where its log is a link there may be files of others. They stay.
func (x baseBackup) clear(away []string) error {
	for _, pattern := range append(away, x.file("*")) {
		dir, names := filepath.Split(pattern)
		log := names == "*" && filepath.Clean(dir) != filepath.Clean(x.data)
		_ = syscall.Rmdir(filepath.Join(dir, lostAndFound)) // only an empty one
		found, err := os.ReadDir(dir)
		if err != nil && !os.IsNotExist(err) {
			return err
		}
		for _, e := range found {
			if fits, _ := filepath.Match(names, e.Name()); !fits || log && !ofLog.MatchString(e.Name()) {
				continue
			}
			if err := os.RemoveAll(filepath.Join(dir, e.Name())); err != nil {
				return err
			}
		}
	}
	return nil
}
