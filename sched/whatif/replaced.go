package whatif

import (
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/sched"
	"github.com/holdfast-ha/holdfast/sched/action"
	"github.com/holdfast-ha/holdfast/sched/model"
)

// replacedButSent are the primitives that a plan moves live although another agent has started them. The new agent
// would not know what arrives, and start a second service beside it. The scheduler does not compare agents on a node
// that is in standby or leaves.
func replacedButSent(r *sched.Result) (ids []string) {
	for _, a := range r.Transition.Steps {
		if a.Task != "migrate_to" || a.Rsc == nil || a.Node == nil {
			continue
		}
		if slices.ContainsFunc(a.Node.Records, func(h *model.History) bool { return h.Rsc == a.Rsc && !sameAgent(h) }) {
			ids = append(ids, primitiveOf(a))
		}
	}
	return ids
}

// stoppedOnArrival are the primitives of anonymous clones that a plan moves live to a node, and stops there as another
// instance. The scheduler does that when a probe has found the instance on its way, and takes it for running
// afterwards.
func stoppedOnArrival(r *sched.Result) (ids []string) {
	for _, a := range r.Transition.Steps {
		if a.Task != "migrate_from" || a.Rsc == nil || a.Rsc.Unique {
			continue
		}
		if slices.ContainsFunc(r.Transition.Steps, func(b *action.Action) bool {
			return b.Task == "stop" && b.Node == a.Node && b.Rsc != nil && b.Rsc != a.Rsc &&
				primitiveOf(b) == primitiveOf(a)
		}) {
			ids = append(ids, primitiveOf(a))
		}
	}
	return ids
}

// primitiveOf is the configured name of an action's resource.
func primitiveOf(a *action.Action) string {
	id, _, _ := strings.Cut(a.Rsc.ID, ":")
	return id
}

func sameAgent(h *model.History) bool {
	return !slices.ContainsFunc([]string{"class", "provider", "type"}, func(name string) bool {
		return h.XML.Get(name) != h.Rsc.XML.Get(name)
	})
}
