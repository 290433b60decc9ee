// Package node tells a daemon which node of the cluster it runs on, and what the cluster file says.
package node

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"sync/atomic"
	"time"

	"github.com/holdfast-ha/holdfast/clusterfile"
	"github.com/holdfast-ha/holdfast/internal/paths"
	"github.com/holdfast-ha/holdfast/internal/wakeup"
)

// File is the cluster file of this node.
type File struct {
	path  string
	extra []func(*clusterfile.File)
	seen  fs.FileInfo // of what was read last; only Follow uses it
	now   atomic.Pointer[clusterfile.File]
}

// ReadFile reads the cluster file. The error names everything that is wrong with it. extra read sections that only one daemon
// has.
func ReadFile(dirs paths.Dirs, extra ...func(*clusterfile.File)) (*File, error) {
	f := &File{path: dirs.ClusterFile(), extra: extra}
	if _, err := f.read(); err != nil {
		return nil, err
	}
	return f, nil
}

// ReadFileOrLastGood is ReadFile for a daemon's start. A running daemon ignores an invalid file, and a restart or a
// reboot must not turn that into an outage. So it falls back to crmd's copy of the replicated file, which crmd would
// apply anyway. A missing file has no fallback: the machine has left the cluster.
func ReadFileOrLastGood(dirs paths.Dirs, log *slog.Logger, extra ...func(*clusterfile.File)) (*File, error) {
	f, err := ReadFile(dirs, extra...)
	if err == nil || errors.Is(err, fs.ErrNotExist) {
		return f, err
	}
	f = &File{path: dirs.ClusterFile() + paths.LastGoodSuffix, extra: extra}
	if _, unusable := f.read(); unusable != nil {
		return nil, err
	}
	log.Error("cannot read the cluster file; starting with the last good one", "file", f.path, "err", err)
	f.path = dirs.ClusterFile()
	return f, nil
}

// Load is the file as it was read last.
func (f *File) Load() *clusterfile.File { return f.now.Load() }

// read reads the file unless that was done; it reports whether there is another one now.
func (f *File) read() (changed bool, err error) {
	info, err := os.Stat(f.path)
	if err != nil {
		return false, fmt.Errorf(
			"cluster file: %w; create one with `hcs cluster init` or join a cluster with `hcs cluster join`", err)
	}
	if f.seen != nil && os.SameFile(info, f.seen) && info.ModTime().Equal(f.seen.ModTime()) && info.Size() == f.seen.Size() {
		return false, nil
	}
	text, err := os.ReadFile(f.path)
	if err != nil {
		return false, fmt.Errorf("cluster file: %w", err)
	}
	f.seen = info
	parsed, err := clusterfile.Parse(f.path, text, f.extra...)
	if err != nil {
		return false, err
	}
	f.now.Store(parsed)
	return true, nil
}

// look is the time between two looks at the file.
const look = 2 * time.Second

// Follow calls changed with every new file until ctx ends. One with errors changes nothing, which the log says once.
func (f *File) Follow(ctx context.Context, log *slog.Logger, changed func(*clusterfile.File)) {
	tick := wakeup.NewTicker(look)
	defer tick.Stop()
	said := ""
	for {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
		another, err := f.read()
		switch {
		case err != nil && err.Error() != said:
			said = err.Error()
			log.Error("cannot read the changed cluster file; keeping the previous settings", "err", err)
		case another:
			said = ""
			log.Info("the cluster file has changed")
			changed(f.Load())
		}
	}
}

// SetLevel makes [logging] level the least severe level that is logged. A nil level is set by the administrator in another
// way, which counts more.
func SetLevel(level *slog.LevelVar, f *clusterfile.File) {
	if level != nil {
		_ = level.UnmarshalText([]byte(f.Logging.Level)) // Parse has checked the word
	}
}
