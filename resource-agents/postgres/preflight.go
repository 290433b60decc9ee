package postgres

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// lostAndFound is at the top of a file system. pg_basebackup refuses a directory that has it, and fsck creates it again
// when it needs it.
const lostAndFound = "lost+found"

// checkTarget returns an error if a directory has entries that the agent must not delete. pg_basebackup would refuse
// it.
func checkTarget(dir string, isOurs func(name string) bool) error {
	entries, err := os.ReadDir(dir)
	if err != nil && !os.IsNotExist(err) {
		return err
	}
	for _, e := range entries {
		if e.Name() == lostAndFound {
			if inside, err := os.ReadDir(filepath.Join(dir, e.Name())); err == nil && len(inside) == 0 {
				continue
			}
		} else if isOurs(e.Name()) {
			continue
		}
		return fmt.Errorf("%s contains %s, which is not part of the database; move it away", dir, e.Name())
	}
	return nil
}

var majorVersion = regexp.MustCompile(`\(PostgreSQL\) (\d+)`)

// checkCopy finds out, before anything is deleted, whether a base backup from a node can succeed here.
func (x baseBackup) checkCopy(ctx context.Context, from string, away []string) error {
	if _, err := x.programs().remote(ctx, from, replicationConnection, "IDENTIFY_SYSTEM"); err != nil {
		return err
	}
	out, err := x.programs().remote(ctx, from, "dbname=postgres",
		`select current_setting('server_version_num')::int / 10000,
 current_setting('max_wal_senders')::int - (select count(*) from pg_stat_replication
  where application_name <> `+quote(standbyName(x.node))+`)`,
		"select pg_tablespace_location(oid) from pg_tablespace where pg_tablespace_location(oid) like '/%'")
	if err != nil {
		return err
	}
	lines := strings.Split(out, "\n")
	var major string
	var senders int
	if _, err := fmt.Sscan(strings.ReplaceAll(lines[0], "|", " "), &major, &senders); err != nil {
		return fmt.Errorf("unexpected status from %s: %q", from, lines[0])
	}
	if senders < 2 {
		return fmt.Errorf("a base backup needs two free WAL senders; raise max_wal_senders on %s", from)
	}
	if _, err := x.programs().program("pg_basebackup"); err != nil {
		return err
	}
	own, err := x.programs().run(ctx, "postgres", "--version")
	if err != nil {
		return err
	}
	if found := majorVersion.FindStringSubmatch(own); found != nil && found[1] != major {
		return fmt.Errorf("%s runs PostgreSQL %s, and this node would use %s; set bindir", from, major, found[1])
	}
	if err := x.checkSourceFiles(ctx, from); err != nil {
		return err
	}
	var errs []error
	dirs := lines[1:]
	if dir := x.walLocation(away); dir != "" {
		errs = append(errs, checkMounted(dir), checkTarget(dir, ofLog.MatchString), x.checkWritable(ctx, dir))
	}
	for _, dir := range dirs {
		errs = append(errs, checkMounted(dir), x.checkWritable(ctx, dir), checkTarget(dir, func(name string) bool {
			return slices.ContainsFunc(away, func(pattern string) bool {
				matches, _ := filepath.Match(filepath.Base(pattern), name)
				return matches && filepath.Dir(pattern) == filepath.Clean(dir)
			})
		}))
	}
	return errors.Join(errs...)
}

// checkSourceFiles finds a file that root has left in a server's data directory, which fails every base backup. Not
// every role may look for one.
func (x baseBackup) checkSourceFiles(ctx context.Context, from string) error {
	mayRead, err := x.programs().remote(ctx, from, "dbname=postgres", `select
 has_function_privilege('pg_ls_dir(text, boolean, boolean)', 'execute')
 and has_function_privilege('pg_stat_file(text, boolean)', 'execute')
 and has_function_privilege('pg_read_binary_file(text, bigint, bigint, boolean)', 'execute')`)
	if err != nil || mayRead != "t" {
		return err
	}
	_, err = x.programs().remote(ctx, from, "dbname=postgres", `select count(pg_read_binary_file(f, 0, 0, true))
 from pg_ls_dir('.', false, false) f where not (pg_stat_file(f, true)).isdir and f not like '.s.PGSQL.%'`,
		"select count(*) from pg_ls_dir("+quote(lostAndFound)+", true, false)")
	return err
}

// checkWritable returns an error if the server's user can neither write to a directory nor create it.
func (x baseBackup) checkWritable(ctx context.Context, dir string) error {
	existing := dir
	for !exists(existing) {
		existing = filepath.Dir(existing)
	}
	if x.programs().runShell(ctx, "test -w "+shellQuote(existing)) != nil {
		return fmt.Errorf("the user %s cannot write to %s; create it for that user", x.call.Text("user"), dir)
	}
	return nil
}

// walLocation is the directory outside the data directory to which a copy puts the WAL, "" if there is none.
func (x baseBackup) walLocation(away []string) string {
	if dir := x.call.Text("wal_directory"); dir != "" {
		return filepath.Clean(dir)
	}
	for _, pattern := range away {
		if dir, name := filepath.Split(pattern); name == "*" {
			return filepath.Clean(dir)
		}
	}
	return ""
}
