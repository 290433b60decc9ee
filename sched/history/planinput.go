package history

import (
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/sched/model"
)

// addPlanInput completes a node's operation history with what the DC knows beyond it.
func addPlanInput(in *lrm.PlanInput, node string, records []*model.History) []*model.History {
	find := func(p lrm.Place) int {
		if !strings.EqualFold(p.Node, node) {
			return -1
		}
		return slices.IndexFunc(records, func(h *model.History) bool { return h.ID == p.Resource })
	}
	for _, f := range in.InFlight {
		if at := find(f.Place); at >= 0 {
			records[at] = parseHistory(f.Begin(records[at].XML, lrm.OriginUnderWay))
		} else if strings.EqualFold(f.Node, node) {
			records = append(records, parseHistory(f.Begin(nil, lrm.OriginUnderWay)))
		}
	}
	for _, p := range in.StaleArrivals {
		if at := find(p); at >= 0 {
			arrival := lrm.OpKey(p.Resource, "migrate_from", 0)
			records[at].Ops = slices.DeleteFunc(records[at].Ops, func(o *model.Op) bool { return o.ID == arrival })
		}
	}
	for _, m := range in.Migrations {
		if at := find(m.Target); at >= 0 {
			for _, o := range records[at].Ops {
				o.Changed = min(o.Changed, m.Sent-1)
			}
		}
	}
	return records
}

func (r *reader) markUnprobed() {
	for _, p := range r.input.Unprobed {
		if n := r.m.NodeNamed(p.Node); n != nil {
			if n.Unprobed == nil {
				n.Unprobed = make(map[string]bool)
			}
			n.Unprobed[p.Resource] = true
		}
	}
}
