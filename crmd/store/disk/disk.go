// Package disk keeps a raft node's log, terms and snapshots in a directory that survives crashes and full
// disks.
package disk

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"time"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	bbolt "go.etcd.io/bbolt"
	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/internal/logx"
)

// Names in the directory. Everything that belongs to one epoch of the log is in state. This directory is put in place and
// removed by a rename, so it is never incomplete.
const (
	lockName      = "lock"
	stateName     = "state"
	newName       = "state.new"
	discardedName = "state.discarded"
	damagedName   = "state.damaged"
	probeName     = "probe.*"

	logName     = "log.db"
	termsName   = "terms"
	appliedName = "applied"
)

// keepSnapshots is how many snapshots stay: the newest and one to fall back to.
const keepSnapshots = 2

// Config says where the directory is and which node it belongs to.
type Config struct {
	Dir     string
	Cluster string // identity of the cluster; the directory of another cluster is refused
	Node    string
	Log     *slog.Logger
	// OpenLog replaces the log file, in tests; nil is a bolt file.
	OpenLog func(path string) (LogFile, error)
}

// LogFile is the file behind a Log.
type LogFile interface {
	raft.LogStore
	Close() error
}

// Disk is an open raft directory. Log, Terms, Snapshots and Applied change with Reopen and Discard.
type Disk struct {
	cfg       Config
	lock      *os.File
	Health    *Health
	Log       *Log
	Terms     *Terms
	Snapshots *Snapshots
	Applied   *Mark
}

// Open opens the directory, and creates it if it does not exist. The caller must call Close. onHealth is called, from any
// goroutine, when writes begin to fail or work again. It must not block.
func Open(cfg Config, onHealth func()) (*Disk, error) {
	if err := os.MkdirAll(cfg.Dir, 0o700); err != nil {
		return nil, fmt.Errorf("raft directory: %w", err)
	}
	d := &Disk{cfg: cfg, Health: newHealth(onHealth)}
	if err := d.takeLock(); err != nil {
		return nil, err
	}
	if err := d.openState(); err != nil {
		d.Close()
		return nil, err
	}
	return d, nil
}

// takeLock keeps a second daemon out.
func (d *Disk) takeLock() error {
	path := filepath.Join(d.cfg.Dir, lockName)
	f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return fmt.Errorf("raft directory: %w", err)
	}
	if err := unix.Flock(int(f.Fd()), unix.LOCK_EX|unix.LOCK_NB); err != nil {
		f.Close()
		err = fmt.Errorf("raft directory %s is in use by another crmd (lock %s: %w)", d.cfg.Dir, path, err)
		return classified{err, ErrForeign}
	}
	d.lock = f
	return nil
}

func (d *Disk) path(name ...string) string {
	return filepath.Join(append([]string{d.cfg.Dir, stateName}, name...)...)
}

// openState opens the state, or creates an empty one if there is none.
func (d *Disk) openState() error {
	if err := d.finishReplace(); err != nil {
		return err
	}
	probes, _ := filepath.Glob(filepath.Join(d.cfg.Dir, probeName)) // the pattern is well-formed
	for _, leftover := range append(probes, filepath.Join(d.cfg.Dir, newName), filepath.Join(d.cfg.Dir, discardedName)) {
		if err := os.RemoveAll(leftover); err != nil {
			return fmt.Errorf("raft directory: cannot clean up after an interrupted start: %w", err)
		}
	}
	if _, err := os.Stat(d.path()); errors.Is(err, os.ErrNotExist) {
		if err := d.create(); err != nil {
			return fmt.Errorf("cannot create the raft directory %s: %w", d.path(), err)
		}
	} else if err != nil {
		return fmt.Errorf("raft directory: %w", err)
	}
	if err := d.checkIdentity(); err != nil {
		return err
	}
	if err := d.openFiles(); err != nil {
		return d.classify(err)
	}
	var err error // it reads no snapshot yet, so an error is not damage
	if d.Snapshots, err = openSnapshots(d.path(), keepSnapshots, logx.HC(d.cfg.Log)); err != nil {
		return fmt.Errorf("raft directory %s: snapshots: %w", d.path(), err)
	}
	if err := d.check(); err != nil {
		return d.classify(err)
	}
	return nil
}

// create creates an empty state under another name and renames it.
func (d *Disk) create() error {
	if err := d.prepareState(); err != nil {
		return err
	}
	return d.activateState()
}

// prepareState writes an empty state under its temporary name.
func (d *Disk) prepareState() error {
	dir := filepath.Join(d.cfg.Dir, newName)
	if err := os.Mkdir(dir, 0o700); err != nil {
		return err
	}
	if err := createTerms(filepath.Join(dir, termsName)); err != nil {
		return err
	}
	if err := createMark(filepath.Join(dir, appliedName)); err != nil {
		return err
	}
	f, err := d.openLog(filepath.Join(dir, logName))
	if err != nil {
		return err
	}
	if err := f.Close(); err != nil {
		return err
	}
	if err := d.writeIdentity(filepath.Join(dir, identityName)); err != nil {
		return err
	}
	return syncDir(dir)
}

// activateState gives the prepared state its final name.
func (d *Disk) activateState() error {
	if err := os.Rename(filepath.Join(d.cfg.Dir, newName), d.path()); err != nil {
		return err
	}
	return syncDir(d.cfg.Dir)
}

func (d *Disk) openLog(path string) (LogFile, error) {
	if d.cfg.OpenLog != nil {
		return d.cfg.OpenLog(path)
	}
	return raftboltdb.New(raftboltdb.Options{Path: path, BoltOptions: &bbolt.Options{
		Timeout: time.Second, NoFreelistSync: true, FreelistType: bbolt.FreelistMapType,
	}})
}

func (d *Disk) openFiles() error {
	if err := readable(d.path(logName)); err != nil && (d.cfg.OpenLog == nil || !errors.Is(err, os.ErrNotExist)) {
		return fmt.Errorf("%s: %w", logName, err)
	}
	file, err := d.openLog(d.path(logName))
	if err != nil {
		return fmt.Errorf("%s: %w", logName, err)
	}
	d.Log = &Log{file: file, health: d.Health}
	if d.Terms, err = openTerms(d.path(termsName), d.Health); err != nil {
		return fmt.Errorf("%s: %w", termsName, err)
	}
	if d.Applied, err = openMark(d.path(appliedName)); err != nil {
		return fmt.Errorf("%s: %w", appliedName, err)
	}
	return nil
}

// Last returns the last entry of the log or of the newest snapshot, zeros if there is none.
func (d *Disk) Last() (index, term uint64, err error) {
	var entry raft.Log
	if index, err = d.Log.LastIndex(); err == nil && index > 0 {
		err = d.Log.GetLog(index, &entry)
	}
	snapshots, listErr := d.Snapshots.List()
	if err = errors.Join(err, listErr); len(snapshots) > 0 && snapshots[0].Index >= index {
		return snapshots[0].Index, snapshots[0].Term, err
	}
	return index, entry.Term, err
}

// Fresh reports whether there is neither a log nor a snapshot nor a vote. Then this node knows no configuration, and no
// other node relies on what it knew. An interrupted bootstrap leaves only a term, which is deleted.
func (d *Disk) Fresh() (bool, error) {
	last, err := d.Log.LastIndex()
	if err != nil || last > 0 {
		return false, err
	}
	list, err := d.Snapshots.List()
	if err != nil || len(list) > 0 || d.Terms.voted() {
		return false, err
	}
	return true, d.Terms.reset()
}

// Reopen closes the files and opens them again, so that it reads what is really on the disk. Raft must be stopped.
func (d *Disk) Reopen() error {
	if err := d.closeFiles(); err != nil {
		d.cfg.Log.Warn("cannot close the raft directory", "err", err)
	}
	return d.openState()
}

// Discard deletes the state and starts an empty one. Raft must be stopped. After a crash, either the old or the new state
// is there.
func (d *Disk) Discard() error {
	if err := os.RemoveAll(filepath.Join(d.cfg.Dir, newName)); err != nil { // it would pass for a complete replacement
		return fmt.Errorf("cannot discard the raft log: %w", err)
	}
	return d.retireState()
}

// retireState moves the state away and opens its successor: the prepared state if there is one, else an empty one.
func (d *Disk) retireState() error {
	if err := d.closeFiles(); err != nil {
		d.cfg.Log.Warn("cannot close the raft directory", "err", err)
	}
	if err := os.Rename(d.path(), filepath.Join(d.cfg.Dir, discardedName)); err != nil && !errors.Is(err, os.ErrNotExist) {
		return fmt.Errorf("cannot discard the raft log: %w", err)
	}
	if err := syncDir(d.cfg.Dir); err != nil {
		return fmt.Errorf("cannot discard the raft log: %w", err)
	}
	return d.openState()
}

// probeSize is how much Probe writes. It is more than a normal batch of log entries needs.
const probeSize = 256 << 10

// Probe tries to write to the directory, and returns an error if that fails.
func (d *Disk) Probe() error {
	f, err := os.CreateTemp(d.cfg.Dir, probeName)
	if err != nil {
		return err
	}
	defer os.Remove(f.Name())
	defer f.Close()
	if _, err := f.Write(make([]byte, probeSize)); err != nil {
		return err
	}
	return f.Sync()
}

// Close closes the files and releases the lock, so that another daemon can open the directory.
func (d *Disk) Close() error {
	err := d.closeFiles()
	return errors.Join(err, d.lock.Close())
}

func (d *Disk) closeFiles() error {
	var errs []error
	if d.Log != nil {
		errs = append(errs, d.Log.file.Close())
		d.Log = nil
	}
	if d.Terms != nil {
		errs = append(errs, d.Terms.Close())
		d.Terms = nil
	}
	if d.Applied != nil {
		errs = append(errs, d.Applied.file.Close())
		d.Applied = nil
	}
	return errors.Join(errs...)
}

func isNoSpace(err error) bool { return errors.Is(err, unix.ENOSPC) || errors.Is(err, unix.EDQUOT) }

func syncDir(dir string) error {
	f, err := os.Open(dir)
	if err != nil {
		return err
	}
	defer f.Close()
	return f.Sync()
}
