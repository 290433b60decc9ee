package room

import (
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"syscall"
)

// scratchPattern is the pattern for the directory that a room may make on the machine's disk, in addition to its files in
// memory.
const scratchPattern = "/var/tmp/holdfast-lab.*"

// scratch is this process's directory and the lock on it.
var scratch struct {
	sync.Mutex
	dir  string
	lock *os.File
}

// Scratch returns a directory on a real disk, for measurements that have to include the real time for writing. The
// kernel does not remove it. The process outside removes it when the room has ended. If that process was
// killed, the next one does it.
func Scratch() (string, error) {
	scratch.Lock()
	defer scratch.Unlock()
	if scratch.dir != "" {
		return scratch.dir, nil
	}
	dir, err := os.MkdirTemp(filepath.Dir(scratchPattern), filepath.Base(scratchPattern))
	if err != nil {
		return "", err
	}
	if err := os.Chmod(dir, 0o755); err != nil {
		return "", err
	}
	lock, err := lockDir(dir)
	if err != nil {
		return "", fmt.Errorf("lock %s: %w", dir, err)
	}
	scratch.dir, scratch.lock = dir, lock
	return dir, nil
}

// lockDir reserves a directory for this process. The lock ends with the process.
func lockDir(dir string) (*os.File, error) {
	f, err := os.Open(dir)
	if err != nil {
		return nil, err
	}
	if err := syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err != nil {
		f.Close()
		return nil, err
	}
	return f, nil
}

// sweep removes scratch directories and cgroups whose process has ended.
func sweep() {
	sweepCgroups()
	dirs, err := filepath.Glob(scratchPattern)
	if err != nil {
		return
	}
	for _, dir := range dirs {
		if lock, err := lockDir(dir); err == nil {
			os.RemoveAll(dir)
			lock.Close()
		}
	}
}
