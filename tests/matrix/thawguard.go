package matrix

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"sync"
	"syscall"

	"golang.org/x/sys/unix"
)

// A frozen file system is the only fault that would outlive the room: its writers cannot be killed. The thaw guard is
// a process outside the room that thaws each volume when its cell has ended, even by SIGKILL or a panic.
const (
	// guardEnv is set in the guard's process.
	guardEnv = "HOLDFAST_MATRIX_THAW_GUARD"
	// guardFD is the socket to the guard, which the room inherits.
	guardFD = 100
	fiThaw  = 0xc0045878 // the ioctl of fsfreeze --unfreeze
)

// startThawGuard is called before the room is made. The guard exits after the room.
func startThawGuard() error {
	pair, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_SEQPACKET|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return fmt.Errorf("cannot start the thaw guard: %w", err)
	}
	defer unix.Close(pair[0])
	requests := os.NewFile(uintptr(pair[1]), "requests")
	defer requests.Close()
	guard := exec.Command("/proc/self/exe")
	guard.Stdin, guard.Env, guard.SysProcAttr = requests, []string{guardEnv + "=1"}, &syscall.SysProcAttr{Setsid: true}
	if err := guard.Start(); err != nil {
		return fmt.Errorf("cannot start the thaw guard: %w", err)
	}
	return unix.Dup3(pair[0], guardFD, 0)
}

// runThawGuard receives pairs of descriptors: a volume, and a pipe whose end of file thaws it.
func runThawGuard() {
	var volumes sync.WaitGroup
	defer volumes.Wait()
	for {
		control := make([]byte, unix.CmsgSpace(8))
		_, n, _, _, err := unix.Recvmsg(0, make([]byte, 1), control, 0)
		if err != nil {
			return
		}
		messages, err := unix.ParseSocketControlMessage(control[:n])
		if err != nil || len(messages) != 1 {
			return
		}
		fds, err := unix.ParseUnixRights(&messages[0])
		if err != nil || len(fds) != 2 {
			return
		}
		volumes.Go(func() {
			lease := os.NewFile(uintptr(fds[1]), "lease")
			defer lease.Close()
			defer unix.Close(fds[0])
			_, _ = io.Copy(io.Discard, lease)
			_ = unix.IoctlSetInt(fds[0], fiThaw, 0) // normally the cell has thawed it already
		})
	}
}

// guardVolume has the volume thawed when release is called or this process dies.
func guardVolume(dir string) (release func(), err error) {
	volume, err := os.Open(dir)
	if err != nil {
		return nil, err
	}
	defer volume.Close()
	watched, lease, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	defer watched.Close()
	rights := unix.UnixRights(int(volume.Fd()), int(watched.Fd()))
	if err := unix.Sendmsg(guardFD, []byte{0}, rights, nil, 0); err != nil {
		return nil, errors.Join(fmt.Errorf("cannot reach the thaw guard: %w", err), lease.Close())
	}
	return func() { lease.Close() }, nil
}
