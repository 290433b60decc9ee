package disk

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/hashicorp/raft"
	"golang.org/x/sys/unix"
)

// Kinds of errors of Open. Any other error may pass, as that of a full or read-only disk does.
var (
	// ErrDamaged is a state whose files are incomplete or corrupt.
	ErrDamaged = errors.New("the raft directory is damaged")
	// ErrForeign is a directory of another cluster, node, version or process.
	ErrForeign = errors.New("the raft directory does not belong to this daemon")
)

// classified is an error of one of these kinds.
type classified struct {
	error
	kind error
}

func (c classified) Unwrap() []error { return []error{c.error, c.kind} }

// classify says whether an error that was met in the state is damage, and if so what the administrator can do.
func (d *Disk) classify(err error) error {
	var errno unix.Errno
	isUnreadable := errors.As(err, &errno) && (errno == unix.ENOENT || errno == unix.EIO || errno == unix.EUCLEAN)
	if errno != 0 && !isUnreadable {
		return fmt.Errorf("raft directory %s: %w", d.path(), err)
	}
	return classified{fmt.Errorf("raft directory %s is damaged: %w. crmd fetches the configuration from another "+
		"node, and then moves the directory to %s", d.path(), err, damagedName), ErrDamaged}
}

// check reads everything that raft will need. Raft itself would panic at a gap, and apply a damaged entry.
func (d *Disk) check() error {
	first, err := d.Log.FirstIndex()
	if err != nil {
		return err
	}
	last, err := d.Log.LastIndex()
	if err != nil {
		return err
	}
	snapshot, newest, err := d.readSnapshotIndexes()
	if err != nil {
		return err
	}
	if last > snapshot && first > snapshot+1 {
		return fmt.Errorf("the raft log begins at entry %d, but the newest readable snapshot ends at %d",
			first, snapshot)
	}
	if applied := max(newest, d.Applied.Get()); applied > max(last, snapshot) {
		return fmt.Errorf("entry %d was applied, but the raft log ends at %d", applied, max(last, snapshot))
	}
	for i := last; i >= max(first, 1); i-- {
		if err := d.Log.GetLog(i, new(raft.Log)); err != nil && i > snapshot {
			return fmt.Errorf("log entry %d: %w", i, err)
		} else if err != nil {
			d.cfg.Log.Warn("deleting damaged raft log entries that a snapshot contains", "entry", i, "err", err)
			return d.Log.file.DeleteRange(first, i)
		}
	}
	return nil
}

// readSnapshotIndexes returns the last entry of the newest readable snapshot, and that of the newest of all.
func (d *Disk) readSnapshotIndexes() (readable, newest uint64, err error) {
	if err := d.Snapshots.verifyMeta(); err != nil {
		return 0, 0, err
	}
	list, err := d.Snapshots.List()
	if err != nil || len(list) == 0 {
		return 0, 0, err
	}
	meta, r, err := d.Snapshots.Newest()
	if err != nil || meta == nil {
		return 0, 0, err
	}
	return meta.Index, list[0].Index, r.Close()
}

// Quarantine moves the state of a closed directory aside, in place of an earlier one, and returns its new path.
func Quarantine(dir string) (string, error) {
	path := filepath.Join(dir, damagedName)
	if err := os.RemoveAll(path); err != nil {
		return "", err
	}
	return path, os.Rename(filepath.Join(dir, stateName), path)
}

// Copy copies the state of a directory that cannot be written into a new directory.
func Copy(from, to string) error {
	if err := os.MkdirAll(to, 0o700); err != nil {
		return err
	}
	if err := os.CopyFS(filepath.Join(to, newName), os.DirFS(filepath.Join(from, stateName))); err != nil {
		return err
	}
	return os.Rename(filepath.Join(to, newName), filepath.Join(to, stateName))
}
