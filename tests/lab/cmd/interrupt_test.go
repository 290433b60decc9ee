package main

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/tests/lab/room"
)

// playEnv makes the test binary run the prompt instead of the tests.
const playEnv = "HOLDFAST_TEST_PLAY"

// openTerminal returns both ends of a new pseudo-terminal.
func openTerminal(t *testing.T) (master, slave *os.File) {
	t.Helper()
	fd, err := unix.Open("/dev/ptmx", unix.O_RDWR|unix.O_NOCTTY|unix.O_NONBLOCK|unix.O_CLOEXEC, 0)
	if err != nil {
		t.Fatal(err)
	}
	master = os.NewFile(uintptr(fd), "ptmx")
	t.Cleanup(func() { master.Close() })
	if err := unix.IoctlSetPointerInt(fd, unix.TIOCSPTLCK, 0); err != nil {
		t.Fatal(err)
	}
	n, err := unix.IoctlGetInt(fd, unix.TIOCGPTN)
	if err != nil {
		t.Fatal(err)
	}
	if slave, err = os.OpenFile(fmt.Sprintf("/dev/pts/%d", n), os.O_RDWR|unix.O_NOCTTY, 0); err != nil {
		t.Fatal(err)
	}
	return master, slave
}

// The prompt runs with the PATH of an ordinary user, which has no /usr/sbin.
func TestPlay_CtrlCEndsTheCommandAndNotTheLab(t *testing.T) {
	if why := room.Missing(); why != "" {
		t.Skipf("no lab on this machine: %s", why)
	}
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	terminal, slave := openTerminal(t)
	play := exec.CommandContext(t.Context(), self, "-bare", "1")
	play.Env = append(os.Environ(), playEnv+"=1", "PATH=/usr/bin:/bin")
	play.Stdin, play.Stdout, play.Stderr = slave, slave, slave
	play.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Setctty: true}
	err = play.Start()
	slave.Close()
	if err != nil {
		t.Fatal(err)
	}
	if err := terminal.SetReadDeadline(time.Now().Add(3 * time.Minute)); err != nil {
		t.Fatal(err)
	}
	for _, step := range []struct{ typed, want string }{
		{"", "lab> "},
		{"\x03", "to end the lab"},
		{"exec n1 hcs cluster init shop n1=10.77.0.1\n", "Created the cluster"},
		{"n1# hcs status --watch\n", "quorate"},
		{"\x03", "lab> "},
		{"n1# hcs cluster status >/dev/null && echo still $(hostname)\n", "still n1"},
	} {
		fmt.Fprint(terminal, step.typed)
		var shown []byte
		for !bytes.Contains(shown, []byte(step.want)) {
			chunk := make([]byte, 4096)
			n, err := terminal.Read(chunk)
			if err != nil {
				t.Fatalf("after %q: want %q, got %v and:\n%s", step.typed, step.want, err, shown)
			}
			shown = append(shown, chunk[:n]...)
		}
	}
	fmt.Fprint(terminal, "down\n")
	if err := play.Wait(); err != nil {
		t.Errorf("down: %v", err)
	}
}
