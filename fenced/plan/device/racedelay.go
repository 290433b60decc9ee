package device

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/internal/fencekind"
)

const (
	// firstPollPause doubles with each poll: some devices serve one client at a time, and the target's own fence may
	// need this one.
	firstPollPause = 250 * time.Millisecond
	// lastStart is how long before its expiry an order starts at the latest, if its device is only slow.
	lastStart = 2 * time.Second
	// maxRetryPause is the longest backoff of the target's crmd between two attempts to fence this node.
	maxRetryPause = 30 * time.Second
)

// raceDelay is the time that an order leaves to its target's own fence. The order's device stands in for the target's:
// whatever slows or cuts off one probably does the same to the other.
type raceDelay struct {
	// needsAnswer keeps the order from starting until the device has answered a poll.
	needsAnswer bool
	end         time.Time     // as requested
	length      time.Duration // as requested, without the device's own delay
	usual       time.Duration // the device's latency before the order
	slowest     time.Duration // its highest latency since
	lacksStatus bool          // the device has answered the last poll only with its monitor
	isExtended  bool          // the extension has been logged
}

// outage is a period in which a device answered no poll, and no query for its targets. It outlasts an order, because
// crmd retries a failed fence.
type outage struct {
	since, last time.Time     // the start of the first failed poll, and the end of the last; zero after an answer
	slowest     time.Duration // the longest that a poll took to fail
	retriedBy   time.Time     // when the target has retried its own fence after the outage, at the latest
}

// retryGap bounds the time between two requests of the target: one attempt that hangs, and the backoff.
func (o *outage) retryGap() time.Duration { return o.slowest + maxRetryPause }

func (o *outage) isOpen(at time.Time) bool {
	return !o.last.IsZero() && at.Sub(o.last) <= 2*o.retryGap()
}

func (o *outage) recordFailure(began, now time.Time) {
	if !o.isOpen(began) {
		*o = outage{since: began, retriedBy: o.retriedBy}
	}
	o.last, o.slowest = now, max(o.slowest, now.Sub(began))
}

// recordAnswer ends the outage. TCP and crmd both double their pauses, so the target retries within the time that the
// outage has lasted.
func (o *outage) recordAnswer(began, now time.Time) {
	retriedBy := o.retriedBy
	if o.isOpen(began) {
		retriedBy = now.Add(min(now.Sub(o.since), o.retryGap()) + retryPause)
	}
	*o = outage{retriedBy: retriedBy}
}

// showsPower reports whether the device's status tells that the target has no power. That of a message in a slot, or of
// access to a disk, says nothing about what the target does.
func (d *device) showsPower(caps *Capabilities) bool {
	return caps.has(Status) && d.def.actions[Status].name == Status && !d.unfences(caps) && !caps.OnTarget &&
		fencekind.Classify(d.def.config.Agent) != fencekind.SBD
}

// beginRace starts to poll the power state of an order's target, which may be fencing this node.
func (e *Executor) beginRace(now time.Time, order *job, d *device, length time.Duration) {
	if order.after.IsZero() {
		order.after = now
	}
	covered := max(0, length-2*effectMargin) / answersOfAShot // stands in for a latency that is not measured yet
	order.race = raceDelay{needsAnswer: order.caps.Notice > 0, end: order.after, length: length,
		usual: cmp.Or(d.pace.usual(), covered)}
	if now.Sub(d.outlet(order.target).offAt) <= offValidity {
		order.race.needsAnswer = false
		e.skipRaceDelay(now, order)
		return
	}
	e.addPoll(order, Status, now, firstPollPause)
}

func (e *Executor) addPoll(order *job, action string, at time.Time, pause time.Duration) {
	steps := []step{{action: action}}
	if d := e.checkedDevice(order); d != nil && action == Status {
		steps = e.listPowerSteps(d)
	}
	e.add(&job{id: order.id, kind: pollJob, dev: order.dev, def: order.def, caps: order.caps, target: order.target,
		steps: steps, timeout: defaultProbeTimeout, received: at, after: at, pause: pause})
}

// findPoll returns the poll of an order that is queued or running, or nil.
func (e *Executor) findPoll(order *job) *job {
	for _, j := range e.jobs {
		if j.kind == pollJob && j.id == order.id && !j.answered {
			return j
		}
	}
	return nil
}

// findDelayedOrder returns the order that waits for a poll, or nil. It leaves out one whose timer is overdue because
// this node has stalled: schedule refuses that.
func (e *Executor) findDelayedOrder(now time.Time, poll *job) *job {
	for _, j := range e.jobs {
		if j.kind == orderJob && j.id == poll.id && !j.withdrawn && !j.answered && j.started.IsZero() &&
			!j.after.IsZero() && now.Sub(j.after) <= maxLate {
			return j
		}
	}
	return nil
}

// awaitsPoll reports whether an order must not start although its delay is over. A request that is sent into a frozen
// network arrives together with the target's own, and both nodes lose power.
func (e *Executor) awaitsPoll(order *job) bool {
	return order.race.needsAnswer && order.started.IsZero() && e.findPoll(order) != nil
}

// takePoll applies the result of a poll to the device's outage and to the order.
func (e *Executor) takePoll(now time.Time, poll *job, r Result) {
	d, order, action := e.checkedDevice(poll), e.findDelayedOrder(now, poll), poll.steps[0].action
	switch {
	case d == nil: // reconfigured or removed meanwhile
	case r.isAnswer(action):
		d.outage.recordAnswer(poll.received, now)
	case order != nil && order.race.needsAnswer && action == Status && r.Status != lrm.Timeout:
		// Some agents can fence, but cannot read the power state. A monitor shows whether the device answers.
		if !order.race.lacksStatus {
			d.outage.recordFailure(poll.received, now)
		}
		e.addPoll(order, Monitor, poll.received, poll.pause)
		return
	default:
		d.outage.recordFailure(poll.received, now)
	}
	switch {
	case order == nil:
	case d == nil:
		e.finish(now, order, outdatedResult(order))
	case r.isAnswer(action) && !r.ok(): // off
		e.skipRaceDelay(now, order)
	case !order.race.needsAnswer:
		e.pollAgain(now, order, poll, order.after)
	case r.ok():
		order.race.lacksStatus = action == Monitor
		e.extendRaceDelay(now, order, d, now.Sub(poll.received))
		e.pollAgain(now, order, poll, order.after.Add(-order.race.slowest))
	case !e.pollAgain(now, order, poll, order.race.end):
		e.finish(now, order, Result{Status: lrm.Error, Errors: r.Errors,
			Reason: fmt.Sprintf("Device %s cannot be used: %s", order.dev, r.reason())})
	}
}

// pollAgain schedules the next poll, unless that would be after limit.
func (e *Executor) pollAgain(now time.Time, order, poll *job, limit time.Time) bool {
	at := now.Add(poll.pause)
	if at.Before(limit) {
		e.addPoll(order, Status, at, 2*poll.pause)
	}
	return at.Before(limit)
}

// extendRaceDelay keeps the order from overtaking a fence of the target that is late, because the device has become
// slower or has just had an outage.
func (e *Executor) extendRaceDelay(now time.Time, order *job, d *device, latency time.Duration) {
	race := &order.race
	race.slowest = max(race.slowest, latency)
	end, why := race.end.Add(answersOfAShot*max(0, race.slowest-race.usual)), "is slower than usual"
	if last := order.expires.Add(-lastStart); !order.expires.IsZero() && end.After(last) {
		end = last
	}
	effect, _ := d.effect(order.caps)
	if retried := d.outage.retriedBy.Add(max(race.length, effect)); retried.After(end) {
		end, why = retried, "answers again"
	}
	if end.Sub(race.end) > effectMargin && end.After(now) && !race.isExtended {
		race.isExtended = true
		e.note(true, order.dev, fmt.Sprintf("%s %s: extended the delay for %s of %s",
			order.dev, why, order.steps[0].action, order.target))
	}
	if order.after = end; end.Before(now) {
		order.after = now
	}
}

// skipRaceDelay lets an order start whose target has no power, and so cannot fence. Its incarnation has ended, and
// keeping it off needs no read-back.
func (e *Executor) skipRaceDelay(now time.Time, order *job) {
	order.steps = slices.DeleteFunc(slices.Clone(order.steps), func(s step) bool { return s.action == Status })
	if order.after = order.own; order.own.Before(now) {
		order.after = now
	}
	e.note(false, order.dev, fmt.Sprintf("%s has no power: skipping the rest of the delay of %s with %s",
		order.target, order.steps[0].action, order.dev))
}

// explainExpiry says why a job has not started in time.
func (e *Executor) explainExpiry(now time.Time, j *job) Result {
	waited := now.Sub(j.received)
	r := Result{Status: lrm.Timeout, Reason: fmt.Sprintf("Device %s was busy for %v", j.dev, waited)}
	if d := e.checkedDevice(j); d != nil && j.race.needsAnswer {
		if poll := e.findPoll(j); poll != nil && poll.running() && now.Sub(poll.received) > j.race.slowest+maxLate {
			d.outage.recordFailure(poll.received, now)
			r.Reason = fmt.Sprintf("Device %s did not answer for %v", j.dev, now.Sub(poll.received))
		} else if d.outage.retriedBy.After(j.received) {
			r.Reason = fmt.Sprintf("Device %s has had an outage, so %s may still be fencing this node", j.dev, j.target)
		}
	}
	return r
}
