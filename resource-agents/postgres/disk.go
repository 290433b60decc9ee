package postgres

import (
	"cmp"
	"context"
	"strconv"
	"strings"
	"syscall"

	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
	"github.com/holdfast-ha/holdfast/resource-agents/ocf"
)

// A server whose disk is full ends, and takes its replicas' disks as the next ones. So the whole set stops to write before that.

// slack is by how many percent points the use of a disk has to fall below the limit until writes are allowed again.
const slack = 2

// disk is the fullest disk of a set.
type disk struct {
	node string
	used int // in percent
}

// full is how much of the fullest file system with files of the server is used, in percent.
func (x diskWatch) full() (most int) {
	dirs := x.dir().glob("pg_tblspc/*")
	for _, dir := range append(dirs, x.data, x.file(x.engine.traits().log)) {
		var s syscall.Statfs_t
		if syscall.Statfs(dir, &s) == nil {
			most = max(most, share(s.Blocks-s.Bfree, s.Blocks-s.Bfree+s.Bavail), share(s.Files-s.Ffree, s.Files))
		}
	}
	return most
}

// exhausted reports whether the data directory has no room at all.
func (x diskWatch) exhausted() bool {
	var s syscall.Statfs_t
	return syscall.Statfs(x.data, &s) == nil && s.Blocks > 0 && s.Bavail*uint64(s.Bsize) < 1<<20
}

// spaceBelowLimit is how many bytes can be written to a file system until it reaches disk_limit.
func (x diskWatch) spaceBelowLimit(s syscall.Statfs_t) int64 {
	used, free := int64(s.Blocks-s.Bfree)*int64(s.Bsize), int64(s.Bavail)*int64(s.Bsize)
	return (used+free)/100*int64(cmp.Or(x.call.Int("disk_limit"), 100)) - used
}

// share is a part in percent, rounded up as df does.
func share(part, whole uint64) int {
	if whole == 0 {
		return 0
	}
	return int((part*100 + whole - 1) / whole)
}

// disks tells the other nodes how full this one's disk is, and returns the fullest one of the set.
func (x diskWatch) disks(ctx context.Context) disk {
	own := disk{x.node, x.full()}
	if x.call.Int("disk_limit") == 0 {
		return own
	}
	name := arbitration.DiskAttribute(x.rsc)
	list, _ := x.stack.attributes(ctx, name)
	worst, published := fullest(list, own)
	if published != own.used {
		if err := x.stack.publish(ctx, x.node, name, strconv.Itoa(own.used), true); err != nil {
			x.call.Logf("cannot publish the disk usage to the other nodes: %v", err)
		}
	}
	return worst
}

// fullest reads what the nodes have published. It also returns what that was for the own node.
func fullest(list []attribute, own disk) (worst disk, published int) {
	worst, published = own, -1
	for _, a := range list {
		used, err := strconv.Atoi(a.value)
		switch {
		case err != nil:
		case a.node == own.node:
			published = used
		case used > worst.used:
			worst = disk{a.node, used}
		}
	}
	return worst, published
}

// guard makes the primary refuse writes while a disk of the set is too full, and returns the result of the monitor if there is something to say.
func (x diskWatch) guard(ctx context.Context, f facts, worst disk) error {
	limit := x.call.Int("disk_limit")
	closed := limit > 0 && (worst.used >= limit || f.readOnly && worst.used > limit-slack)
	if closed != f.readOnly {
		if err := x.engine.refuseWrites(ctx, closed); err != nil {
			x.call.Logf("cannot switch the database to or from read-only: %v", err)
			return nil
		}
		x.call.Logf("read-only: %v; the disk of %s is %d %% full, and the limit is %d %%", closed, worst.node, worst.used, limit)
	}
	switch {
	case closed:
		return ocf.Errorf(ocf.DegradedPromoted, "the database is read-only, because the disk of %s is %d %% full; "+
			"it becomes writable again at %d %%", worst.node, worst.used, limit-slack)
	case limit > 0 && worst.used*100 >= limit*arbitration.Early:
		return ocf.Errorf(ocf.DegradedPromoted, "the disk of %s is %d %% full; the database becomes read-only at %d %%",
			worst.node, worst.used, limit)
	case x.exhausted():
		return ocf.Errorf(ocf.DegradedPromoted, "the disk of %s is full, so writes fail and the server may crash. "+
			"Free some space; disk_limit prevents this", x.data)
	}
	return nil
}

// unmounted is where a file system belongs that a path is on and that is not mounted, "" if there is none. The others are the texts of /etc/fstab
// and /proc/mounts.
func unmounted(path, fstab, mounts string) string {
	path = strings.ReplaceAll(path, " ", `\040`) // as both files have it
	for line := range strings.Lines(fstab) {
		f := strings.Fields(line)
		if len(f) < 3 || strings.HasPrefix(f[0], "#") || path != f[1] && !strings.HasPrefix(path, f[1]+"/") {
			continue
		}
		if !strings.Contains(mounts, " "+f[1]+" ") {
			return f[1]
		}
	}
	return ""
}
