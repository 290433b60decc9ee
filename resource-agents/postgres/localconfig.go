package postgres

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
)

// localConfig are the files in the data directory that belong to the node. pg_rewind and pg_basebackup replace them
// with those of the primary, which would undo this node's ALTER SYSTEM and give it another host's certificate.
var localConfig = []string{"*.conf", "*.crt", "*.key", "*.pem"}

// isLocalConfig also holds for a symbolic link, such as one to the logs or an include directory, which neither program
// copies. A link in place of one of PostgreSQL's own directories leads to the old data.
func isLocalConfig(e os.DirEntry) bool {
	matches := func(pattern string) bool { ok, _ := filepath.Match(pattern, e.Name()); return ok }
	isData := slices.ContainsFunc([]string{"base", "global", "pg_*"}, matches) && e.Name() != "pg_log"
	return slices.ContainsFunc(localConfig, matches) || e.Type() == os.ModeSymlink && !isData
}

// savedConfig is the directory that holds those files until a rewind or a copy is complete.
func (x baseBackup) savedConfig() string { return x.data + ".config" }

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
	return x.copyLocalConfig(x.data, x.savedConfig())
}

func (x baseBackup) copyLocalConfig(from, to string) error {
	entries, err := os.ReadDir(from)
	if os.IsNotExist(err) {
		return nil
	}
	for _, e := range entries {
		if !isLocalConfig(e) {
			continue
		}
		source, target := filepath.Join(from, e.Name()), filepath.Join(to, e.Name())
		if copied, err := os.Lstat(target); err == nil && copied.IsDir() { // it may have an extension's data
			continue
		}
		if link, notLink := os.Readlink(source); notLink == nil {
			err = errors.Join(err, os.RemoveAll(target), os.Symlink(link, target))
		} else if raw, failed := os.ReadFile(source); e.Type().IsRegular() {
			if err = errors.Join(err, failed); failed == nil {
				err = errors.Join(err, x.dir().writeOwned(target, string(raw)))
			}
		}
	}
	return err
}
