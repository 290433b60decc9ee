package crmd

import (
	"fmt"
	"syscall"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/crmd/alert"
	"github.com/holdfast-ha/holdfast/crmd/confirm"
	"github.com/holdfast-ha/holdfast/crmd/controller"
	"github.com/holdfast-ha/holdfast/crmd/incident"
	"github.com/holdfast-ha/holdfast/crmd/notify"
	"github.com/holdfast-ha/holdfast/crmd/timing"
	"github.com/holdfast-ha/holdfast/crmd/worker"
	"github.com/holdfast-ha/holdfast/internal/cores"
	"github.com/holdfast-ha/holdfast/internal/effective"
	"github.com/holdfast-ha/holdfast/vitals"
	"github.com/holdfast-ha/holdfast/vitals/detect"
	"github.com/holdfast-ha/holdfast/vitals/observer"
	"github.com/holdfast-ha/holdfast/vitals/throttle"
)

// host is the machine that this node is: its load, its alarms, and what follows from them.
type host struct {
	node      string
	id        api.NodeID
	stateDir  string
	control   *control
	worker    *worker.Worker
	confirm   *confirm.Machine
	reports   *reports
	file      *clusterFile
	observer  *observer.Observer
	agents    *notify.Agents
	actions   *notify.Actions
	incidents *incidents
	timeline  *timeline
	counts    *counts
	cores     *cores.Cores

	usedBefore time.Duration // CPU time; only the observer touches it
	tuned      tuned         // only the loop touches it and severities
	// severities are those of the alarms that last, by name and subject.
	severities map[string]string
}

// observed is what a cluster file says of the observer. The disk of crmd's state is always probed.
func observed(file *config, stateDir string, limits throttle.Config) observer.Settings {
	v := &file.watch.Vitals
	s := observer.Settings{Detect: file.watch.Detect, Throttle: limits}
	for _, path := range append([]string{stateDir}, v.Disks...) {
		s.Disks = append(s.Disks, vitals.Disk{Path: path, Every: time.Duration(v.DiskEveryMs) * time.Millisecond,
			Deadline: time.Duration(v.DiskDeadlineMs) * time.Millisecond, ReadOnly: v.ReadOnly})
	}
	return s
}

// tuned is what the settings were made of.
type tuned struct {
	file *config
	view *effective.Config
}

// tune takes new settings when the cluster file or the effective configuration has changed. Only the loop calls it.
func (h *host) tune(doc *cibxml.Element) {
	conf := doc.Child("configuration")
	now := tuned{h.file.load(), h.tuned.view.Refresh(conf, time.Now())}
	if h.tuned == now {
		return
	}
	h.tuned = now
	settings := observed(now.file, h.stateDir, h.control.machine.ThrottleOf(h.node))
	settings.Timeouts = timing.FindProblems(conf, time.Now(),
		now.file.Totem.Effective().Milliseconds(), now.file.Totem.StallGrace.Milliseconds())
	h.observer.Configure(settings)
	h.confirm.Step(time.Now(), confirm.Configured{Config: now.file.watch.Monitor})
	h.agents.Configure(conf)
	h.actions.Configure(now.file.watch.Detect)
}

// loaded takes a new mode of the throttle for this node. It does not wait.
func (h *host) loaded(mode throttle.Mode, jobs int) {
	h.control.calls.Enqueue(func(now time.Time) {
		h.worker.SetLoad(mode.String(), jobs)
		if h.reports.toSelf(now); h.control.machine.Leads() && h.worker.DC() == h.node {
			h.control.step(now, controller.NodeReported{Updates: h.worker.Unsent()}) // of no operation, only of the load
		}
		h.incidents.step(now, incident.Throttled{Mode: mode.String(), Inputs: h.observer.Throttle().Inputs})
		h.timeline.note(now, controller.Note{Kind: "throttle", Subject: h.node, Text: fmt.Sprintf("throttle mode of this node is %s", mode)})
		h.reports.poke()
	})
}

// alarmed takes what the detectors say. It does not wait.
func (h *host) alarmed(out detect.Output) {
	if act, ok := out.(detect.Act); ok {
		h.actions.Act(act)
		return
	}
	h.counts.alarm(out)
	h.control.calls.Enqueue(func(now time.Time) { h.alarm(now, out) })
}

// alarm tells everybody of an alarm. Only the loop calls it.
func (h *host) alarm(now time.Time, out detect.Output) {
	var a api.Alarm
	task, text := "", ""
	switch out := out.(type) {
	case detect.Raised:
		a, task = out.Alarm, "raised"
		text = fmt.Sprintf("alarm %s (%s): %s", a.Name, a.Severity, a.Summary)
	case detect.Changed:
		a, task = out.Alarm, "changed"
		text = fmt.Sprintf("alarm %s is now %s: %s", a.Name, a.Severity, a.Summary)
	case detect.Cleared:
		a, task = out.Alarm, "cleared"
		text = fmt.Sprintf("alarm %s cleared after %s", a.Name, time.Duration(a.Cleared-a.Raised)*time.Millisecond)
	default:
		return
	}
	h.incidents.step(now, incident.Alarmed{Alarm: a})
	key := a.Name + " " + a.Subject
	if task == "changed" && h.severities[key] == a.Severity {
		return // only its evidence moved on
	}
	h.severities[key] = a.Severity
	if task == "cleared" {
		delete(h.severities, key)
	}
	h.timeline.note(now, controller.Note{Kind: "alarm", Subject: a.Name, Text: text, Loud: a.Severity != api.Info && task != "cleared"})
	h.agents.Tell(alert.Event{Kind: alert.Alarm, At: now, Node: h.node, ID: h.id, Desc: a.Summary, Task: task, Name: a.Name, Value: a.Severity, AlarmedSubject: a.Subject})
}

// starved says how this host was short of something while an operation with that timeout ran and gave no answer, "" when it
// was not, or when nothing was measured.
func (h *host) starved(timeout time.Duration) string {
	facts := h.observer.Host()
	return h.file.settings().Monitor.Starved.Starvation(&facts, h.observer.Samples(time.Now().Add(-timeout-time.Second).UnixMilli()))
}

// hang is the moment at which something was found not to answer.
func (h *host) hang(reason, starved string, processes []api.HungProcess) *api.Hang {
	out := &api.Hang{At: time.Now().UnixMilli(), Reason: reason, Starved: starved, Processes: processes}
	if own := h.observer.Digests(h.node, 1); len(own) > 0 {
		out.Host = &own[0]
	}
	return out
}

// hardWork is the CPU time in a second from which on crmd gets all processors, whatever it does.
const hardWork = 300 * time.Millisecond

// used is ownCPU for the observer, which asks every second.
func (h *host) used() time.Duration {
	now := ownCPU()
	if now-h.usedBefore > hardWork {
		h.cores.Work()()
	}
	h.usedBefore = now
	return now
}

// ownCPU is the CPU time that crmd has used, without its children.
func ownCPU() time.Duration {
	var u syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &u); err != nil {
		return 0
	}
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}
