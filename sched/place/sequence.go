package place

import (
	"cmp"
	"slices"

	"github.com/holdfast-ha/holdfast/sched/model"
)

// InStartOrder returns the instances of an ordered clone. They stop in reverse. An operation in flight cannot wait for
// another, so its instance has the first turn.
func InStartOrder(s *model.State, clone *model.Resource) []*model.Resource {
	turns := map[string]int{"start": -1, "promote": -1, "demote": 1, "stop": 1}
	instances := slices.Clone(ByNumber(s, clone))
	slices.SortStableFunc(instances, func(a, b *model.Resource) int {
		return cmp.Compare(turns[TaskInFlight(s, a)], turns[TaskInFlight(s, b)])
	})
	return instances
}

// TaskInFlight returns the operation that an earlier plan has begun for an instance, or "".
func TaskInFlight(s *model.State, instance *model.Resource) (task string) {
	instance.Primitives(func(p *model.Resource) {
		if st := s.Rsc(p); st.UnderWay {
			task = st.Pending
		}
	})
	return task
}
