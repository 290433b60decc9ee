package cluster

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/cib/metadata"
	"github.com/holdfast-ha/holdfast/crmd/controller"
	"github.com/holdfast-ha/holdfast/crmd/executor/opqueue"
	"github.com/holdfast-ha/holdfast/crmd/worker"
)

// runner is a worker with its queue of operations. Both crmd and holdfast-remote have one.
type runner struct {
	*process
	owner   runnerOwner
	session string
	worker  *worker.Worker
	queue   opqueue.Queue
}

// runnerOwner is the daemon that a runner is part of.
type runnerOwner interface {
	beginOperation(opqueue.Begin)
	killOperation(run int)
	reportResults()
	setAttribute(api.AttrUpdate)
	arm()
	leave()
}

func newRunner(p *process, owner runnerOwner) runner {
	r := runner{process: p, owner: owner, session: p.n.c.name()}
	r.worker = worker.New(p.n.name, r.session, cores)
	r.worker.Recall(p.n.recall())
	r.worker.RecallArrivals(slices.Collect(maps.Values(p.n.arrivals)))
	return r
}

func (d *crm) beginOperation(b opqueue.Begin) {
	if lrm.IsConnectionAgent(b.Op.Class, b.Op.Provider, b.Op.Type) {
		d.performConnection(b)
	} else {
		d.n.c.agents.begin(&d.runner, b)
	}
}

func (d *crm) killOperation(run int) {
	d.killConnection(run)
	d.n.c.agents.kill(&d.runner, run)
}

func (d *crm) reportResults() {
	d.report()
	d.reportHere()
	d.mirror()
}

func (d *crm) setAttribute(u api.AttrUpdate) {
	d.post(func() { d.step(controller.AttrRequest{Update: u}) })
}

// obey gives the worker orders.
func (d *crm) obey(orders api.Orders) error {
	if d.view != nil && d.view.Stale {
		return fmt.Errorf("%s refuses to start resources: its membership view may be stale", d.n.name)
	}
	out, err := d.worker.Orders(d.addressed(orders))
	d.act(out)
	d.report()
	d.arm()
	return err
}

// act carries out what the worker says.
func (d *runner) act(out []worker.Output) {
	for _, x := range out {
		switch x := x.(type) {
		case worker.Remember:
			d.n.run[x.Started.Resource] = x.Started
		case worker.Forget:
			delete(d.n.run, x.Rsc)
		case worker.RememberArrival:
			d.n.arrivals[x.Started.Resource] = x.Started
		case worker.ForgetArrival:
			delete(d.n.arrivals, x.Rsc)
		case worker.Submit:
			x.Order = d.submitted(x)
			d.execute(opqueue.Submit{Op: x.Op()})
		case worker.Cancel:
			if d.execute(opqueue.Cancel{Rsc: x.Rsc, Task: x.Task, IntervalMs: x.Interval}) {
				d.worker.NothingToCancel(x)
			}
		case worker.Unregister:
			d.execute(opqueue.Unregister{Rsc: x.Rsc})
		case worker.Leave:
			d.owner.leave()
		}
	}
}

// execute gives the queue of operations an input. It reports whether that was refused.
func (d *runner) execute(in opqueue.Input) (refused bool) {
	for _, o := range d.queue.Step(d.clock(), in) {
		switch o := o.(type) {
		case opqueue.Refused:
			refused = true
		case opqueue.Begin:
			d.owner.beginOperation(o)
		case opqueue.Kill:
			d.owner.killOperation(o.Run)
		case opqueue.Report:
			d.post(func() { d.ended(o.Result) })
		}
	}
	return refused
}

// ended takes the result of an operation.
func (d *runner) ended(r opqueue.Result) {
	r, told := d.told(r)
	if r.Deleted || !told {
		return
	}
	d.act(d.worker.Result(worker.NewResult(r, func() (*metadata.Agent, error) { return nil, errors.ErrUnsupported })))
	d.owner.reportResults()
	d.owner.arm()
}

// leave ends this node's part in the cluster, after its resources were stopped.
func (d *crm) leave() {
	d.n.c.checkLeftRunning(d.n)
	d.part(d.n.c.now().Add(time.Second))
}

// part ends the daemons once the other nodes know, as a DC's followers do from its status, that this is in order.
func (d *crm) part(give time.Time) {
	status := d.machine.Document().Child("status")
	isBehind := func(member string) bool {
		return member != d.n.name && !slices.ContainsFunc(d.followers, func(m *mirror) bool {
			return m.follower.n.name == member && !m.busy && m.status == status
		})
	}
	if d.machine.Leads() && d.n.c.now().Before(give) && slices.ContainsFunc(d.members(), isBehind) {
		d.after(5*time.Millisecond, func() { d.part(give) })
		return
	}
	d.raft.handOver(func() { d.post(d.n.leave) })
}

// timeout is the outcome of an agent that did not answer.
var timeout = opqueue.Outcome{Status: lrm.Timeout, RC: lrm.RCError, ExitReason: "no answer in time"}
