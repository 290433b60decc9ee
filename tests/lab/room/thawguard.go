package room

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

// A frozen file system is the only thing that would outlive a room: its writers cannot be killed. The thaw guard is a
// process outside the room that thaws it when the program that froze it has ended, even by SIGKILL or a panic.

// ThawGuardName is the argument with which the program for process 1 of the room calls RunThawGuard.
const ThawGuardName = "thaw-guard"

// The ioctls of fsfreeze(8).
const (
	fiFreeze = 0xc0045877
	fiThaw   = 0xc0045878
)

// startThawGuard returns the socket that the room inherits as guardFD. stop waits until the room has ended.
func startThawGuard(init string) (socket *os.File, stop func(), err error) {
	pair, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_SEQPACKET|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, nil, fmt.Errorf("cannot start the thaw guard: %w", err)
	}
	socket, requests := os.NewFile(uintptr(pair[0]), "thaw guard"), os.NewFile(uintptr(pair[1]), "requests")
	defer requests.Close()
	guard := exec.Command(init, ThawGuardName)
	guard.Stdin, guard.SysProcAttr = requests, &syscall.SysProcAttr{Setsid: true}
	if err := guard.Start(); err != nil {
		return nil, nil, errors.Join(fmt.Errorf("cannot start the thaw guard: %w", err), socket.Close())
	}
	return socket, func() { socket.Close(); _ = guard.Wait() }, nil
}

// RunThawGuard receives pairs of descriptors on its standard input: a file system, and a pipe. It thaws the file system
// if the pipe is closed without any data.
func RunThawGuard() {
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
			if n, _ := io.Copy(io.Discard, lease); n == 0 {
				_ = unix.IoctlSetInt(fds[0], fiThaw, 0) // fails if it was never frozen
			}
		})
	}
}

// Freeze blocks all writes to the file system of dir, until thaw is called or this process ends.
func Freeze(dir string) (thaw func() error, err error) {
	volume, err := os.Open(dir)
	if err != nil {
		return nil, err
	}
	lease, err := guardVolume(volume)
	if err != nil {
		return nil, errors.Join(err, volume.Close())
	}
	if err := unix.IoctlSetInt(int(volume.Fd()), fiFreeze, 0); err != nil {
		return nil, errors.Join(fmt.Errorf("cannot freeze %s: %w", dir, err), lease.Close(), volume.Close())
	}
	return func() error {
		err := unix.IoctlSetInt(int(volume.Fd()), fiThaw, 0)
		if err == nil {
			_, err = lease.WriteString("thawed") // or the guard could undo the next freeze
		}
		return errors.Join(err, lease.Close(), volume.Close())
	}, nil
}

// guardVolume hands a file system to the thaw guard, and returns the writing end of its pipe.
func guardVolume(volume *os.File) (lease *os.File, err error) {
	watched, lease, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	defer watched.Close()
	rights := unix.UnixRights(int(volume.Fd()), int(watched.Fd()))
	if err := unix.Sendmsg(guardFD, []byte{0}, rights, nil, 0); err != nil {
		return nil, errors.Join(fmt.Errorf("cannot reach the thaw guard: %w", err), lease.Close())
	}
	return lease, nil
}
