package crmd

import (
	"context"
	"fmt"
	"log/slog"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/cib/metadata"
	"github.com/holdfast-ha/holdfast/crmd/confirm"
	"github.com/holdfast-ha/holdfast/crmd/controller"
	"github.com/holdfast-ha/holdfast/crmd/executor"
	"github.com/holdfast-ha/holdfast/crmd/incident"
	"github.com/holdfast-ha/holdfast/crmd/notify"
	"github.com/holdfast-ha/holdfast/crmd/started"
	"github.com/holdfast-ha/holdfast/crmd/worker"
	"github.com/holdfast-ha/holdfast/daemon/loop"
)

// operations carries out what the DC orders this node to do with resources. The loop owns all of it but exec.
type operations struct {
	node   string
	calls  *loop.Queue
	tasks  *tasks
	worker *worker.Worker
	// confirm holds back monitors without an answer while the host is starved.
	confirm   *confirm.Machine
	exec      *executor.Executor
	started   started.Files
	reports   *reports
	host      *host
	agents    *notify.Agents
	counts    *counts
	incidents *incidents
	timeline  *timeline
	view      func() *api.View
	// leave has this node leave the cluster.
	leave func()
	// fenced is set when this node was fenced and is leaving: no order is carried out any more.
	fenced bool
	log    *slog.Logger
}

// obey gives the worker orders and carries out what it says. Only the loop calls it.
func (o *operations) obey(orders api.Orders) error {
	if v := o.view(); v != nil && v.Stale {
		return fmt.Errorf("%s refuses to start resources: its membership view may be stale", o.node)
	}
	out, err := o.worker.Orders(orders)
	o.act(out)
	o.reports.poke()
	return err
}

// act carries out what the worker says. Only the loop calls it.
func (o *operations) act(out []worker.Output) {
	for _, x := range out {
		switch x := x.(type) {
		case worker.Remember:
			o.started.Keep(x.Started)
		case worker.Forget:
			o.started.Drop(x.Rsc)
		case worker.RememberArrival:
			o.started.Arrivals().Keep(x.Started)
		case worker.ForgetArrival:
			o.started.Arrivals().Drop(x.Rsc)
		case worker.Submit:
			o.submit(x)
		case worker.Cancel:
			if !o.exec.Cancel(x.Rsc, x.Task, x.Interval) {
				o.worker.NothingToCancel(x)
			}
		case worker.Unregister:
			o.exec.Unregister(x.Rsc)
			o.judge(time.Now(), confirm.Forget{Rsc: x.Rsc})
		case worker.Leave:
			o.leave()
		}
	}
}

// submit gives an operation to the executor. An operation that it does not take has failed.
func (o *operations) submit(s worker.Submit) {
	if o.fenced {
		return
	}
	if _, err := o.exec.Submit(s.Op()); err != nil {
		o.log.Warn("the executor rejected an operation", "op", s.Order.Rsc+" "+s.Order.Task, "err", err)
		o.act(o.worker.Result(s.Rejected(err)))
	}
}

// ended takes a result of the executor.
func (o *operations) ended(r executor.Result) {
	if r.Deleted {
		return
	}
	o.agents.Ended(r)
	o.counts.result(r)
	w := worker.NewResult(r, func() (*metadata.Agent, error) {
		ctx, cancel := context.WithTimeout(o.tasks.ctx, metadataTimeout)
		defer cancel()
		return o.exec.Metadata(ctx, r.Op.Class, r.Op.Provider, r.Op.Type)
	})
	in := confirm.Ended{Result: w}
	if r.Status == lrm.Timeout {
		in.Starved = o.host.starved(time.Duration(r.Op.TimeoutMs) * time.Millisecond)
		in.Result.Hang = o.host.hang(r.ExitReason, in.Starved, hungProcesses(r))
	}
	_ = o.calls.Post(func(now time.Time) { o.judge(now, in) }) // fails only when the daemon ends
}

// hungProcesses are those of an agent that gave no answer.
func hungProcesses(r executor.Result) (list []api.HungProcess) {
	for _, p := range r.Hang {
		list = append(list, api.HungProcess{PID: p.PID, PPID: p.PPID, Comm: p.Comm, State: p.State, WChan: p.WChan, Stack: p.Stack})
	}
	return list
}

// metadataTimeout bounds how long a result waits for the agent's metadata, which only its digests need.
const metadataTimeout = 5 * time.Second

// judge lets results count. A monitor without an answer on a starved host is confirmed first. Only the loop calls it.
func (o *operations) judge(now time.Time, in confirm.Input) {
	for _, x := range o.confirm.Step(now, in) {
		switch x := x.(type) {
		case confirm.Deliver:
			o.act(o.worker.Result(x.Result))
			o.reports.now(now)
		case confirm.Again:
			o.submit(worker.Submit{Order: x.Result.Order})
		case confirm.Held:
			text := fmt.Sprintf("no answer from the monitor of %s (attempt %d of at most %d) on an overloaded host: "+
				"%s; retrying before it counts as failed",
				x.Result.Order.Rsc, x.Tries, x.Of, x.Starved)
			o.held(now, x.Result, text, false)
		case confirm.Answered:
			o.held(now, x.Result, fmt.Sprintf("the monitor of %s answered %d ms after its first timeout",
				x.Result.Order.Rsc, x.After.Milliseconds()), true)
		}
	}
}

// held tells of a monitor that is confirmed first. over says that it has answered.
func (o *operations) held(now time.Time, r worker.Result, text string, over bool) {
	o.timeline.note(now, controller.Note{Kind: "op-late", Subject: r.Order.Rsc, Text: text, Loud: true})
	o.incidents.step(now, incident.MonitorHeld{Op: r.Order.Key, Resource: r.Order.Rsc, Text: text, Hang: r.Hang, Over: over})
}

// hung makes the monitor of a resource fail whose processes hang.
func (o *operations) hung(h worker.Hang) {
	_ = o.calls.Post(func(now time.Time) { // fails only when the daemon ends
		if o.worker.Hung(h, now.Unix()) {
			o.reports.now(now)
		}
	})
}

// fail records a failure that an administrator reports.
func (o *operations) fail(ctx context.Context, rsc string) error {
	err, stopping := loop.Ask(ctx, o.calls, func() error {
		now := time.Now()
		err := o.worker.Fail(rsc, now.Unix())
		o.reports.now(now)
		return err
	})
	return firstError(stopping, err)
}
