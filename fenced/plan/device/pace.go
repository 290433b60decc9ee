package device

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"slices"
	"strings"
	"time"
)

const (
	// paceKept is how many of the latest calls count: with a probe every few minutes, those of some hours.
	paceKept = 20
	// leastAnswers are needed before they say something.
	leastAnswers = 3
	// answersOfAShot is how many answers of a device a shot takes at the most: log in, look, switch.
	answersOfAShot = 3
	// effectMargin is for the machine, whose power lasts a moment, and for the agent's start on a busy node.
	effectMargin = 500 * time.Millisecond
	// switchTime is the least for an external agent, whose device may be a BMC. That answers at once, and so does the
	// fence of a machine that is already off. Neither shows how long it takes to switch.
	switchTime = 2 * time.Second
)

// Pace is how fast a device has been from this node: durations in ms, latest last.
type Pace struct {
	Device string `json:"device"`
	// Of is the digest of the definition that the durations are about.
	Of string `json:"of"`
	// Answers are those of status, monitor and list; Cuts of off and reboot, which outlast the target's power.
	Answers []int64 `json:"answers,omitempty"`
	Cuts    []int64 `json:"cuts,omitempty"`
}

// usual is what an answer mostly takes, 0 before there are enough. A device that has just become slow has not changed it yet.
func (p *Pace) usual() time.Duration {
	if len(p.Answers) < leastAnswers {
		return 0
	}
	sorted := slices.Sorted(slices.Values(p.Answers))
	return time.Duration(sorted[(len(sorted)-1)/2]) * time.Millisecond
}

func digest(d *device) string {
	raw, _ := json.Marshal(d.def.config) // strings and maps of strings
	sum := sha256.Sum256(raw)
	return hex.EncodeToString(sum[:8])
}

// Paces are what has been measured, to be kept over a restart.
func (e *Executor) Paces() []Pace {
	var list []Pace
	for _, d := range e.devices {
		if len(d.pace.Answers)+len(d.pace.Cuts) > 0 {
			p := d.pace
			p.Device, p.Of = d.def.config.ID, digest(d)
			p.Answers, p.Cuts = slices.Clone(p.Answers), slices.Clone(p.Cuts)
			list = append(list, p)
		}
	}
	return list
}

// recall takes what an earlier fenced has measured, of devices that are still the same.
func (e *Executor) recall(paces []Pace) {
	for _, p := range paces {
		if d := e.find(p.Device); d != nil && digest(d) == p.Of {
			d.pace = p
		}
	}
}

// measure notes how long a call took that worked.
func (e *Executor) measure(now time.Time, j *job, r Result) {
	d := e.checkedDevice(j)
	if d == nil || j.kind == inspectJob { // an inspection makes more requests than a fence
		return
	}
	took := max(now.Sub(j.called).Milliseconds(), 1)
	note := func(list *[]int64) {
		*list = append(*list, took)
		*list = (*list)[max(0, len(*list)-paceKept):]
	}
	switch action := j.steps[j.at].action; {
	case r.ok() && (action == Off || action == Reboot) && j.def.actions[action].name == action:
		note(&d.pace.Cuts)
	case r.ok() && (action == Monitor || action == List), action == Status && (r.ok() || r.RC == 2):
		note(&d.pace.Answers)
	}
}

// effect is how long it takes from an order until the target can do no more: as measured, or as the agent's kind is known for.
func (d *device) effect(caps *Capabilities) (t time.Duration, measured bool) {
	assumed := time.Duration(caps.Notice) * time.Millisecond
	if assumed == 0 || !d.showsPower(caps) {
		return assumed, false
	}
	if len(d.pace.Answers) >= leastAnswers {
		t = answersOfAShot * time.Duration(slices.Max(d.pace.Answers)) * time.Millisecond
	}
	if len(d.pace.Cuts) > 0 {
		t = max(t, time.Duration(slices.Max(d.pace.Cuts))*time.Millisecond)
	}
	least := switchTime
	if t == 0 || caps.Proves {
		least = assumed
	}
	return max(t+effectMargin, least), t+effectMargin > least
}

// Effect is how long a device takes from an order until its target can do no more, and whether that was measured here. It is 0 for an unknown
// device, and for one where that does not matter.
func (e *Executor) Effect(id string) (t time.Duration, measured bool) {
	d := e.find(id)
	if d == nil || e.known(d) == nil {
		return 0, false
	}
	return d.effect(e.known(d))
}

// Reach is how long this node's shot at a target takes to have its effect, by the target's lower-case name. "" stands for the targets
// that no device names.
func (e *Executor) Reach() map[string]time.Duration {
	reach := map[string]time.Duration{}
	for _, d := range e.devices {
		caps := e.known(d)
		if caps == nil || caps.Notice == 0 {
			continue // a disk decides who is left, however long it takes
		}
		t, _ := d.effect(caps)
		hosts := d.def.hosts
		if len(hosts) == 0 {
			hosts = []string{""}
		}
		for _, host := range hosts {
			host = strings.ToLower(host)
			reach[host] = max(reach[host], t)
		}
	}
	return reach
}
