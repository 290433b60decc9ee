// Package diskspace notices when a local file system that was full or read-only can be written again.
package diskspace

import (
	"os"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

// A file system counts as full below these amounts, or below half of its size if that is less. It is rarely full to the
// last block: a database removes the WAL segment that it could not finish.
const (
	minBytes  = 64 << 20
	minInodes = 100
)

// localTypes are the file systems whose statfs does not wait for a server.
var localTypes = []string{"ext2", "ext3", "ext4", "xfs", "btrfs", "zfs", "f2fs", "bcachefs", "tmpfs", "overlay"}

var unescaper = strings.NewReplacer(`\040`, " ", `\011`, "\t", `\012`, "\n", `\134`, `\`)

// Sample says for each mount point whether it can be written.
type Sample map[string]bool

// ReadSample checks the local file systems. It can block on one that is mounted below a hung network file system.
func ReadSample() Sample {
	sample := Sample{}
	for _, path := range listLocalMounts(readMounts()) { // an empty sample shows no repair
		var fs unix.Statfs_t
		if unix.Statfs(path, &fs) == nil {
			sample[path] = isWritable(fs)
		}
	}
	return sample
}

// ListRepaired returns the mount points that have become writable since an earlier sample.
func (s Sample) ListRepaired(earlier Sample) (paths []string) {
	for path, wasWritable := range earlier {
		if !wasWritable && s[path] {
			paths = append(paths, path)
		}
	}
	slices.Sort(paths)
	return paths
}

// ListMountPoints returns the mount points of all file systems, without touching any.
func ListMountPoints() []string {
	return listMounts(readMounts(), func(string) bool { return true })
}

func readMounts() string {
	mounts, _ := os.ReadFile("/proc/self/mounts")
	return string(mounts)
}

func listLocalMounts(mounts string) []string {
	return listMounts(mounts, func(fsType string) bool { return slices.Contains(localTypes, fsType) })
}

func listMounts(mounts string, isWanted func(fsType string) bool) (paths []string) {
	for line := range strings.Lines(mounts) {
		if fields := strings.Fields(line); len(fields) > 2 && isWanted(fields[2]) {
			paths = append(paths, unescaper.Replace(fields[1]))
		}
	}
	return paths
}

// isWritable does not count root's reserve.
func isWritable(fs unix.Statfs_t) bool {
	blockSize := uint64(fs.Bsize)
	return fs.Flags&unix.ST_RDONLY == 0 && fs.Bavail*blockSize >= min(minBytes, fs.Blocks*blockSize/2) &&
		fs.Ffree >= min(minInodes, fs.Files/2)
}
