package device

import (
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/internal/fencekind"
)

// glancePause lies between the first two looks at a target that has power. Each further one is twice as long: some devices
// serve one client at a time, and the target's own shot may need this one.
const glancePause = 250 * time.Millisecond

// lastStart is how long before an order expires it starts at the latest, however slow its device is.
const lastStart = 2 * time.Second

// headStart is the time that an order leaves to its target's own shot.
type headStart struct {
	until  time.Time     // as asked for; zero when it does not matter how slow the device is
	length time.Duration // as asked for, without the device's own delay
	usual  time.Duration // what the device needed for an answer until then
	answer time.Duration // the longest that it has needed since to tell the target's power
}

// prolong moves the end of an order's head start on when its device is slower now than it was: whatever slows it probably slows the target's shot
// too, and that one must not be overtaken.
func (e *Executor) prolong(order *job, answer time.Duration) {
	w := order.wait
	if w.until.IsZero() {
		return
	}
	answer = max(w.answer, answer)
	slower := answersOfAShot * (answer - w.usual)
	lacking := answersOfAShot*answer + 2*effectMargin - w.length
	until := w.until.Add(max(0, min(slower, lacking)))
	if last := order.expires.Add(-lastStart); !order.expires.IsZero() && until.After(last) {
		until = last
	}
	if until.After(w.until) && order.after.Equal(w.until) {
		e.note(true, order.dev, fmt.Sprintf("%s is slower than usual: extended the delay for %s of %s",
			order.dev, order.steps[0].action, order.target))
	}
	order.after = until
}

// prolongAfterCheck applies the duration of a check that has just ended to the orders that wait for its device. The
// check has kept the device from being asked about the target, so nothing else may show in time that it is slow.
func (e *Executor) prolongAfterCheck(dev string, took time.Duration) {
	for _, order := range e.jobs {
		if order.kind == orderJob && order.dev == dev && order.started.IsZero() && !order.after.IsZero() {
			order.wait.answer = max(order.wait.answer, took)
			e.prolong(order, 0)
		}
	}
}

// waitsForSlow reports whether an order whose head start is over has to wait on, because its device has not told the target's power yet, or is
// still busy with a check that began earlier.
func (e *Executor) waitsForSlow(now time.Time, order *job) bool {
	if order.wait.until.IsZero() || !order.started.IsZero() {
		return false
	}
	for _, j := range e.jobs {
		asks := j.kind == glanceJob && j.id == order.id || j.kind == checkJob && j.dev == order.dev
		if asks && j.running() && !j.killed {
			if j.kind == checkJob { // nothing else tells later how long it took
				order.wait.answer = max(order.wait.answer, now.Sub(j.called))
			}
			e.prolong(order, now.Sub(j.called))
			return order.after.After(now)
		}
	}
	return false
}

// showsPower reports whether the device's status tells that the target has no power. That of a message in a slot, or of
// access to a disk, says nothing about what the target does.
func (d *device) showsPower(caps *Capabilities) bool {
	return caps.has(Status) && d.def.actions[Status].name == Status && !d.unfences(caps) && !caps.OnTarget &&
		fencekind.Classify(d.def.config.Agent) != fencekind.SBD
}

// glance looks whether the target of a waiting order still has power: the order waits for the target's own shot, and who has no
// power does not shoot.
func (e *Executor) glance(now, after time.Time, order *job, pause time.Duration) {
	e.add(&job{id: order.id, kind: glanceJob, dev: order.dev, def: order.def, caps: order.caps, target: order.target, steps: []step{{action: Status}},
		timeout: defaultProbeTimeout, received: now, after: after, expires: order.after, pause: pause})
}

// glanced lets the order go on when its target has no power, and looks again when it has.
func (e *Executor) glanced(now time.Time, j *job, r Result) {
	for _, order := range e.jobs {
		if order.kind != orderJob || order.id != j.id || order.withdrawn || !order.after.After(now) || !order.started.IsZero() {
			continue
		}
		if r.Status != lrm.Done || r.RC != 2 {
			if r.Status == lrm.Done {
				order.wait.answer = max(order.wait.answer, now.Sub(j.called))
			}
			e.prolong(order, 0)
			if again := now.Add(j.pause); again.Before(order.after) {
				e.glance(now, again, order, 2*j.pause)
			}
			return
		}
		// Its incarnation has ended. What is left is to keep it off, which need not be read back.
		order.steps = slices.DeleteFunc(slices.Clone(order.steps), func(s step) bool { return s.action == Status })
		order.after, order.wait = now, headStart{}
		if order.own.After(now) {
			order.after = order.own
		}
		e.note(false, order.dev, fmt.Sprintf("%s has no power: skipping the rest of the delay of %s with %s",
			order.target, order.steps[0].action, order.dev))
		return
	}
}
