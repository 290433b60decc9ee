package worker

import (
	"slices"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/crmd/history"
)

// Running lists the resources that are active on this node, with their class, provider and type.
func (w *Worker) Running() []history.Resource {
	var out []history.Resource
	for _, rsc := range w.hist.Known() {
		if agent, ok := w.hist.Agent(rsc); ok && w.hist.Active(rsc) {
			out = append(out, agent)
		}
	}
	return out
}

// Degraded lists the resources whose recurring monitor reports that they run in a degraded state.
func (w *Worker) Degraded() (list []api.DegradedResource) {
	for _, rsc := range w.hist.Known() {
		if reason, ok := w.hist.Degraded(rsc); ok {
			list = append(list, api.DegradedResource{Resource: rsc, Reason: reason})
		}
	}
	return list
}

// Parameters are the parameters with which the resource runs here.
func (w *Worker) Parameters(rsc string) map[string]string {
	if l := w.runs[rsc]; l != nil && !l.over {
		return l.Params
	}
	return nil
}

// HasStarted reports whether the cluster has started a resource on this node and not stopped it, also before crmd
// restarted.
func (w *Worker) HasStarted() bool {
	for _, l := range w.runs {
		if !l.over {
			return true
		}
	}
	return false
}

// HasParameter reports whether any resource that the cluster has started on this node has a matching parameter value.
func (w *Worker) HasParameter(matches func(value string) bool) bool {
	for _, l := range w.runs {
		for _, value := range l.Params {
			if matches(value) {
				return true
			}
		}
	}
	return false
}

// Active lists the resources that this node is known to run, for the log entry when it leaves.
func (w *Worker) Active() []string {
	return slices.DeleteFunc(w.hist.Known(), func(rsc string) bool { return !w.hist.Active(rsc) })
}

// ListMigrating returns the resources for which a node is running a part of a live migration, including the stop that
// cleans up the source.
func ListMigrating(w *Worker) (resources []string) {
	for _, o := range w.running {
		isCleanup := o.Task == "stop" && w.runs[o.Rsc] != nil && w.runs[o.Rsc].SentTo != ""
		if (o.Task == "migrate_to" || o.Task == "migrate_from" || isCleanup) &&
			!lrm.IsConnectionAgent(o.Class, o.Provider, o.Type) {
			resources = append(resources, o.Rsc)
		}
	}
	slices.Sort(resources)
	return resources
}
