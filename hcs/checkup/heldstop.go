package checkup

import (
	"github.com/holdfast-ha/holdfast/sched"
	"github.com/holdfast-ha/holdfast/sched/account"
	"github.com/holdfast-ha/holdfast/sched/action"
	"github.com/holdfast-ha/holdfast/sched/model"
)

// heldStops names the resources that have to leave their node and cannot stop, which also keeps a node from leaving.
func (c *checker) heldStops() {
	plan := c.Diagnosis.Plan
	if plan == nil || !plan.Model.Quorum {
		return
	}
	for _, x := range plan.Transition.Changes() {
		known := c.Diagnosis.Of(x.Resource.XMLID)
		if !x.Blocked || x.From == nil || x.Verb != "Stop" && x.Verb != "Move" || known == nil {
			continue
		}
		node := plan.Model.State.Node(x.From)
		if node.Unclean || !node.Online || known.Cause != "" && !node.Shutdown {
			continue // another line has the reason
		}
		why, advice := account.PlainReason(x.Reason), "hcs explain "+x.Resource.XMLID
		if holder := findHolder(plan, x.Resource, x.From); holder != nil {
			why = holder.XMLID + " has to stop first, but is unmanaged"
			if h := c.Diagnosis.Of(holder.XMLID); h != nil && h.Why != "" {
				why += " (" + h.Why + ")"
				if advice = "hcs explain " + holder.XMLID; h.Cause == account.Unmanaged {
					advice = "hcs resource manage " + h.Source
				}
			}
		}
		if node.Shutdown {
			c.add(Bad, advice, "node %s cannot leave, because %s cannot stop: %s", x.From.Name, x.Resource.XMLID, why)
		} else {
			c.add(Attention, advice, "%s has to leave %s and cannot stop: %s", x.Resource.XMLID, x.From.Name, why)
		}
	}
}

// findHolder follows the stop of a resource back to an active resource that the cluster does not manage.
func findHolder(plan *sched.Result, r *model.Resource, node *model.Node) *model.Resource {
	seen := map[*action.Action]bool{}
	for next := []*action.Action{plan.Transition.B.Oldest(r, "stop", node)}; len(next) > 0; next = next[1:] {
		a := next[0]
		if a == nil || seen[a] {
			continue
		}
		seen[a] = true
		if x := a.Rsc; x != nil && x.Kind == model.Primitive {
			if st := plan.Model.State.Rsc(x); !st.Managed && len(st.Running) > 0 {
				return x
			}
		}
		for _, l := range a.Before {
			next = append(next, l.Action)
		}
	}
	return nil
}
