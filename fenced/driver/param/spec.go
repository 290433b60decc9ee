// Package param declares what the native fence drivers take: their actions and parameters under the names of
// the fence agents that they stand in for, with metadata for tools and a reader for the values.
package param

import (
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/fenced/plan/device"
)

// Kind says what a parameter's value looks like.
type Kind string

const (
	String  Kind = "string"
	Boolean Kind = "boolean"
	Integer Kind = "integer"
	Second  Kind = "second" // a number of seconds, or a time with a unit
	Select  Kind = "select"
)

// Spec is one parameter.
type Spec struct {
	Name string
	// Old is an older name that still works.
	Old     string
	Kind    Kind
	Default string
	Options []string // of a Select
	// Required parameters must not be empty.
	Required bool
	Text     string
}

// Action is something that an agent can do. OnTarget and Automatic are marks of "on" for fabric fencing: it
// must run on the target, when that joins.
type Action struct {
	Name      string
	OnTarget  bool
	Automatic bool
}

// Agent is a fence agent that a native driver stands in for.
type Agent struct {
	Name   string
	Short  string
	Long   string
	Params []Spec
	// Actions are those that the agent has. Reboot is left to the plan where Split is set: off, proof, on.
	Actions []Action
	Split   bool
	// Proves is set where the driver reads back what off has done before it reports success.
	Proves bool
	// Notice is how long it may take from an order until the target can do no more.
	Notice time.Duration
	// Parallel tells that the driver can fence several nodes, or a node again, while it waits for the effect on one.
	Parallel bool
}

// Actions of nearly every agent besides its power actions.
var common = []Action{{Name: device.Status}, {Name: device.Monitor}, {Name: "metadata"}, {Name: "validate-all"}}

// Power lists the actions of an agent that switches power.
func Power() []Action {
	return slices.Concat([]Action{{Name: device.On}, {Name: device.Off}, {Name: device.Reboot}}, common)
}

// Fabric lists the actions of an agent that cuts a node off from something that only the node itself can take
// up again.
func Fabric() []Action {
	return slices.Concat([]Action{{Name: device.On, OnTarget: true, Automatic: true}, {Name: device.Off}}, common)
}

// Fencing are the parameters that every fence agent has. Those in the second part are accepted because
// configurations have them; they mean nothing to a driver that is not a program.
func Fencing() []Spec {
	return []Spec{
		{Name: "action", Kind: String, Default: "reboot", Text: "Action; set by the fencer"},
		{Name: "delay", Kind: Second, Default: "0", Text: "Wait before fencing is started"},
		{Name: "power_timeout", Kind: Second, Text: "With disable_timeout=false: how long to wait for the power " +
			"state to change (default: the rest of the action's timeout)"},
		{Name: "power_wait", Kind: Second, Default: "0", Text: "Delay between switching the power and reading its " +
			"state"},
		{Name: "login_timeout", Kind: Second, Default: "5", Text: "Timeout for connecting and logging in; less than " +
			"the default only with disable_timeout=false"},
		{Name: "shell_timeout", Kind: Second, Default: "5", Text: "How long one request may take; less than the default only with disable_timeout=false"},
		{Name: "disable_timeout", Kind: Boolean, Default: "1", Text: "false: apply the three timeouts as given; " +
			"otherwise the fencer's timeout applies"},
		{Name: "stonith_status_sleep", Kind: Second, Default: "1", Text: "Interval between two readings of the " +
			"power state"},
		{Name: "retry_on", Kind: Integer, Default: "1", Text: "How often switching on is attempted"},

		{Name: "plug_separator", Kind: String, Default: ",", Text: "Ignored: a device has one outlet per node"},
		{Name: "quiet", Kind: Boolean, Text: "Ignored; accepted for compatibility"},
		{Name: "verbose", Kind: Boolean, Text: "Ignored; accepted for compatibility"},
		{Name: "verbose_level", Kind: Integer, Text: "Ignored; accepted for compatibility"},
		{Name: "debug_file", Old: "debug", Kind: String, Text: "Ignored; accepted for compatibility"},
		{Name: "version", Kind: Boolean, Text: "Ignored; accepted for compatibility"},
		{Name: "help", Kind: Boolean, Text: "Ignored; accepted for compatibility"},
	}
}

// Plug is the parameter that names the target's outlet.
func Plug(required bool, text string) Spec {
	return Spec{Name: "plug", Old: "port", Kind: String, Required: required, Text: text}
}

// Has reports whether the agent knows an action.
func (a *Agent) Has(action string) bool {
	return slices.ContainsFunc(a.Actions, func(x Action) bool { return x.Name == action })
}

// Capabilities are what the plan has to know of the agent.
func (a *Agent) Capabilities() *device.Capabilities {
	c := &device.Capabilities{Proves: a.Proves, Notice: a.Notice.Milliseconds(), Parallel: a.Parallel}
	for _, s := range a.Params {
		if s.Name == "plug" {
			c.Port = "plug"
		}
	}
	for _, act := range a.Actions {
		if a.Split && act.Name == device.Reboot {
			continue
		}
		c.Actions = append(c.Actions, act.Name)
		if act.Name == device.On {
			c.OnTarget, c.Automatic = act.OnTarget, act.Automatic
		}
	}
	return c
}
