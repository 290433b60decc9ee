package worker

import (
	"strings"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
)

// Instance is what this node knows of one instance of a primitive.
type Instance struct {
	// History is its lrm_resource, nil before the first operation.
	History *cibxml.Element
	// Pending is the task in flight that changes its role, "" for none. The history may not record it.
	Pending string
}

// Instances returns the instances of a primitive that have a history here. Only a unique clone has more than one.
func (w *Worker) Instances(primitive string) (list []Instance) {
	for _, rsc := range w.hist.Known() {
		if id, _, _ := strings.Cut(rsc, ":"); id != primitive {
			continue
		}
		x := Instance{History: w.hist.Element(rsc)}
		for _, o := range w.running {
			changes := begins(o.Task) || ends(o.Task) || o.Task == "promote"
			if o.Rsc == rsc && changes && o.Task > x.Pending { // the comparison makes the choice reproducible
				x.Pending = o.Task
			}
		}
		list = append(list, x)
	}
	return list
}
