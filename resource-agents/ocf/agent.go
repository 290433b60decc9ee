// Package ocf contains what all resource agents written in Go need: the way in which agents are called, parameters,
// metadata and exit codes. It follows OCF 1.1.
package ocf

import (
	"context"
	"errors"
	"fmt"
	"io"
	"runtime/debug"
	"strings"
)

// Agent describes a resource agent. The metadata is made from this description. The parameters are checked against it
// before an action that starts or promotes the resource, and by validate-all.
//
// All other actions report the true state on this node, whatever the parameters are. If a Required parameter is missing or
// malformed, the resource cannot be running. Any other malformed parameter counts as not set.
type Agent struct {
	Name        string
	Version     string
	Short, Long string
	Params      []Param
	Actions     []Action
	// Validate checks what the checks of single parameters cannot, such as two parameters that exclude each other. It is
	// called after these checks, and changes nothing.
	Validate func(*Call) error
	// CheckHost says why a start would fail here, and changes nothing. validate-all calls it at OCF_CHECK_LEVEL 10.
	CheckHost func(context.Context, *Call) error
}

// Param is a parameter of an agent.
type Param struct {
	Name        string
	Short, Long string
	Type        Type
	Default     string
	Required    bool
	// UniqueGroup names a group of parameters. Two resources must not have the same values for all parameters of a group.
	UniqueGroup string
	// Reloadable parameters may change while the resource is running.
	Reloadable bool
	Values     []string // the possible values of a Select
	// Min is the lowest value of an Integer. A Duration with a Min cannot be 0.
	Min int64
	// Check checks a value that is set. Its error says what is wrong.
	Check func(value string) error
}

// Type is the type of a parameter in the metadata.
type Type string

// The types that the agents use. A Duration is a number of seconds, or a number with a unit.
const (
	Text     Type = "string"
	Boolean  Type = "boolean"
	Integer  Type = "integer"
	Select   Type = "select"
	Duration Type = "time"
)

// Action is an operation that an agent supports.
type Action struct {
	Name     string
	Timeout  string // suggested
	Interval string // suggested, for monitors
	Depth    string // OCF_CHECK_LEVEL
	Role     string // of a monitor of one role of a promotable clone
	// Run carries out the action. A nil error means success. Otherwise the exit code is that of the *Error, or 1 for any
	// other error.
	Run func(context.Context, *Call) error
}

// The standard actions that are the same for every agent.
const (
	metaData    = "meta-data"
	validateAll = "validate-all"
)

// Process is what an agent gets when it is called.
type Process struct {
	Args           []string // the first one is the action
	Env            func(name string) (string, bool)
	Stdout, Stderr io.Writer
	// Environ is the whole environment, as from os.Environ. If it is set, an agent may run this program again to do its
	// work in a child process.
	Environ []string
}

// Main runs one action of an agent and returns the exit code.
func Main(ctx context.Context, a *Agent, p Process) (code int) {
	if len(p.Args) == 0 {
		fmt.Fprint(p.Stderr, a.usage())
		return int(ErrArgs)
	}
	name := p.Args[0]
	switch name {
	case metaData:
		io.WriteString(p.Stdout, a.XML())
		return int(Success)
	case "usage", "help", "--help":
		fmt.Fprint(p.Stdout, a.usage())
		return int(Success)
	}
	c := newCall(a, name, p)
	defer func() {
		// A crash must not look like another result. Go's exit code 2 would mean a wrong parameter to the cluster.
		if r := recover(); r != nil {
			fmt.Fprintf(p.Stderr, "%s\n", debug.Stack())
			code = c.exit(Errorf(ErrGeneric, "the agent has crashed: %v", r))
		}
	}()
	return c.exit(a.act(ctx, c))
}

// act finds the action, checks the parameters, and runs the action.
func (a *Agent) act(ctx context.Context, c *Call) error {
	run := func(context.Context, *Call) error { return nil }
	if a.CheckHost != nil && c.Level >= 10 {
		run = a.CheckHost
	}
	if c.Action != validateAll {
		found := false
		for _, x := range a.Actions {
			if x.Name == c.Action && x.Run != nil {
				run, found = x.Run, true
				break
			}
		}
		if !found {
			return Errorf(ErrUnimplemented, "%s has no action %s", a.Name, c.Action)
		}
	}
	if !insists(c.Action) {
		if why := c.impossible(); why != "" {
			c.Logf("treating the resource as stopped: %s", why)
			if c.Action == "monitor" || c.Action == "status" {
				return ErrNotRunning
			}
			return nil
		}
		return run(ctx, c)
	}
	if err := c.check(); err != nil {
		return err
	}
	if a.Validate != nil {
		if err := a.Validate(c); err != nil {
			return err
		}
	}
	return run(ctx, c)
}

// insists reports whether an action refuses wrong parameters.
func insists(action string) bool {
	switch action {
	case "start", "promote", "migrate_from", validateAll:
		return true
	}
	return false
}

func (a *Agent) usage() string {
	names := []string{}
	for _, x := range a.Actions {
		names = append(names, x.Name)
	}
	return fmt.Sprintf("usage: %s {%s}\nThe cluster calls this program; parameters are in the environment as OCF_RESKEY_NAME.\n",
		a.Name, strings.Join(append(names, validateAll, metaData), "|"))
}

// Code is an exit code of an agent.
type Code int

// The meaning of the exit codes for the cluster.
const (
	Success          Code = 0
	ErrGeneric       Code = 1 // the cluster decides whether to try again
	ErrArgs          Code = 2 // wrong on this node
	ErrUnimplemented Code = 3
	ErrPerm          Code = 4 // not tried again on this node
	ErrInstalled     Code = 5 // not tried again on this node
	ErrConfigured    Code = 6 // not tried again on any node
	NotRunning       Code = 7
	RunningPromoted  Code = 8
	FailedPromoted   Code = 9
	Degraded         Code = 190
	DegradedPromoted Code = 191
)

// Error ends an action with an exit code, and with a reason that the cluster shows.
type Error struct {
	Code   Code
	Reason string

	timedOut bool
}

func (e *Error) Error() string { return e.Reason }

// Errorf makes an Error. If an argument is an error from an expired deadline, ErrGeneric is reported as a timeout.
func Errorf(code Code, format string, args ...any) error {
	e := &Error{Code: code, Reason: fmt.Sprintf(format, args...)}
	for _, arg := range args {
		if cause, ok := arg.(error); ok && isTimeout(cause) {
			e.timedOut = true
		}
	}
	return e
}

// ErrNotRunning is the result of a monitor when the resource is stopped. It has no reason, because it is no failure.
var ErrNotRunning error = &Error{Code: NotRunning}

// exit prints the reason and returns the exit code.
func (c *Call) exit(err error) int {
	if err == nil {
		return int(Success)
	}
	code := ErrGeneric
	var e *Error
	if errors.As(err, &e) {
		code = e.Code
	}
	if code == ErrGeneric && isTimeout(err) {
		fmt.Fprintln(c.stderr, timeoutMarker)
	}
	if c.Action == "start" && errors.As(err, new(retryableError)) {
		fmt.Fprintln(c.stderr, retryMarker)
	}
	if reason := strings.TrimSpace(strings.ReplaceAll(err.Error(), "\n", "; ")); reason != "" {
		fmt.Fprintf(c.stderr, "%s%s\n", c.reasonPrefix, reason)
	}
	return int(code)
}
