package device

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/internal/fencekind"
)

const (
	// watchPause is the least time between the end of one poll of a suspect's device and the next.
	watchPause = time.Second
	// offValidity is how long a reading of off spares a fence its own poll.
	offValidity = time.Second
)

// Suspect is a silent node about which this node asks the fence devices.
type Suspect struct {
	api.Suspect
	// Levels are the devices of its fencing levels. Without levels, each device is one.
	Levels [][]string
}

// Watch replaces the suspects. Each gets at most one Down.
type Watch struct{ Suspects []Suspect }

// Down is evidence that a suspect is down.
type Down struct{ api.DownNode }

func (Watch) isInput() {}
func (Down) isOutput() {}

// outlet is what a device has shown of one target's power.
type outlet struct {
	// hasReadOn is set by a check. A device that reads off for every address, or for an empty outlet, proves nothing.
	hasReadOn bool
	polledAt  time.Time // when the last poll of a suspect ended
	offAt     time.Time // when such a poll last read off
}

func (d *device) outlet(target string) *outlet {
	key := strings.ToLower(target)
	if d.outlets[key] == nil {
		if d.outlets == nil {
			d.outlets = map[string]*outlet{}
		}
		d.outlets[key] = &outlet{}
	}
	return d.outlets[key]
}

// watch is the search for evidence about a suspect.
type watch struct {
	api.Suspect
	// levels have only the devices that can give evidence. All of a level must, because a machine with two power
	// supplies runs on either.
	levels [][]string
	down   []string // the devices that have given it
	isOver bool
}

func (e *Executor) replaceWatches(now time.Time, suspects []Suspect) {
	old := e.watches
	e.watches = nil
	for _, s := range suspects {
		if i := slices.IndexFunc(old, func(w *watch) bool { return w.Suspect == s.Suspect }); i >= 0 {
			e.watches, old = append(e.watches, old[i]), slices.Delete(old, i, i+1)
			continue
		}
		w := &watch{Suspect: s.Suspect, levels: e.listWitnesses(s)}
		e.watches = append(e.watches, w)
		for _, id := range slices.Compact(slices.Sorted(slices.Values(slices.Concat(w.levels...)))) {
			e.addWatchPoll(now, w, e.find(id))
		}
	}
	for _, w := range old {
		e.endWatch(now, w)
	}
}

// listWitnesses returns the levels whose devices can show that a suspect is down.
func (e *Executor) listWitnesses(s Suspect) (levels [][]string) {
	if s.Levels == nil {
		for _, d := range e.devices {
			s.Levels = append(s.Levels, []string{d.def.config.ID})
		}
	}
	for _, level := range s.Levels {
		level = slices.DeleteFunc(slices.Clone(level), func(id string) bool {
			d := e.find(id)
			return d != nil && e.known(d) != nil && !d.endsNode(e.known(d))
		})
		isUseless := func(id string) bool { return !e.canWitness(e.find(id), s.Name) }
		if len(level) > 0 && !slices.ContainsFunc(level, isUseless) {
			levels = append(levels, level)
		}
	}
	return levels
}

func (e *Executor) canWitness(d *device, target string) bool {
	switch {
	case d == nil || e.known(d) == nil || e.refusal(d.def.config.ID, target, Off) != "":
		return false
	case d.awaitsKdump():
		return len(d.def.hosts) == 0 || contains(d.def.hosts, target)
	}
	return e.HasReadOn(d.def.config.ID, target) && d.showsPower(e.known(d))
}

// HasReadOn reports whether a check has seen a device read on for a target.
func (e *Executor) HasReadOn(id, target string) bool {
	d, key := e.find(id), strings.ToLower(target)
	return d != nil && d.outlets[key] != nil && d.outlets[key].hasReadOn
}

// awaitsKdump reports whether the device's off only waits for a notice from the target's crash kernel.
func (d *device) awaitsKdump() bool {
	return fencekind.Classify(d.def.config.Agent) == fencekind.Kdump && d.def.actions[Off].name == Off
}

func (e *Executor) addWatchPoll(now time.Time, w *watch, d *device) {
	if len(e.jobs) >= maxJobs/2 { // the rest is for fences
		return
	}
	j := &job{kind: watchJob, watch: w, dev: d.def.config.ID, def: d.def, caps: e.known(d), target: w.Name,
		steps: e.listPowerSteps(d), timeout: defaultProbeTimeout, received: now}
	if d.awaitsKdump() {
		j.steps = []step{{action: Off}}
	}
	if at := d.outlet(w.Name).polledAt.Add(watchPause); at.After(now) {
		j.after = at
	}
	e.add(j)
}

// listPowerSteps returns the calls that read a target's power state. Both of two nodes keep quorum in a partition, and
// would fence each other at once if their shared device read off for every outlet. So off counts only if this node's
// own outlet reads on between two such readings.
func (e *Executor) listPowerSteps(d *device) []step {
	if len(e.nodes) == 2 && (contains(d.def.hosts, e.local) || e.HasReadOn(d.def.config.ID, e.local)) {
		return []step{{action: Status}, {action: Status, isOwnOutlet: true}, {action: Status}}
	}
	return []step{{action: Status}}
}

// endPollStep takes a result of a poll, and makes its next call or finishes it.
func (e *Executor) endPollStep(now time.Time, j *job, r Result) {
	isOwnOutlet := j.steps[j.at].isOwnOutlet
	switch {
	case isOwnOutlet && r.isOff():
		r = Result{Status: lrm.Error, Reason: "it reads off for " + e.local + ", which is running"}
	case r.MayHaveCrashed: // unlike a read-back, a poll has no successful off to support it
		r = Result{Status: lrm.Error, Reason: "its agent has exited with status 2 and an error", Errors: r.Errors}
	case !j.withdrawn && j.at+1 < len(j.steps) && (isOwnOutlet || r.isOff()):
		j.at++
		e.call(now, j)
		return
	}
	e.finish(now, j, r)
	j.release()
}

func (r Result) isOff() bool { return r.Status == lrm.Done && r.RC == 2 }

// takeWatchPoll ends a watch when a whole level has given evidence, and otherwise polls again.
func (e *Executor) takeWatchPoll(now time.Time, j *job, r Result) {
	w, d := j.watch, e.checkedDevice(j)
	if d == nil || w.isOver {
		return
	}
	o, reason := d.outlet(j.target), "its crash kernel has sent a kdump notice"
	o.polledAt = now
	switch {
	case d.awaitsKdump() && r.ok():
	case !d.awaitsKdump() && r.isOff():
		o.offAt, reason = now, ""
	default:
		e.addWatchPoll(now, w, d)
		return
	}
	w.down = append(w.down, j.dev)
	for _, level := range w.levels {
		if slices.ContainsFunc(level, func(id string) bool { return !slices.Contains(w.down, id) }) {
			continue
		}
		if reason == "" {
			reason = fmt.Sprintf("fence device %s reads off", strings.Join(level, " + "))
		}
		e.emit(Down{api.DownNode{Suspect: w.Suspect, Reason: reason}})
		e.endWatch(now, w)
		return
	}
}

// endWatch frees the devices, because a fence may need them now, possibly from another node.
func (e *Executor) endWatch(now time.Time, w *watch) {
	w.isOver = true
	for _, j := range e.jobs {
		if j.watch != w || j.answered {
			continue
		}
		j.withdrawn = true
		if d := e.checkedDevice(j); d != nil && j.running() {
			d.outlet(j.target).polledAt = now
		}
		if j.running() && !j.killed {
			j.killed = true
			e.emit(Kill{j.call})
		}
	}
}
