package worker

import (
	"fmt"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/crmd/history"
)

// result makes the history's record from an executor's result.
func (w *Worker) result(r Result) history.Result {
	o := r.Order
	key, err := lrm.ParseKey(o.Key)
	if err != nil {
		key = lrm.Key{Action: r.CallID, Transition: -1, UUID: lrm.NoUUID}
	}
	// A promotion applies no new parameter, so its digest must not hide a restart or a reload that is still due.
	if l := w.runs[o.Rsc]; o.Task == "promote" && l != nil && !l.over && l.sameAgent(o) {
		o.Params = l.Params
	}
	params := make(map[string]string, len(o.Params)+len(o.Meta))
	for n, v := range o.Params {
		params[n] = v
	}
	for n, v := range o.Meta {
		params["CRM_meta_"+n] = v
	}
	origin := "do_update_resource"
	if o.Task == "migrate_to" || o.Task == "migrate_from" {
		origin = lrm.OriginMigration
	} else if r.inconclusive {
		origin = lrm.OriginInconclusive
	} else if r.Status != lrm.Pending && w.runs[o.Rsc].hidesPromotion(r) {
		origin = lrm.OriginPromoted
	}
	return history.Result{
		Resource: history.Resource{ID: o.Rsc, Class: o.Class, Provider: o.Provider, Type: o.Type, Container: o.Meta["container"]},
		Params:   params, Agent: r.Agent, Lock: o.ShutdownLock,
		Op: lrm.Op{Key: lrm.OpKey(o.Rsc, o.Task, o.Interval), Task: o.Task, IntervalMs: o.Interval, FeatureSet: o.FeatureSet,
			Origin: origin, Transition: key, Status: r.Status, RC: r.RC, ExitReason: r.ExitReason, CallID: r.CallID,
			LastRCChange: r.LastChange, ExecMs: r.ExecMs, QueueMs: r.QueueMs + waited(r),
			MigrateSource: o.Meta["migrate_source"], MigrateTarget: o.Meta["migrate_target"]},
	}
}

// waited is the time that the throttle has delayed the operation. It is added to the queue time, but only for the first
// run.
func waited(r Result) int64 {
	if r.Again {
		return 0
	}
	return r.Order.Waited
}

// nextCallID numbers a failure that did not come from the executor. The scheduler orders records by call ID, and takes
// -1 for an operation in flight. This ID is above that of every earlier result, and not above that of the recovery.
func (w *Worker) nextCallID(rsc string) int { return w.calls[rsc] + 1 }

// Result takes a result of the executor.
func (w *Worker) Result(r Result) []Output {
	o := r.Order
	if w.refusals[o.Rsc].takeReprobe(r) {
		return nil
	}
	opKey := lrm.OpKey(o.Rsc, o.Task, o.Interval)
	if r.Status == lrm.Cancelled {
		if _, waits := w.running[o.Key]; waits {
			w.takenBack(o)
		}
		if orderKey, asked := w.cancels[opKey]; asked {
			delete(w.cancels, opKey)
			w.cancelled(opKey, orderKey, o)
		}
		return w.deleteAfter(o.Rsc, true)
	}
	asked, waits := w.running[o.Key]
	if !waits && !(r.Again && w.recurring[o.Rsc][opKey].Key == o.Key) {
		return nil // the resource was deleted meanwhile, or the recurring operation was replaced
	}
	if r.CallID < 0 {
		r.CallID = w.nextCallID(o.Rsc)
	} else {
		w.calls[o.Rsc] = max(w.calls[o.Rsc], r.CallID)
	}
	r.Order.Waited, r.Order.Ends, r.Order.ShutdownLock = asked.Waited, asked.Ends, asked.ShutdownLock
	if w.refusedAlike(r) {
		r.Status, r.RC = lrm.Done, lrm.RCOK
	}
	counts, out := w.learn(r)
	if counts == nil {
		return out
	}
	r = *counts
	w.note(r)
	delete(w.during, o.Key)
	delete(w.running, o.Key)
	if l := w.runs[o.Rsc]; l.trackRole(r) {
		out = append(out, Remember{l.Started})
	}
	if changesState(o) && !w.isChanging(o.Rsc) {
		out = append(out, w.runs[o.Rsc].finishOperation(r)...)
	}
	h := w.result(r)
	if o.Task == "stop" && h.Op.Failed() && w.neverRan(r.Order) {
		h.Op.Origin, h.Params = lrm.OriginNeverRan, w.ordered[o.Key] // so that a later change of the configuration corrects it
	}
	delete(w.ordered, o.Key)
	if o.Task == "stop" {
		w.told.dropResource(o.Rsc)
	}
	w.hist.Record(h)
	out = append(out, w.runs[o.Rsc].trackBlock(r, h.Op.Failed())...)
	event := &api.OpEvent{Key: o.Key, Rsc: o.Rsc, Op: h.Op, Recorded: !history.Unrecorded(o.Task), Output: r.Output, Hang: r.Hang, Fatal: r.Fatal}
	if o.Task == "migrate_to" {
		event.Params = o.Params
		if l := w.runs[o.Rsc]; l != nil {
			event.Params = l.Params // the target must not get the OpParams of migrate_to
		}
	}
	w.report(o.Rsc, event)
	return append(out, w.deleteAfter(o.Rsc, !h.Op.Failed())...)
}

// Fail records a failure that has not happened, for crm_resource --fail.
func (w *Worker) Fail(rsc string, nowSeconds int64) error {
	return w.failAsync(rsc, "Simulated failure", nowSeconds)
}

func (w *Worker) failAsync(rsc, reason string, nowSeconds int64) error {
	agent, ok := w.hist.Agent(rsc)
	if !ok {
		return fmt.Errorf("resource %s has no history on %s", rsc, w.node)
	}
	call := w.nextCallID(rsc)
	op := lrm.Op{Key: lrm.OpKey(rsc, "asyncmon", 0), Task: "asyncmon", Origin: "do_update_resource", RC: lrm.RCError,
		FeatureSet: cib.FeatureSet, Transition: lrm.Key{Action: call, Transition: -1, UUID: lrm.NoUUID},
		ExitReason: reason, CallID: call, LastRCChange: nowSeconds}
	w.hist.Record(history.Result{Resource: agent, Op: op})
	w.report(rsc, &api.OpEvent{Key: op.Transition.String(), Rsc: rsc, Op: op, Recorded: true})
	return nil
}
