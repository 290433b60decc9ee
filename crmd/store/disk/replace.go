package disk

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/hashicorp/raft"

	"github.com/holdfast-ha/holdfast/internal/logx"
)

// Replace exchanges the state for one that holds only this snapshot. Raft must be stopped. The old state stays until
// the new one is complete on disk, so an error or a crash leaves one of the two.
func (d *Disk) Replace(meta raft.SnapshotMeta, data []byte) error {
	if err := d.prepareReplacement(meta, data); err != nil {
		err = errors.Join(err, os.RemoveAll(filepath.Join(d.cfg.Dir, newName)))
		return fmt.Errorf("cannot write the new raft state in %s: %w", d.cfg.Dir, err)
	}
	return d.retireState()
}

func (d *Disk) prepareReplacement(meta raft.SnapshotMeta, data []byte) error {
	if err := d.prepareState(); err != nil {
		return err
	}
	dir := filepath.Join(d.cfg.Dir, newName)
	terms, err := openTerms(filepath.Join(dir, termsName), newHealth(func() {})) // not the health of the files in use
	if err != nil {
		return err
	}
	if err := errors.Join(terms.Impatient().SetUint64(currentTerm, meta.Term), terms.Close()); err != nil {
		return err
	}
	snapshots, err := openSnapshots(dir, keepSnapshots, logx.HC(d.cfg.Log))
	if err != nil {
		return err
	}
	_, encoder := raft.NewInmemTransport(raft.ServerAddress(d.cfg.Node)) // only encodes names, and sends nothing
	sink, err := snapshots.Create(
		raft.SnapshotVersionMax, meta.Index, meta.Term, meta.Configuration, meta.ConfigurationIndex, encoder)
	if err != nil {
		return err
	}
	if _, err := sink.Write(data); err != nil {
		return errors.Join(err, sink.Cancel())
	}
	if err := sink.Close(); err != nil {
		return err
	}
	return errors.Join(syncDir(dir), syncDir(d.cfg.Dir))
}

// finishReplace activates the new state if the old one was already moved away. Only Replace leaves both directories.
func (d *Disk) finishReplace() error {
	exists := func(name string) bool {
		_, err := os.Stat(filepath.Join(d.cfg.Dir, name))
		return err == nil
	}
	if exists(stateName) || !exists(discardedName) || !exists(newName) {
		return nil
	}
	if err := d.activateState(); err != nil {
		return fmt.Errorf("cannot activate the new raft state in %s: %w", d.cfg.Dir, err)
	}
	return nil
}
