package opconf

import (
	"strings"

	"github.com/holdfast-ha/holdfast/sched/model"
)

// Response is what follows when an operation fails.
type Response struct {
	OnFail model.OnFail
	// Role is the highest role that the resource may have afterwards.
	Role model.Role
}

// configuredResponse returns the on-fail value that applies to an operation, or "" when the default applies.
func (v *Resolver) configuredResponse(r *model.Resource, c *Conf) string {
	value, set := c.Meta.Lookup("on-fail")
	word := strings.ToLower(value)
	log := v.World.Log
	switch name := strings.ToLower(c.Name); {
	case name == "stop" && (word == "standby" || word == "demote" || word == "stop"):
		log.ConfigError("Resetting 'on-fail' for %s stop action to default value because '%s' is not allowed for stop", r.ID, value)
		return ""
	case name == "demote" && !set:
		word = promotedMonitorResponse(r)
	case name == "lrm_delete":
		return "ignore"
	case word == "demote" && name != "promote" &&
		(name != "monitor" || c.IntervalMs == 0 || model.ParseRole(c.Meta.Get("role")) != model.Promoted):
		log.ConfigError("Resetting 'on-fail' for %s %s action to default value because 'demote' is not allowed for it", r.ID, c.Name)
		return ""
	}
	if word == "restart-container" && r.Container == nil {
		return ""
	}
	switch word {
	case "", "block", "standby", "ignore", "nothing", "migrate", "stop", "restart", "restart-container", "demote":
		return word
	case "fence":
		if !v.m.Options.Fencing {
			log.ConfigError("Resetting 'on-fail' for operation '%s' to 'stop' because 'fence' is not valid when fencing is disabled",
				opKey(r, c))
			return "stop"
		}
		return word
	}
	log.ConfigError("Resource %s: Unknown failure type (%s)", r.ID, value)
	return ""
}

// promotedMonitorResponse is used for a failed demote without an on-fail of its own: the response to a failure of the first
// monitor of the promoted role.
func promotedMonitorResponse(r *model.Resource) string {
	for e := range r.Ops.Tags("op") {
		word := strings.ToLower(e.Get("on-fail"))
		if word == "" || word == "demote" || !Enabled(e) || Interval(e) == 0 {
			continue
		}
		if strings.EqualFold(e.Get("name"), "monitor") && model.ParseRole(e.Get("role")) == model.Promoted {
			return word
		}
	}
	return ""
}

// Response returns what follows from a failure of the operation. task is the recorded one, because a record may contradict
// its own key. For remote connections it matters whether the resource is managed.
func (v *Resolver) Response(r *model.Resource, c *Conf, task string, managed bool) Response {
	out := Response{Role: model.RoleUnknown}
	name := strings.ToLower(task)
	unset := false
	switch c.onFail {
	case "block":
		out.OnFail = model.FailBlock
	case "fence":
		out.OnFail = model.FailFence
	case "standby":
		out.OnFail = model.FailStandby
	case "ignore", "nothing":
		out.OnFail = model.FailIgnore
	case "migrate":
		out.OnFail = model.FailMigrate
	case "stop":
		out = Response{model.FailStop, model.Stopped}
	case "restart":
		out.OnFail = model.FailRecover
	case "restart-container":
		out.OnFail = model.FailRestartContainer
	case "demote":
		out.OnFail = model.FailDemote
	default:
		unset = true
	}
	active := r.IsRemoteConnection() && !IsProbe(name, c.IntervalMs) && name != "start"
	switch {
	case unset && r.Container != nil:
		out.OnFail = model.FailRestartContainer
	case active && !managed && r.Relayed: // a failure from before its last start must not take the node offline
		out.OnFail = model.FailRecover
	case active && !managed:
		out = Response{model.FailStop, model.Stopped}
	case active && unset:
		// if an established connection is lost, the remote node itself may have failed
		out.OnFail = model.FailResetRemote
		if r.ReconnectMs > 0 {
			out.Role = model.Stopped
		}
	case unset && name == "stop":
		out.OnFail = model.FailBlock
		if v.m.Options.Fencing {
			out.OnFail = model.FailFence
		}
	case unset:
		out.OnFail = model.FailRecover
	}
	if out.Role == model.RoleUnknown {
		out.Role = model.ParseRole(c.Meta.Get("role_after_failure"))
	}
	if out.Role == model.RoleUnknown {
		out.Role = model.Started
		if name == "promote" {
			out.Role = model.Unpromoted
		}
	}
	return out
}
