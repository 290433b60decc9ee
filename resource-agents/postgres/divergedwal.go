package postgres

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"
)

// A server cannot tell whether its last commits before a crash were acknowledged. They were not, unless the new primary
// comes from a snapshot that no node could detect. Waiting for an administrator would leave the database degraded after
// every failover, so a resync saves the diverged WAL instead.

// maxSavedWAL limits the size of all saved WAL, in bytes.
const maxSavedWAL = 1 << 30

// savedWAL is a directory with the WAL that one resync has discarded.
type savedWAL struct {
	path     string
	size     int64
	modified time.Time
}

// saveDivergedWAL copies the WAL that a primary lacks to a new directory in PGDATA.diverged. A lack of space is only
// logged: the replica has to return.
func (x baseBackup) saveDivergedWAL(ctx context.Context, primary string) error {
	now, history, err := x.wal().timelines(ctx, primary)
	if err != nil {
		return err
	}
	wal, term := x.wal().listWAL(), x.wal().newestTerm(false)
	own := append(wal.forks(term), fork{term, math.MaxUint64})
	at := findDivergence(own, append(parseForks(history), fork{now, math.MaxUint64}))
	segments := wal.listSegmentsFrom(own, at)
	root := x.data + ".diverged"
	target := filepath.Join(root, fmt.Sprintf("timeline-%d-from-%X-%X", term, at>>32, uint32(at)))
	if len(segments) == 0 || exists(target) {
		return nil
	}
	if err := x.createSavedWALRoot(root); err != nil {
		return err
	}
	var volume syscall.Statfs_t
	if err := syscall.Statfs(root, &volume); err != nil {
		return fmt.Errorf("cannot get the free space of %s: %w", root, err)
	}
	free := x.diskWatch().spaceBelowLimit(volume)
	count, expired := planSave(listSavedWAL(root), free, len(segments), int64(wal.segmentSize))
	if count < len(segments) {
		x.call.Logf("%s has room for only %d of the %d diverged WAL segments", root, count, len(segments))
	}
	if count == 0 {
		return nil
	}
	files := segments[:count]
	for _, f := range own {
		if slices.Contains(wal.histories, f.timeline) {
			files = append(files, historyName(f.timeline))
		}
	}
	if err := x.copyWAL(ctx, files, target, expired); err != nil {
		return err
	}
	x.call.Logf("saved the WAL that %s lacks, from %s on, in %s", primary, formatLSN(at), target)
	return nil
}

// findDivergence returns the position up to which two timeline histories agree. Each ends with its current timeline.
func findDivergence(a, b []fork) (position uint64) {
	for i := 0; i < min(len(a), len(b)) && a[i].timeline == b[i].timeline; i++ {
		if position = min(a[i].at, b[i].at); a[i].at != b[i].at {
			break
		}
	}
	return position
}

// listSegmentsFrom returns the segments that have a history's WAL from a position on, oldest first.
func (w walDirectory) listSegmentsFrom(history []fork, position uint64) (names []string) {
	for _, name := range w.segments {
		start := w.segmentStart(name)
		isInHistory := func(f fork) bool { return f.timeline == parseHex(name[:8]) && start < f.at }
		if start >= w.floor(position) && slices.ContainsFunc(history, isInHistory) && !w.isSpare(name) {
			names = append(names, name)
		}
	}
	return names
}

// isSpare reports whether a segment is preallocated or recycled, and has no WAL of its own position yet.
func (w walDirectory) isSpare(name string) bool {
	f, err := os.Open(filepath.Join(w.path, name))
	if err != nil {
		return errors.Is(err, fs.ErrNotExist)
	}
	defer f.Close()
	var address [8]byte // xlp_pageaddr
	_, err = f.ReadAt(address[:], 8)
	return err == nil && binary.NativeEndian.Uint64(address[:]) != w.segmentStart(name)
}

// listSavedWAL returns the earlier saves, newest first.
func listSavedWAL(root string) (saves []savedWAL) {
	entries, _ := os.ReadDir(root)
	for _, e := range entries {
		if info, err := e.Info(); err == nil && e.IsDir() && strings.HasPrefix(e.Name(), "timeline-") {
			path := filepath.Join(root, e.Name())
			saves = append(saves, savedWAL{path, sizeOf(path), info.ModTime()})
		}
	}
	slices.SortFunc(saves, func(a, b savedWAL) int { return b.modified.Compare(a.modified) })
	return saves
}

// planSave returns how many segments to save, and which earlier saves to delete for them. All saves together get a
// tenth of the space that would be free without them.
func planSave(earlier []savedWAL, free int64, segments int, segmentSize int64) (count int, expired []string) {
	for _, s := range earlier {
		free += s.size
	}
	budget := max(0, min(maxSavedWAL, free/10))
	count = min(segments, int(budget/segmentSize))
	budget -= int64(count) * segmentSize
	for _, s := range earlier {
		if budget -= s.size; budget < 0 && count > 0 {
			expired = append(expired, s.path)
		}
	}
	return count, expired
}

// createSavedWALRoot does not follow a link, which the server's user may have made.
func (x baseBackup) createSavedWALRoot(root string) error {
	who, err := x.dir().account()
	if err != nil {
		return err
	}
	if err := os.Mkdir(root, 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	return os.Lchown(root, int(who.Uid), int(who.Gid))
}

// copyWAL runs as the server's user, who can replace any of these paths with a link. The target appears only complete.
func (x baseBackup) copyWAL(ctx context.Context, files []string, target string, expired []string) error {
	script := "set -e; target=" + shellQuote(target) + `; partial="$target.partial"; rm -rf "$partial"`
	for _, path := range expired {
		script += " " + shellQuote(path)
	}
	script += `; mkdir "$partial"; cd pg_wal; cp ` + strings.Join(files, " ") + ` "$partial"
sync "$partial"/* "$partial"; mv "$partial" "$target"; sync "$target/.." "$target/../.."`
	return x.programs().runShell(ctx, script)
}
