package postgres

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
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
}

const stampNoteFormat = "%d %d %s\n"

func (x dataDir) stampNoteFile() string { return x.file("holdfast.tablespaces") }

// readStampNote returns the zero value if there is no note.
func (x dataDir) readStampNote() (n stampNote) {
	raw, _ := os.ReadFile(x.stampNoteFile())
	if _, err := fmt.Sscanf(string(raw), stampNoteFormat, &n.timeline, &n.checkpoint, &n.tablespaces); err != nil {
		return stampNote{}
	}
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
	n := stampNote{c.timeline, c.checkpoint, strings.Join(oids, ",")}
	if err != nil || n == x.readStampNote() {
		return err
	}
	for _, oid := range oids {
		if err := x.writeStamp(x.tablespaceDir(oid), c.checkpoint); err != nil {
			return err
		}
	}
	return x.writeOwned(x.stampNoteFile(), fmt.Sprintf(stampNoteFormat, n.timeline, n.checkpoint, n.tablespaces))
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
