package postgres

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// WAL replay starts at the last checkpoint, so a tablespace that was put back to an earlier state silently lacks rows.
// After each checkpoint the agent stamps every tablespace with its position, and notes that in the data directory.
//
// A stamp is the name of an empty directory. Backups carry it along, and DROP TABLESPACE refuses to remove a file.

const stampPrefix = "holdfast.checkpoint."

// stampNote says which tablespaces, by OID, were stamped for which checkpoint.
type stampNote struct {
	timeline, checkpoint uint64
	tablespaces          string // separated by commas
	empty                string // those of them that had no permanent relation after that checkpoint
}

const stampNoteFormat = "%d %d %s\n"

func (x dataDir) stampNoteFile() string { return x.file("holdfast.tablespaces") }

// readStampNote returns the zero value if there is no note.
func (x dataDir) readStampNote() (n stampNote) {
	raw, _ := os.ReadFile(x.stampNoteFile())
	if _, err := fmt.Sscanf(string(raw), stampNoteFormat, &n.timeline, &n.checkpoint, &n.tablespaces); err != nil {
		return stampNote{}
	}
	_, n.empty, _ = strings.Cut(string(raw), "\n") // older agents neither write nor read the second line
	return n
}

// tablespaceDir is the directory that this major version uses in a tablespace, "" if it is missing.
func (x dataDir) tablespaceDir(oid string) string {
	if found := x.glob("pg_tblspc/" + oid + "/PG_" + x.version() + "*"); len(found) > 0 {
		return found[0]
	}
	return ""
}

// listStamps returns the names of the stamps in a tablespace, and the newest checkpoint among them.
func listStamps(dir string) (names []string, newest uint64) {
	entries, _ := os.ReadDir(dir)
	for _, e := range entries {
		if hex, ok := strings.CutPrefix(e.Name(), stampPrefix); ok {
			checkpoint, _ := strconv.ParseUint(hex, 16, 64)
			names, newest = append(names, e.Name()), max(newest, checkpoint)
		}
	}
	return names, newest
}

// stampTablespaces is for a server that runs or has just stopped. After a failure, the next start skips the check.
func (x dataDir) stampTablespaces() {
	if err := x.updateStamps(); err != nil {
		removeIfExists(x.stampNoteFile())
		x.call.Logf("cannot stamp the tablespaces: %v", err)
	}
}

// updateStamps writes nothing unless there is a new checkpoint or tablespace.
func (x dataDir) updateStamps() error {
	links, _ := os.ReadDir(x.file("pg_tblspc"))
	var oids []string
	for _, link := range links {
		if link.Type() == os.ModeSymlink && x.tablespaceDir(link.Name()) != "" {
			oids = append(oids, link.Name())
		}
	}
	if len(oids) == 0 {
		removeIfExists(x.stampNoteFile())
		return nil
	}
	c, err := x.control()
	old := x.readStampNote()
	n := stampNote{c.timeline, c.checkpoint, strings.Join(oids, ","), old.empty}
	if err != nil || n == old {
		return err
	}
	for _, oid := range oids {
		if err := x.writeStamp(x.tablespaceDir(oid), c.checkpoint); err != nil {
			return err
		}
	}
	empty := strings.Join(slices.DeleteFunc(oids, x.mayHaveRelations), ",")
	return x.writeOwned(x.stampNoteFile(), fmt.Sprintf(stampNoteFormat, n.timeline, n.checkpoint, n.tablespaces)+empty)
}

var temporaryRelation = regexp.MustCompile(`^t\d+_\d+`)

// mayHaveRelations is false if a tablespace of PostgreSQL has no files but temporary ones.
func (x dataDir) mayHaveRelations(oid string) bool {
	dir := x.tablespaceDir(oid)
	if x.isOpenGauss() || dir == "" {
		return true
	}
	return filepath.WalkDir(dir+"/", func(_ string, e fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case e.IsDir() && e.Name() == "pgsql_tmp":
			return fs.SkipDir
		case !e.IsDir() && !temporaryRelation.MatchString(e.Name()):
			return fs.ErrExist
		}
		return nil
	}) != nil
}

// restampEmptyTablespaces accepts a tablespace for temporary files that a reboot has wiped. If it was empty at the
// checkpoint from which replay starts, the WAL has everything that was written to it since.
func (x dataDir) restampEmptyTablespaces() error {
	n := x.readStampNote()
	if c, err := x.control(); n.empty == "" || err != nil || c.timeline != n.timeline || c.checkpoint != n.checkpoint {
		return nil
	}
	for oid := range strings.SplitSeq(n.empty, ",") {
		dir := x.tablespaceDir(oid)
		if _, newest := listStamps(dir); newest < n.checkpoint && !x.mayHaveRelations(oid) {
			if err := x.writeStamp(dir, n.checkpoint); err != nil {
				return fmt.Errorf("cannot stamp the tablespace in %s: %w", filepath.Dir(resolve(dir)), err)
			}
		}
	}
	return nil
}

// writeStamp replaces the stamps of a tablespace, and syncs the new one.
func (x dataDir) writeStamp(dir string, checkpoint uint64) error {
	who, err := x.account()
	if err != nil {
		return err
	}
	root, err := os.OpenRoot(dir) // the directory belongs to the server's user, so links must not lead out of it
	if err != nil {
		return err
	}
	defer root.Close()
	old, _ := listStamps(dir)
	name := fmt.Sprintf("%s%016X", stampPrefix, checkpoint)
	if err := root.Mkdir(name, 0o750); err != nil && !os.IsExist(err) {
		return err
	}
	errs := []error{root.Lchown(name, int(who.Uid), int(who.Gid))}
	for _, stamp := range old {
		if stamp != name {
			errs = append(errs, root.Remove(stamp))
		}
	}
	f, err := root.Open(".")
	if err != nil {
		return err
	}
	return errors.Join(append(errs, f.Sync(), f.Close())...)
}

// binds reports whether a data directory continues from the noted checkpoint: it is still there, or the server has
// crashed after a later one. Any other has run outside the cluster, and its stamps say nothing.
func (n stampNote) binds(c controlFile) bool {
	return c.checkpoint == n.checkpoint || !c.isShutDown() && c.timeline == n.timeline && c.checkpoint > n.checkpoint
}

// findStaleTablespace returns an error if a tablespace of a stopped server is older than the data directory.
func (x dataDir) findStaleTablespace() error {
	n := x.readStampNote()
	if c, err := x.control(); n == (stampNote{}) || err != nil || !n.binds(c) || x.restorer().isBackup() {
		return nil
	}
	for oid := range strings.SplitSeq(n.tablespaces, ",") {
		dir := x.tablespaceDir(oid)
		if _, newest := listStamps(dir); dir != "" && newest < n.checkpoint {
			return fmt.Errorf("the tablespace in %s is older than the checkpoint at %s: mount the current volume, or "+
				"empty it and %s to get a base backup. To start anyway, delete %s", filepath.Dir(resolve(dir)),
				formatLSN(n.checkpoint), x.data, x.stampNoteFile())
		}
	}
	return nil
}
