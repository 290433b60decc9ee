package worker

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/lrm"
)

// Hang is a resource whose processes hang. If Fatal is set, the resource leaves the node. StopLimit is the most time, in
// ms, that each operation that ends the resource may take until it is started again; with 0 they keep their timeouts.
type Hang struct {
	Resource  string
	Fatal     bool
	Hang      *api.Hang
	StopLimit int64
}

// Hung records that a resource's monitor has failed because its processes hang, which the monitor itself may not notice.
// Nothing is recorded for a resource without a recurring monitor.
func (w *Worker) Hung(h Hang, nowSeconds int64) bool {
	o, ok := w.monitor(h.Resource)
	if !ok {
		return false
	}
	w.limits[h.Resource] = h.StopLimit
	agent, _ := w.hist.Agent(h.Resource)
	o.Class, o.Provider, o.Type = agent.Class, agent.Provider, agent.Type
	w.Result(Result{Order: o, CallID: -1, Status: lrm.Done, RC: lrm.RCError, ExitReason: h.Hang.Reason, LastChange: nowSeconds, Again: true, Hang: h.Hang, Fatal: h.Fatal})
	return true
}

// Promoted reports whether a resource is promoted on this node, according to its history.
func (w *Worker) Promoted(rsc string) bool { return w.hist.Promoted(rsc) }

// Monitored reports whether a recurring monitor of the resource is active here.
func (w *Worker) Monitored(rsc string) bool {
	_, ok := w.monitor(rsc)
	return ok
}

// Unheeded reports whether on-fail says that nothing is done about a failure of the resource's recurring monitor.
func (w *Worker) Unheeded(rsc string) bool {
	o, _ := w.monitor(rsc)
	return slices.Contains([]string{"ignore", "nothing", "block"}, strings.ToLower(o.Meta["on_fail"]))
}

// monitor is the order of the resource's recurring monitor with the shortest interval.
func (w *Worker) monitor(rsc string) (best api.Order, ok bool) {
	for _, o := range w.recurring[rsc] {
		if o.Task == "monitor" && (!ok || o.Interval < best.Interval) {
			best, ok = o, true
		}
	}
	return best, ok
}

// limit shortens the timeout of an operation that ends a resource whose processes hang. The environment is changed too,
// because an agent reads its timeout there.
func (w *Worker) limit(o *api.Order) {
	switch o.Task {
	case "start":
		delete(w.limits, o.Rsc)
	case "stop", "demote":
		ms := w.limits[o.Rsc]
		if ms == 0 || o.Timeout <= ms || o.Meta["on_fail"] == "block" {
			return
		}
		o.Timeout, o.Meta = ms, maps.Clone(o.Meta)
		if o.Meta != nil {
			o.Meta["timeout"] = strconv.FormatInt(ms, 10)
		}
	}
}
