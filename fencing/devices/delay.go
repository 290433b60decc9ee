package devices

import (
	"cmp"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/value"
)

// BaseDelay is pcmk_delay_base: the delay by lower-case target name, or under "" the one for all targets.
type BaseDelay map[string]time.Duration

// ParseBaseDelay reads a device's pcmk_delay_base. Each invalid duration counts as 0, and has an error.
func ParseBaseDelay(d api.FenceDevice) (delay BaseDelay, errs []error) {
	text := d.Params["pcmk_delay_base"]
	if text == "" {
		return nil, nil
	}
	hosts := []Host{{Value: text}}
	if strings.ContainsAny(text, ":=") {
		hosts = ParseMap(text)
	}
	delay = BaseDelay{}
	for _, h := range hosts {
		ms, err := value.Duration(h.Value)
		if err != nil {
			errs = append(errs, err)
		}
		delay[strings.ToLower(h.Name)] = time.Duration(ms) * time.Millisecond
	}
	return delay, errs
}

// For returns the delay before a target is fenced.
func (b BaseDelay) For(target string) time.Duration { return cmp.Or(b[strings.ToLower(target)], b[""]) }

// Longest returns the longest delay of any target.
func (b BaseDelay) Longest() (longest time.Duration) {
	for _, delay := range b {
		longest = max(longest, delay)
	}
	return longest
}

// AgentDelay returns the parameter delay, which the agent itself waits before an off or a reboot.
func AgentDelay(d api.FenceDevice) time.Duration {
	ms, _ := value.Duration(d.Params["delay"]) // the agent reports what is invalid
	return time.Duration(ms) * time.Millisecond
}

// StaticDelay returns the longest fixed delay of the devices that may fence a target. An administrator gives it to the
// node that has to win a fence race.
func StaticDelay(devices []api.FenceDevice, target string) (longest time.Duration) {
	for _, d := range devices {
		if hosts := Hosts(d); len(hosts) == 0 || containsFold(hosts, target) {
			base, _ := ParseBaseDelay(d) // fenced reports what is invalid
			longest = max(longest, base.For(target)+AgentDelay(d))
		}
	}
	return longest
}
