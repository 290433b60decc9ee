package planner

import (
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/sched"
	"github.com/holdfast-ha/holdfast/sched/model"
)

// replacedButSent are the primitives that a plan moves live although another agent has started them. The new agent would not know what
// arrives, and start a second service beside it. The scheduler does not compare agents on a node that is in standby or leaves.
func replacedButSent(r *sched.Result) (ids []string) {
	for _, a := range r.Transition.Steps {
		if a.Task != "migrate_to" || a.Rsc == nil || a.Node == nil {
			continue
		}
		if slices.ContainsFunc(a.Node.Records, func(h *model.History) bool { return h.Rsc == a.Rsc && !sameAgent(h) }) {
			id, _, _ := strings.Cut(a.Rsc.ID, ":")
			ids = append(ids, id)
		}
	}
	return ids
}

func sameAgent(h *model.History) bool {
	return !slices.ContainsFunc([]string{"class", "provider", "type"}, func(name string) bool { return h.XML.Get(name) != h.Rsc.XML.Get(name) })
}
