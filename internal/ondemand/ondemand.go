// Package ondemand records why a daemon that most clusters do not need has to run on this node.
//
// Each reason is a file in /run/holdfast/DAEMON.wanted. A path unit of systemd, or `hcs node run`, starts the daemon
// while that directory is not empty.
package ondemand

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/holdfast-ha/holdfast/internal/paths"
)

// CPGDaemon is the daemon that serves Corosync's client libraries.
const CPGDaemon = "cpgd"

// Reason says who needs a daemon.
type Reason string

// The reasons.
const (
	ClusterFile Reason = "cluster-file"
	Resource    Reason = "resource"
)

func directory(dirs paths.Dirs, daemon string) string {
	return filepath.Join(dirs.Run, daemon+".wanted")
}

// Set records or withdraws a reason.
func Set(dirs paths.Dirs, daemon string, reason Reason, wanted bool) error {
	path := filepath.Join(directory(dirs, daemon), string(reason))
	if !wanted {
		if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("cannot withdraw the request for %s: %w", daemon, err)
		}
		return nil
	}
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, nil, 0o644)); err != nil {
		return fmt.Errorf("cannot request %s: %w", daemon, err)
	}
	return nil
}

// IsWanted reports whether there is any reason.
func IsWanted(dirs paths.Dirs, daemon string) bool {
	reasons, _ := os.ReadDir(directory(dirs, daemon)) // without the directory there is none
	return len(reasons) > 0
}
