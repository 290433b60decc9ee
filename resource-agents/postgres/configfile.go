package postgres

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/holdfast-ha/holdfast/internal/atomicfile"
)

func quote(s string) string { return "'" + strings.ReplaceAll(s, "'", "''") + "'" }

// rewrite changes a configuration file in the data directory.
func (x dataDir) rewrite(name string, change func(text string) string) error {
	path := x.file(name)
	raw, err := x.readUserFile(path)
	if err != nil && !os.IsNotExist(err) {
		return err
	}
	who, err := x.account()
	if err != nil {
		return err
	}
	if text := change(string(raw)); text != string(raw) {
		if err := atomicfile.Write(path, []byte(text), x.fileMode(path)); err != nil {
			return err
		}
	}
	return os.Lchown(path, int(who.Uid), int(who.Gid)) // also after a crash between the two
}

// openUserFile opens a file in a directory that the server's user can write to. The agent runs as root, so it follows a
// symbolic link of that user only to the user's own file, or to a world-readable one if it only reads.
func (x dataDir) openUserFile(path string, flag int, mode os.FileMode) (*os.File, error) {
	f, err := os.OpenFile(path, flag|syscall.O_NOFOLLOW, mode)
	if !errors.Is(err, syscall.ELOOP) {
		return f, err
	}
	who, err := x.account()
	if err != nil {
		return nil, err
	}
	var s syscall.Stat_t
	if syscall.Lstat(path, &s) == nil && s.Uid == 0 {
		return os.OpenFile(path, flag, mode)
	}
	if f, err = os.OpenFile(path, flag&^os.O_CREATE, 0); err != nil {
		return nil, err
	}
	if syscall.Fstat(int(f.Fd()), &s) == nil && (s.Uid == who.Uid || flag == os.O_RDONLY && s.Mode&0o004 != 0) {
		return f, nil
	}
	f.Close()
	return nil, fmt.Errorf("%s is a link to a file that does not belong to the user %s", path, x.call.Text("user"))
}

func (x dataDir) readUserFile(path string) ([]byte, error) {
	f, err := x.openUserFile(path, os.O_RDONLY, 0)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return io.ReadAll(f)
}

// withSettings returns the text of a configuration file in which these settings have these values.
func withSettings(text string, settings map[string]string) string {
	var b strings.Builder
	for line := range strings.Lines(text) {
		name, _, _ := strings.Cut(strings.TrimSpace(line), "=")
		if _, ours := settings[strings.TrimSpace(name)]; !ours {
			b.WriteString(strings.TrimSuffix(line, "\n") + "\n")
		}
	}
	for _, name := range slices.Sorted(maps.Keys(settings)) {
		fmt.Fprintf(&b, "%s = %s\n", name, quote(settings[name]))
	}
	return b.String()
}

// fileMode is that of the server's own files. In a data directory with group access, a backup tool may rely on it.
func (x dataDir) fileMode(path string) os.FileMode {
	if !strings.HasPrefix(path, x.data+"/") {
		return 0o600
	}
	info, err := os.Stat(x.data)
	if err != nil {
		return 0o600
	}
	return 0o600 | info.Mode()&0o040
}

// writeOwned replaces a file durably with one that belongs to the server's user.
func (x dataDir) writeOwned(path, text string) error {
	if err := x.replaceOwned(path, text, (*os.File).Sync); err != nil {
		return err
	}
	return syncParent(path)
}

func syncParent(path string) error {
	dir, err := os.Open(filepath.Dir(path))
	if err != nil {
		return err
	}
	return errors.Join(dir.Sync(), dir.Close())
}

func (x dataDir) replaceOwned(path, text string, sync func(*os.File) error) error {
	who, err := x.account()
	if err != nil {
		return err
	}
	return replaceFile(path, text, permissions{int(who.Uid), int(who.Gid), x.fileMode(path)}, sync)
}

type permissions struct {
	uid, gid int
	mode     os.FileMode
}

func readPermissions(info os.FileInfo) permissions {
	s := info.Sys().(*syscall.Stat_t)
	return permissions{int(s.Uid), int(s.Gid), info.Mode().Perm()}
}

func (p permissions) apply(f *os.File) error {
	return errors.Join(f.Chown(p.uid, p.gid), f.Chmod(p.mode))
}

// replaceFile changes the owner before the file gets its name: a running server exits if it finds a history file that
// it cannot read.
func replaceFile(path, text string, p permissions, sync func(*os.File) error) error {
	f, err := os.CreateTemp(filepath.Dir(path), "pgsql_tmp.holdfast.*") // base backups skip this prefix
	if err != nil {
		return err
	}
	_, err = f.WriteString(text)
	if err = errors.Join(err, p.apply(f), sync(f), f.Close()); err == nil {
		err = os.Rename(f.Name(), path)
	}
	if err != nil {
		_ = os.Remove(f.Name())
	}
	return err
}

func skipSync(*os.File) error { return nil }

// writeHint overwrites a file in the data directory if its text has changed. It does not wait for the disk, and uses no
// temporary file, which a running base backup could fail to read.
func (x dataDir) writeHint(path, text string) error {
	if old, _ := os.ReadFile(path); string(old) == text {
		return nil
	}
	who, err := x.account()
	if err != nil {
		return err
	}
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_TRUNC|syscall.O_NOFOLLOW, 0o644)
	if err != nil {
		return err
	}
	_, err = f.WriteString(text)
	return errors.Join(err, f.Chown(int(who.Uid), int(who.Gid)), f.Close())
}

// writeState replaces a state file with one that the server's user can read.
func (x dataDir) writeState(path, text string) error {
	if old, _ := os.ReadFile(path); string(old) == text {
		return nil
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	return x.replaceOwned(path, text, skipSync)
}

func (x dataDir) createOwnedDirectory(dir string) error {
	who, err := x.account()
	if err != nil {
		return err
	}
	return errors.Join(os.MkdirAll(filepath.Dir(dir), 0o755), os.MkdirAll(dir, 0o700),
		os.Chown(dir, int(who.Uid), int(who.Gid)), os.Chmod(dir, 0o700))
}

// removeIfExists looks first, because deleting waits for a disk that hangs even if there is no such file.
func removeIfExists(path string) {
	if exists(path) {
		_ = os.Remove(path)
	}
}
