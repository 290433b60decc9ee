package whatif

import (
	"cmp"
	"slices"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/sched"
	"github.com/holdfast-ha/holdfast/sched/action"
	"github.com/holdfast-ha/holdfast/sched/model"
)

// findLostPromotions returns the instances that stay promoted, but whose restart lacks the promotion, or whose repeated
// promotion lacks the monitor. The former would fail and be restarted again, and the latter would run unmonitored.
func findLostPromotions(r *sched.Result) (lost []lrm.Place) {
	for _, a := range r.Transition.Steps {
		if a.Rsc == nil || a.Rsc.Kind != model.Primitive || a.Is(action.Optional) {
			continue
		}
		st := r.Assignment.S.Rsc(a.Rsc)
		if st.NextRole != model.Promoted {
			continue
		}
		p := r.Transition.B.Newest(a.Rsc, "promote", a.Node)
		isLeftOut := func(l action.Link) bool { return l.Action.Task == "monitor" && l.Action.Is(action.Optional) }
		if a.Task == "start" && st.Role == model.Promoted && p != nil && p.Is(action.Optional) ||
			a == p && slices.ContainsFunc(p.After, isLeftOut) {
			lost = append(lost, lrm.Place{Node: a.Node.Name, Resource: cmp.Or(a.Rsc.HistoryName, a.Rsc.ID)})
		}
	}
	return lost
}

// overlooksPromotion reports whether a plan takes an instance for demoted although it cannot demote it, as on a node in
// maintenance. It would promote another one.
func overlooksPromotion(r *sched.Result) bool {
	return slices.ContainsFunc(r.Model.All, func(x *model.Resource) bool {
		st := r.Assignment.S.Rsc(x)
		return x.Kind == model.Primitive && !st.Managed && st.Role == model.Promoted && st.NextRole != model.Promoted
	})
}

func editPlanInput(doc *cibxml.Element, edit func(*lrm.PlanInput)) *cibxml.Element {
	status := doc.Child("status")
	in := lrm.ParsePlanInput(status)
	edit(&in)
	edited := lrm.WithoutPlanInput(status)
	if e := in.XML(); e != nil {
		edited = edited.WithChild(nil, e)
	}
	return doc.WithChild(status, edited)
}

// isStuckWithoutQuorum reports whether no-quorum-policy demands a stop or a demotion that the plan never reaches.
func isStuckWithoutQuorum(r *sched.Result) bool {
	if p := r.Model.Options.NoQuorum; r.Model.Quorum || p != model.QuorumStop && p != model.QuorumDemote {
		return false
	}
	plan, reached := newSteps(&Decision{Result: r}), make(map[*action.Action]bool)
	for i, stuck := range plan.dependOn(func(i int) bool { return plan.dangling[i] }) {
		reached[plan.actions[i]] = !stuck
	}
	return slices.ContainsFunc(r.Transition.B.Actions, func(a *action.Action) bool {
		return (a.Task == "stop" || a.Task == "demote") && !a.Is(action.Optional) && !reached[a] &&
			a.Node != nil && r.Model.State.Node(a.Node).Online
	})
}

// withoutLostHistories hides what lost cluster nodes were running, so that no stop waits for a fence that only the
// quorate partition can carry out. It keeps the resources that this partition could start.
func withoutLostHistories(doc *cibxml.Element, m *model.Model) *cibxml.Element {
	for _, n := range m.Nodes {
		if n.IsRemoteType() || m.State.Node(n).Online {
			continue
		}
		kept := cibxml.New("lrm_resources")
		for _, h := range n.Records {
			if x := h.Rsc; x != nil && (!x.NeedsQuorum && !x.NeedsFencing || x.Connection) {
				kept.Append(h.XML)
			}
		}
		doc = editNodeState(doc, n.Name, func(state *cibxml.Element) *cibxml.Element {
			return state.WithChild(state.Child("lrm"), cibxml.New("lrm", "id", state.ID()).Append(kept))
		})
	}
	return doc
}
