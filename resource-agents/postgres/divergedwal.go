package postgres

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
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

// saveDivergedWAL copies the WAL that a primary lacks to a new directory in PGDATA.diverged. It fails only if the
// primary does not answer. A full or broken disk is logged, and does not keep the replica from returning.
func (x baseBackup) saveDivergedWAL(ctx context.Context, primary string) error {
	source, err := x.wal().identifyNode(ctx, primary)
	if err != nil {
		return err
	}
	wal, term := x.wal().listWAL(), x.wal().newestTerm(false)
	own := wal.history(fork{term, anyPosition})
	at := findDivergence(own, append(parseForks(source.historyFile), fork{source.timeline, anyPosition}))
	segments := wal.listSegmentsFrom(own, at)
	target := fmt.Sprintf("%s.diverged/timeline-%d-from-%X-%X", x.data, term, at>>32, uint32(at))
	if len(segments) == 0 || exists(target) {
		return nil
	}
	if count, err := x.storeSegments(ctx, wal, own, segments, target); err != nil {
		x.call.Logf("cannot save the WAL that %s lacks in %s: %v", primary, target, err)
	} else {
		x.call.Logf("saved %d of %d WAL segments that %s lacks in %s", count, len(segments), primary, target)
	}
	return nil
}

// storeSegments copies as many of the segments as fit, with the history files, and returns their number.
func (x baseBackup) storeSegments(ctx context.Context, wal walDirectory, history []fork, segments []string,
	target string,
) (int, error) {
	root := filepath.Dir(target)
	var volume syscall.Statfs_t
	if err := errors.Join(x.createSavedWALRoot(root), syscall.Statfs(root, &volume)); err != nil {
		return 0, err
	}
	free := x.diskWatch().spaceBelowLimit(volume)
	count, expired := planSave(listSavedWAL(root), free, len(segments), int64(wal.segmentSize))
	if count == 0 {
		return 0, errors.New("too little free space")
	}
	files := slices.Clone(segments[:count])
	for _, f := range history {
		if slices.Contains(wal.histories, f.timeline) {
			files = append(files, historyName(f.timeline))
		}
	}
	return count, x.copyWAL(ctx, files, target, expired)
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

// createSavedWALRoot changes nothing that exists, because the server's user may have put a link there.
func (x baseBackup) createSavedWALRoot(root string) error {
	who, err := x.dir().account()
	if err != nil || exists(root) {
		return err
	}
	if err := os.Mkdir(root, 0o700); err != nil {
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
sync "$partial"/* "$partial"; mv "$partial" "$target"; sync "$target/.."`
	return x.programs().runShell(ctx, script)
}
