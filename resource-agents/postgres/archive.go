package postgres

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
)

// With archive_mode = on a replica archives nothing, and after a promotion only its new timeline. WAL that the old
// primary had not archived would be a gap that no backup can be rolled forward across. So the primary publishes how far
// the archive is complete, every server keeps its WAL from there on with a slot, and a new primary archives the
// backlog that it has inherited.

// archiveSlot is that slot. Its name does not begin like the slots for members.
const archiveSlot = "archive_holdfast"

// horizonFile holds the horizon, and the node whose own archiver is responsible for all WAL after it, if there is one.
func (x walArchive) horizonFile() string { return x.file("holdfast.archived") }

func (x walArchive) readHorizon() (h arbitration.Horizon, owned bool) {
	raw, _ := os.ReadFile(x.horizonFile())
	var owner string
	if _, err := fmt.Sscanf(string(raw), "%d %d %s\n", &h.Timeline, &h.Position, &owner); err != nil {
		return arbitration.Horizon{}, false
	}
	return h, owner == x.node
}

func (x walArchive) writeHorizon(h arbitration.Horizon, owned bool) error {
	owner := "-"
	if owned {
		owner = x.node
	}
	return x.dir().writeHint(x.horizonFile(), fmt.Sprintf("%d %d %s\n", h.Timeline, h.Position, owner))
}

// ownHorizon is the horizon of a present or former primary, going by the .ready files of its archiver.
func (x walArchive) ownHorizon(w walDirectory, position uint64) (h arbitration.Horizon, ready int) {
	h = arbitration.Horizon{Timeline: x.wal().newestTerm(false), Position: w.floor(position)}
	entries, _ := os.ReadDir(w.path + "/archive_status")
	for _, e := range entries {
		name, isReady := strings.CutSuffix(e.Name(), ".ready")
		if !isReady {
			continue
		}
		ready++
		if isSegmentName(name) {
			h.Position = min(h.Position, w.segmentStart(name))
		} else if strings.HasSuffix(name, ".history") {
			h.Timeline = min(h.Timeline, parseHex(name[:8])-1)
		}
	}
	return h, ready
}

// knownHorizon is the horizon that a server which is not the primary publishes. A former primary knows it exactly.
func (x walArchive) knownHorizon(position uint64) arbitration.Horizon {
	h, owned := x.readHorizon()
	if owned {
		h, _ = x.ownHorizon(x.wal().listWAL(), position)
	}
	return h
}

// disownHorizon is for a former primary that is about to receive WAL, which its own archiver will not archive.
func (x walArchive) disownHorizon(position uint64) error {
	if _, owned := x.readHorizon(); !owned {
		return nil
	}
	return x.writeHorizon(x.knownHorizon(position), false)
}

// markInheritedWAL keeps the archiver of a server that is about to be promoted away from the files that the backfill is
// responsible for. They are .ready on a former primary, and unmarked after a base backup. The archiver would take them
// all, and block on the first one that the archive has already.
func (x walArchive) markInheritedWAL(position uint64) (err error) {
	if h, owned := x.readHorizon(); owned || h.Position == 0 {
		return nil
	}
	w := x.wal().listWAL()
	names := slices.DeleteFunc(w.segments, func(name string) bool { return w.segmentStart(name) >= w.floor(position) })
	for _, timeline := range w.histories {
		names = append(names, historyName(timeline))
	}
	for _, name := range names {
		if status := w.path + "/archive_status/" + name; exists(status + ".ready") {
			err = errors.Join(err, os.Rename(status+".ready", status+".done"))
		} else if !exists(status + ".done") {
			err = errors.Join(err, x.dir().replaceOwned(status+".done", "", skipSync))
		}
	}
	return err
}

// archiver is what the server reports about archiving.
type archiver struct {
	mode             string
	archived, failed int
	failing          string // the file of the last attempt, if that failed
	hasSlot          bool
	retained         uint64 // restart_lsn of the slot, 0 if the slot has lost its WAL
	usesLibrary      bool
	command          string
}

func (x walArchive) readArchiver(ctx context.Context) (archiver, error) {
	out, err := x.pg().sql(ctx, `select current_setting('archive_mode'), archived_count, failed_count,
 case when last_failed_time > coalesce(last_archived_time, '-infinity') then last_failed_wal end,
 slot_name is not null, `+retainedSQL+`, coalesce(current_setting('archive_library', true), '') <> '',
 current_setting('archive_command')
 from pg_stat_archiver left join pg_replication_slots on slot_name = `+quote(archiveSlot))
	c := strings.SplitN(out, "|", 8)
	if err != nil || len(c) != 8 {
		return archiver{}, fmt.Errorf("cannot read the state of the archiver: %q: %w", out, err)
	}
	a := archiver{mode: c[0], failing: c[3], hasSlot: c[4] == "t", retained: lsn(c[5])}
	a.usesLibrary, a.command = c[6] == "t", c[7]
	a.archived, _ = strconv.Atoi(c[1])
	a.failed, _ = strconv.Atoi(c[2])
	return a, nil
}

// trackArchive keeps the WAL that is not archived yet, and adds the state of the archive to a report.
func (x walArchive) trackArchive(ctx context.Context, f facts, h *arbitration.Health) error {
	a, err := x.readArchiver(ctx)
	if err != nil {
		return err
	}
	if a.mode == "off" {
		removeIfExists(x.horizonFile())
		return x.slots().holdSlot(ctx, archiveSlot, a.hasSlot, a.retained, dropSlot)
	}
	w := x.wal().listWAL()
	h.Archive = arbitration.Archive{Enabled: true, Oldest: f.position}
	for _, name := range w.segments {
		h.Archive.Oldest = min(h.Archive.Oldest, w.segmentStart(name))
	}
	if f.primary {
		err = x.trackPrimaryArchive(w, f, a, h)
	} else if a.mode == "always" {
		removeIfExists(x.horizonFile())
	} else {
		err = x.trackReplicaArchive(f, h)
	}
	target := h.Archive.Horizon.Position
	if a.mode == "always" || !f.primary && x.diskWatch().isCrowded() { // with always, every server archives by itself
		target = dropSlot
	}
	if err != nil {
		return err
	}
	return x.slots().holdSlot(ctx, archiveSlot, a.hasSlot, a.retained, target)
}

func (x walArchive) trackReplicaArchive(f facts, h *arbitration.Health) error {
	primary, reports := x.reports[f.source]
	switch {
	case primary.Primary && primary.Archive.Enabled:
		h.Archive.Horizon = primary.Archive.Horizon
	case primary.Primary || !reports && f.streaming: // it does not archive, or its agent is an older one
		h.Archive.Horizon = arbitration.Horizon{Timeline: x.wal().newestTerm(false),
			Position: x.wal().listWAL().floor(f.replayed)}
	default:
		h.Archive.Horizon = x.knownHorizon(f.position)
		return nil
	}
	return x.writeHorizon(h.Archive.Horizon, false)
}

func (x walArchive) trackPrimaryArchive(w walDirectory, f facts, a archiver, h *arbitration.Health) error {
	own, ready := x.ownHorizon(w, f.position)
	h.Archive.Horizon, h.Archive.Pending = own, ready
	switch {
	case ready > 0 && a.failing != "":
		h.Archive.Failing = a.failing
		h.Alarms = append(h.Alarms, "WAL archiving fails at "+a.failing+": see the server's log")
	case ready > 0 && a.command == "" && !a.usesLibrary:
		h.Archive.Failing = w.segmentName(own.Timeline, own.Position)
		h.Alarms = append(h.Alarms, "WAL is not archived: archive_mode is on, and archive_command is empty")
	}
	job := x.readBackfill()
	if gap := job.gapAlarm(); gap != "" {
		h.Alarms = append(h.Alarms, gap)
	}
	horizon, owned := x.readHorizon()
	if owned || a.mode == "always" {
		return x.writeHorizon(own, true)
	}
	timeline := x.wal().newestTerm(false)
	for _, report := range x.reports {
		horizon = w.laterHorizon(timeline, horizon, report.Archive.Horizon)
	}
	backlog := w.inheritedFiles(timeline, horizon)
	if len(backlog) == 0 && !job.isRunning() {
		return x.writeHorizon(own, true)
	}
	h.Archive.Horizon = horizon
	for _, file := range backlog {
		if !job.Done[file.name] {
			h.Archive.Pending++
		}
	}
	if job.isRunning() {
		return nil
	}
	if job.Error != "" {
		h.Notes = append(h.Notes, "retrying WAL of the former primary, which the archive may have already: "+job.Error)
	}
	if err := x.writeHorizon(horizon, false); err != nil {
		return err
	}
	return x.startBackfill()
}

// laterHorizon returns the later one of two horizons. The other one counts only within the history of the timeline.
func (w walDirectory) laterHorizon(timeline uint64, own, other arbitration.Horizon) arbitration.Horizon {
	forks := w.forks(timeline)
	i := slices.IndexFunc(forks, func(f fork) bool { return f.timeline == other.Timeline })
	if i < 0 {
		return own
	}
	return arbitration.Horizon{Timeline: max(own.Timeline, other.Timeline),
		Position: max(own.Position, min(other.Position, w.floor(forks[i].at)))}
}

// walFile is a file to be archived, with the horizon after that.
type walFile struct {
	name    string
	horizon arbitration.Horizon
}

// inheritedFiles lists, in order, the files from a horizon up to the start of a timeline. The segment in which a
// timeline begins belongs to that timeline.
func (w walDirectory) inheritedFiles(timeline uint64, h arbitration.Horizon) (files []walFile) {
	if h.Position == 0 {
		return nil
	}
	addHistories := func(upTo uint64) {
		for h.Timeline < upTo {
			if h.Timeline++; h.Timeline > 1 {
				files = append(files, walFile{historyName(h.Timeline), h})
			}
		}
	}
	for _, f := range w.forks(timeline) {
		addHistories(f.timeline)
		for h.Position < w.floor(f.at) {
			name := w.segmentName(f.timeline, h.Position)
			h.Position = w.floor(h.Position) + w.segmentSize
			files = append(files, walFile{name, h})
		}
	}
	addHistories(timeline - 1) // a restore looks for timelines only up to the first missing history file
	return files
}
