package postgres

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/resource-agents/ocf"
)

// PostgreSQL starts without a tablespace, and WAL replay then creates the missing files with only the changed pages.
// Such a server answers queries with a part of the rows, so it must not run at all.

// checkMounted returns an error if a path belongs on a file system from /etc/fstab that is not mounted.
func checkMounted(paths ...string) error {
	fstab, _ := os.ReadFile("/etc/fstab")
	mounts, _ := os.ReadFile("/proc/mounts")
	for _, path := range paths {
		for _, name := range []string{path, resolve(path)} {
			if at := unmounted(name, string(fstab), string(mounts)); at != "" &&
				!strings.Contains(string(mounts), " "+resolve(at)+" ") { // the mount point may be a link
				return fmt.Errorf("%s is not mounted, so the database is missing or incomplete", at)
			}
		}
	}
	return nil
}

// findMissingVolume returns an error if the data directory or a tablespace is not in its place. PostgreSQL itself
// refuses to start without its WAL.
func (x dataDir) findMissingVolume() error {
	if x.empty() {
		return checkMounted(x.data)
	}
	var paths []string
	var missing error
	for _, link := range x.glob("pg_tblspc/*") {
		target, err := os.Readlink(link)
		if err != nil {
			continue // an in-place tablespace
		}
		if filepath.IsAbs(target) {
			paths = append(paths, target)
		}
		if x.tablespaceDir(filepath.Base(link)) == "" {
			missing = fmt.Errorf("the tablespace in %s is missing: mount or restore it, or empty %s to get a base "+
				"backup", target, x.data)
		}
	}
	if err := checkMounted(paths...); err != nil {
		return err
	}
	return missing
}

// checkVolumes looks twice, because DROP TABLESPACE removes the directory a moment before the link.
func (x dataDir) checkVolumes() error {
	err := x.findMissingVolume()
	switch isRunning := x.process().postmaster() != 0; {
	case err != nil && isRunning:
		time.Sleep(time.Second)
		err = x.findMissingVolume()
	case err == nil && !isRunning:
		if err = x.restampEmptyTablespaces(); err == nil {
			err = x.findStaleTablespace()
		}
	}
	if err != nil {
		return ocf.Errorf(ocf.ErrGeneric, "%v", err)
	}
	return nil
}
