package whatif

import (
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/sched"
	"github.com/holdfast-ha/holdfast/sched/action"
	"github.com/holdfast-ha/holdfast/sched/model"
	"github.com/holdfast-ha/holdfast/sched/scalar"
)

// A bundle promotes only after all its replicas have started, and each cluster node in turn would wait a whole timeout
// for one that cannot be connected. After the first such failure, the promotion goes first. The follow-up plan tries
// the next node.

// findUnreachableReplicas returns the connections that a promotion waits for, although their start has failed before.
func findUnreachableReplicas(r *sched.Result) (connections []*model.Resource) {
	for _, a := range r.Transition.Steps {
		hasFailedStart := func(host *model.Node) bool {
			count, _ := r.Model.RawFailCount(a.Rsc, host)
			return count >= scalar.Inf
		}
		if a.Task == "start" && a.Rsc != nil && a.Rsc.Connection && a.Rsc.Bundled() &&
			slices.ContainsFunc(r.Model.Nodes, hasFailedStart) && promotesInBundle(r, a.Rsc) {
			connections = append(connections, a.Rsc)
		}
	}
	return connections
}

// promotesInBundle reports whether a plan promotes any replica in the bundle of a connection.
func promotesInBundle(r *sched.Result, connection *model.Resource) bool {
	return slices.ContainsFunc(r.Transition.Steps, func(a *action.Action) bool {
		return a.Task == "promote" && a.Rsc != nil && a.Rsc.Kind == model.Primitive &&
			a.Rsc.Outermost().ID == connection.Outermost().ID
	})
}

// skipUnreachableReplicas plans without those connections, unless a bundle would lose its promotion.
func skipUnreachableReplicas(in sched.Input, r *sched.Result, opt sched.Options) (sched.Input, *sched.Result) {
	connections, edited := findUnreachableReplicas(r), in
	if len(connections) == 0 {
		return in, r
	}
	for _, c := range connections {
		edited.Doc = editNodeState(edited.Doc, c.ID, func(state *cibxml.Element) *cibxml.Element {
			return state.WithAttr(lrm.AttrUnreachableFrom, strings.Join(onlineMembers(r.Model), " "))
		})
	}
	without := sched.Schedule(edited, opt)
	if slices.ContainsFunc(connections, func(c *model.Resource) bool { return !promotesInBundle(without, c) }) {
		return in, r
	}
	return edited, without
}
