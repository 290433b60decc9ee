package sbd_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/internal/paths"
	"github.com/holdfast-ha/holdfast/internal/testbuild"
	"github.com/holdfast-ha/holdfast/internal/testtier"
	"github.com/holdfast-ha/holdfast/tests/blockdev"
)

// program builds the multi-call binary and links it as sbd.
func program(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	if err := testbuild.Compile(dir+"/holdfast-tools", "github.com/holdfast-ha/holdfast/cmd/holdfast-tools"); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink("holdfast-tools", dir+"/sbd"); err != nil {
		t.Fatal(err)
	}
	return dir + "/sbd"
}

// guard starts `sbd watch` as a unit of type forking does. It only rehearses (-ZZ): a mistake must not end
// this machine. The node's daemons are those beside the pid file; -P in more watches them.
func guard(t *testing.T, sbd, disk, pidFile string, more ...string) (string, error) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	if !slices.Contains(more, "-P") {
		more = append(more, "-PP")
	}
	args := append([]string{"-d", disk, "-n", "n1", "-w", "/dev/null", "-R", "-ZZ", "-p", pidFile}, more...)
	cmd := exec.CommandContext(ctx, sbd, append(args, "watch")...)
	cmd.Env = append(os.Environ(), "HOLDFAST_RUN_DIR="+filepath.Dir(pidFile))
	log, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close() // as the terminal from which it was started: what the guard writes later goes nowhere
	cmd.Stderr = w
	err = cmd.Run()
	w.Close()
	_ = log.SetReadDeadline(time.Now().Add(100 * time.Millisecond)) // the guard keeps its end
	text, _ := io.ReadAll(log)
	if raw, rerr := os.ReadFile(pidFile); rerr == nil {
		if pid, aerr := strconv.Atoi(strings.TrimSpace(string(raw))); aerr == nil {
			t.Cleanup(func() { _ = syscall.Kill(pid, syscall.SIGKILL) })
		}
	}
	return string(text), err
}

func pidOf(t *testing.T, file string) int {
	t.Helper()
	raw, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	if len(raw) != 11 || raw[10] != '\n' {
		t.Errorf("the pid file is %q, want ten columns and a newline", raw)
	}
	pid, err := strconv.Atoi(strings.TrimSpace(string(raw)))
	if err != nil {
		t.Fatal(err)
	}
	return pid
}

func gone(t *testing.T, pid int) {
	t.Helper()
	for limit := time.Now().Add(time.Minute); ; time.Sleep(20 * time.Millisecond) {
		stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
		if err != nil || bytes.Contains(stat, []byte(") Z ")) {
			return
		}
		if time.Now().After(limit) {
			t.Fatalf("process %d lives", pid)
		}
	}
}

// sendTestMessage returns when the watcher of n1 has read the message. run calls sbd for the disk.
func sendTestMessage(t *testing.T, run func(args ...string) string) {
	t.Helper()
	run("message", "n1", "test")
	poll, deadline := time.Tick(100*time.Millisecond), time.After(time.Minute)
	for run("list") != "0\tn1\tclear\t\n" {
		select {
		case <-poll:
		case <-deadline:
			t.Fatalf("the watcher has not read the message: %s", run("list"))
		}
	}
}

func TestWatch_LauncherPidFileAndDebiansMessages(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	sbd, loop := program(t), blockdev.New(t, 1<<20, 0)
	run := func(prog string, args ...string) string {
		t.Helper()
		out, err := exec.Command(prog, append([]string{"-d", loop.Path}, args...)...).CombinedOutput()
		if err != nil {
			t.Fatalf("%s %q: %v: %s", prog, args, err, out)
		}
		return string(out)
	}
	debian := "/usr/sbin/sbd"
	if _, err := os.Stat(debian); err != nil {
		debian = sbd
	}
	run(debian, "-1", "3", "-2", "0", "-4", "6", "create")
	pidFile := filepath.Join(t.TempDir(), "sbd.pid")
	if text, err := guard(t, sbd, loop.Path, pidFile); err != nil {
		t.Fatalf("%v: %s", err, text)
	}
	pid := pidOf(t, pidFile)
	if out := run(debian, "list"); out != "0\tn1\tclear\t\n" {
		t.Errorf("slots %q", out)
	}
	if text, err := guard(t, sbd, loop.Path, pidFile); err == nil || !strings.Contains(text, "is already running as process "+strconv.Itoa(pid)) {
		t.Errorf("a second guard: %v: %s", err, text)
	}
	for _, s := range []syscall.Signal{syscall.SIGHUP, syscall.SIGUSR1, syscall.SIGUSR2} {
		if err := syscall.Kill(pid, s); err != nil {
			t.Fatal(err)
		}
	}
	// Debian's test message is read by our guard.
	sendTestMessage(t, func(args ...string) string { return run(debian, args...) })
	run(debian, "message", "n1", "exit")
	gone(t, pid)
	if _, err := os.Stat(pidFile); !os.IsNotExist(err) {
		t.Errorf("the pid file stays after an orderly end: %v", err)
	}
}

func TestWatch_AGuardThatDiedDoesNotLoseItsMessage(t *testing.T) {
	t.Parallel()
	sbd, loop := program(t), blockdev.New(t, 1<<20, 0)
	sh := func(args ...string) {
		t.Helper()
		if out, err := exec.Command(sbd, append([]string{"-d", loop.Path}, args...)...).CombinedOutput(); err != nil {
			t.Fatalf("%q: %v: %s", args, err, out)
		}
	}
	sh("-1", "3", "-2", "0", "-4", "1", "create")
	pidFile := filepath.Join(t.TempDir(), "sbd.pid")
	if text, err := guard(t, sbd, loop.Path, pidFile); err != nil {
		t.Fatalf("%v: %s", err, text)
	}
	pid := pidOf(t, pidFile)
	if err := syscall.Kill(pid, syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	gone(t, pid)
	sh("message", "n1", "reset")
	text, err := guard(t, sbd, loop.Path, pidFile)
	if err == nil || !strings.Contains(text, "received a fence message") || !strings.Contains(text, "would have been reset") {
		t.Errorf("the guard took the message for one of an earlier life: %v: %s", err, text)
	}
	// SIGTERM is an orderly end.
	sh("message", "n1", "clear")
	os.Remove(pidFile)
	if text, err := guard(t, sbd, loop.Path, pidFile); err != nil {
		t.Fatalf("%v: %s", err, text)
	}
	pid = pidOf(t, pidFile)
	if err := syscall.Kill(pid, syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	gone(t, pid)
	if _, err := os.Stat(pidFile); !os.IsNotExist(err) {
		t.Errorf("the pid file stays: %v", err)
	}

	// The guard alone is stopped, while the node goes on.
	crmd, err := net.Listen("unix", filepath.Join(filepath.Dir(pidFile), "crmd.sock"))
	if err != nil {
		t.Fatal(err)
	}
	server := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "{}") })}
	go func() { _ = server.Serve(crmd) }() // until it is closed
	defer server.Close()
	if text, err := guard(t, sbd, loop.Path, pidFile, "-P"); err != nil {
		t.Fatalf("%v: %s", err, text)
	}
	pid = pidOf(t, pidFile)
	if err := syscall.Kill(pid, syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	gone(t, pid)
	sh("message", "n1", "reset")
	if text, err := guard(t, sbd, loop.Path, pidFile, "-P"); err == nil || !strings.Contains(text, "received a fence message") {
		t.Errorf("a message that came while the guard was restarted is lost: %v: %s", err, text)
	}
}

func TestWatch_OutlastsAStopWhileResourcesRunWithoutCRMD(t *testing.T) {
	t.Parallel()
	sbd, loop := program(t), blockdev.New(t, 1<<20, 0)
	run := func(args ...string) string {
		t.Helper()
		out, err := exec.Command(sbd, append([]string{"-d", loop.Path}, args...)...).CombinedOutput()
		if err != nil {
			t.Fatalf("%q: %v: %s", args, err, out)
		}
		return string(out)
	}
	run("-1", "30", "-2", "0", "-4", "60", "create")
	dirs := paths.Dirs{Run: t.TempDir()}
	pidFile := filepath.Join(dirs.Run, "sbd.pid")
	if text, err := guard(t, sbd, loop.Path, pidFile); err != nil {
		t.Fatalf("%v: %s", err, text)
	}
	pid := pidOf(t, pidFile)
	if err := errors.Join(os.WriteFile(dirs.Joined(), nil, 0o644), syscall.Kill(pid, syscall.SIGTERM)); err != nil {
		t.Fatal(err)
	}
	for range 2 { // the first message may be read before the signal is
		sendTestMessage(t, run)
	}
	if err := os.WriteFile(dirs.Left(), nil, 0o644); err != nil {
		t.Fatal(err)
	}
	gone(t, pid)
}
