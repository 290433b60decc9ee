package cluster

import (
	"errors"
	"slices"
	"strconv"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/controller"
	"github.com/holdfast-ha/holdfast/crmd/executor/opqueue"
)

// remoted is one run of holdfast-remote.
type remoted struct {
	runner
	links  []*link // oldest first
	joined *link   // by which it has last joined a DC
	// isExpected says that the connection has not been stopped, so that a lost link is going to be replaced.
	isExpected bool
	draining   bool
	reporting  *link // on which a report is in flight
	dirty      bool  // there may be something to report
	wakeAt     time.Time
}

// link is a TCP connection between a crmd and holdfast-remote.
type link struct {
	host   *crm
	daemon *remoted
	closed bool      // by the host
	heard  time.Time // the last heartbeat
	aborts []func()  // of the host's calls in flight
}

const (
	// keepAliveTimeout is how long holdfast-remote keeps a link whose other end is gone.
	keepAliveTimeout = 15 * time.Second
	// drainWait is how long a daemon that is shutting down waits for a lost link to be replaced.
	drainWait = 20 * time.Second
)

var errLinkLost = errors.New("the link was lost")

func (r *remoteNode) startDaemon() {
	if r.daemon == nil && r.power {
		r.c.note("%s starts holdfast-remote", r.name)
		r.daemon, r.halted = &remoted{}, false
		r.daemon.runner = newRunner(&process{n: r.node}, r.daemon)
	}
}

func (d *remoted) beginOperation(b opqueue.Begin) { d.n.c.agents.begin(&d.runner, b) }
func (d *remoted) killOperation(run int)          { d.n.c.agents.kill(&d.runner, run) }

func (d *remoted) arm() {
	if at := d.queue.Deadline(); !at.IsZero() && !at.Equal(d.wakeAt) {
		d.wakeAt = at
		d.after(max(at.Sub(d.clock()), 10*time.Microsecond), func() {
			if d.wakeAt.Equal(at) {
				d.wakeAt = time.Time{}
				d.execute(opqueue.Wake{})
				d.arm()
			}
		})
	}
}

// leave ends the daemon. The services go on running.
func (d *remoted) leave() {
	d.n.c.note("%s: holdfast-remote exits", d.n.name)
	d.n.remote.halted = true
	d.post(d.n.remote.endDaemon)
}

func (d *remoted) use(l *link) {
	d.links = append(slices.DeleteFunc(d.links, func(x *link) bool { return x.host.n == l.host.n }), l)
	d.isExpected = true
	d.reportResults()
}

// current returns the link in use, nil if there is none.
func (d *remoted) current() *link {
	c := d.n.c
	d.links = slices.DeleteFunc(d.links, func(l *link) bool {
		isReset := (l.closed || l.host.over) && l.host.n.power && c.connects(l.host.n, d.n)
		return isReset || c.now().Sub(l.heard) > keepAliveTimeout
	})
	if len(d.links) == 0 {
		return nil
	}
	if slices.Contains(d.links, d.joined) {
		return d.joined
	}
	return d.links[len(d.links)-1]
}

func (d *remoted) disconnect(l *link) {
	ended := slices.Clone(d.links[:slices.Index(d.links, l)+1])
	d.links = slices.DeleteFunc(d.links, func(x *link) bool {
		return x == l || x != d.joined && slices.Contains(ended, x)
	})
	if d.isExpected = len(d.links) > 0; d.draining && !d.isExpected {
		d.leave()
	}
}

func (d *remoted) join(l *link, in api.Enlist) (api.Enlisted, error) {
	d.worker.Disown()
	answer, err := d.worker.Enlist(in)
	if answer.Boot = strconv.Itoa(d.n.boots); err == nil {
		d.n.c.agents.returned(d.n, in.DC)
		d.n.remote.isolated = false
	}
	if d.joined, d.isExpected = l, true; !slices.Contains(d.links, l) { // a late join does not replace a newer link
		d.links = append(d.links, l)
	}
	d.reportResults()
	return answer, err
}

func (d *remoted) obey(l *link, in api.Orders) error {
	if d.joined == nil || d.joined.host.n != l.host.n || !slices.Contains(d.links, l) {
		return errors.New("the node has not joined through this link")
	}
	out, err := d.worker.Orders(in)
	d.act(out)
	d.reportResults()
	d.arm()
	return err
}

// callHost makes a call on a link.
func (d *remoted) callHost(l *link, serve func(host *crm, reply func(struct{}, error)), done func(error)) {
	call(d.process, l.host.n, callTimeout, func() (*crm, bool) { return l.host, !l.host.over && !l.closed }, serve,
		func(_ struct{}, err error) { done(err) })
}

// reportResults sends the worker's reports until the DC has taken them. It sends empty ones too.
func (d *remoted) reportResults() {
	l := d.current()
	if d.dirty = true; l == nil || l == d.reporting || d.n.c.mistake == unreportedRestart && d.worker.DC() == "" {
		return
	}
	d.reporting, d.dirty = l, false
	in := api.RemoteUpdates{DC: d.worker.DC(), Updates: d.worker.Unsent()}
	d.callHost(l, func(host *crm, reply func(struct{}, error)) { host.forwardUpdates(in, reply) }, func(err error) {
		if d.reporting != l {
			return
		}
		d.reporting = nil
		if sent := in.Updates.Updates; err == nil && len(sent) > 0 {
			d.worker.Sent(sent[len(sent)-1].Seq)
		}
		if err != nil {
			d.after(reportPause, d.reportResults)
		} else if d.dirty {
			d.reportResults()
		}
	})
}

// setAttribute is an agent's attrd_updater, which waits for a lost link to be replaced.
func (d *remoted) setAttribute(u api.AttrUpdate) {
	d.sendAttribute(u, func(err error) {
		if err != nil && d.isExpected {
			d.after(time.Second, func() { d.setAttribute(u) })
		}
	})
}

func (d *remoted) sendAttribute(u api.AttrUpdate, done func(error)) {
	l := d.current()
	if l == nil {
		done(errLinkLost)
		return
	}
	d.callHost(l, func(host *crm, reply func(struct{}, error)) {
		host.step(controller.AttrRequest{Update: u})
		reply(struct{}{}, nil)
	}, done)
}

// drain asks the cluster to stop the node's resources and its connection, and then exits.
func (d *remoted) drain() {
	if d.draining {
		return
	}
	d.n.c.note("%s is to leave", d.n.name)
	d.draining = true
	d.requestShutdown(api.AttrUpdate{Op: "update", Name: "shutdown", Node: d.n.name,
		Value: strconv.FormatInt(d.clock().Unix(), 10), Dampen: -1}, d.clock())
}

func (d *remoted) requestShutdown(u api.AttrUpdate, linked time.Time) {
	if d.current() != nil {
		linked = d.clock()
	} else if !d.isExpected || d.clock().Sub(linked) > drainWait {
		d.leave()
		return
	}
	d.sendAttribute(u, func(error) { d.after(time.Second, func() { d.requestShutdown(u, linked) }) })
}
