package cluster

import (
	"errors"
	"time"
)

const (
	// callTimeout is how long a daemon waits for the answer of another node.
	callTimeout = 5 * time.Second
	// resend is the first pause before something that was lost is sent again; it doubles.
	resend = 200 * time.Millisecond
)

var (
	errTimeout = errors.New("no answer in time")
	errRefused = errors.New("connection refused")
)

// carry brings a message to another machine, as TCP does: what is lost is sent again until the time is over.
func (c *Cluster) carry(from, to *node, until time.Time, f func()) {
	c.carryAgain(from, to, until, resend, f)
}

func (c *Cluster) carryAgain(from, to *node, until time.Time, pause time.Duration, f func()) {
	faults := &c.net.Faults
	lost := faults.Loss > 0 && c.rng.Float64() < faults.Loss
	if from == to || !lost && c.connects(from, to) {
		d := c.between(100*time.Microsecond, 400*time.Microsecond)
		if faults.Jitter > 0 {
			d += c.between(0, faults.Jitter)
		}
		boots := to.boots
		c.net.At(d, func() {
			if to.power && to.boots == boots {
				f()
			}
		})
		return
	}
	boots := from.boots
	if c.now().Add(pause).After(until) {
		return
	}
	c.net.At(pause, func() {
		if from.power && from.boots == boots {
			c.carryAgain(from, to, until, 2*pause, f)
		}
	})
}

// connects reports whether two machines can have a connection. A firewall may let only their heartbeats through.
func (c *Cluster) connects(a, b *node) bool {
	if a.remote != nil {
		a, b = b, a
	}
	if b.remote != nil {
		return b.remote.hasPathFrom(a)
	}
	return c.net.Reaches(a.index, b.index) && c.net.Reaches(b.index, a.index) && !c.now().Before(a.filtered) && !c.now().Before(b.filtered)
}

// listener is a daemon that answers calls.
type listener interface{ base() *process }

func (p *process) base() *process { return p }

// call asks a daemon of another node for something. at finds the daemon when the request arrives, false when it does not run.
// done gets the answer, or an error after the time limit, whatever has become of the request.
func call[D listener, T any](p *process, to *node, limit time.Duration, at func() (D, bool), serve func(d D, reply func(T, error)), done func(T, error)) {
	c, until, answered := p.n.c, p.n.c.now().Add(limit), false
	finish := func(v T, err error) {
		if !answered {
			answered = true
			done(v, err)
		}
	}
	c.carry(p.n, to, until, func() {
		reply := func(v T, err error) {
			c.carry(to, p.n, until, func() { p.do(func() { finish(v, err) }) })
		}
		d, runs := at()
		if !runs {
			var none T
			reply(none, errRefused)
			return
		}
		d.base().do(func() { serve(d, reply) })
	})
	p.after(limit, func() {
		var none T
		finish(none, errTimeout)
	})
}
