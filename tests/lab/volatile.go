package lab

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/tests/lab/room"
)

// volatileOptions turn off what ext4 does for programs that do not sync. XFS does less of that.
const volatileOptions = "noauto_da_alloc,commit=600"

// The ioctl that stops a file system as a power cut would, and its flag that also drops the journal's open transaction.
const (
	fsShutdown = 0x8004587d
	noLogFlush = 2
)

// attachVolatile makes a file system that loses its unsynced writes with the node's power, and binds it into the node.
func (n *Node) attachVolatile(v Volume) error {
	dir := filepath.Join(n.dir, fmt.Sprint("volatile", len(n.volatile)))
	if err := makeVolume(dir+".img", dir, v.Size, volatileOptions); err != nil {
		return fmt.Errorf("cannot make %s on %s: %w", v.At, n.Name, err)
	}
	n.mounted, n.volatile = append(n.mounted, dir), append(n.volatile, dir)
	n.machine.Binds = append(n.machine.Binds, room.Bind{From: dir, To: v.At})
	return nil
}

// dropUnsyncedWrites stops a volatile file system, and mounts what has reached its disk.
func dropUnsyncedWrites(dir string) error {
	f, err := os.Open(dir)
	if err != nil {
		return err
	}
	if err := errors.Join(unix.IoctlSetPointerInt(int(f.Fd()), fsShutdown, noLogFlush), f.Close()); err != nil {
		return fmt.Errorf("cannot shut down %s: %w", dir, err)
	}
	if err := unix.Unmount(dir, unix.MNT_DETACH); err != nil {
		return fmt.Errorf("cannot unmount %s: %w", dir, err)
	}
	return mountImage(dir+".img", dir, volatileOptions)
}
