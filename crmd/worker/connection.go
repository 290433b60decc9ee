package worker

import (
	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/lrm"
)

// failOnOrder records the failure of a resource that the DC has declared failed: as the result of its recurring
// monitor, whose on-fail then applies, or without one as an asynchronous failure.
func (w *Worker) failOnOrder(o api.Order) {
	monitor, ok := w.monitor(o.Rsc)
	if _, pending := w.running[monitor.Key]; !ok || pending {
		_ = w.failAsync(o.Rsc, o.Reason, o.At) // without a history nothing runs that could fail
		return
	}
	w.Result(Result{Order: monitor, CallID: -1, Status: lrm.Done, RC: lrm.RCError, ExitReason: o.Reason,
		LastChange: o.At, Again: true})
}
