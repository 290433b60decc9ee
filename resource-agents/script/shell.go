package script

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/internal/retry"
	"github.com/holdfast-ha/holdfast/resource-agents/internal/account"
	"github.com/holdfast-ha/holdfast/resource-agents/ocf"
)

// logPath is the file for the output.
func logPath(c *ocf.Call) string {
	if path := c.Text("log"); path != "" {
		return path
	}
	return "/var/log/holdfast/" + strings.ReplaceAll(c.Instance, "/", "_") + ".log"
}

// openLog opens the log for appending and returns its length. If there can be no log, only a start fails.
func openLog(c *ocf.Call) (*os.File, int64, error) {
	f, size, err := appendTo(c)
	if err == nil || c.Action == "start" {
		return f, size, err
	}
	if !errors.Is(err, os.ErrNotExist) {
		c.Logf("%v", err)
	}
	f, err = os.OpenFile(os.DevNull, os.O_WRONLY, 0)
	return f, math.MaxInt64, err // so that nothing is read from it
}

func appendTo(c *ocf.Call) (*os.File, int64, error) {
	path, flags := logPath(c), os.O_WRONLY|os.O_APPEND
	// Where nothing was started, the log's own file system may not be mounted. A file below its mount point could keep it
	// from being mounted later.
	if s, _ := loadState(c); s != nil || c.Action == "start" || c.Text("log") == "" {
		flags |= os.O_CREATE
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			return nil, 0, fmt.Errorf("cannot open the log file: %w", err)
		}
	}
	f, err := os.OpenFile(path, flags, 0o640)
	if err != nil {
		return nil, 0, fmt.Errorf("cannot open the log file: %w", err)
	}
	info, err := f.Stat()
	if err != nil {
		f.Close()
		return nil, 0, fmt.Errorf("cannot open the log file: %w", err)
	}
	return f, info.Size(), nil
}

// lastLine returns the last line that was added to the log after a position. It is used as the reason for a failure.
func lastLine(path string, from int64) string {
	f, err := os.Open(path)
	if err != nil {
		return ""
	}
	defer f.Close()
	const tail = 1024
	end, err := f.Seek(0, io.SeekEnd)
	if err != nil || end <= from {
		return ""
	}
	buf := make([]byte, min(tail, end-from))
	if _, err := f.ReadAt(buf, end-int64(len(buf))); err != nil && !errors.Is(err, io.EOF) {
		return ""
	}
	buf = bytes.TrimSpace(buf)
	line := buf[bytes.LastIndexByte(buf, '\n')+1:]
	if len(line) > 200 {
		line = line[len(line)-200:]
	}
	return ": " + strings.ToValidUTF8(string(line), "?")
}

// shell prepares a shell command that runs as the configured user. Its output goes to the log.
func shell(ctx context.Context, c *ocf.Call, line string, log *os.File, extraEnv ...string) (*exec.Cmd, error) {
	cmd := exec.Command("/bin/sh", "-c", line)
	cmd.Dir = c.Text("directory")
	cmd.Stdout, cmd.Stderr = log, log
	cmd.Env = append(os.Environ(), extraEnv...)
	cmd.SysProcAttr = &syscall.SysProcAttr{}
	if name := c.Text("user"); name != "" && name != "root" {
		user, err := awaitUser(ctx, c, name)
		if err != nil {
			return nil, err
		}
		cmd.SysProcAttr.Credential = user.Credential
		cmd.Env = append(cmd.Env, "HOME="+user.Home, "USER="+name, "LOGNAME="+name)
	}
	if _, err := os.Stat(cmd.Dir); err != nil {
		if c.Action == "start" {
			return nil, ocf.Errorf(ocf.ErrGeneric, "cannot use the working directory %s: %v",
				cmd.Dir, err) // it may be mounted later
		}
		cmd.Dir = "/"
	}
	return cmd, nil
}

// awaitUser repeats a failed look-up, because an outage of the directory service looks like an unknown user. A node
// on which the service was never started need not know the user, so only a start waits there.
func awaitUser(ctx context.Context, c *ocf.Call, name string) (user account.User, err error) {
	expected := func(error) bool {
		s, _ := loadState(c) // the action itself reports an unreadable state
		return s != nil || c.Action == "start"
	}
	err = retry.Do(ctx, maxPause, expected, func() (err error) {
		user, err = account.Lookup(context.WithoutCancel(ctx), name)
		return err
	})
	return user, err
}

// answer is the result of a command.
type answer struct {
	code   int
	silent bool   // it did not end in time, and was killed
	said   string // ": " and the last line of its output
}

func (a answer) ok() bool { return !a.silent && a.code == 0 }

// missing reports whether the shell did not find the command, or was not allowed to run it.
func (a answer) missing() bool { return !a.silent && (a.code == 126 || a.code == 127) }

// asError returns a command's bad result as an error, which counts as a timeout if the command was killed.
func (a answer) asError() error { return answerError(a) }

type answerError answer

func (e answerError) Error() string { return answer(e).String() }

func (e answerError) Is(target error) bool { return e.silent && target == context.DeadlineExceeded }

func (a answer) String() string {
	if a.silent {
		return "did not answer in time" + a.said
	}
	return fmt.Sprintf("exited with status %d%s", a.code, a.said)
}

// runShell runs a command until it ends. If its time is over before that, it kills the process group.
func runShell(ctx context.Context, c *ocf.Call, line string, within time.Duration) (answer, error) {
	log, size, err := openLog(c)
	if err != nil {
		return answer{}, err
	}
	defer log.Close()
	cmd, err := shell(ctx, c, line, log)
	if err != nil {
		return answer{}, err
	}
	cmd.SysProcAttr.Setpgid = true
	if err := cmd.Start(); err != nil {
		return answer{}, fmt.Errorf("run %q: %w", line, err)
	}
	ctx, cancel := context.WithTimeout(ctx, within)
	defer cancel()
	pid, a := cmd.Process.Pid, answer{}
	zombie := make(chan struct{})
	go func() {
		defer close(zombie)
		awaitZombie(pid)
	}()
	select {
	case <-zombie:
	case <-ctx.Done():
		a.silent = true
		_ = syscall.Kill(-pid, syscall.SIGKILL) // the leader of the group has not been reaped, so no other process can have its number
		<-zombie
	}
	_ = cmd.Wait() // the result is in ProcessState
	a.code, a.said = cmd.ProcessState.ExitCode(), lastLine(logPath(c), size)
	return a, nil
}

// awaitZombie waits until a child has ended, but does not reap it.
func awaitZombie(pid int) {
	for unix.Waitid(unix.P_PID, pid, nil, unix.WEXITED|unix.WNOWAIT, nil) == unix.EINTR {
	}
}
