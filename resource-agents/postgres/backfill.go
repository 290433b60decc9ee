package postgres

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"strings"
	"syscall"
	"time"

	"github.com/holdfast-ha/holdfast/internal/proc"
)

// backfill is the state of the process that archives the WAL which a new primary has inherited. The server's archiver
// cannot do that: the horizon is a few seconds old, so the first files may be in the archive already, and an
// archive_command that refuses to overwrite would block the archiver forever.
type backfill struct {
	PID   int
	Start uint64
	Error string // of the first file in the last attempt
	// Done are the files after the horizon that are archived.
	Done map[string]bool

	// Refusals counts the failed attempts between which the server has archived other files without a failure. Archived
	// and Failed are the server's counters after the last attempt.
	Refusals, Archived, Failed int

	Gap     string        // the last file that was neither here nor known to be in the archive
	GapSeen time.Duration // on the monotonic clock
}

const (
	// archiveBacklog is the argument of MendFlag that starts the process.
	archiveBacklog = "archive"
	// duplicateRefusals is after how many refusals a file counts as archived by the former primary.
	duplicateRefusals = 2
	// maxDuplicates is how many refused files an attempt passes over to reach those that are missing.
	maxDuplicates    = 256
	archiveTimeout   = 10 * time.Minute
	gapAlarmDuration = 24 * time.Hour
)

func (x walArchive) backfillFile() string { return x.call.StateFile(".backfill") }

func (x walArchive) readBackfill() (b backfill) {
	raw, _ := os.ReadFile(x.backfillFile())
	_ = json.Unmarshal(raw, &b) // without the file no attempt was made
	return b
}

func (x walArchive) writeBackfill(b backfill) error {
	raw, err := json.Marshal(b)
	if err != nil {
		return err
	}
	return x.dir().writeState(x.backfillFile(), string(raw))
}

func (b backfill) isRunning() bool { return b.PID != 0 && proc.Alive(b.PID, b.Start) }

func (b backfill) gapAlarm() string {
	if b.Gap == "" || monotonic()-b.GapSeen > gapAlarmDuration {
		return ""
	}
	return "the WAL archive may have a gap up to " + b.Gap + ", which this server does not have: take a new base backup"
}

func (x walArchive) startBackfill() error {
	return x.background(x.node, archiveBacklog, func(pid int) bool { return x.readBackfill().PID == pid })
}

func (x walArchive) stopBackfill() {
	if b := x.readBackfill(); b.isRunning() {
		_ = syscall.Kill(b.PID, syscall.SIGKILL)
	}
	removeIfExists(x.backfillFile())
}

// runBackfill tries each inherited file once. The next monitor starts it again.
func (x walArchive) runBackfill(ctx context.Context) error {
	self, err := proc.Read(os.Getpid())
	if err != nil {
		return err
	}
	b := x.readBackfill()
	b.PID, b.Start = self.PID, self.Start
	if err := x.writeBackfill(b); err != nil {
		return err
	}
	err = x.archiveInherited(ctx, &b)
	b.PID = 0
	return errors.Join(err, x.writeBackfill(b))
}

func (x walArchive) archiveInherited(ctx context.Context, b *backfill) error {
	a, err := x.readArchiver(ctx)
	horizon, owned := x.readHorizon()
	if err != nil || owned {
		return err
	}
	w, restore := x.wal().listWAL(), x.restorer().restoreCommand(ctx)
	files := w.inheritedFiles(x.wal().newestTerm(false), horizon)
	isHere := func(i int) bool { return i >= len(files) || exists(w.path+"/"+files[i].name) }
	if b.Done == nil {
		b.Done = map[string]bool{}
	}
	refused := 0
	for i, file := range files {
		if x.pg().standby() || x.process().postmaster() == 0 || refused > maxDuplicates || refused > 0 &&
			a.failing != "" {
			return nil
		}
		var failure error
		attempt, cancel := context.WithTimeout(ctx, archiveTimeout)
		switch {
		case b.Done[file.name]:
		case isHere(i):
			failure = x.archiveFile(attempt, a, restore, file.name)
		case isSegmentName(file.name) && isHere(i+1) && !x.restorer().isArchived(attempt, restore, file.name):
			b.Gap, b.GapSeen = file.name, monotonic()
		}
		cancel()
		switch {
		case failure != nil && (refused > 0 || !x.isDuplicate(ctx, b, file.name, failure)):
			refused++
			continue
		case refused > 0:
			b.Done[file.name] = true
			continue
		case failure == nil: // the duplicates come first, so what fails from here on is missing
			b.Error, b.Refusals = "", 0
		}
		delete(b.Done, file.name)
		if err := x.writeHorizon(file.horizon, false); err != nil {
			return err
		}
	}
	if refused == 0 {
		b.Error, b.Refusals = "", 0
	}
	return nil
}

// archiveFile puts a file into the archive, or into the hands of the server's archiver.
func (x walArchive) archiveFile(ctx context.Context, a archiver, restore, name string) (err error) {
	status := x.file("pg_wal/archive_status/" + name)
	switch {
	case exists(status+".ready") || x.restorer().isArchived(ctx, restore, name):
		return nil
	case a.usesLibrary: // only the server can call it, and a module has to accept an identical file
		err = x.dir().writeOwned(status+".ready", "")
		removeIfExists(status + ".done")
	case a.command == "":
		err = errors.New("archive_command is empty")
	default:
		err = x.programs().runShell(ctx, expandCommand(a.command, name, "pg_wal/"+name, "%r"))
	}
	if err == nil {
		x.call.Logf("archived %s of a former primary", name)
	}
	return err
}

// isDuplicate notes a failure of the oldest file, and reports whether the archive must have that file already.
func (x walArchive) isDuplicate(ctx context.Context, b *backfill, name string, failure error) bool {
	now, err := x.readArchiver(ctx)
	switch {
	case err != nil || b.Error == "" || now.failed != b.Failed || now.failing != "":
		b.Refusals = 0
	case now.archived > b.Archived:
		b.Refusals++
	}
	b.Error, b.Archived, b.Failed = name+": "+strings.TrimPrefix(failure.Error(), "sh: "), now.archived, now.failed
	if b.Refusals < duplicateRefusals {
		return false
	}
	x.call.Logf("skipped %s: the archive accepts other files but rejects this one, so it already has it", b.Error)
	return true
}
