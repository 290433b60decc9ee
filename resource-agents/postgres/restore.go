package postgres

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"time"

	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
	"github.com/holdfast-ha/holdfast/resource-agents/ocf"
)

// Every server starts as a standby, and a standby prefers the archive to its own WAL. It would follow the timeline of
// any trial restore that has archived a history file, and a failover would wait for an archive that hangs. So the
// server's restore_command is a gate: it runs the configured command only while a script exists, which the agent writes
// for a server that starts from a backup, or that needs WAL which the primary has removed.

func (x restorer) restoreScript() string { return x.call.StateFile(".restore") }

func shellQuote(text string) string { return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'" }

// restoreGate is the restore_command of the server. If it finds no file, the server may connect to the primary next.
func (x restorer) restoreGate() string {
	escape := strings.NewReplacer("%", "%%").Replace
	return fmt.Sprintf("test -e %[1]s && /bin/sh %[1]s %%f %%p %%r || { status=$?; %[2]s %%f; exit $status; }",
		escape(shellQuote(x.restoreScript())), escape(x.programs().reconnectCheckCommand()))
}

// expandCommand replaces the placeholders of an archive_command or a restore_command.
func expandCommand(command, file, path, restart string) string {
	return strings.NewReplacer("%%", "%", "%f", file, "%p", path, "%r", restart).Replace(command)
}

// anyTimeline is the highest timeline that PostgreSQL can have.
const anyTimeline = 1<<32 - 1

// openArchive lets the server run a restore_command for segments, and for history files up to a timeline.
func (x restorer) openArchive(command string, newest uint64) error {
	return x.dir().writeState(x.restoreScript(), fmt.Sprintf(
		"case $1 in *.history) [ $((0x${1%%.history})) -le %d ] || exit 1;; esac\nexec /bin/sh -c %s\n",
		newest, expandCommand(shellQuote(command), `'"$1"'`, `'"$2"'`, `'"$3"'`)))
}

// closeArchive leaves the archive open for a restore that has not reached its end.
func (x restorer) closeArchive() {
	if !x.isRestoring() {
		removeIfExists(x.restoreScript())
	}
}

// isBackup reports whether the data directory is a backup that has not been started yet.
func (x restorer) isBackup() bool {
	return exists(x.file("backup_label")) || exists(x.file("recovery.signal"))
}

// restoringFile exists from the start of a backup until replay has reached the end of the archive, or the server
// streams from a primary. It names the backup's first WAL segment.
func (x restorer) restoringFile() string { return x.file("holdfast.restoring") }

func (x restorer) isRestoring() bool { return exists(x.restoringFile()) }

var firstSegment = regexp.MustCompile(`START WAL LOCATION: \S+ \(file ([0-9A-F]{24})\)`)

// resumeRestore opens the archive before the start of a backup, and before each later start until the restore is done.
func (x restorer) resumeRestore(ctx context.Context, r arbitration.Record) error {
	removeIfExists(x.restoreScript())
	if !x.isBackup() && !x.isRestoring() {
		return nil
	}
	command, err := x.programs().fileSetting(ctx, "restore_command")
	if err != nil {
		return ocf.Errorf(ocf.ErrGeneric, "cannot read restore_command: %v", err)
	}
	if command == "" {
		return nil
	}
	if x.isBackup() {
		label, _ := os.ReadFile(x.file("backup_label"))
		var first string
		if match := firstSegment.FindSubmatch(label); match != nil {
			first = string(match[1])
		}
		if err := x.dir().writeOwned(x.restoringFile(), first); err != nil {
			return err
		}
	}
	if r.Generation == 0 {
		return x.openArchive(command, anyTimeline)
	}
	return x.openArchive(command, r.Term)
}

// gapProbes is how many segments after a missing one are looked up to tell a gap from the end of the archive.
const gapProbes = 3

// checkArchiveEnd returns why replay may have stopped before the end of the archive. restore_command fails in the same
// way for a missing file and for an outage, so the archive has to supply a file that it is known to have.
func (x restorer) checkArchiveEnd(ctx context.Context, replayed uint64) error {
	ctx, cancel := context.WithTimeout(ctx, x.call.Timeout()/2)
	defer cancel()
	command, w, timeline := x.restoreCommand(ctx), x.wal().listWAL(), x.wal().newestTerm(false)
	if first, _ := os.ReadFile(x.restoringFile()); len(first) > 0 && !x.isArchived(ctx, command, string(first)) {
		return fmt.Errorf("restore_command cannot get %s", first)
	}
	needed := replayed
	if end, ok := w.recordEnd(timeline, replayed); ok && replayed != w.floor(replayed) {
		needed = end - 1
	}
	for i := range uint64(gapProbes + 1) {
		position := w.floor(needed) + i*w.segmentSize
		if name := w.segmentName(timeline, position); position >= replayed && x.isArchived(ctx, command, name) {
			return fmt.Errorf("replay stands at %s, and the archive has %s", formatLSN(replayed), name)
		}
	}
	return ctx.Err()
}

// trackRestore ends a restore that is complete. It returns why one that has stopped replaying is not.
func (x restorer) trackRestore(ctx context.Context, r arbitration.Record, f facts) error {
	if !x.isRestoring() {
		return nil
	}
	if !f.primary && !f.streaming {
		if !f.whole || !x.watermarks().reachesWatermark(r, f.position) {
			return nil
		}
		if w := x.watermarks().readWatermark(); !w.Final || !w.Binds(r, x.node) { // a final watermark is proof enough
			if err := x.checkArchiveEnd(ctx, f.replayed); err != nil {
				return fmt.Errorf("the restore is incomplete: %w. To accept that, delete %s", err, x.restoringFile())
			}
		}
	}
	x.call.Logf("finished the restore at %s", formatLSN(f.position))
	err := os.Remove(x.restoringFile())
	x.closeArchive()
	return err
}

// restoreCommand is the restore_command in the configuration files of the running server.
func (x restorer) restoreCommand(ctx context.Context) string {
	if x.isLoginBypassed() {
		command, _ := x.programs().fileSetting(ctx, "restore_command")
		return command
	}
	command, _ := x.pg().sql(ctx,
		"select setting from pg_file_settings where lower(name) = 'restore_command' order by seqno desc limit 1")
	return command
}

// runShell runs an archive_command or a restore_command as the server would.
func (x programs) runShell(ctx context.Context, command string) error {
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
func (x restorer) isArchived(ctx context.Context, command, name string) bool {
	if command == "" {
		return false
	}
	path := filepath.Join("pg_wal", fmt.Sprintf("xlogtemp.%d", os.Getpid())) // the server deletes leftovers
	defer removeIfExists(x.file(path))
	return x.programs().runShell(ctx, expandCommand(command, name, path, strings.Repeat("0", 24))) == nil &&
		exists(x.file(path))
}

// probeTimeout is how long a promotion waits for the archive.
const probeTimeout = 2 * time.Second

// newestArchivedTimeline skips the timelines after a known one that others, such as a trial restore, have used in the
// archive. If a promotion used one again, archive_command would refuse its history file forever.
func (x restorer) newestArchivedTimeline(known uint64) uint64 {
	ctx, cancel := context.WithTimeout(context.Background(), probeTimeout)
	defer cancel()
	for command := x.restoreCommand(ctx); x.isArchived(ctx, command, historyName(known+1)); {
		known++
	}
	return known
}
