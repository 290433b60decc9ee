package cluster

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/crmd/controller"
	"github.com/holdfast-ha/holdfast/crmd/executor/opqueue"
)

// connectionHost is the part of crmd that hosts connections, as package remotehost does.
type connectionHost struct {
	connections []*connection
	runs        map[int]bool // the operations in flight
	isTicking   bool
	isReporting bool
}

// connection keeps a link to one remote node open.
type connection struct {
	to      *remoteNode
	link    *link
	heard   time.Time // zero until the start has succeeded
	stopped bool
}

const (
	// linkTimeout is after how long a silent link is replaced.
	linkTimeout = 2 * time.Second
	dialPause   = 50 * time.Millisecond
)

func (d *crm) resumeConnections() {
	d.host.runs = make(map[int]bool)
	for _, r := range d.n.hosted {
		d.openConnection(r).heard = d.n.c.now()
	}
}

func (d *crm) findConnection(name string) *connection {
	if at := slices.IndexFunc(d.host.connections, func(k *connection) bool { return k.to.name == name }); at >= 0 {
		return d.host.connections[at]
	}
	return nil
}

func (d *crm) openConnection(r *remoteNode) *connection {
	k := &connection{to: r}
	d.host.connections = append(d.host.connections, k)
	d.after(time.Millisecond, func() { d.sendHeartbeat(k) })
	if !d.host.isTicking {
		d.host.isTicking = true
		d.after(token/10, d.tickConnections)
	}
	return k
}

func (d *crm) closeConnection(name string) {
	if k := d.findConnection(name); k != nil {
		k.stopped = true
		k.closeLink()
		d.host.connections = slices.DeleteFunc(d.host.connections, func(x *connection) bool { return x == k })
		d.n.hosted = slices.DeleteFunc(d.n.hosted, func(r *remoteNode) bool { return r == k.to })
	}
}

func (k *connection) closeLink() {
	if l := k.link; l != nil {
		k.link, l.closed = nil, true
		for _, abort := range l.aborts {
			l.host.post(abort)
		}
		l.daemon.after(time.Millisecond, l.daemon.reportResults)
	}
}

// sendHeartbeat checks the link, and replaces it if it has ended.
func (d *crm) sendHeartbeat(k *connection) {
	now, answer := d.n.c.now(), k.to.answer(d.n)
	if l := k.link; l != nil && (l.daemon.over && answer != api.Silent || now.Sub(k.heard) > linkTimeout) {
		k.closeLink()
	}
	if k.stopped || answer != api.Reachable {
		return
	}
	if k.heard = now; k.link == nil {
		k.link = &link{host: d, daemon: k.to.daemon, heard: now}
		k.to.daemon.use(k.link)
	}
	k.link.heard = now
}

func (d *crm) tickConnections() {
	d.after(token/10, d.tickConnections)
	var silent []api.RemoteSilence
	for _, k := range d.host.connections {
		d.sendHeartbeat(k)
		if silence := d.n.c.now().Sub(k.heard); !k.heard.IsZero() && silence >= token/2 {
			silent = append(silent, api.RemoteSilence{Node: k.to.name, Address: k.to.name, For: silence.Milliseconds()})
		}
	}
	if dc := d.worker.DC(); len(silent) > 0 && dc != "" && !d.host.isReporting && d.n.c.mistake != unreportedSilence {
		d.host.isReporting = true
		callCRM(d, dc, func(o *crm, reply func(struct{}, error)) {
			o.step(controller.RemoteSilent{Host: d.n.name, Nodes: silent})
			reply(struct{}{}, nil)
		}, func(struct{}, error) { d.host.isReporting = false })
	}
}

func (d *crm) awaitLink(k *connection, until time.Time, done func(*link)) {
	if k.link != nil || k.stopped || !d.n.c.now().Before(until) {
		done(k.link)
		return
	}
	d.after(dialPause, func() { d.awaitLink(k, until, done) })
}

// callRemote makes a call to a remote node. While its link is being restored, it waits.
func callRemote[T any](d *crm, name string, limit time.Duration, serve func(*link) (T, error), done func(T, error)) {
	var none T
	k, until := d.findConnection(name), d.n.c.now().Add(limit)
	if k == nil {
		done(none, fmt.Errorf("%s does not host the connection to %s", d.n.name, name))
		return
	}
	d.awaitLink(k, until, func(l *link) {
		if l == nil {
			done(none, errLinkLost)
			return
		}
		answered := false
		finish := func(v T, err error) {
			if !answered {
				answered = true
				done(v, err)
			}
		}
		l.aborts = append(l.aborts, func() { finish(none, errLinkLost) })
		// What was written to a link may still arrive after the host has closed it.
		call(d.process, k.to.node, until.Sub(d.n.c.now()), func() (*remoted, bool) { return l.daemon, !l.daemon.over },
			func(_ *remoted, reply func(T, error)) { reply(serve(l)) }, finish)
	})
}

// performConnection carries out an operation of a connection resource.
func (d *crm) performConnection(b opqueue.Begin) {
	c, op := d.n.c, b.Op
	d.host.runs[b.Run] = true
	finish := func(out opqueue.Outcome) { d.finishConnection(b.Run, out) }
	if op.Task != "monitor" {
		c.note("%s: %s of the connection %s begins", d.n.name, op.Task, op.Rsc)
	}
	switch k := d.findConnection(op.Rsc); {
	case op.Task == "start", op.Task == "migrate_from":
		d.closeConnection(op.Rsc)
		k = d.openConnection(c.node(op.Rsc).remote)
		d.awaitLink(k, c.now().Add(time.Duration(op.TimeoutMs)*time.Millisecond), func(l *link) {
			if l != nil {
				d.n.hosted = append(d.n.hosted, k.to)
				finish(opqueue.Outcome{})
			} else if !k.stopped {
				c.note("%s: %s of the connection %s times out", d.n.name, op.Task, op.Rsc)
				d.closeConnection(op.Rsc)
				finish(timeout)
			}
		})
	case op.Task == "stop" && k != nil && c.now().Sub(k.heard) < token/2:
		callRemote(d, op.Rsc, token, func(l *link) (struct{}, error) {
			l.daemon.disconnect(l)
			return struct{}{}, nil
		}, func(struct{}, error) {
			d.closeConnection(op.Rsc)
			finish(opqueue.Outcome{})
		})
	case op.Task == "stop":
		d.closeConnection(op.Rsc)
		finish(opqueue.Outcome{})
	case op.Task == "monitor" && k == nil:
		finish(opqueue.Outcome{RC: lrm.RCNotRunning})
	default:
		finish(opqueue.Outcome{})
	}
}

func (d *crm) finishConnection(run int, out opqueue.Outcome) {
	d.after(d.n.c.between(100*time.Microsecond, 2*time.Millisecond), func() {
		if d.host.runs[run] {
			delete(d.host.runs, run)
			d.execute(opqueue.Finished{Run: run, Outcome: out})
			d.arm()
		}
	})
}

func (d *crm) killConnection(run int) {
	if d.host.runs[run] {
		d.finishConnection(run, opqueue.Outcome{Status: lrm.Cancelled, RC: lrm.RCError})
	}
}

// probe tries to reach a remote node three times within the timeout.
func (d *crm) probe(p api.RemoteProbe, attempt int, reply func(api.RemoteProbeResult, error)) {
	r := d.n.c.node(p.Node).remote
	answer := r.answer(d.n)
	if d.n.c.mistake == blindConnection {
		answer = api.Reachable
	} else if answer == api.Reachable && r.daemon.draining && !r.daemon.isExpected {
		answer = api.Refused
	}
	if attempt == 3 || answer == api.Reachable || answer == api.Refused {
		d.after(d.n.c.between(time.Millisecond, 5*time.Millisecond), func() {
			reply(api.RemoteProbeResult{Reachability: answer, Error: string(answer)}, nil)
		})
		return
	}
	d.after(time.Duration(p.Timeout)*time.Millisecond/3, func() { d.probe(p, attempt+1, reply) })
}

// forwardUpdates passes a remote node's reports on to the DC that this node follows.
func (d *crm) forwardUpdates(in api.RemoteUpdates, reply func(struct{}, error)) {
	dc := d.worker.DC()
	if dc == "" {
		reply(struct{}{}, errors.New("the host has not joined a DC yet"))
		return
	}
	if in.DC != dc {
		in.Updates = api.Updates{Node: in.Updates.Node}
	}
	callCRM(d, dc, func(o *crm, reply func(struct{}, error)) {
		takes := o.machine.Takes(in.Updates.Node, in.Updates.Session)
		if o.step(controller.NodeReported{Updates: in.Updates}); takes {
			reply(struct{}{}, nil)
		} else {
			reply(struct{}{}, errNotDC)
		}
	}, reply)
}
