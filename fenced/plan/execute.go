package plan

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/internal/deadline"
)

// watchdogDevice is the device that is nobody's: the target's own watchdog.
const watchdogDevice = "watchdog"

// next executes what comes next, if that can be said already.
func (f *Fencer) next(op *operation) {
	if f.view != nil && f.view.Reverted && op.req.Target != f.local {
		f.finish(op, failure(lrm.Invalid, "Node "+f.local+" was resumed from a snapshot, and must be rebooted"))
		return
	}
	if f.view != nil && f.view.Stale {
		// This node did not run for a while: the others may have lost it, and be right.
		if f.now.Before(op.limit) {
			op.wake = deadline.Earliest(op.wake, op.limit)
		} else {
			f.finish(op, failure(lrm.Invalid, "Node "+f.local+" stalled and has no current view of the cluster"))
		}
		return
	}
	if f.yieldToTarget(op) || !op.planned && !f.ioFirst(op) {
		return
	}
	if !op.planned {
		levels := f.config.topology(op.req.Target)
		if levels == nil && op.req.Action == actionOn {
			// Whoever must unfence has to be known before any device may do.
			if f.answersOut(op, op.limit) {
				return
			}
			required := level{}
			if f.leftToUnfence(op, &required) {
				levels, op.required = []level{required}, true
			}
		}
		op.levels, op.planned = levels, true
	}
	if op.levels != nil {
		f.nextInLevel(op)
	} else {
		f.nextAnywhere(op)
	}
}

// deviceTimeout is the time that a device gets for the action: its own, or the request's.
func (op *operation) deviceTimeout(o *offer, action string) time.Duration {
	if t := o.Timeouts[action]; t > 0 {
		return ms(t)
	}
	return op.timeout()
}

// delay is how long the devices' delays can last: the request's for the first device, and the device's own.
func (f *Fencer) delay(op *operation, o *offer, action string, first bool) time.Duration {
	var d time.Duration
	if first {
		d = ms(f.headStart(op, o))
	}
	if op.req.Delay >= 0 && action != actionOn {
		d += ms(o.Delay)
	}
	return d
}

// execute orders a node to use a device.
func (f *Fencer) execute(op *operation, o offer, action string) {
	first := op.began.IsZero()
	if first {
		op.began, op.state = f.now, api.FenceExecuting
		f.announce(op)
	}
	f.limitTotal(op, &o)
	f.steps++
	step := op.req.ID + "/" + strconv.Itoa(f.steps)
	if o.Device == watchdogDevice && f.watchdogCovers(op) {
		f.awaitWatchdog(op, step)
		f.note(false, op, "%s of %s: its watchdog has %v to reset it", action, op.req.Target, f.config.Watchdog)
		return
	}
	fallback := f.computeFallbackDelay(op, &o)
	op.total = op.total.Add(fallback)
	if op.acted = append(op.acted, o); len(op.done) == 0 {
		op.wasMember = f.targetIsMember(op)
	}
	timeout := op.deviceTimeout(&o, action)
	valid := op.share(timeout) + f.delay(op, &o, action, first) + fallback
	op.cur = &execution{step: step, peer: o.peer, device: o.Device, deadline: f.now.Add(valid)}
	order := api.FenceOrder{Op: op.req.ID, Device: o.Device, Action: action, Target: op.req.Target,
		Timeout: timeout.Milliseconds(), NoDelay: op.req.Delay < 0, Wait: valid.Milliseconds()}
	if action != actionOn {
		order.Incarnation, order.HeadStart = op.incarnation, op.req.HeadStart
	}
	if order.Delay = fallback.Milliseconds(); first {
		order.Delay = f.headStart(op, &o)
	}
	op.wake = op.cur.deadline
	f.note(false, op, "%s of %s with %s on %s", action, op.req.Target, o.Device, o.peer)
	f.emit(Execute{Step: step, Peer: o.peer, Order: order})
}

// limitTotal raises the limit for the whole operation to what the devices found so far may take: all of the
// topology, or else those of the node that is to use o.
func (f *Fencer) limitTotal(op *operation, o *offer) {
	var sum time.Duration
	add := func(o *offer, action string, first bool) {
		sum += op.share(op.deviceTimeout(o, action)) + f.delay(op, o, action, first)
		if o.Device == watchdogDevice {
			sum += 2 * f.config.Watchdog // a member that is cut off at last gets the time anew
		}
	}
	if op.levels == nil {
		add(o, op.req.Action, true)
		for i := range op.offers {
			if other := &op.offers[i]; other.peer == o.peer && other.Device != o.Device {
				add(other, op.req.Action, false)
			}
		}
	}
	for i := range op.levels {
		for j, d := range op.levels[i].devices {
			if found, v := f.executor(op, d); v == yes {
				add(&found, op.action(&op.levels[i]), i == 0 && j == 0)
			}
		}
	}
	if limit := op.began.Add(sum); limit.After(op.total) {
		op.total = limit
	}
}

// overdue judges a step whose time is up.
func (f *Fencer) overdue(op *operation) {
	if op.cur.watchdog {
		f.watchdogOver(op)
		return
	}
	f.emit(Abandon{op.cur.step})
	// This node itself is not silent: its agent has used the time up, and other devices may be used from here.
	f.failed(op, failure(lrm.Timeout, ReasonPeerSilent), op.cur.peer != f.local)
}

// executed takes the answer to a step.
func (f *Fencer) executed(in Executed) {
	op := f.executing(in.Step)
	if op == nil {
		f.restoredPower(in)
		return
	}
	switch {
	case in.Unreachable:
		op.lost = append(op.lost, op.cur.peer)
		f.failed(op, in.Result, true)
	case !in.Result.Proven():
		f.failed(op, in.Result, false)
	case f.isReleasedFrom(op, op.cur.device): // crmd may have said so after the request
		f.failed(op, failure(lrm.Error, explainRelease(op.req.Target)), false)
	case op.hasRejoined && slices.Contains(f.config.SBDDevices, op.cur.device):
		// With quorum, a node that cannot read the message may have fed its watchdog again.
		f.failed(op, failure(lrm.Cancelled, op.req.Target+" has rejoined before msgwait had passed"), false)
	default:
		op.done = append(op.done, used{op.cur.peer, op.cur.device})
		if op.levels == nil {
			f.settleDevice(op)
		}
		op.cur = nil
		op.pos++
	}
}

// settleDevice ends an operation without topology whose device has reported success, once that has taken effect. It
// returns true when the report was wrong, so that the next device is due.
func (f *Fencer) settleDevice(op *operation) (rejected bool) {
	switch f.tookEffect(op) {
	case yes:
		f.finish(op, api.FenceResult{Delegate: op.done[0].peer, Device: op.done[0].device})
	case no:
		op.done = nil
		return true
	}
	return false
}

func (f *Fencer) executing(step string) *operation {
	for _, op := range f.ops {
		if op.cur != nil && op.cur.step == step {
			return op
		}
	}
	return nil
}

// failed notes the failure of the current step. otherNode tells that the device may do better on another node.
func (f *Fencer) failed(op *operation, r api.FenceResult, otherNode bool) {
	op.last = withDelegate(op, r)
	f.note(true, op, "%s of %s with %s on %s failed: %s", op.req.Action, op.req.Target, op.cur.device, op.cur.peer, r.Reason)
	silent := otherNode && r.Status == int(lrm.Timeout)
	if silent {
		op.lost = append(op.lost, op.cur.peer)
	}
	op.cur = nil
	switch {
	case op.levels != nil && (!otherNode || silent):
		f.nextLevel(op)
	case op.levels == nil && !otherNode && r.Status == int(lrm.Timeout):
		// The agent used the whole time up; Pacemaker tries no other node then, nor is there time for one.
		f.finish(op, op.last)
	}
}

// succeed ends an operation whose level is complete. After a reboot that was off with several devices the
// target is switched on again, which changes nothing about the result.
func (f *Fencer) succeed(op *operation, l *level) {
	r := api.FenceResult{Device: strings.Join(append(op.accessed, l.devices...), ",")}
	if n := len(op.done); n > 0 {
		r.Delegate = op.done[n-1].peer
	}
	if op.action(l) != op.req.Action {
		f.restore(op)
	}
	f.finish(op, r)
}

// exhausted ends an operation for which no device is left.
func (f *Fencer) exhausted(op *operation) {
	if op.began.IsZero() && f.watchdogCovers(op) {
		op.levels = nil
		f.execute(op, offer{peer: f.local, FenceOffer: api.FenceOffer{Device: watchdogDevice}}, op.req.Action)
		return
	}
	if f.watchdogWanted(op) && f.isReleased(op) {
		op.problem(explainRelease(op.req.Target))
	} else if f.watchdogWanted(op) && !f.guarded(op) {
		op.problem("the watchdog of " + op.req.Target + " is not trusted: when last seen, the node ran no diskless " +
			"sbd watcher with a watchdog timeout of at most " + f.config.Watchdog.String())
	}
	r := f.shortage(op)
	if op.began.IsZero() && len(op.problems) > 0 {
		r.Reason += " (" + strings.Join(op.problems, "; ") + ")"
	}
	f.finish(op, withDelegate(op, r))
}

// shortage is the result of an operation that has run out of devices.
func (f *Fencer) shortage(op *operation) api.FenceResult {
	switch {
	case !op.began.IsZero() && op.levels != nil && !op.required:
		return failure(lrm.Status(op.last.Status), because(ReasonLevels, op.last))
	case !op.began.IsZero():
		return failure(lrm.Status(op.last.Status), because(ReasonAllFailed, op.last))
	case len(op.waiting) > 0:
		return failure(lrm.Timeout, ReasonNoReplies)
	case len(op.asked) == 0:
		return failure(lrm.NoFenceDevice, "No node other than '"+op.req.Target+"' itself is available to fence it")
	case len(op.offers) == 0:
		return failure(lrm.NoFenceDevice, "No device configured for target '"+op.req.Target+"'")
	default:
		return failure(lrm.Error, ReasonLevels)
	}
}
