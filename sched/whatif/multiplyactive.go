package whatif

import (
	"slices"

	"github.com/holdfast-ha/holdfast/sched"
)

// findWronglySpared names the resources that multiple-active=stop_unexpected leaves alone on a node without a healthy
// instance. The plan would skip their start, or lose track of the target of a failed migration.
func findWronglySpared(r *sched.Result) (ids []string) {
	for _, x := range r.Model.All {
		st := r.Transition.S.Rsc(x)
		if !st.UnexpectedStop {
			continue
		}
		if next := r.Assignment.Location(x, false); next != nil && !slices.Contains(st.Healthy, next) {
			ids = append(ids, x.XMLID)
		}
	}
	return ids
}
