package lab

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/tests/blockdev"
	"github.com/holdfast-ha/holdfast/tests/lab/room"
)

// Volume is a file system that each node has for itself, so that a test can fill it or let it hang. See Volumes.
type Volume struct {
	At   string // where the node has it
	Size int64  // in bytes
	// HangsDevice makes HangVolume hang the block device, as a lost SAN path does, and not the file system. Reads that
	// miss the cache then block too, and so does sync(2) on the whole host.
	HangsDevice bool
}

// Volumes returns why there can be no volumes here, nil if there can: a container may have no loop devices.
var Volumes = sync.OnceValue(func() error {
	dir, err := os.MkdirTemp("", "volume-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	at := filepath.Join(dir, "at")
	if err := makeVolume(filepath.Join(dir, "image"), at, 8<<20, ""); err != nil {
		return err
	}
	return unix.Unmount(at, unix.MNT_DETACH)
})

// makeVolume makes a file system in a file and mounts it.
func makeVolume(file, at string, size int64, options string) error {
	if err := errors.Join(os.Mkdir(at, 0o755), os.WriteFile(file, nil, 0o600), os.Truncate(file, size)); err != nil {
		return err
	}
	if out, err := exec.Command("mkfs.ext4", "-qF", file).CombinedOutput(); err != nil {
		return fmt.Errorf("mkfs.ext4: %w: %s", err, out)
	}
	return mountImage(file, at, options)
}

func mountImage(file, at, options string) error {
	device, err := blockdev.Attach(file, 0)
	if err != nil {
		return err
	}
	defer device.Close() // the mount keeps it
	if err := unix.Mount(device.Name(), at, "ext4", 0, options); err != nil {
		return fmt.Errorf("mount %s: %w", device.Name(), err)
	}
	return nil
}

// volume is a node's one.
type volume struct {
	dir string // in the room
	// freezable is the file system that HangVolume freezes: dir, or the one with its image.
	freezable string

	mu   sync.Mutex
	thaw func() error // nil while it works
}

// attach makes the volume and binds it into the node.
func (n *Node) attach(v Volume) error {
	dir := filepath.Join(n.dir, "volume")
	image, freezable := dir+".img", dir
	if v.HangsDevice {
		freezable = filepath.Join(n.dir, "array")
		if err := makeVolume(freezable+".img", freezable, 2*v.Size, ""); err != nil {
			return fmt.Errorf("the storage array of %s: %w", n.Name, err)
		}
		image, n.mounted = filepath.Join(freezable, "volume.img"), append(n.mounted, freezable)
	}
	if err := makeVolume(image, dir, v.Size, ""); err != nil {
		return fmt.Errorf("the volume of %s: %w", n.Name, err)
	}
	n.mounted = append(n.mounted, dir)
	n.volume = &volume{dir: dir, freezable: freezable}
	n.machine.Binds = append(n.machine.Binds, room.Bind{From: dir, To: v.At})
	return nil
}

// OnVolume is where a path of the node's volume is in the room, also while the node is off.
func (n *Node) OnVolume(path string) string { return filepath.Join(n.volume.dir, path) }

// HangVolume lets everything wait that writes to the node's volume, even if it is killed, until WorkVolume or the node's power is cut.
func (n *Node) HangVolume() error {
	v := n.volume
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.thaw != nil {
		return nil
	}
	var err error
	v.thaw, err = room.Freeze(v.freezable)
	return err
}

// WorkVolume ends HangVolume.
func (n *Node) WorkVolume() error {
	v := n.volume
	if v == nil {
		return nil
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.thaw == nil {
		return nil
	}
	err := v.thaw()
	v.thaw = nil
	return err
}
