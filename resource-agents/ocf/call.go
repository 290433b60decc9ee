package ocf

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"strconv"
	"strings"
	"time"
)

// Call is one call of an agent.
type Call struct {
	Action   string
	Instance string // OCF_RESOURCE_INSTANCE
	// Probe is set for a monitor that only finds out whether the resource is running. It may come to a node on which the
	// resource is not installed.
	Probe bool
	// Level is OCF_CHECK_LEVEL. It says how thoroughly a monitor checks.
	Level int

	agent        *Agent
	env          func(string) (string, bool)
	stderr       io.Writer
	reasonPrefix string
}

func newCall(a *Agent, action string, p Process) *Call {
	c := &Call{Action: action, agent: a, env: p.Env, stderr: p.Stderr, reasonPrefix: "ocf-exit-reason:"}
	if v, ok := p.Env("OCF_EXIT_REASON_PREFIX"); ok {
		c.reasonPrefix = v
	}
	if c.Instance, _ = p.Env("OCF_RESOURCE_INSTANCE"); c.Instance == "" {
		c.Instance = "default"
	}
	interval, _ := c.meta("interval")
	c.Probe = (action == "monitor" || action == "status") && (interval == "" || interval == "0")
	if v, ok := p.Env("OCF_CHECK_LEVEL"); ok {
		c.Level, _ = strconv.Atoi(v)
	}
	return c
}

// Meta is what the cluster says of the resource and the action, such as clone_max or notify_type; "" if it says nothing.
func (c *Call) Meta(name string) string {
	v, _ := c.meta(name)
	return strings.TrimSpace(v)
}

func (c *Call) meta(name string) (string, bool) { return c.env("OCF_RESKEY_CRM_meta_" + name) }

// Logf writes a line to the log. The cluster logs what agents write to stderr.
func (c *Call) Logf(format string, args ...any) {
	fmt.Fprintf(c.stderr, "%s(%s): %s\n", c.agent.Name, c.Instance, fmt.Sprintf(format, args...))
}

// Timeout is how long this call may take according to the cluster, or 20 s if the cluster does not say it.
func (c *Call) Timeout() time.Duration {
	if v, ok := c.meta("timeout"); ok {
		if ms, err := strconv.ParseInt(v, 10, 64); err == nil && ms > 0 {
			return time.Duration(ms) * time.Millisecond
		}
	}
	return 20 * time.Second
}

// WithTimeout returns a context that ends just before the cluster would kill the agent, so that the agent can still
// report a reason. Call it once, when the action begins.
func (c *Call) WithTimeout(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeout(ctx, c.Timeout()-min(time.Second, c.Timeout()/10))
}

// StateFile returns a path for a file in which the agent can keep data about this resource. It is on a file system that is
// emptied at a reboot.
func (c *Call) StateFile(suffix string) string {
	return filepath.Join(c.stateDir(), c.agent.Name+"-"+strings.ReplaceAll(c.Instance, "/", "_")+suffix)
}

func (c *Call) stateDir() string {
	dir, _ := c.env("HA_RSCTMP")
	return cmp.Or(dir, "/run/resource-agents")
}

// param finds the declaration of a parameter. If there is none, the agent has a bug.
func (c *Call) param(name string) *Param {
	for i := range c.agent.Params {
		if c.agent.Params[i].Name == name {
			return &c.agent.Params[i]
		}
	}
	panic("agent " + c.agent.Name + " does not declare the parameter " + name)
}

// given returns the value of a parameter as it is set, or its default when it is not set or empty.
func (c *Call) given(p *Param) string {
	if v, ok := c.env("OCF_RESKEY_" + p.Name); ok && v != "" {
		return v
	}
	return p.Default
}

// Text returns the value of a parameter, or its default when it is not set, empty or malformed.
func (c *Call) Text(name string) string {
	p := c.param(name)
	if v := c.given(p); v == "" || p.check(v) == nil {
		return v
	}
	return p.Default
}

// Bool returns the value of a Boolean.
func (c *Call) Bool(name string) bool {
	b, _ := parseBool(c.Text(name))
	return b
}

// Int returns the value of an Integer.
func (c *Call) Int(name string) int {
	n, _ := strconv.Atoi(c.Text(name))
	return n
}

// Duration returns the value of a Duration.
func (c *Call) Duration(name string) time.Duration {
	d, _ := parseDuration(c.Text(name))
	return d
}

// Fits fails when a Duration is longer than this call may take, such as 50s where 50ms were meant.
func (c *Call) Fits(name string) error {
	if d := c.Duration(name); d >= c.Timeout() {
		return Errorf(ErrGeneric, "the parameter %s is %q, which is %v, but the whole %s may take only %v", name, c.Text(name), d, c.Action, c.Timeout())
	}
	return nil
}

// check checks all parameters and reports everything that is wrong.
func (c *Call) check() error {
	var wrong []string
	for i := range c.agent.Params {
		if why := c.wrong(&c.agent.Params[i]); why != "" {
			wrong = append(wrong, why)
		}
	}
	if len(wrong) > 0 {
		return Errorf(ErrConfigured, "%s", strings.Join(wrong, "; "))
	}
	return nil
}

// wrong says what is wrong with a parameter, "" if nothing.
func (c *Call) wrong(p *Param) string {
	v := c.given(p)
	switch {
	case v == "" && p.Required:
		return "the parameter " + p.Name + " is not set"
	case v == "":
		return ""
	}
	if err := p.check(v); err != nil {
		return fmt.Sprintf("the parameter %s is %q: %v", p.Name, v, err)
	}
	return ""
}

// impossible says why no resource with these parameters can be running. It is "" if one can.
func (c *Call) impossible() string {
	for i := range c.agent.Params {
		if p := &c.agent.Params[i]; p.Required {
			if why := c.wrong(p); why != "" {
				return why
			}
		}
	}
	return ""
}

func (p *Param) check(v string) error {
	switch p.Type {
	case Boolean:
		if _, err := parseBool(v); err != nil {
			return err
		}
	case Integer:
		n, err := strconv.ParseInt(v, 10, 64)
		if err != nil || n < p.Min {
			return fmt.Errorf("use a number of at least %d", p.Min)
		}
	case Duration:
		d, err := parseDuration(v)
		if err != nil {
			return err
		}
		if d == 0 && p.Min > 0 {
			return errors.New("use a positive duration")
		}
	case Select:
		for _, x := range p.Values {
			if x == v {
				return nil
			}
		}
		return fmt.Errorf("use one of %s", strings.Join(p.Values, ", "))
	}
	if p.Check != nil {
		return p.Check(v)
	}
	return nil
}

func parseBool(s string) (bool, error) {
	switch strings.ToLower(s) {
	case "1", "true", "yes", "y", "on":
		return true, nil
	case "0", "false", "no", "n", "off":
		return false, nil
	}
	return false, fmt.Errorf("use yes or no")
}

// parseDuration reads times in the form that the cluster's configuration uses: 20, 20s, 500ms, 2min, 1h. A number without a
// unit is in seconds.
func parseDuration(s string) (time.Duration, error) {
	number := strings.TrimRight(s, "abcdefghijklmnopqrstuvwxyz")
	n, err := strconv.ParseInt(number, 10, 64)
	if err != nil || n < 0 || n > 1e9 {
		return 0, fmt.Errorf("use a duration such as 10s or 500ms")
	}
	units := map[string]time.Duration{"": time.Second, "s": time.Second, "sec": time.Second, "ms": time.Millisecond,
		"msec": time.Millisecond, "m": time.Minute, "min": time.Minute, "h": time.Hour, "hr": time.Hour}
	unit, ok := units[s[len(number):]]
	if !ok {
		return 0, fmt.Errorf("use the unit ms, s, min or h")
	}
	return time.Duration(n) * unit, nil
}
