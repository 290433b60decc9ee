package script

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os/exec"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/internal/proc"
	"github.com/holdfast-ha/holdfast/internal/retry"
	"github.com/holdfast-ha/holdfast/resource-agents/ocf"
)

// look is how often a program is checked while it starts or stops.
const look = 20 * time.Millisecond

// maxPause is the longest pause before a command or a user look-up is repeated.
const maxPause = 500 * time.Millisecond

func startProgram(ctx context.Context, c *ocf.Call) error {
	s, err := locateProgram(c)
	if err != nil {
		return err
	}
	if s != nil {
		if _, ok := s.leader(); ok {
			s.Stuck, s.Silent = 0, 0
			return s.save(c)
		}
		// Processes that an earlier run has left behind would be in the way of the new one.
		if err := end(ctx, c, s); err != nil {
			return err
		}
	}
	if err := c.Fits("settle"); err != nil {
		return err
	}
	s = newState()
	s.Cgroup = makeCgroup("script-" + strings.ReplaceAll(c.Instance, "/", "_"))
	// The state is saved before the process exists. So if the agent is killed now, the process can still be found.
	if err := s.save(c); err != nil {
		return err
	}
	ended, size, err := launch(ctx, c, s)
	if err == nil {
		err = s.save(c)
	}
	if err == nil {
		err = settled(ctx, c, ended, size)
	}
	if err != nil && ctx.Err() != nil {
		return err // the stop that follows a failed start has the time to end the program cleanly
	}
	if err != nil {
		return errors.Join(err, end(ctx, c, s))
	}
	s.recordRunning(c)
	return nil
}

// launch starts the program in a session of its own and, where possible, in a cgroup of its own. The channel receives the
// end of the program while this process is running. After that, the program is a child of init.
func launch(ctx context.Context, c *ocf.Call, s *state) (ended <-chan error, logSize int64, err error) {
	log, size, err := openLog(c)
	if err != nil {
		return nil, 0, err
	}
	defer log.Close()
	begin := func(cgroup int) (*exec.Cmd, error) {
		cmd, err := shell(ctx, c, c.Text("command"), log, markVariable+"="+s.Mark)
		if err != nil {
			return nil, err
		}
		cmd.SysProcAttr.Setsid = true
		cmd.SysProcAttr.UseCgroupFD, cmd.SysProcAttr.CgroupFD = cgroup >= 0, cgroup
		return cmd, cmd.Start()
	}
	cgroup := -1
	if s.Cgroup != "" {
		if cgroup, err = unix.Open(s.Cgroup, unix.O_DIRECTORY|unix.O_RDONLY|unix.O_CLOEXEC, 0); err == nil {
			defer unix.Close(cgroup)
		}
	}
	cmd, err := begin(cgroup)
	if err != nil && cgroup >= 0 { // the kernel is older than 5.7, or the cgroup accepts no processes
		c.Logf("cannot create a cgroup for the program: %v", err)
		removeCgroup(s.Cgroup)
		s.Cgroup = ""
		cmd, err = begin(-1)
	}
	if err != nil {
		return nil, 0, fmt.Errorf("start %q: %w", c.Text("command"), err)
	}
	done := make(chan error, 1)
	p, err := proc.Read(cmd.Process.Pid) // it exists, because it has not been reaped yet
	s.PID, s.Start = p.PID, p.Start
	go func() { done <- cmd.Wait() }()
	return done, size, err
}

// settled waits until the program has been running for a while and, if there is a probe, answers it.
func settled(ctx context.Context, c *ocf.Call, ended <-chan error, size int64) error {
	gone := func(err error) error {
		how := "with exit code 0"
		if err != nil {
			how = "with " + err.Error()
		}
		return ocf.Errorf(ocf.ErrGeneric, "the program exited %s right after its start%s",
			how, lastLine(logPath(c), size))
	}
	select {
	case err := <-ended:
		return gone(err)
	case <-time.After(c.Duration("settle")):
	case <-ctx.Done():
		return ctx.Err()
	}
	return awaitProbe(ctx, c, func() error {
		select {
		case err := <-ended:
			return gone(err)
		default:
			return nil
		}
	})
}

// awaitProbe repeats the probe, if there is one, until it succeeds. An error of checkAlive ends the wait.
func awaitProbe(ctx context.Context, c *ocf.Call, checkAlive func() error) error {
	if c.Text("probe") == "" {
		return nil
	}
	var dead error
	return retry.Do(ctx, maxPause, func(error) bool { return dead == nil }, func() error {
		a, err := runShell(ctx, c, c.Text("probe"), c.Duration("probe_timeout"))
		if dead = checkAlive(); dead != nil || err != nil || a.ok() {
			return cmp.Or(dead, err)
		}
		return ocf.Errorf(ocf.ErrGeneric, "the program has started, but the probe %v", a.asError())
	})
}

func stopProgram(ctx context.Context, c *ocf.Call) error {
	s, err := locateProgram(c)
	if err != nil || s == nil {
		return err
	}
	return end(ctx, c, s)
}

var signals = map[string]syscall.Signal{"TERM": syscall.SIGTERM, "INT": syscall.SIGINT, "QUIT": syscall.SIGQUIT, "HUP": syscall.SIGHUP,
	"USR1": syscall.SIGUSR1, "USR2": syscall.SIGUSR2, "KILL": syscall.SIGKILL}

// end stops the program and everything that it has started. It first asks the processes to end, and then kills them.
func end(ctx context.Context, c *ocf.Call, s *state) error {
	family := s.family()
	ask := signals[c.Text("stop_signal")]
	for _, p := range family {
		if err := signal(p, ask); err != nil {
			return fmt.Errorf("cannot signal process %d: %w", p.PID, err)
		}
		_ = signal(p, syscall.SIGCONT) // a stopped process handles no other signal
	}
	left := gone(ctx, s, stopTimeout(c))
	if len(left) > 0 {
		c.Logf("killing the processes that did not stop within %v: %v", stopTimeout(c), left)
		for limit := time.Now().Add(killTime); len(left) > 0 && time.Now().Before(limit) && ctx.Err() == nil; {
			if !killCgroup(s.Cgroup) || len(s.Tracked) > 0 {
				for _, p := range left {
					_ = signal(p, syscall.SIGKILL) // if this fails, the process is still in the list later
				}
			}
			left = gone(ctx, s, 10*look)
		}
	}
	if len(left) > 0 {
		return ocf.Errorf(ocf.ErrGeneric, "these processes cannot be killed: %v", left)
	}
	if err := s.checkSuspects(ocf.ErrConfigured); err != nil { // this code blocks the resource without fencing
		return err
	}
	removeCgroup(s.Cgroup)
	c.ReportService(ocf.Service{})
	return forgetState(c)
}

// gone waits until no process of the program is running. When the time is over, it returns those that still are.
func gone(ctx context.Context, s *state, within time.Duration) []proc.Process {
	limit := time.Now().Add(within)
	for wait := look; ; wait = min(2*wait, 10*look) {
		left := s.family()
		if len(left) == 0 || time.Now().After(limit) {
			return left
		}
		select {
		case <-time.After(wait):
		case <-ctx.Done():
			return left
		}
	}
}

func monitorProgram(ctx context.Context, c *ocf.Call) error {
	s, err := locateProgram(c)
	switch {
	case err != nil:
		return err
	case s == nil:
		return ocf.ErrNotRunning
	}
	p, ok := s.leader()
	if !ok {
		if left := s.family(); len(left) > 0 {
			return ocf.Errorf(ocf.ErrGeneric, "the program has exited, but some of its processes are still running: %v",
				left)
		}
		return cmp.Or(s.checkSuspects(ocf.ErrGeneric), ocf.ErrNotRunning)
	}
	s.recordRunning(c)
	if c.Probe {
		return nil
	}
	return watch(ctx, c, s, unwrap(p, s.family()))
}
