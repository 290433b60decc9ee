// Package script is the resource agent ocf:holdfast:script. It makes any program a resource, either by commands that the
// user provides, or as a supervised process.
package script

import (
	"context"
	"errors"
	"path/filepath"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/resource-agents/ocf"
)

// Agent describes the agent.
func Agent() *ocf.Agent {
	return &ocf.Agent{
		Name: "script", Version: "1.0",
		Short: "Runs a program, or your own start, stop and status commands",
		Long: `This agent runs any program as a resource, in one of two modes.

With the parameter command, it starts a foreground program and records its PID and start time, so that a reused PID
is never mistaken for it. A stop sends SIGTERM to the program and all its children, and SIGKILL after a timeout.
Where cgroup v2 is available, the program gets its own cgroup, so that no child process escapes.

With the parameters start, stop and status, it runs your own commands.

Both modes detect a hung program: by its process state (stopped, or in uninterruptible sleep) over several monitors,
and by a probe command that fails or times out several times in a row.`,
		Params: parameters(),
		Actions: []ocf.Action{
			{Name: "start", Timeout: "60s", Run: limited(start)},
			{Name: "stop", Timeout: "60s", Run: limited(stop)},
			{Name: "monitor", Timeout: "20s", Interval: "10s", Depth: "0", Run: limited(monitor)},
			{Name: "status", Timeout: "20s", Interval: "10s", Run: limited(monitor)},
			{Name: "reload-agent", Timeout: "20s", Run: func(context.Context, *ocf.Call) error { return nil }},
		},
		Validate:  validate,
		CheckHost: limited(checkHost),
	}
}

func parameters() []ocf.Param {
	return []ocf.Param{
		{Name: "command", Type: ocf.Text, Short: "Program that stays in the foreground",
			Long: "A shell command that runs the program in the foreground, such as /opt/app/bin/server --config " +
				"/etc/app.conf."},
		{Name: "start", Type: ocf.Text, Short: "Command that starts the service",
			Long: "A shell command that starts the service and exits with status 0 once it has started. It must " +
				"also succeed if the service is already running."},
		{Name: "stop", Type: ocf.Text, Short: "Command that stops the service",
			Long: "A shell command that stops the service and exits with status 0 once it has stopped. It must also " +
				"succeed if the service is already stopped."},
		{Name: "status", Type: ocf.Text, Short: "Command that tells whether the service runs",
			Long: "A shell command that exits with status 0 if the service is running, and with 1, 2, 3 or 7 if it " +
				"is not. Any other status is a failure."},
		{Name: "pidfile", Type: ocf.Text, Check: absolute, Reloadable: true, Short: "PID file of the service",
			Long: "The file to which the service writes its PID. It enables the process state check for a service " +
				"that the start command launches."},
		{Name: "user", Type: ocf.Text, Short: "User that runs the program and the commands", Long: "The user that runs the program and all commands; root if it is not set."},
		{Name: "directory", Type: ocf.Text, Default: "/", Check: absolute, Short: "Working directory", Long: "The working directory of the program and all commands."},
		{Name: "log", Type: ocf.Text, Check: absolute, Short: "Log file",
			Long: "The file to which the output of the program and the commands is appended; /var/log/holdfast/RESOURCE.log if it is not set."},
		{Name: "settle", Type: ocf.Duration, Default: "200ms", Reloadable: true, Short: "Minimum run time after a " +
			"start",
			Long: "How long the program must keep running for the start to succeed. If a probe is set, the start " +
				"also waits for it to succeed."},
		{Name: "stop_signal", Type: ocf.Select, Default: "TERM", Values: []string{"TERM", "INT", "QUIT", "HUP", "USR1", "USR2", "KILL"}, Reloadable: true,
			Short: "Signal that asks the program to stop", Long: "The signal that asks the program to stop."},
		{Name: "stop_timeout", Type: ocf.Duration, Reloadable: true, Short: "Time before the program is killed",
			Long: "How long the program may take to stop before it is killed. The default and maximum is the stop " +
				"timeout minus 5 seconds, but at least half of that timeout."},
		{Name: "hang_checks", Type: ocf.Integer, Default: "5", Reloadable: true, Short: "Monitors before a stuck process is a failure",
			Long: `The resource fails after this many consecutive monitors find the process stopped (T), in
uninterruptible sleep (D) or a zombie (Z). 0 disables the check.`},
		{Name: "probe", Type: ocf.Text, Reloadable: true, Short: "Command that tests whether the service answers",
			Long: "A shell command that exits with status 0 if the service is healthy, such as curl -fs " +
				"http://localhost:8080/health."},
		{Name: "probe_timeout", Type: ocf.Duration, Default: "5s", Min: 1, Reloadable: true, Short: "Probe timeout",
			Long: "How long the probe may take before it counts as failed."},
		{Name: "probe_count", Type: ocf.Integer, Default: "3", Min: 1, Reloadable: true, Short: "Failed probes " +
			"before the resource fails",
			Long: "The resource fails after this many consecutive failed probes."},
	}
}

func absolute(path string) error {
	if !filepath.IsAbs(path) {
		return errors.New("an absolute path is needed")
	}
	return nil
}

// validate checks that exactly one of the two ways is configured.
func validate(c *ocf.Call) error {
	var set, unset []string
	for _, name := range []string{"start", "stop", "status"} {
		if c.Text(name) != "" {
			set = append(set, name)
		} else {
			unset = append(unset, name)
		}
	}
	switch program := c.Text("command") != ""; {
	case program && len(set) > 0:
		return ocf.Errorf(ocf.ErrConfigured, "the parameters command and %s are mutually exclusive",
			strings.Join(set, ", "))
	case program && c.Text("pidfile") != "":
		return ocf.Errorf(ocf.ErrConfigured,
			"the parameters command and pidfile are mutually exclusive; the agent tracks the process itself")
	case !program && len(unset) > 0:
		return ocf.Errorf(ocf.ErrConfigured, "set either command, or start, stop and status; %s is not set",
			strings.Join(unset, ", "))
	}
	return misspelled(c)
}

type action = func(context.Context, *ocf.Call) error

// limited ends an action that hangs before the cluster would do it, so that a reason can be reported.
func limited(do action) action {
	return func(ctx context.Context, c *ocf.Call) error {
		ctx, cancel := c.WithTimeout(ctx)
		defer cancel()
		return do(ctx, c)
	}
}

func start(ctx context.Context, c *ocf.Call) error {
	if c.Text("command") != "" {
		return startProgram(ctx, c)
	}
	return startCommand(ctx, c)
}

func stop(ctx context.Context, c *ocf.Call) error {
	program, err := byProgram(c)
	switch {
	case err != nil:
		return err
	case program:
		return stopProgram(ctx, c)
	}
	return stopCommand(ctx, c)
}

func monitor(ctx context.Context, c *ocf.Call) error {
	program, err := byProgram(c)
	switch {
	case err != nil:
		return err
	case program:
		return monitorProgram(ctx, c)
	}
	return monitorCommand(ctx, c)
}

// byProgram reports whether the resource runs as a supervised process. If it is running, the way in which it was started
// counts, whatever the parameters are now.
func byProgram(c *ocf.Call) (bool, error) {
	s, err := loadState(c)
	if err != nil || s != nil {
		return s != nil && s.Mark != "", err
	}
	return c.Text("stop") == "" && c.Text("status") == "", nil
}

// killTime is the part of a stop's time that remains after the program was asked to stop.
const killTime = 5 * time.Second

// stopTimeout is how long the program may take to stop by itself. There is always time left to kill it, because after a
// failed stop the node is fenced.
func stopTimeout(c *ocf.Call) time.Duration {
	longest := max(c.Timeout()-killTime, c.Timeout()/2)
	if c.Text("stop_timeout") != "" {
		return min(c.Duration("stop_timeout"), longest)
	}
	return longest
}
