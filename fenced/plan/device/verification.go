package device

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"strings"

	"github.com/holdfast-ha/holdfast/api"
	agentinfo "github.com/holdfast-ha/holdfast/clusterfile/agent"
	"github.com/holdfast-ha/holdfast/internal/fencekind"
)

// Route is a device together with one target, whose name is in lower case.
type Route struct{ Device, Target string }

// Verification is what a driver has to check about the target of a call. The zero value checks nothing.
type Verification struct {
	// Machine and Watcher are what the target has reported about itself.
	Machine api.MachineID
	Watcher *api.SBDWatcher
	// Shared is set when the device lists several nodes, so that a BMC's only system is not the target by default.
	Shared bool
	// Disabled is set by the meta attribute verify-mapping=false.
	Disabled bool
	// Refusal says why the device must not fence the target.
	Refusal string
	// Unchecked is set when this node leaves the inspection to others, and so would not know of a Refusal.
	Unchecked bool
	// Inspect asks a status call for an Observation, and TestMessage also for an sbd test message.
	Inspect, TestMessage bool
}

// Verifications replaces what is known about the routes.
type Verifications struct{ Routes map[Route]Verification }

func (Verifications) isInput() {}

func (e *Executor) verification(device, target string) Verification {
	return e.verifications[Route{device, strings.ToLower(target)}]
}

// refusal says why a device must not be used for an action. Switching on and unfencing harm no node.
func (e *Executor) refusal(device, target, action string) string {
	if action == On {
		return ""
	}
	return e.verification(device, target).Refusal
}

// Traits are what follows from a device's parameters and its agent's metadata.
type Traits struct {
	// Fingerprint changes with the parameters that select the target.
	Fingerprint string
	// PlugParam is the parameter that names the target's outlet, "" when the agent has none.
	PlugParam string
	// ShowsPower is set when status is the target's power state, and Fabric when the device only takes access away.
	ShowsPower, Fabric bool
	// Lists is set when the agent's list action says which nodes the device can fence.
	Lists bool
}

// Describe returns the traits of a device. caps is nil while the agent's metadata is unknown.
func Describe(config api.FenceDevice, caps *Capabilities) Traits {
	if caps == nil {
		caps = &Capabilities{}
	}
	def, _ := define(config)
	d := &device{def: def}
	t := Traits{
		Fingerprint: def.fingerprint(), PlugParam: caps.Port, ShowsPower: d.showsPower(caps),
		Fabric: d.unfences(caps) || caps.OnTarget, Lists: def.hostCheck(caps) == checkDynamic,
	}
	switch def.hostArg {
	case "":
	case "none":
		t.PlugParam = ""
	default:
		t.PlugParam = def.hostArg
	}
	return t
}

// Capabilities returns what a device's agent can do, nil while that is unknown.
func (e *Executor) Capabilities(config api.FenceDevice) *Capabilities {
	return e.known(&device{def: &definition{config: config}})
}

// Listed reports whether the output of a list action names a target or its outlet.
func Listed(output, target, plug string) bool {
	names := parseTargets(output)
	return contains(names, target) || contains(names, plug)
}

// fingerprint appears in the fencing history, which more users can read than the device's secrets.
func (d *definition) fingerprint() string {
	h := sha256.New()
	fmt.Fprintf(h, "%q %v %v %q %q %q %q", d.config.Agent, d.config.Unfencing, d.config.SkipVerify,
		d.config.Params["pcmk_host_map"], d.hostArg, d.actions[Off].name, d.actions[Reboot].name)
	for _, p := range d.params {
		if !agentinfo.LooksSecret(p.Name) {
			fmt.Fprintf(h, " %q=%q", p.Name, p.Value)
		}
	}
	return hex.EncodeToString(h.Sum(nil)[:8])
}

// endsNode reports whether a successful fence stops the target's heartbeats. A heuristics agent only decides whether
// the other devices of its level are used.
func (d *device) endsNode(caps *Capabilities) bool {
	return !d.unfences(caps) && !caps.OnTarget && fencekind.Classify(d.def.config.Agent) != fencekind.Heuristic
}
