package plan

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/lrm"
)

// A device's report shows that it did something, not that it did it to the target. So a target that is still a member
// after a power fence counts as fenced only when its heartbeats have stopped.

// Listen asks how long a node has been silent; Silence answers.
type Listen struct{ Op, Node string }

// Silence is the time since the last heartbeat of an operation's target.
type Silence struct {
	Op  string
	For time.Duration
}

func (Listen) isOutput() {}
func (Silence) isInput() {}

const (
	// listenPoll is the interval between two Listen.
	listenPoll = 25 * time.Millisecond
	// shutdownGrace is how long a target may be heard after the report, in addition to the token timeout. Some agents
	// report a reset before it takes effect.
	shutdownGrace = 5 * time.Second
)

// listening is the wait for a target's heartbeats to stop.
type listening struct {
	limit  time.Time
	poll   time.Time
	heard  bool // the last answer was a recent heartbeat
	silent bool
}

// powerDevices are those among the used devices that should have stopped the target.
func (op *operation) powerDevices() []api.FenceDeviceRef {
	var refs []api.FenceDeviceRef
	for _, u := range op.done {
		i := slices.IndexFunc(op.acted, func(o offer) bool { return o.peer == u.peer && o.Device == u.device })
		if i >= 0 && op.acted[i].Power {
			refs = append(refs, api.FenceDeviceRef{ID: u.device, Fingerprint: op.acted[i].Fingerprint})
		}
	}
	return refs
}

// targetIsMember reports whether the incarnation that is to end is in the view.
func (f *Fencer) targetIsMember(op *operation) bool {
	return f.view != nil && f.isMember(op.req.Target) && f.incarnation(op.req.Target) == op.incarnation
}

// tookEffect decides whether the success that the devices in op.done have reported counts.
func (f *Fencer) tookEffect(op *operation) verdict {
	devices := op.powerDevices()
	if !f.config.Heartbeats || op.req.Action == actionOn || len(devices) == 0 {
		return yes
	}
	if !f.targetIsMember(op) || f.view.TokenInterval == 0 || op.listening != nil && op.listening.silent {
		op.listening, op.effect.Used, op.effect.Silenced = nil, devices, op.wasMember
		op.effect.Overlapped = f.findOverlapped(op, devices)
		return yes
	}
	if op.listening == nil {
		op.listening = &listening{limit: f.now.Add(shutdownGrace + ms(f.view.Token))}
		op.total = op.total.Add(op.listening.limit.Sub(f.now))
	}
	l := op.listening
	if f.now.Before(l.limit) {
		if !f.now.Before(l.poll) {
			l.poll = f.now.Add(listenPoll)
			f.emit(Listen{Op: op.req.ID, Node: op.req.Target})
		}
		op.wake = l.poll
		return wait
	}
	op.listening = nil
	f.rejectReport(op, devices, l.heard)
	return no
}

// findOverlapped returns the later incarnation that the devices have probably reset, or 0. An sbd message is obeyed
// long before it is reported, so an incarnation that has joined since is its result.
func (f *Fencer) findOverlapped(op *operation, devices []api.FenceDeviceRef) api.Incarnation {
	isSBD := func(d api.FenceDeviceRef) bool { return slices.Contains(f.config.SBDDevices, d.ID) }
	if latest := f.incarnation(op.req.Target); latest > op.incarnation && !slices.ContainsFunc(devices, isSBD) {
		return latest
	}
	return 0
}

// silence takes the answer to Listen. Two heartbeats must be missing, so that one lost packet is not taken for death.
func (f *Fencer) silence(in Silence) {
	if op := f.find(in.Op); op != nil && op.listening != nil {
		op.listening.silent = in.For >= ms(f.view.TokenInterval)*5/2
		op.listening.heard = !op.listening.silent
	}
}

// rejectReport fails the devices of a target that is still a member. They are not tried from another node, because
// they may have reset some other machine.
func (f *Fencer) rejectReport(op *operation, devices []api.FenceDeviceRef, heard bool) {
	reason := fmt.Sprintf("the device reported success, but %s is still a member and its heartbeats cannot be checked",
		op.req.Target)
	if heard {
		reason = fmt.Sprintf("the device reported success, but %s is still running: "+
			"another machine may have been reset", op.req.Target)
		op.effect.Survived = append(op.effect.Survived, devices...)
	}
	op.last = failure(lrm.Error, reason)
	op.last.Delegate, op.last.Device = op.done[len(op.done)-1].peer, deviceIDs(devices)
	f.note(true, op, "%s of %s with %s failed: %s", op.req.Action, op.req.Target, op.last.Device, reason)
	if op.levels != nil && op.action(&op.levels[op.level]) != op.req.Action {
		f.restore(op) // whichever machine lost its power gets it back
	}
	op.rejected = append(op.rejected, devices...)
	op.offers = slices.DeleteFunc(op.offers, func(o offer) bool { return op.isRejected(o.Device) })
}

func (op *operation) isRejected(device string) bool {
	return slices.ContainsFunc(op.rejected, func(d api.FenceDeviceRef) bool { return d.ID == device })
}

// hasMissed reports whether the target has survived a fence by the device as it is configured now. The node that
// offers it may not have heard of that yet.
func (f *Fencer) hasMissed(op *operation, o api.FenceOffer) bool {
	ref := api.FenceDeviceRef{ID: o.Device, Fingerprint: o.Fingerprint}
	return slices.ContainsFunc(f.history.events, func(e api.FenceEvent) bool {
		return e.Result.Effect != nil && op.fences(e.Target) && slices.Contains(e.Result.Effect.Survived, ref)
	})
}

func deviceIDs(devices []api.FenceDeviceRef) string {
	var ids []string
	for _, d := range devices {
		ids = append(ids, d.ID)
	}
	return strings.Join(ids, ",")
}

// survivedSuffix makes the id of the event that disproves a fence.
const survivedSuffix = "/survived"

// reportSurvivors records the nodes that have rejoined in the very incarnation that a power fence is said to have
// ended. They were only partitioned, and their resources may have run twice.
func (f *Fencer) reportSurvivors(before, now *api.View) {
	for _, m := range now.Members {
		if before == nil || before.Has(m.ID) {
			continue
		}
		fence := f.history.newest(m.Name, func(e *api.FenceEvent) bool {
			return e.Incarnation == m.Incarnation && e.Result.Effect != nil && len(e.Result.Effect.Used) > 0
		})
		if fence == nil || f.history.get(fence.ID+survivedSuffix) != nil {
			continue
		}
		e := *fence
		e.ID, e.State, e.Owner = fence.ID+survivedSuffix, api.FenceFailed, f.local
		e.Result.Status, e.Result.RC = int(lrm.Error), int(lrm.RCError)
		e.Result.Reason = m.Name + " has rejoined without a restart: it was not fenced, " +
			"and its resources may have run twice"
		e.Result.Done = f.history.after(m.Name, f.now)
		e.Result.Effect = &api.FenceEffect{Survived: fence.Result.Effect.Used}
		f.history.put(f.now, e)
		f.emit(Announce{Event: e, Tell: true})
		f.emit(Note{Warn: true, Op: e.ID, Target: m.Name, Text: e.Result.Reason})
	}
}
