// Package confirm decides whether a monitor without an answer counts as failed. On a host that is measurably short of
// CPU time, memory or I/O the reason may be the host, not the resource. There the monitor is tried again first. A bad answer always
// counts.
package confirm

import (
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/crmd/worker"
	"github.com/holdfast-ha/holdfast/vitals/starved"
)

// Input is what happens: Ended, Forget, Configured or Wake.
type Input interface{ input() }

type (
	// Ended is a result of the executor. Starved says how the host was short of something meanwhile.
	Ended struct {
		Result  worker.Result
		Starved string
	}
	// Forget drops what is in doubt of a resource, because it was stopped or deleted.
	Forget struct{ Rsc string }
	// Configured changes the numbers.
	Configured struct{ Config starved.Config }
	// Wake says that the deadline may have come.
	Wake struct{}
)

func (Ended) input()      {}
func (Forget) input()     {}
func (Configured) input() {}
func (Wake) input()       {}

// Output is what is to be done: Deliver, Again or Held.
type Output interface{ output() }

type (
	// Deliver hands a result on: it counts.
	Deliver struct{ Result worker.Result }
	// Again runs the monitor again now.
	Again struct{ Result worker.Result }
	// Held tells that a monitor got no answer and that this does not count yet: Tries of Of.
	Held struct {
		Result    worker.Result
		Starved   string
		Tries, Of int
	}
	// Answered tells that a monitor in doubt got an answer after all.
	Answered struct {
		Result worker.Result
		After  time.Duration
	}
)

func (Deliver) output()  {}
func (Again) output()    {}
func (Held) output()     {}
func (Answered) output() {}

// doubt is a monitor that got no answer. since is when the first of those came that no good answer has followed;
// zero after a good answer.
type doubt struct {
	since time.Time
	last  worker.Result // without an answer
	tries []bool        // true: no answer; the last Of
	at    time.Time     // of the last try
}

// Machine is between the executor's results and the history. One goroutine owns it.
type Machine struct {
	cfg    starved.Config
	doubts map[string]*doubt // by operation key
	// told are the result that counted last of each recurring monitor.
	told map[string]told
	out  []Output
}

type told struct {
	order  string // the DC waits for the first result of each order, even an unchanged one
	status lrm.Status
	rc     lrm.RC
}

// New makes a machine.
func New(cfg starved.Config) *Machine {
	return &Machine{cfg: cfg, doubts: make(map[string]*doubt), told: make(map[string]told)}
}

// Step takes an input and returns what is to be done, in order.
func (m *Machine) Step(now time.Time, in Input) []Output {
	m.out = nil
	switch in := in.(type) {
	case Configured:
		m.cfg = in.Config
	case Forget:
		m.forget(in.Rsc)
	case Ended:
		m.ended(now, in)
	}
	for _, key := range m.keys() {
		if d := m.doubts[key]; !d.since.IsZero() && !now.Before(d.since.Add(m.cfg.Deadline)) {
			m.fail(now, key, d, "it timed out")
		}
	}
	return m.out
}

// Deadline is when Step wants to be called with Wake, zero for never.
func (m *Machine) Deadline() time.Time {
	var next time.Time
	for _, d := range m.doubts {
		if d.since.IsZero() {
			continue
		}
		if at := d.since.Add(m.cfg.Deadline); next.IsZero() || at.Before(next) {
			next = at
		}
	}
	return next
}

func (m *Machine) keys() []string {
	keys := make([]string, 0, len(m.doubts))
	for k := range m.doubts {
		keys = append(keys, k)
	}
	slices.Sort(keys)
	return keys
}

func (m *Machine) forget(rsc string) {
	for key := range m.doubts {
		if r, _, _, err := lrm.ParseOpKey(key); err == nil && r == rsc {
			delete(m.doubts, key)
		}
	}
	for key := range m.told {
		if r, _, _, err := lrm.ParseOpKey(key); err == nil && r == rsc {
			delete(m.told, key)
		}
	}
}

func (m *Machine) ended(now time.Time, in Ended) {
	o := in.Result.Order
	if o.Task != "monitor" || o.Interval <= 0 || in.Result.Status == lrm.Cancelled {
		if o.Task == "stop" || in.Result.Status == lrm.Cancelled {
			m.forget(o.Rsc)
		}
		m.out = append(m.out, Deliver{in.Result})
		return
	}
	key := lrm.OpKey(o.Rsc, o.Task, o.Interval)
	d := m.doubts[key]
	if d != nil && d.since.IsZero() && now.Sub(d.at) > m.cfg.Deadline {
		delete(m.doubts, key) // good answers in between are not reported, they only repeat
		d = nil
	}
	if in.Result.Status != lrm.Timeout {
		m.answered(now, key, d, in.Result)
		return
	}
	switch {
	case d == nil && (in.Starved == "" || m.cfg.Of <= 1):
		m.deliver(key, in.Result)
		return
	case d == nil:
		d = &doubt{}
		m.doubts[key] = d
	}
	if d.since.IsZero() {
		d.since = now
	}
	d.last, d.at = in.Result, now
	d.try(true, m.cfg.Of)
	silent := d.silent()
	switch {
	case in.Starved == "":
		m.fail(now, key, d, "the host was no longer overloaded")
	case silent >= m.cfg.Failures:
		m.fail(now, key, d, fmt.Sprintf("%d of %d attempts timed out", silent, len(d.tries)))
	default:
		m.out = append(m.out, Held{in.Result, in.Starved, silent, m.cfg.Of}, Again{in.Result})
	}
}

func (d *doubt) try(silent bool, of int) {
	d.tries = append(d.tries, silent)
	d.tries = d.tries[max(0, len(d.tries)-of):]
}

func (d *doubt) silent() int {
	n := 0
	for _, s := range d.tries {
		if s {
			n++
		}
	}
	return n
}

// answered takes a good or bad answer. The doubt is over when none of the last tries was without one.
func (m *Machine) answered(now time.Time, key string, d *doubt, r worker.Result) {
	if d == nil {
		m.deliver(key, r)
		return
	}
	d.try(false, m.cfg.Of)
	d.at = now
	if !d.since.IsZero() {
		m.out = append(m.out, Answered{r, now.Sub(d.since)})
		d.since = time.Time{}
	}
	if d.silent() == 0 {
		delete(m.doubts, key)
	}
	// What counted last was the same answer: there is nothing new.
	if m.told[key] != (told{r.Order.Key, r.Status, r.RC}) {
		r.Again = true
		m.deliver(key, r)
	}
}

func (m *Machine) deliver(key string, r worker.Result) {
	m.told[key] = told{r.Order.Key, r.Status, r.RC}
	m.out = append(m.out, Deliver{r})
}

// fail ends a doubt with a failure.
func (m *Machine) fail(now time.Time, key string, d *doubt, why string) {
	r := d.last
	r.Again = true
	r.ExitReason = fmt.Sprintf("%s; confirmed on an overloaded host: %s within %d ms",
		r.ExitReason, why, now.Sub(d.since).Milliseconds())
	delete(m.doubts, key)
	m.deliver(key, r)
}
