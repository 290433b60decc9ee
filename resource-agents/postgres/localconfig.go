package postgres

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
)

// pg_rewind and pg_basebackup replace everything in the data directory with the primary's files. That would undo this
// node's ALTER SYSTEM, give it another host's certificate, and delete the logs that say why it failed. So a resync
// saves the node's local files, and restores them afterwards.

var (
	// localConfig matches the local files, in any directory that is not one of serverDirectories.
	localConfig = []string{"*.conf", "*.crt", "*.cert", "*.cer", "*.crl", "*.key", "*.pem", "*.keytab"}
	// logDirectories are the usual values of log_directory.
	logDirectories = []string{"log", "logs", "pg_log"}
	// serverDirectories are those that initdb creates.
	serverDirectories = []string{"base", "global", "pg_commit_ts", "pg_dynshmem", "pg_logical", "pg_multixact",
		"pg_notify", "pg_replslot", "pg_serial", "pg_snapshots", "pg_stat", "pg_stat_tmp", "pg_subtrans", "pg_tblspc",
		"pg_twophase", "pg_wal", "pg_xact"}
)

// localFile is a configuration file, or a symbolic link. A base backup has no links.
type localFile struct {
	name string // relative to the data directory
	link string // the target of a link
}

// listLocalFiles leaves out a link in place of one of serverDirectories, which leads to the old data.
func listLocalFiles(dir string) (files []localFile, err error) {
	root := filepath.Clean(dir) + "/" // the slash follows a link
	err = filepath.WalkDir(root, func(path string, e fs.DirEntry, err error) error {
		name := strings.TrimPrefix(path, root)
		matches := func(pattern string) bool { ok, _ := filepath.Match(pattern, e.Name()); return ok }
		switch {
		case errors.Is(err, fs.ErrNotExist): // the server may be running
		case err != nil:
			return err
		case slices.Contains(serverDirectories, name) || e.IsDir() && slices.Contains(logDirectories, name):
			if e.IsDir() {
				return fs.SkipDir
			}
		case e.Type() == fs.ModeSymlink:
			link, err := os.Readlink(path)
			files = append(files, localFile{name, link})
			return err
		case e.Type().IsRegular() && slices.ContainsFunc(localConfig, matches):
			files = append(files, localFile{name: name})
		}
		return nil
	})
	return files, err
}

// mayHaveData reports whether a local file's path leads to a directory that an extension could keep data in.
func (f localFile) mayHaveData(dir string) bool {
	info, err := os.Stat(filepath.Join(dir, f.name))
	return err == nil && info.IsDir() && !slices.Contains(logDirectories, f.name)
}

// savedConfig is the directory that holds the local files until a rewind or a copy is complete. It is beside
// the real data directory, so that the logs can be moved there.
func (x baseBackup) savedConfig() string {
	if beside := x.data + ".config"; exists(beside) { // older agents do not follow a link
		return beside
	}
	return resolve(x.data) + ".config"
}

func (x baseBackup) saveLocalConfig() error {
	if x.dir().empty() { // an interrupted attempt may have saved them
		if !exists(x.dir().copying()) {
			return os.RemoveAll(x.savedConfig())
		}
		return nil
	}
	if err := errors.Join(os.RemoveAll(x.savedConfig()), os.Mkdir(x.savedConfig(), 0o700)); err != nil {
		return err
	}
	return copyLocalFiles(x.data, x.savedConfig())
}

func (x baseBackup) restoreLocalConfig() error {
	for _, name := range logDirectories {
		saved := filepath.Join(x.savedConfig(), name)
		if !isDirectory(saved) {
			continue
		}
		if err := errors.Join(os.RemoveAll(x.file(name)), os.Rename(saved, x.file(name))); err != nil {
			x.call.Logf("cannot restore the logs of this node: %v", err)
		}
	}
	return copyLocalFiles(x.savedConfig(), x.data)
}

// saveLogs needs a stopped server. Logs can be large, so they are only moved within their file system.
func (x baseBackup) saveLogs() {
	for _, name := range logDirectories {
		saved := filepath.Join(x.savedConfig(), name)
		if exists(saved) || !isDirectory(x.file(name)) || !exists(x.savedConfig()) {
			continue // after an interrupted attempt, the data directory has the primary's logs
		}
		if err := os.Rename(x.file(name), saved); err != nil {
			x.call.Logf("cannot save the logs of this node: %v", err)
		}
	}
}

// removeLocalFiles deletes the saved files that pg_rewind would fail on: read-only ones, and links. It leaves a link
// to a directory, because pg_rewind would copy everything behind the primary's link of that name.
func (x baseBackup) removeLocalFiles() error {
	files, err := listLocalFiles(x.savedConfig())
	for _, f := range files {
		if f.mayHaveData(x.data) {
			continue
		}
		err = errors.Join(err, os.RemoveAll(x.file(f.name)))
		for dir := filepath.Dir(f.name); dir != "."; dir = filepath.Dir(dir) {
			_ = syscall.Rmdir(x.file(dir)) // only an empty one; it may be read-only too
		}
	}
	return err
}

// hasRemovableLinks reports whether removeLocalFiles can change the result of a dry run, which opens no file.
func (x baseBackup) hasRemovableLinks() bool {
	files, _ := listLocalFiles(x.savedConfig())
	return slices.ContainsFunc(files, func(f localFile) bool { return f.link != "" && !f.mayHaveData(x.data) })
}

// copyLocalFiles keeps their owners and modes.
func copyLocalFiles(from, to string) error {
	files, err := listLocalFiles(from)
	for _, f := range files {
		if !isDirectory(filepath.Join(to, f.name)) || !f.mayHaveData(to) { // else it is the primary's directory
			err = errors.Join(err, f.copy(from, to))
		}
	}
	return err
}

func (f localFile) copy(from, to string) error {
	if err := copyDirectories(filepath.Dir(f.name), from, to); err != nil {
		return err
	}
	target := filepath.Join(to, f.name)
	if f.link != "" {
		return errors.Join(os.RemoveAll(target), os.Symlink(f.link, target))
	}
	source, err := os.Open(filepath.Join(from, f.name))
	if err != nil {
		return err
	}
	defer source.Close()
	info, statErr := source.Stat()
	text, err := io.ReadAll(source)
	if err := errors.Join(statErr, err); err != nil {
		return err
	}
	return errors.Join(replaceFile(target, string(text), readPermissions(info), (*os.File).Sync), syncParent(target))
}

// copyDirectories creates the missing directories of a relative path, without their contents.
func copyDirectories(name, from, to string) error {
	target := filepath.Join(to, name)
	if name == "." || isDirectory(target) {
		return nil
	}
	info, err := os.Lstat(filepath.Join(from, name))
	if err != nil {
		return err
	}
	if err := copyDirectories(filepath.Dir(name), from, to); err != nil {
		return err
	}
	if err := errors.Join(os.RemoveAll(target), os.Mkdir(target, 0o700)); err != nil {
		return err
	}
	dir, err := os.OpenFile(target, os.O_RDONLY|syscall.O_DIRECTORY|syscall.O_NOFOLLOW, 0)
	if err != nil {
		return err
	}
	return errors.Join(readPermissions(info).apply(dir), dir.Close(), syncParent(target))
}

// isDirectory does not follow a link.
func isDirectory(path string) bool {
	info, err := os.Lstat(path)
	return err == nil && info.IsDir()
}
