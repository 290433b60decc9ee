package setup

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/hcs/internal/hostpkg"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/internal/atomicfile"
)

// change is a file that is not as it should be.
type change struct {
	file
	at      string // its place below the top of the file system
	replace bool   // there is an earlier one
}

// compare finds the files that have to be written.
func compare(root string, files []file) ([]change, error) {
	var list []change
	for _, f := range files {
		c := change{file: f, at: filepath.Join(root, f.path)}
		same, err := c.same()
		if err != nil {
			return nil, failed(err)
		}
		if !same {
			_, err := os.Lstat(c.at)
			c.replace = err == nil
			list = append(list, c)
		}
	}
	return list, nil
}

// free fails if a file is in the place of something that a package manager looks after, or that is not Holdfast's.
func free(root string, changes []change) error {
	var there []string
	for _, c := range changes {
		if c.replace {
			there = append(there, c.path)
		}
	}
	packages := hostpkg.FindOwners(root, there)
	var foreign conflicts
	for _, c := range changes {
		if owner := packages[c.path]; c.replace && owner != "" {
			foreign.add("belongs to the package "+owner+"; update or remove it with the package manager", c.path)
		} else if c.replace && !ours(c.at, &c.file) {
			foreign.add("does not belong to Holdfast; move it away if it is not needed", c.path)
		}
	}
	if len(foreign.reasons) > 0 {
		return session.Fail(api.CodeExists, "nothing was changed, because there are other files in the way:\n%s", &foreign)
	}
	return nil
}

// same reports whether the file is there already, as it should be.
func (c *change) same() (bool, error) {
	info, err := os.Lstat(c.at)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	if c.link != "" {
		to, err := os.Readlink(c.at)
		return err == nil && to == c.link, nil
	}
	if !info.Mode().IsRegular() || info.Mode().Perm() != c.mode() {
		return false, nil
	}
	want, err := c.content()
	if err != nil {
		return false, err
	}
	if info.Size() != int64(len(want)) {
		return false, nil
	}
	is, err := os.ReadFile(c.at)
	return bytes.Equal(is, want), err
}

// beside is where the new file is written, before it takes its place.
func (c *change) beside() string { return c.at + ".holdfast-new" }

// write puts files in place. All are written before the first takes its place, so that a full disk changes nothing.
// On a running machine (not in a directory that becomes a package) they survive a power cut too.
func write(changes []change, running bool) (err error) {
	defer func() {
		if err != nil {
			for _, c := range changes {
				os.Remove(c.beside())
			}
			err = failed(err)
		}
	}()
	for _, c := range changes {
		if err := os.MkdirAll(filepath.Dir(c.at), 0o755); err != nil {
			return err
		}
		if err := c.prepare(); err != nil {
			return err
		}
	}
	if running && len(changes) > 0 {
		unix.Sync()
	}
	for _, c := range changes {
		if err := os.Rename(c.beside(), c.at); err != nil {
			return err
		}
	}
	return nil
}

func (c *change) prepare() error {
	if c.link != "" {
		if err := os.Remove(c.beside()); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		return os.Symlink(c.link, c.beside())
	}
	data, err := c.content()
	if err != nil {
		return err
	}
	return atomicfile.Replace(c.beside(), data, c.mode())
}

// failed says what to do about an error of the file system.
func failed(err error) error {
	if errors.Is(err, fs.ErrPermission) {
		return session.Fail(api.CodePermission, "Permission denied: %v. Run it as root.", err)
	}
	return fmt.Errorf("cannot set up this node: %w. Fix that, then run hcs node setup again", err)
}
