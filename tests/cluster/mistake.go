package cluster

import (
	"slices"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/crmd/controller"
	"github.com/holdfast-ha/holdfast/crmd/executor/opqueue"
	"github.com/holdfast-ha/holdfast/crmd/worker"
)

// mistake is something that is done wrong on purpose, between the daemons' machines and the world, to see that it is found.
type mistake string

// Fencing.
const (
	earlyProof   mistake = "a fence counts before it has happened"
	failedProof  mistake = "a fence that failed counts"
	eternalProof mistake = "a node that was fenced once counts as fenced for ever"
)

// Views and offices.
const (
	oldView     mistake = "a view is believed after a standstill"
	falseQuorum mistake = "a part without quorum goes on"
)

const (
	oldMirror mistake = "an old DC's mirror is believed"
	oldOrders mistake = "an old DC's orders are obeyed"
)

// Operations.
const (
	forgottenFlights      mistake = "a new plan forgets what is under way"
	presentStop           mistake = "a resource is stopped with the parameters that it has now"
	forgottenStart        mistake = "a crmd that restarts forgets with what it has started resources"
	forgottenInterruption mistake = "a crmd that restarts forgets the operations that it has interrupted"
	forgottenTickets      mistake = "a crmd that restarts forgets the tickets"
	blindProbe            mistake = "a probe finds nothing"
	falseSuccess          mistake = "a start that failed is reported as a success"
	lostReport            mistake = "a report is acknowledged and does not count"
	lostFailure           mistake = "the failure of a monitor is not reported"
	overtaking            mistake = "a lost start is overtaken and then repeated"
	lostAbort             mistake = "a change of the configuration does not reach a DC in a transition"
)

// The configuration log.
const (
	doubleVote  mistake = "a node votes twice in a term"
	earlyCommit mistake = "a write is acknowledged before a majority has it"
	earlyAnew   mistake = "the log is started anew without a proof"
	oldLog      mistake = "an old log is kept"
	freshVote   mistake = "a node without log votes"

	skippedPreVote   mistake = "a returning node skips the pre-vote"
	needlessElection mistake = "the loss of a follower starts an election"
)

// Remote nodes.
const (
	unannounced        mistake = "the members never learn that a remote node is connected"
	ignoredUnconfirmed mistake = "a new DC plans without the remote nodes that it has not heard from"
	hostOnlyProbes     mistake = "only the host of a connection probes its remote node"
	blindConnection    mistake = "a probe of a remote node always succeeds"
	unreportedRestart  mistake = "holdfast-remote does not report that it has restarted"
	volatileRecords    mistake = "the records of remote nodes end with a boot"
	unreportedSilence  mistake = "a host does not report that a remote node is silent"
)

var remoteMistakes = []mistake{unannounced, ignoredUnconfirmed, hostOnlyProbes, blindConnection, unreportedRestart,
	unreportedSilence, volatileRecords}

var mistakes = []mistake{
	earlyProof, failedProof, eternalProof, oldView, falseQuorum, forgottenFlights, presentStop, forgottenStart, blindProbe,
	falseSuccess, lostReport, lostFailure, overtaking, lostAbort, doubleVote, earlyCommit, earlyAnew, oldMirror, oldOrders, oldLog, freshVote,
	skippedPreVote, needlessElection, forgottenTickets, forgottenInterruption,
}

// proofTooMuch reports whether a fence counts without having been made, or although it has failed.
func (d *crm) proofTooMuch(req api.FenceRequest) bool {
	switch d.n.c.mistake {
	case earlyProof:
		return true
	case eternalProof:
		return slices.ContainsFunc(d.n.fences.history, func(e api.FenceEvent) bool {
			return e.Target == req.Target && e.State == api.FenceDone && e.Result.Proven()
		})
	}
	return false
}

// proof is a fence's result as crmd is told.
func (c *Cluster) proof(r api.FenceResult) api.FenceResult {
	if c.mistake == failedProof {
		r.Status, r.RC = 0, 0
	}
	return r
}

// planned is the document that the scheduler gets.
func (c *Cluster) planned(doc *cibxml.Element) *cibxml.Element {
	if c.mistake != forgottenFlights && c.mistake != ignoredUnconfirmed {
		return doc
	}
	status := doc.Child("status")
	in := lrm.ParsePlanInput(status)
	if c.mistake == forgottenFlights {
		in.InFlight = nil
	} else {
		in.Unconfirmed = nil
	}
	next := lrm.WithoutPlanInput(status)
	if e := in.XML(); e != nil {
		next = next.WithChild(nil, e)
	}
	return doc.WithChild(status, next)
}

// addressed are orders as the worker gets them.
func (d *crm) addressed(orders api.Orders) api.Orders {
	if d.n.c.mistake == oldOrders {
		orders.DC, orders.Generation = d.worker.DC(), d.obeys
	}
	return orders
}

// handed is an order as the courier gets it.
func (d *crm) handed(o controller.Send) controller.Send {
	if d.n.c.mistake != overtaking {
		return o
	}
	if o.Order.Kind == api.OrderOp {
		d.given = append(d.given, o.Order)
	} else if i := slices.IndexFunc(d.given, func(g api.Order) bool { return g.Key == o.Order.Key }); i >= 0 {
		o.Order = d.given[i]
	}
	o.Earlier = nil
	return o
}

// believes reports whether a follower takes the status of a DC.
func (d *crm) believes(dc *crm) bool {
	return d.worker.DC() == dc.n.name || d.n.c.mistake == oldMirror
}

// submitted is an operation as the executor gets it.
func (d *runner) submitted(x worker.Submit) api.Order {
	o := x.Order
	if d.n.c.mistake == presentStop && o.Task == "stop" && o.Class != "stonith" {
		o.Params = map[string]string{"address": d.n.c.configured(o.Rsc + "-a")}
	}
	return o
}

// told is a result as the worker gets it, false when it does not get it.
func (d *runner) told(r opqueue.Result) (opqueue.Result, bool) {
	switch m := d.n.c.mistake; {
	case m == falseSuccess && r.Op.Task == "start" && r.Status == lrm.Done:
		r.RC = lrm.RCOK
	case m == blindProbe && r.Op.Task == "monitor" && !r.Op.Recurring():
		r.RC = lrm.RCNotRunning
	case m == lostFailure && r.Op.Recurring() && r.RC != lrm.RCOK && !r.Cancelled:
		return r, false
	}
	return r, true
}

// hears reports whether the controller is told of a new configuration.
func (d *crm) hears() bool {
	return d.n.c.mistake != lostAbort || d.machine.State() != "S_TRANSITION_ENGINE"
}

// decided is called for what people are told of the controller's decisions.
func (d *crm) decided(o controller.Note) {
	if d.n.c.mistake == earlyAnew && o.Kind == "dc" && d.machine.Acting() {
		d.post(func() { d.raft.perform(controller.Recover{}) })
	}
}
