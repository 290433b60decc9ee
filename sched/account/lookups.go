package account

import (
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/sched/compile"
	"github.com/holdfast-ha/holdfast/sched/model"
)

// lookups are indexes of a plan, each built at its first use. Without them, judging n stopped resources takes n scans
// of the plan.
type lookups struct {
	changes     map[*model.Resource][]compile.Change
	instances   map[string][]*model.Resource
	colocations map[string]*cibxml.Element
}

func (j *judge) changesOf(p *model.Resource) []compile.Change {
	if j.changes == nil {
		j.changes = map[*model.Resource][]compile.Change{}
		for _, c := range j.Transition.Changes() {
			j.changes[c.Resource] = append(j.changes[c.Resource], c)
		}
	}
	return j.changes[p]
}

// instancesOf returns the resources that were made from the element with this id.
func (j *judge) instancesOf(id string) []*model.Resource {
	if j.instances == nil {
		j.instances = map[string][]*model.Resource{}
		for _, r := range j.Model.All {
			j.instances[r.XMLID] = append(j.instances[r.XMLID], r)
		}
	}
	return j.instances[id]
}

func (j *judge) findColocation(id string) *cibxml.Element {
	if j.colocations == nil {
		j.colocations = map[string]*cibxml.Element{}
		for c := range j.Model.Doc.Child("configuration").Child("constraints").Tags("rsc_colocation") {
			j.colocations[c.ID()] = c
		}
	}
	return j.colocations[id]
}
