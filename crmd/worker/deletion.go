package worker

import (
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
	delete(w.expects, o.Rsc)
	delete(w.limits, o.Rsc)
	delete(w.calls, o.Rsc)
	delete(w.refusals, o.Rsc)
	out := []Output{Unregister{o.Rsc}}
	if l := w.runs[o.Rsc]; l != nil && l.over {
		delete(w.runs, o.Rsc) // if something still runs, it is stopped as it was started, also without a history
		if l.NeverRan {
			out = append(out, Forget{o.Rsc})
		}
	} else if l != nil && !l.interrupted {
		out = append(out, l.clearUnfinished()...) // a cleanup acknowledges a failure that the agent has reported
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
