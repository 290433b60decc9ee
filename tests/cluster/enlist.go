package cluster

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/attrs"
	"github.com/holdfast-ha/holdfast/crmd/controller"
)

type enlisted = controller.JoinAnswer

// enlist asks a node to take orders.
func (d *crm) enlist(o controller.Enlist) {
	in := api.Enlist{DC: d.n.name, Generation: o.Generation}
	if o.Node == d.n.name {
		answer, err := d.enlistedBy(in)
		d.n.c.agents.returned(d.n, in.DC)
		d.post(func() { d.step(controller.EnlistResult{Node: o.Node, Answer: answer, Err: err}) })
		return
	}
	callCRM(d, o.Node, func(o *crm, reply func(enlisted, error)) { o.join(in, reply) }, func(a enlisted, err error) {
		result := a.Result(o.Node, err)
		result.IsRefusal = err != nil && !errors.Is(err, errTimeout) && !errors.Is(err, errRefused)
		result.IsTimeout = errors.Is(err, errTimeout)
		d.step(result)
		if err == nil {
			d.expect(o.Node, a.Session)
		}
	})
}

func (d *crm) enlistedBy(in api.Enlist) (api.Enlisted, error) {
	a, err := d.worker.Enlist(in)
	if err == nil {
		d.obeys = in.Generation
	}
	return a, err
}

// join is the node's side. It replaces its log first if the cluster went on without it.
func (d *crm) join(in api.Enlist, reply func(enlisted, error)) {
	if !slices.Contains(d.members(), in.DC) {
		reply(enlisted{}, fmt.Errorf("%s does not see %s as a member yet", d.n.name, in.DC))
		return
	}
	outdated := func() bool {
		return d.n.c.mistake != oldLog && d.raft.disk.content().Epoch < in.Generation.Epoch && len(d.raft.disk.servers().voters) > 0
	}
	if !outdated() {
		d.admit(in, reply)
		return
	}
	callCRM(d, in.DC, func(o *crm, reply func(replica, error)) { reply(o.raft.export(d.n.name), nil) }, func(snapshot replica, err error) {
		if err != nil {
			reply(enlisted{}, err)
			return
		}
		if d.n.full || snapshot.content().Epoch < in.Generation.Epoch {
			snapshot = replica{}
		}
		if outdated() {
			d.raft.replace(snapshot)
		}
		d.admit(in, reply)
	})
}

// admit makes the node follow the DC.
func (d *crm) admit(in api.Enlist, reply func(enlisted, error)) {
	d.after(100*time.Microsecond, func() {
		a, err := controller.AnswerJoin(d.machine, d.worker, in)
		if err == nil {
			d.obeys, a.Fresh = in.Generation, len(d.raft.disk.servers().voters) == 0
			d.step(controller.Enticed(d.n.name, in.DC))
			d.n.c.agents.returned(d.n, in.DC) // it has told what it runs
			d.report()
		}
		reply(a, err)
	})
}

// reportHere gives the worker's reports to the controller when this node is the DC.
func (d *crm) reportHere() {
	controller.DeliverOwnReports(d.machine, d.worker, d.session, func(in controller.NodeReported) {
		d.n.c.agents.heard(d, d.n.name, in.Updates.Updates)
		d.decide(in)
	})
}

// reportPause is the pause before a report is sent again.
const reportPause = 100 * time.Millisecond

// report sends the worker's reports to the DC, when that is another node.
func (d *crm) report() {
	if d.reporting {
		return
	}
	dc, up := d.worker.DC(), d.worker.Unsent()
	if dc == "" || dc == d.n.name || len(up.Updates) == 0 && !up.Lost {
		return
	}
	d.reporting = true
	changes := controller.TakeAttrChanges(d.machine, attrs.Channel{Peer: dc})
	deliver := func(o *crm, reply func(struct{}, error)) { reply(struct{}{}, o.take(up, changes)) }
	callCRM(d, dc, deliver, func(_ struct{}, err error) {
		d.reporting = false
		if err != nil {
			d.after(reportPause, d.report)
			return
		}
		if n := len(up.Updates); n > 0 {
			d.worker.Sent(up.Updates[n-1].Seq)
		}
		d.report()
	})
}

var errNotDC = errors.New("it is not the DC, or has not enlisted the node")

func (d *crm) take(in api.Updates, changes []attrs.Entry) error {
	if !d.machine.Takes(in.Node, in.Session) {
		return errNotDC
	}
	d.mergeAttributes(changes)
	if d.n.c.mistake != lostReport || d.n.c.rng.IntN(10) > 0 {
		d.n.c.agents.heard(d, in.Node, in.Updates)
		d.step(controller.NodeReported{Updates: in})
	}
	return nil
}
