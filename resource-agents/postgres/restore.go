package postgres

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"
)

// Every server starts as a standby, and a standby prefers the archive to its own WAL. It would follow the timeline of
// any trial restore that has archived a history file, and a failover would wait for an archive that hangs. So the
// server's restore_command is a gate: it runs the configured command only while a script exists, which the agent writes
// for a server that starts from a backup, or that needs WAL which the primary has removed.

func (x *instance) restoreScript() string { return x.call.StateFile(".restore") }

func shellQuote(text string) string { return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'" }

// restoreGate is the restore_command of the server.
func (x *instance) restoreGate() string {
	script := strings.ReplaceAll(shellQuote(x.restoreScript()), "%", "%%")
	return "test -e " + script + " && /bin/sh " + script + " %f %p %r"
}

// expandCommand replaces the placeholders of an archive_command or a restore_command.
func expandCommand(command, file, path, restart string) string {
	return strings.NewReplacer("%%", "%", "%f", file, "%p", path, "%r", restart).Replace(command)
}

// anyTimeline is the highest timeline that PostgreSQL can have.
const anyTimeline = 1<<32 - 1

// openArchive lets the server run a restore_command for segments, and for history files up to a timeline.
func (x postgreSQL) openArchive(command string, newest uint64) error {
	return x.writeState(x.restoreScript(), fmt.Sprintf(
		"case $1 in *.history) [ $((0x${1%%.history})) -le %d ] || exit 1;; esac\nexec /bin/sh -c %s\n",
		newest, expandCommand(shellQuote(command), `'"$1"'`, `'"$2"'`, `'"$3"'`)))
}

func (x postgreSQL) closeArchive() { removeIfExists(x.restoreScript()) }

// openArchiveForBackup opens the archive if the data directory is a backup that has not been started yet.
func (x postgreSQL) openArchiveForBackup(ctx context.Context) error {
	if !exists(x.file("backup_label")) {
		return nil
	}
	command, err := x.fileSetting(ctx, "restore_command")
	if err != nil || command == "" {
		return nil // the start reports an error in the configuration
	}
	newest := uint64(anyTimeline)
	if c, err := x.configured(ctx); err == nil && c.record.Generation > 0 {
		newest = c.record.Term
	}
	return x.openArchive(command, newest)
}

// restoreCommand is the restore_command in the configuration files of the running server.
func (x postgreSQL) restoreCommand(ctx context.Context) string {
	command, _ := x.sql(ctx,
		"select setting from pg_file_settings where lower(name) = 'restore_command' order by seqno desc limit 1")
	return command
}

// runShell runs an archive_command or a restore_command as the server would.
func (x postgreSQL) runShell(ctx context.Context, command string) error {
	cmd, err := x.command(ctx, "postgres")
	if err != nil {
		return err
	}
	cmd.Path, cmd.Args, cmd.Dir = "/bin/sh", []string{"sh", "-c", command}, x.data
	cmd.SysProcAttr.Setpgid = true
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	cmd.WaitDelay = 100 * time.Millisecond
	if _, err = output(cmd); cmd.ProcessState != nil && cmd.ProcessState.Success() {
		return nil // an asynchronous archiver may keep the pipes open
	}
	return err
}

// isArchived reports whether a restore_command finds a file.
func (x postgreSQL) isArchived(ctx context.Context, command, name string) bool {
	if command == "" {
		return false
	}
	path := filepath.Join("pg_wal", fmt.Sprintf("xlogtemp.%d", os.Getpid())) // the server deletes leftovers
	defer removeIfExists(x.file(path))
	return x.runShell(ctx, expandCommand(command, name, path, strings.Repeat("0", 24))) == nil && exists(x.file(path))
}

// probeTimeout is how long a promotion waits for the archive.
const probeTimeout = 2 * time.Second

// newestArchivedTimeline skips the timelines after a known one that others, such as a trial restore, have used in the
// archive. If a promotion used one again, archive_command would refuse its history file forever.
func (x postgreSQL) newestArchivedTimeline(known uint64) uint64 {
	ctx, cancel := context.WithTimeout(context.Background(), probeTimeout)
	defer cancel()
	for command := x.restoreCommand(ctx); x.isArchived(ctx, command, historyName(known+1)); {
		known++
	}
	return known
}
