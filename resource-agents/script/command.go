package script

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"strings"

	"github.com/holdfast-ha/holdfast/internal/proc"
	"github.com/holdfast-ha/holdfast/internal/retry"
	"github.com/holdfast-ha/holdfast/resource-agents/internal/account"
	"github.com/holdfast-ha/holdfast/resource-agents/ocf"
)

var (
	errNotStarted = errors.New("the start command succeeded, but the status command reports that the service is " +
		"not running")
	errNotStopped = errors.New("the stop command succeeded, but the status command reports that the service is " +
		"still running")
)

func startCommand(ctx context.Context, c *ocf.Call) error {
	// A service without a command for its status or its stop should be noticed now, and not when it has to leave the node.
	if err := present(ctx, c, "stop", "status"); err != nil {
		return err
	}
	a, err := runShell(ctx, c, c.Text("start"), c.Timeout())
	if err != nil {
		return err
	}
	if !a.ok() {
		return ocf.Errorf(ocf.ErrGeneric, "the start command %v", a.asError())
	}
	if err := awaitStatus(ctx, c, true, errNotStarted); err != nil {
		return err
	}
	if err := (&state{Boot: proc.BootID(), Started: true}).save(c); err != nil {
		return err
	}
	err = awaitProbe(ctx, c, func() error {
		if running, err := status(ctx, c); err == nil && !running {
			return errNotStarted
		}
		return nil
	})
	if err != nil {
		return err
	}
	if path := c.Text("pidfile"); path != "" && processOf(path).PID == 0 {
		c.Logf("the pidfile %s names no running process; a hung service cannot be detected until it does", path)
	}
	return nil
}

// plainCommand matches a line that begins with the name of a program, and not with shell syntax.
var plainCommand = regexp.MustCompile(`^\s*([A-Za-z0-9_./+-]+)(\s|;|$)`)

// present fails if a parameter contains a command whose program is not on this node.
func present(ctx context.Context, c *ocf.Call, params ...string) error {
	const first = 10 // exit code that stands for the first parameter
	var ask strings.Builder
	programs := make([]string, len(params))
	for i, name := range params {
		if m := plainCommand.FindStringSubmatch(c.Text(name)); m != nil {
			programs[i] = m[1]
			fmt.Fprintf(&ask, "command -v %s >/dev/null || exit %d\n", m[1], first+i)
		}
	}
	if ask.Len() == 0 {
		return nil
	}
	a, err := runShell(ctx, c, ask.String(), c.Timeout())
	if i := a.code - first; err == nil && !a.silent && i >= 0 && i < len(params) {
		err = ocf.Errorf(ocf.ErrGeneric, "invalid parameter %s: this node has no command %s", params[i], programs[i])
	}
	return err
}

// stopCommand stops the service. A failure has the node fenced, unless the only evidence for a running service is a
// status command that has never reported anything else. A wrong one does that on every node.
func stopCommand(ctx context.Context, c *ocf.Call) error {
	s, err := loadState(c)
	if err != nil {
		return err
	}
	err = stopService(ctx, c, s != nil && s.Started)
	if err == nil || s != nil && s.Started && !s.Adopted {
		return err
	}
	if !errors.Is(err, errNotStopped) {
		if running, _ := status(ctx, c); !running {
			return err
		}
	}
	return ocf.Errorf(ocf.ErrConfigured, "the status command reports a service that the cluster never started here, "+
		"even after the stop command: check both commands by hand (%v)", err)
}

// stopService runs the stop command. If the service has run on this node, every failure of the commands counts.
// Otherwise there is no reason to assume that it is running when a command cannot be run at all, or when the stop
// command fails and the service is not active.
func stopService(ctx context.Context, c *ocf.Call, started bool) error {
	failed := perform(ctx, c)
	switch {
	case failed != nil && started:
		return failed
	case failed != nil:
		running, err := status(ctx, c)
		if running || err != nil && !(unable(failed) && unable(err)) {
			return failed
		}
		c.Logf("%v; the service was not started here and is not running", failed)
		return forgetState(c)
	}
	err := awaitStatus(ctx, c, false, errNotStopped)
	if err != nil && (started || !unclear(err)) {
		return err
	}
	return forgetState(c)
}

// perform runs the stop command.
func perform(ctx context.Context, c *ocf.Call) error {
	if c.Text("stop") == "" {
		return &failure{command: "stop", answer: answer{code: 127, said: ": the parameter is not set"}}
	}
	a, err := runShell(ctx, c, c.Text("stop"), c.Timeout())
	if err == nil && !a.ok() {
		err = &failure{"stop", a}
	}
	return err
}

// failure is the error for a command that did not do its work, or whose result has no meaning.
type failure struct {
	command string
	answer
}

func (f *failure) Error() string { return "the " + f.command + " command " + f.String() }

func (f *failure) Unwrap() error { return f.asError() }

// unable reports whether a command was not run at all, because its program or user does not exist on this node.
func unable(err error) bool {
	var f *failure
	var u *account.UnknownError
	return errors.As(err, &f) && f.missing() || errors.As(err, &u)
}

// unclear reports whether the exit code of a status command has no defined meaning.
func unclear(err error) bool {
	var f *failure
	return unable(err) || errors.As(err, &f) && !f.silent
}

// awaitStatus runs the status command until it reports the wanted state. mismatch is the error for the other state.
func awaitStatus(ctx context.Context, c *ocf.Call, want bool, mismatch error) error {
	return retry.Do(ctx, maxPause, func(err error) bool { return !unable(err) }, func() error {
		running, err := status(ctx, c)
		if err == nil && running != want {
			return mismatch
		}
		return err
	})
}

// status runs the status command. For a stopped service it accepts the codes of LSB and OCF, and also 1, which pgrep
// returns.
func status(ctx context.Context, c *ocf.Call) (running bool, err error) {
	if c.Text("status") == "" {
		return false, &failure{command: "status", answer: answer{code: 127, said: ": the parameter is not set"}}
	}
	a, err := runShell(ctx, c, c.Text("status"), c.Timeout())
	switch {
	case err != nil:
		return false, err
	case a.silent:
		return false, &failure{"status", a}
	}
	switch a.code {
	case 0:
		return true, nil
	case 1, 2, 3, 7:
		return false, nil
	}
	return false, &failure{"status", a}
}

func monitorCommand(ctx context.Context, c *ocf.Call) error {
	s, err := loadState(c)
	if err != nil {
		return err
	}
	if s == nil {
		s = &state{Boot: proc.BootID()}
	}
	running, err := status(ctx, c)
	switch {
	case c.Probe && !s.Started && unable(err):
		c.Logf("%v; it was not started here, so it is considered stopped", err)
		return ocf.ErrNotRunning // the node does not have the service, or does not have it yet
	case err != nil:
		return err
	case !running:
		return ocf.ErrNotRunning
	case c.Probe:
		return nil
	}
	if !s.Started { // somebody else has started it
		s.Started, s.Adopted = true, true
		if err := s.save(c); err != nil {
			return err
		}
	}
	var watched []proc.Process
	if p := processOf(c.Text("pidfile")); p.PID != 0 {
		watched = unwrap(p, proc.Tree(p.PID, maxFamily))
	}
	return watch(ctx, c, s, watched)
}
