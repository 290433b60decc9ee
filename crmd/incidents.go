package crmd

import (
	"context"
	"errors"
	"io/fs"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/archive"
	"github.com/holdfast-ha/holdfast/crmd/incident"
	"github.com/holdfast-ha/holdfast/crmd/neighbours"
	"github.com/holdfast-ha/holdfast/crmd/planner"
	"github.com/holdfast-ha/holdfast/daemon/loop"
	"github.com/holdfast-ha/holdfast/vitals/observer"
)

// incidents records what happens on this node and, on the DC, in the cluster. Its contacts get a copy.
type incidents struct {
	calls    *loop.Queue
	tasks    *tasks
	machine  *incident.Machine // only the loop touches it
	archive  *archive.Archive
	exchange *archive.Exchange
	planner  *planner.Planner
	observer *observer.Observer
	counts   *counts
	control  *control
	burst    saveBurst
	kept     map[string]bool // inputs of the scheduler that were read; only the loop touches it
	log      *slog.Logger

	isRecheckScheduled atomic.Bool
}

// resume tells the machine of the incidents that were not over when the last crmd ended. It reads files, so it is
// called before the loop starts.
func (i *incidents) resume(now time.Time) {
	for _, head := range i.archive.List() {
		if head.Ended != 0 && head.Kind != api.IncidentAlarm || now.UnixMilli()-head.Started > time.Hour.Milliseconds() {
			continue
		}
		if in, err := i.archive.Get(head.ID); err == nil {
			i.step(now, incident.Stored{Incident: in})
		}
	}
}

// failureDigests is how many seconds of a node's vitals an incident keeps that is about a failed operation.
const failureDigests = 10

// happened completes an event with the vitals of the node, and records it. The reasons of a plan follow, because
// they take another run of the scheduler. Only the loop calls it.
func (i *incidents) happened(now time.Time, ev incident.Event) {
	switch x := ev.(type) {
	case incident.Lost:
		x.Digests = i.observer.Digests(x.Node, neighbours.LossDigests)
		ev = x
	case incident.Ended:
		if !x.OK {
			x.Digests = i.observer.Digests(x.Node, failureDigests)
			ev = x
		}
	case incident.Idle:
		x.AwaitsVerdict = true
		i.settle(now, x)
		return
	case incident.Planned:
		if len(x.Changes) > 0 {
			i.tasks.spawn(func(context.Context) {
				i.report(incident.Decided{Transition: x.Transition, Notes: i.planner.Reasons(x.Changes)})
			})
		}
	}
	i.step(now, ev)
}

// report is step for other goroutines.
func (i *incidents) report(ev incident.Event) {
	_ = i.calls.Post(func(now time.Time) { i.step(now, ev) }) // fails only when the daemon ends
}

// alarms keeps the alarms of another node for the incidents that they may explain. It does not wait.
func (i *incidents) alarms(raised, cleared []api.Alarm) {
	i.calls.Enqueue(func(now time.Time) {
		for _, a := range raised {
			i.step(now, incident.Alarmed{Alarm: a})
		}
		for _, a := range cleared {
			a.Cleared = max(a.Cleared, now.UnixMilli())
			i.step(now, incident.Alarmed{Alarm: a})
		}
	})
}

// step lets the machine write. Only the loop calls it.
func (i *incidents) step(now time.Time, ev incident.Event) {
	for _, o := range i.machine.Step(now, ev) {
		if !i.burst.postpone(now, ev, o.Incident) {
			i.save(o.Incident)
		}
	}
}

// save archives an incident, and sends it to the contacts.
func (i *incidents) save(in api.Incident) {
	was, _ := i.archive.Head(in.ID)
	if !i.archive.Put(in) {
		return
	}
	if in.Ended != 0 && was.Ended == 0 { // late news of what is over does not count again
		i.counts.incident(in)
	}
	i.exchange.Share(archive.Parcel{Incidents: []api.Incident{in}})
	for _, dec := range in.Decision {
		i.keepInput(archive.InputName(in.ID, dec.Transition), dec.Input)
	}
}

// maxKept bounds the memory of the inputs that were read.
const maxKept = 4096

// keepInput has a copy of the scheduler's input lie with the incident, here and on the contacts.
func (i *incidents) keepInput(name, file string) {
	if file == "" || i.kept[name] {
		return
	}
	if len(i.kept) > maxKept {
		clear(i.kept)
	}
	i.kept[name] = true
	i.tasks.spawn(func(context.Context) {
		if _, err := i.archive.Input(name); err == nil {
			return
		}
		data, err := i.planner.Input(file)
		if errors.Is(err, fs.ErrNotExist) {
			return // of another node, which has sent it
		}
		if err != nil {
			i.log.Warn("cannot store the scheduler input with the incident", "file", file, "err", err)
			return
		}
		i.archive.PutInput(name, data)
		i.exchange.Share(archive.Parcel{Inputs: map[string][]byte{name: data}})
	})
}
