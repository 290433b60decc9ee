package enter

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"
)

// Result is the result of a command.
type Result struct {
	Stdout, Stderr string
	Code           int // exit status, or 128+signal when it was killed
}

// Err returns nil for exit status 0, and otherwise an error with the command's output. where is named in the error.
func (r Result) Err(where string, command ...string) error {
	if r.Code == 0 {
		return nil
	}
	return fmt.Errorf("on %s: %s: exit status %d: %s", where, strings.Join(command, " "), r.Code, strings.TrimSpace(r.Stderr+"\n"+r.Stdout))
}

// Job is a command in the namespaces of another process. It is reaped even if nobody waits for it, because a PID namespace
// ends only when all its processes have been reaped.
type Job struct {
	done chan struct{}
	err  error
}

// Wait waits until the command or its namespace has ended. It returns the same as exec.Cmd.Wait.
func (j *Job) Wait() error {
	<-j.done
	return j.err
}

// Start starts a command in all namespaces of a process. Its name is looked up there, in the PATH of cmd.Env.
func Start(pid int, cmd *exec.Cmd) (*Job, error) {
	err := Do(pid, Whole, func() error {
		path, err := lookPath(cmd.Args[0], cmd.Environ())
		if err != nil {
			return err
		}
		cmd.Path, cmd.Err = path, nil
		if cmd.Dir == "" {
			cmd.Dir = "/"
		}
		return cmd.Start()
	})
	if err != nil {
		return nil, fmt.Errorf("run %s: %w", cmd.Args[0], err)
	}
	j := &Job{done: make(chan struct{})}
	go func() {
		j.err = cmd.Wait()
		close(j.done)
	}()
	return j, nil
}

// lookPath is exec.LookPath with the PATH of an environment. This process may have another one: an ordinary user's has
// no /usr/sbin.
func lookPath(name string, env []string) (string, error) {
	if strings.Contains(name, "/") {
		return exec.LookPath(name)
	}
	var dirs string
	for _, variable := range env {
		if value, ok := strings.CutPrefix(variable, "PATH="); ok {
			dirs = value
		}
	}
	for _, dir := range filepath.SplitList(dirs) {
		if path, err := exec.LookPath(filepath.Join(dir, name)); err == nil {
			return path, nil
		}
	}
	return "", &exec.Error{Name: name, Err: exec.ErrNotFound}
}

// Run runs a command in all namespaces of a process and returns its result, whatever its exit status. An error means that
// the command did not run, or that it was ended because the context ended.
func Run(ctx context.Context, pid int, env []string, stdin string, command ...string) (Result, error) {
	var stdout, stderr bytes.Buffer
	cmd := exec.CommandContext(ctx, command[0], command[1:]...)
	cmd.Stdin, cmd.Stdout, cmd.Stderr, cmd.Env = strings.NewReader(stdin), &stdout, &stderr, env
	// A daemon that the command leaves behind may keep its output open.
	cmd.WaitDelay = time.Second
	job, err := Start(pid, cmd)
	if err != nil {
		return Result{}, err
	}
	err = job.Wait()
	r := Result{Stdout: stdout.String(), Stderr: stderr.String()}
	if ctx.Err() != nil {
		return r, fmt.Errorf("%s: %w", strings.Join(command, " "), ctx.Err())
	}
	var exit *exec.ExitError
	if err != nil && !errors.As(err, &exit) && !errors.Is(err, exec.ErrWaitDelay) {
		return r, fmt.Errorf("%s: %w", strings.Join(command, " "), err)
	}
	r.Code = cmd.ProcessState.ExitCode()
	if s := cmd.ProcessState.Sys().(syscall.WaitStatus); s.Signaled() {
		r.Code = 128 + int(s.Signal())
	}
	return r, nil
}
