// Package room runs a program in namespaces of its own, so that everything that the program starts ends with it.
//
// A room has its own process, mount, network, IPC and UTS namespaces. For a user who is not root, it also has a user
// namespace. The process that asked for the room stays outside and waits. A small process 1 (the program in
// tests/lab/inside) prepares the room and starts the same program again inside it. Any of the three may be killed in any
// way. The kernel then ends all processes of the room. When the last one has ended, the mounts, interfaces and files in
// memory disappear too. So nobody has to clean up.
package room

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"runtime"
	"strings"
	"syscall"
)

// Environment variables of a program that room.Main has started again, or could not start again.
const (
	envInside  = "HOLDFAST_ROOM"         // "1" in a room
	envMissing = "HOLDFAST_ROOM_MISSING" // why there is no room
	envInit    = "HOLDFAST_ROOM_INIT"    // path of the program that is process 1 of the room
)

// Dir is the room's directory in memory. Only the room sees it, and it ends with the room.
const Dir = "/run/lab"

// Descriptors that process 1 of the room gets in addition to the standard ones.
const (
	// LifeFD is the reading end of a pipe. Only the process outside has the other end, so an end of file means that this
	// process has ended.
	LifeFD = 3
	// ReadyFD receives "ok", or the reason why the room could not be made.
	ReadyFD = 4
	// guardFD is the socket of the thaw guard. The program in the room inherits it.
	guardFD = 5
)

// Inside reports whether this process runs in a room.
func Inside() bool { return os.Getenv(envInside) == "1" }

// Mapped reports whether this process is in a user namespace in which a normal user has the role of root. It can then make
// namespaces, but has no rights on the machine's files.
func Mapped() bool {
	raw, err := os.ReadFile("/proc/self/uid_map")
	var inside, outside, count uint32
	if _, scan := fmt.Sscan(string(raw), &inside, &outside, &count); err != nil || scan != nil {
		return false
	}
	return outside != 0 || count == 1
}

// Missing says why Main could not make a room on this machine. It is "" inside a room.
func Missing() string {
	if Inside() {
		return ""
	}
	if why := os.Getenv(envMissing); why != "" {
		return why
	}
	return "this program was not started by room.Main"
}

// Init returns the path of the program for process 1 of the room, which the argument prepare of Main has returned.
func Init() string { return os.Getenv(envInit) }

// Main starts this program again in a room, waits for it, and ends with the same exit status. Inside the room, it calls
// work. If no room can be made, it calls work outside, and Missing says why. Before all that, it calls prepare outside the
// room, where the network of the machine is available. prepare returns the path of the program for process 1 of the room.
func Main(prepare func() (init string, err error), work func() int) {
	if Inside() {
		syscall.CloseOnExec(guardFD)
	}
	if Inside() || os.Getenv(envMissing) != "" {
		os.Exit(work())
	}
	init, err := prepare()
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	sweep()
	code, err := enter(init)
	sweep()
	if err != nil {
		os.Setenv(envMissing, err.Error())
		os.Exit(work())
	}
	os.Exit(code)
}

// enter runs the program in a room and returns its exit status. An error means that the program did not run.
func enter(init string) (int, error) {
	// The kernel sends the parent-death signal when the thread ends that has started the child. So this thread must exist
	// as long as the process.
	runtime.LockOSThread()
	guard, stopGuard, err := startThawGuard(init)
	if err != nil {
		return 0, err
	}
	defer stopGuard()
	code, err := attempt(init, guard, false)
	if err == nil || !errors.Is(err, os.ErrPermission) {
		return code, err
	}
	code, userErr := attempt(init, guard, true)
	if userErr == nil {
		return code, nil
	}
	return 0, fmt.Errorf("neither root's rights (%w) nor user namespaces (%v) let this machine make network, mount and "+
		"process namespaces; run as root, or allow user namespaces (sysctl kernel.unprivileged_userns_clone=1, "+
		"user.max_user_namespaces above 0, on Ubuntu kernel.apparmor_restrict_unprivileged_userns=0)", err, userErr)
}

// attempt tries to make a room, with or without a user namespace.
func attempt(init string, guard *os.File, user bool) (int, error) {
	self, err := os.Executable()
	if err != nil {
		return 0, err
	}
	lifeR, lifeW, err := os.Pipe()
	if err != nil {
		return 0, err
	}
	defer lifeW.Close()
	readyR, readyW, err := os.Pipe()
	if err != nil {
		lifeR.Close()
		return 0, err
	}
	defer readyR.Close()
	cmd := exec.Command(init, append([]string{"room", self}, os.Args[1:]...)...)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = os.Stdin, os.Stdout, os.Stderr
	cmd.ExtraFiles = []*os.File{lifeR, readyW, guard}
	cmd.Env = append(os.Environ(), envInside+"=1", envInit+"="+init)
	cmd.SysProcAttr = namespaces(user)
	signals := make(chan os.Signal, 16)
	signal.Notify(signals, syscall.SIGTERM, syscall.SIGINT, syscall.SIGQUIT, syscall.SIGHUP)
	defer signal.Stop(signals)
	err = cmd.Start()
	lifeR.Close()
	readyW.Close()
	if err != nil {
		return 0, fmt.Errorf("make namespaces: %w", err)
	}
	answer, _ := io.ReadAll(readyR)
	if string(answer) != "ok" {
		cmd.Process.Kill()
		cmd.Wait()
		return 0, notReady(string(answer))
	}
	return wait(cmd, signals), nil
}

// notReady makes an error from what process 1 of the room has written instead of "ok".
func notReady(answer string) error {
	if strings.Contains(answer, syscall.EPERM.Error()) {
		return fmt.Errorf("%s: %w", answer, os.ErrPermission)
	}
	if answer == "" {
		return errors.New("prepare the room: its process 1 ended early")
	}
	return errors.New(answer)
}

func namespaces(user bool) *syscall.SysProcAttr {
	attr := &syscall.SysProcAttr{
		Cloneflags: syscall.CLONE_NEWPID | syscall.CLONE_NEWNS | syscall.CLONE_NEWNET | syscall.CLONE_NEWIPC | syscall.CLONE_NEWUTS,
		Pdeathsig:  syscall.SIGKILL,
	}
	if user {
		attr.Cloneflags |= syscall.CLONE_NEWUSER
		attr.UidMappings = []syscall.SysProcIDMap{{ContainerID: 0, HostID: os.Getuid(), Size: 1}}
		attr.GidMappings = []syscall.SysProcIDMap{{ContainerID: 0, HostID: os.Getgid(), Size: 1}}
	}
	return attr
}

// wait passes on signals until the room has ended.
func wait(cmd *exec.Cmd, signals <-chan os.Signal) int {
	done := make(chan struct{})
	go func() {
		cmd.Wait()
		close(done)
	}()
	for {
		select {
		case s := <-signals:
			// The program in the room has already received a signal from the terminal itself. A second one does no harm.
			cmd.Process.Signal(s)
		case <-done:
			return ExitCode(cmd.ProcessState.Sys().(syscall.WaitStatus))
		}
	}
}

// ExitCode returns the exit status that a shell would report for the process.
func ExitCode(s syscall.WaitStatus) int {
	if s.Signaled() {
		return 128 + int(s.Signal())
	}
	return s.ExitStatus()
}
