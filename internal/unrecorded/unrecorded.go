// Package unrecorded marks a node while a resource operation runs that its daemon could not record. A successor would
// not know that the operation was interrupted, so it refuses to start, and the node is fenced.
//
// The mark is the name of a file. Renaming it needs no space, inode or file descriptor.
package unrecorded

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"sync"

	"github.com/holdfast-ha/holdfast/internal/proc"
)

// mark belongs to this process.
var mark struct {
	sync.Mutex
	clearPath, setPath string
	records            map[string]bool // the paths of those that are missing or outdated
	log                *slog.Logger
}

// Open prepares a daemon's mark in the runtime directory. It fails if a predecessor has left the mark since the boot.
func Open(dir, daemon string, log *slog.Logger) error {
	clearPath := filepath.Join(dir, daemon+".recorded")
	setPath := filepath.Join(dir, daemon+".unrecorded."+proc.BootID())
	if _, err := os.Stat(setPath); err == nil {
		return fmt.Errorf("a resource may be partly running: the daemon exited during an operation that it could not "+
			"record in %s; reboot this node, or stop its resources by hand and delete %s", dir, setPath)
	}
	if err := errors.Join(os.MkdirAll(dir, 0o755), os.WriteFile(clearPath, nil, 0o600)); err != nil {
		return fmt.Errorf("cannot prepare the runtime directory: %w", err)
	}
	mark.Lock()
	defer mark.Unlock()
	mark.clearPath, mark.setPath, mark.records, mark.log = clearPath, setPath, map[string]bool{}, log
	return nil
}

// Set says whether an operation is unfinished that its record does not show. The mark stays while any is. Without Open,
// Set does nothing.
func Set(record string, isUnrecorded bool) {
	mark.Lock()
	defer mark.Unlock()
	wasSet := len(mark.records) > 0
	delete(mark.records, record)
	if isUnrecorded && mark.records != nil {
		mark.records[record] = true
	}
	if wasSet == (len(mark.records) > 0) {
		return
	}
	from, to := mark.clearPath, mark.setPath
	if wasSet {
		from, to = to, from
	}
	if err := os.Rename(from, to); err != nil {
		mark.log.Error("cannot update the mark for unrecorded operations", "err", err)
	}
}
