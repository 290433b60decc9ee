package whatif

import (
	"slices"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/lrm"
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

// findSparedRestarts names the resources that stop_unexpected spares although they have to restart for another reason,
// such as a changed parameter or the restart of a dependency. A plan without their surplus instances shows that.
func findSparedRestarts(in sched.Input, r *sched.Result, opt sched.Options) (ids []string) {
	spared := make(map[string]string) // nodes by resource
	for _, n := range r.Model.Nodes {
		for _, h := range n.Records {
			if h.Rsc == nil {
				continue
			}
			st, next := r.Transition.S.Rsc(h.Rsc), r.Assignment.Location(h.Rsc, false)
			if st.UnexpectedStop && next != nil && next != n && slices.Contains(st.Running, n) {
				spared[h.Rsc.ID], in.Doc = next.Name, withoutHistory(in.Doc, n.Name, h.XML.ID())
			}
		}
	}
	if len(spared) == 0 {
		return nil
	}
	for _, a := range sched.Schedule(in, opt).Transition.Steps {
		if a.Task == "stop" && a.Rsc != nil && a.Node != nil && spared[a.Rsc.ID] == a.Node.Name {
			ids = append(ids, a.Rsc.XMLID)
		}
	}
	return ids
}

// withoutHistory hides a resource's records on a node, and its operations in flight there.
func withoutHistory(doc *cibxml.Element, node, resource string) *cibxml.Element {
	isHere := func(f lrm.InFlight) bool { return f.Node == node && f.Resource == resource }
	doc = editPlanInput(doc, func(p *lrm.PlanInput) { p.InFlight = slices.DeleteFunc(p.InFlight, isHere) })
	return editNodeState(doc, node, func(state *cibxml.Element) *cibxml.Element {
		section := state.Child("lrm")
		list := section.Child("lrm_resources")
		if list == nil {
			return state
		}
		kept := slices.DeleteFunc(slices.Clone(list.Children),
			func(e *cibxml.Element) bool { return e.ID() == resource })
		return state.WithChild(section, section.WithChild(list, list.WithChildren(kept)))
	})
}
