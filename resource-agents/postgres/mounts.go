package postgres

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/holdfast-ha/holdfast/internal/diskspace"
)

// A resync does not stop at a mount point inside the data directory. It would overwrite or delete what is there, such
// as a shared WAL archive, and pg_basebackup would then fail because the directory is not empty.

// listNestedMounts returns the mount points inside the data directory, relative to it.
func (x dataDir) listNestedMounts() (names []string) {
	prefix := resolve(x.data) + "/"
	for _, path := range diskspace.ListMountPoints() {
		if name, ok := strings.CutPrefix(path, prefix); ok {
			names = append(names, name)
		}
	}
	return names
}

// checkBackupMounts returns an error if a mount point prevents a base backup.
func (x dataDir) checkBackupMounts() error {
	if names := x.listNestedMounts(); len(names) > 0 {
		return fmt.Errorf("cannot take a base backup: %s", x.explainMount(names[0]))
	}
	return nil
}

// checkRewindMounts returns an error if a mount point also prevents a rewind, because it has files of others.
func (x dataDir) checkRewindMounts() error {
	for _, name := range x.listNestedMounts() {
		if !x.belongsToServer(name) {
			return fmt.Errorf("cannot resync: %s", x.explainMount(name))
		}
	}
	return nil
}

// belongsToServer reports whether a path in the data directory has the server's data, WAL or logs.
func (x dataDir) belongsToServer(name string) bool {
	top, _, _ := strings.Cut(name, "/")
	isTablespace := func(link string) bool { return strings.HasPrefix(resolve(link)+"/", resolve(x.file(name))+"/") }
	return slices.Contains(serverDirectories, top) || slices.Contains(logDirectories, top) ||
		slices.ContainsFunc(x.glob("pg_tblspc/*"), isTablespace)
}

func (x dataDir) explainMount(name string) string {
	return x.file(name) + " is a mount point; mount it outside the data directory, and link to it"
}

// removeLostAndFound deletes the empty lost+found directories of the database's volumes. Only root may read them, so
// each would fail every rewind or base backup from this server.
func (x dataDir) removeLostAndFound() {
	for _, dir := range append(x.glob("pg_tblspc/*"), x.data, x.file("pg_wal")) {
		_ = syscall.Rmdir(filepath.Join(dir, lostAndFound)) // fails unless it is empty
	}
}
