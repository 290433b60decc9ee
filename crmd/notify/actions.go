package notify

import (
	"context"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/internal/ocfexec"
	"github.com/holdfast-ha/holdfast/vitals/detect"
)

// Actions does what the administrator wants done about alarms: it sets node attributes and runs hooks.
type Actions struct {
	cfg Config
	// set changes an attribute of this node; an empty value deletes it.
	set func(name, value string)

	mu       sync.Mutex
	settings detect.Config
	// attributes are those that are set because of alarms, with each alarm and its value.
	attributes map[string]map[string]string
	swept      map[string]bool // attributes that an earlier crmd cannot have left behind any more
}

// NewActions makes one without settings. set changes an attribute of this node, or deletes it when the value is empty. It must
// not wait.
func NewActions(cfg Config, set func(name, value string)) *Actions {
	return &Actions{cfg: cfg, set: set, attributes: make(map[string]map[string]string), swept: make(map[string]bool)}
}

// Configure takes the settings. An attribute that no alarm of this crmd wants may have been set by an earlier crmd, and is
// deleted.
func (a *Actions) Configure(settings detect.Config) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.settings = settings
	for _, s := range settings {
		if name := s.Action.Attribute; name != "" && !a.swept[name] {
			a.swept[name] = true
			if len(a.attributes[name]) == 0 {
				a.set(name, "")
			}
		}
	}
}

// Act starts or ends what is to be done about an alarm of this node.
func (a *Actions) Act(x detect.Act) {
	if x.Action.Attribute != "" {
		a.attribute(x)
	}
	if x.Action.Hook != "" {
		a.hook(x.Action.Hook, x.Alarm, x.On)
	}
}

func (a *Actions) attribute(x detect.Act) {
	a.mu.Lock()
	defer a.mu.Unlock()
	name, key := x.Action.Attribute, x.Alarm.Name+" "+x.Alarm.Subject
	wanted := a.attributes[name]
	if wanted == nil {
		wanted = make(map[string]string)
		a.attributes[name] = wanted
	}
	if x.On {
		wanted[key] = x.Action.Value
		a.set(name, x.Action.Value)
		return
	}
	delete(wanted, key)
	for _, v := range wanted { // another alarm still wants it
		a.set(name, v)
		return
	}
	a.set(name, "")
}

// Elsewhere runs the hooks that are to run on every node for alarms of another one.
func (a *Actions) Elsewhere(raised, cleared []api.Alarm) {
	a.mu.Lock()
	settings := a.settings
	a.mu.Unlock()
	for on, list := range map[bool][]api.Alarm{true: raised, false: cleared} {
		for _, x := range list {
			if s := settings[x.Name].Action; s.Hook != "" && s.Everywhere && s.Due(x.Severity) {
				a.hook(s.Hook, x, on)
			}
		}
	}
}

// hookTimeout bounds a hook.
const hookTimeout = time.Minute

func (a *Actions) hook(path string, x api.Alarm, on bool) {
	state := "cleared"
	if on {
		state = "raised"
	}
	env := []string{"PATH=" + SearchPath, "HOLDFAST_ALARM_STATE=" + state, "HOLDFAST_ALARM=" + x.Name, "HOLDFAST_ALARM_NODE=" + x.Node, "HOLDFAST_NODE=" + a.cfg.Node,
		"HOLDFAST_ALARM_SUBJECT=" + x.Subject, "HOLDFAST_ALARM_SEVERITY=" + x.Severity, "HOLDFAST_ALARM_SUMMARY=" + x.Summary}
	log := a.cfg.Log.With("alarm", x.Name, "state", state, "hook", path)
	a.cfg.Spawn(func(ctx context.Context) {
		exit, err := a.cfg.Programs.Exec(ctx, ocfexec.Command{Path: path, Env: env, Timeout: hookTimeout, Label: "hook " + x.Name})
		switch {
		case err != nil:
			log.Warn("skipped an alarm hook", "err", err)
		case exit.Code != 0:
			log.Warn("an alarm hook failed",
				"exit", exit.Code, "timeout", exit.TimedOut, "output", strings.TrimSpace(string(exit.Stderr)))
		default:
			log.Info("ran an alarm hook")
		}
	})
}
