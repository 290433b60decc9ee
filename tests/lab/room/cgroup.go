package room

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"

	"golang.org/x/sys/unix"
)

// cgroupPattern names the cgroups of rooms.
const cgroupPattern = "holdfast-lab.*"

// cgroupMounts are where the cgroup v2 hierarchy is on unified and on hybrid systems. The lab never mounts it outside a
// cgroup namespace, because that would reset the machine's mount options.
var cgroupMounts = []string{"/sys/fs/cgroup", "/sys/fs/cgroup/unified"}

// ownCgroup returns the directory of this process's cgroup in the v2 hierarchy.
func ownCgroup() (string, error) {
	text, err := os.ReadFile("/proc/self/cgroup")
	if err != nil {
		return "", err
	}
	_, path, found := strings.Cut("\n"+string(text), "\n0::")
	path, _, _ = strings.Cut(path, "\n")
	for _, mount := range cgroupMounts {
		var stat unix.Statfs_t
		if found && unix.Statfs(mount, &stat) == nil && stat.Type == unix.CGROUP2_SUPER_MAGIC {
			return filepath.Join(mount, path), nil
		}
	}
	return "", errors.New("cgroup v2 is not mounted")
}

// cgroupLock marks the room's cgroup as in use until this process exits.
var cgroupLock *os.File

// Cgroup returns a child of this program's cgroup, below which the room may create others. It outlives the room's
// namespaces: the process outside removes it, or the next run does if that process was killed.
var Cgroup = sync.OnceValues(func() (string, error) {
	parent, err := ownCgroup()
	if err != nil {
		return "", err
	}
	if cgroupLock, err = createCgroup(parent); err != nil {
		return "", err
	}
	return cgroupLock.Name(), nil
})

// CreatePidsCgroup returns a new cgroup that has pids.max. Once it is closed and empty, it is removed like Cgroup.
func CreatePidsCgroup() (*os.File, error) { return createCgroup(findPidsHierarchy()) }

func findPidsHierarchy() string {
	const v1 = "/sys/fs/cgroup/pids"
	if _, err := os.Stat(v1); err == nil {
		return v1
	}
	return cgroupMounts[0]
}

// createCgroup returns the locked directory of a new cgroup.
func createCgroup(parent string) (lock *os.File, err error) {
	// Another run's sweep may take the new directory before it is locked.
	for range 5 {
		var dir string
		if dir, err = os.MkdirTemp(parent, cgroupPattern); err != nil {
			break
		}
		if lock, err = lockDir(dir); err != nil {
			continue
		}
		if err = os.Chmod(dir, 0o755); err == nil {
			return lock, nil
		}
		lock.Close()
	}
	return nil, fmt.Errorf("cannot create a cgroup: %w", err)
}

// RemoveCgroup removes an empty cgroup and its descendants.
func RemoveCgroup(dir string) error {
	entries, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	for _, entry := range entries {
		if entry.IsDir() {
			err = errors.Join(err, RemoveCgroup(filepath.Join(dir, entry.Name())))
		}
	}
	return errors.Join(err, os.Remove(dir))
}

// sweepCgroups removes the cgroups of rooms that have ended.
func sweepCgroups() {
	sweepCgroupsIn(findPidsHierarchy())
	if parent, err := ownCgroup(); err == nil {
		sweepCgroupsIn(parent)
	}
}

func sweepCgroupsIn(parent string) {
	dirs, _ := filepath.Glob(filepath.Join(parent, cgroupPattern)) // the pattern is valid
	for _, dir := range dirs {
		if lock, err := lockDir(dir); err == nil {
			_ = RemoveCgroup(dir) // the next run tries again
			lock.Close()
		}
	}
}
