package worker

import (
	"maps"
	"slices"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/lrm"
)

// A probe that finds no agent, unit, program or configuration file keeps its resource off the node. A probe changes
// nothing, so it is safe to repeat for any agent. The DC hears nothing until one succeeds: the software may be absent
// on purpose.

// failedProbe is the last probe of a resource that could not tell whether it runs.
type failedProbe struct {
	order api.Order // its key is not a transition key, so it triggers no alert
	// isSoft is set if a successful stop lets the resource start here anyway.
	isSoft bool
	timer  retryTimer
}

func isConclusive(r Result) bool { return found(r) || r.RC == lrm.RCNotRunning }

// trackProbe takes the result of an operation that the DC has sent.
func (f *refusal) trackProbe(r Result) {
	switch o := r.Order; {
	case isProbe(o) && !isConclusive(r):
		o.Key = "reprobe " + o.Key
		f.probe = &failedProbe{order: o, isSoft: r.RC == lrm.RCError, timer: retryTimer{isArmed: true}}
	case isProbe(o), begins(o.Task), o.Task == "stop" && r.RC == lrm.RCOK && f.probe != nil && f.probe.isSoft:
		f.probe = nil
	}
}

// takeReprobe reports whether a result is from RepeatProbes. A conclusive one makes the resource due for TryAgain.
func (f *refusal) takeReprobe(r Result) bool {
	if f == nil || f.probe == nil || f.probe.order.Key != r.Order.Key {
		return false
	}
	if r.Status == lrm.Done && isConclusive(r) {
		f.probe, f.due = nil, true
	} else {
		f.probe.timer.isArmed, f.probe.timer.deadline = true, 0
	}
	return true
}

// RepeatProbes returns the failed probes whose backoff has expired. Once that has reached its maximum, the fault has
// not been a passing one, and a probe is repeated only while its resource runs nowhere: software that is being set up
// on this node must not be started before it is needed.
func RepeatProbes(w *Worker, nowSeconds int64, elsewhere func(rsc string) bool) (out []Output) {
	for _, rsc := range slices.Sorted(maps.Keys(w.refusals)) {
		p := w.refusals[rsc].probe
		if p == nil || !p.timer.poll(nowSeconds) || len(w.running) > 0 || !w.neverRanHere(rsc) ||
			p.timer.backoff == maxTimedRetry && elsewhere(rsc) {
			continue
		}
		p.timer.isArmed = false
		out = append(out, Submit{Order: p.order})
	}
	return out
}
