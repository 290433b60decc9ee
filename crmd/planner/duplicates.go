package planner

import (
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/crmd/incident"
	"github.com/holdfast-ha/holdfast/sched"
	"github.com/holdfast-ha/holdfast/sched/model"
)

// findDuplicates finds resources that a probe has found active, or promoted, on more nodes than allowed. The scheduler
// also takes a resource for active where an operation has failed or a node is lost; that is no evidence of a second
// copy.
func findDuplicates(m *model.Model) (found []incident.MultiplyActive) {
	var order []string
	sightings, limits := map[string]*incident.MultiplyActive{}, map[string]int{}
	migrating := map[string]bool{}
	for _, n := range m.Nodes {
		if st := m.State.Node(n); !st.Online || st.Unclean {
			continue
		}
		for _, h := range n.Records {
			r, last := h.Rsc, lastResult(h)
			if r == nil || r.FenceDevice || r.Orphan && r.Parent == nil || last == nil {
				continue
			}
			id, limit, promoted := r.ID, 1, false
			if top := r.Top(); top.Anonymous() && top.Promotable {
				id, limit, promoted = r.XMLID, max(top.Clone.PromotedMax, 1), true
			} else if top.Anonymous() {
				continue
			}
			st := m.State.Rsc(r)
			migrating[id] = migrating[id] || st.PartialTarget != nil || strings.HasPrefix(st.Pending, "migrate")
			if !provesRole(last, promoted) || !slices.Contains(st.Running, n) {
				continue
			}
			if sightings[id] == nil {
				order, limits[id] = append(order, id), limit
				sightings[id] = &incident.MultiplyActive{Resource: id, Promoted: promoted}
			}
			x := sightings[id]
			if x.Nodes = append(x.Nodes, n.Name); last.Task == "monitor" {
				x.Probed = append(x.Probed, n.Name)
			}
		}
	}
	for _, id := range order {
		if x := sightings[id]; len(x.Nodes) > limits[id] && len(x.Probed) > 0 && !migrating[id] {
			found = append(found, *x)
		}
	}
	return found
}

// lastResult is the newest operation that is no successful recurring monitor and no notification.
func lastResult(h *model.History) *model.Op {
	for _, o := range slices.Backward(h.Sorted) {
		if o.Task != "notify" && (o.IntervalMs == 0 || o.RC != o.TargetRC) {
			return o
		}
	}
	return nil
}

func provesRole(o *model.Op, promoted bool) bool {
	rc := lrm.RC(o.RC).Effective()
	switch {
	case o.Status != int(lrm.Done) || o.IntervalMs > 0:
		return false
	case o.Task == "monitor":
		return rc == lrm.RCPromoted || rc == lrm.RCOK && !promoted
	case promoted:
		return o.Task == "promote" && rc == lrm.RCOK
	}
	return rc == lrm.RCOK && o.Task != "stop" && o.Task != "migrate_to"
}

// fenceReasons say why a plan fences each node.
func fenceReasons(r *sched.Result) map[string]string {
	reasons := map[string]string{}
	for _, c := range r.Transition.NodeChanges() {
		if c.Fence && c.Task != "on" {
			reasons[c.Node.Name] = c.Reason
		}
	}
	return reasons
}
