package worker

import (
	"maps"
	"slices"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/lrm"
)

// delete forgets the history of a resource and its operations in flight. It waits for an operation that changes the
// resource's state, because only its result tells what runs.
func (w *Worker) delete(o api.Order) []Output {
	if w.isChanging(o.Rsc) {
		w.deletions[o.Rsc] = append(w.deletions[o.Rsc], o)
		return nil
	}
	w.hist.Delete(o.Rsc)
	delete(w.limits, o.Rsc)
	delete(w.calls, o.Rsc)
	delete(w.refusals, o.Rsc)
	out := []Output{Unregister{o.Rsc}}
	if l := w.runs[o.Rsc]; l != nil && l.over {
		delete(w.runs, o.Rsc) // if something still runs, it is stopped as it was started, also without a history
		if l.NeverRan {
			out = append(out, Forget{o.Rsc})
		}
	} else if l != nil {
		out = slices.Concat(out, l.endBlock(), l.acknowledgeFailure())
	}
	// The configuration may have changed since a migration began, so the next probe also tries its parameters.
	if s, isExpected := w.expects.find(o.Rsc); isExpected && w.neverRanHere(o.Rsc) {
		w.runs[o.Rsc], out = &run{Started: s}, append(out, Remember{s})
	}
	if o.Meta["migrate_target"] == w.node { // any other deletion may come while the migration is still in flight
		out = append(out, w.expects.remove(o.Rsc)...)
	}
	w.forget(o.Rsc)
	w.deleted(o)
	return out
}

// deleted confirms the order.
func (w *Worker) deleted(o api.Order) {
	w.report(o.Rsc, &api.OpEvent{Key: o.Key, Rsc: o.Rsc, Op: lrm.Op{Task: "delete", CallID: -1}})
}

// deleteAfter carries out the deletions that have waited for an operation. If it has failed, the history stays, because the
// failure is newer than the order.
func (w *Worker) deleteAfter(rsc string, ok bool) []Output {
	waiting := w.deletions[rsc]
	if waiting == nil || w.isChanging(rsc) {
		return nil
	}
	delete(w.deletions, rsc)
	var out []Output
	for _, o := range waiting {
		if ok {
			out = append(out, w.delete(o)...)
		} else {
			w.deleted(o)
		}
	}
	return out
}

// clearFailure deletes the record of a failure. If no recovery has followed that of a monitor, the active monitors may
// still be failing, and report only changes. So they are cancelled, and the DC requests new ones.
func clearFailure(w *Worker, o api.Order) (out []Output) {
	records := w.hist.Element(o.Rsc)
	failure := lrm.ParseOp(records.Find("lrm_rsc_op", o.Rsc+"_last_failure_0"))
	last := lrm.ParseOp(records.Find("lrm_rsc_op", o.Rsc+"_last_0"))
	if w.hist.ClearFailure(o.Rsc, o.Task, o.Interval) && failure.IntervalMs > 0 && failure.CallID > last.CallID {
		out = w.runs[o.Rsc].endBlock()
		for _, key := range slices.Sorted(maps.Keys(w.recurring[o.Rsc])) {
			monitor := w.recurring[o.Rsc][key]
			if _, isNew := w.running[monitor.Key]; !isNew {
				w.hist.EndRecurring(o.Rsc, monitor.Task, monitor.Interval)
				delete(w.recurring[o.Rsc], key)
				out = append(out, Cancel{o.Rsc, monitor.Task, monitor.Interval})
			}
		}
	}
	w.report(o.Rsc, nil)
	return out
}
