package state

import (
	"slices"

	"github.com/holdfast-ha/holdfast/sched/model"
	"github.com/holdfast-ha/holdfast/sched/scalar"
)

// Preference compares where a resource is with where its location constraints want it most.
type Preference struct {
	Resource string `json:"resource"`
	// Promoted is set if this is about the promoted instance of a clone.
	Promoted bool   `json:"promoted,omitempty"`
	Node     string `json:"node"`
	// Preferred are the nodes with the highest score.
	Preferred []string `json:"preferred"`
}

// IsMet reports whether the resource is on one of its preferred nodes.
func (p Preference) IsMet() bool { return slices.Contains(p.Preferred, p.Node) }

// Preferences lists the active resources whose location constraints rank the nodes. Stickiness and failures do not
// count, because they are why a resource stays away from its preferred node.
func (d *Diagnosis) Preferences() []Preference {
	if d == nil || d.Plan == nil {
		return nil
	}
	var list []Preference
	m := d.Plan.Model
	for _, r := range m.All {
		if r.Parent != nil || r.FenceDevice {
			continue
		}
		var on []string
		r.Primitives(func(p *model.Resource) {
			if st := m.State.Rsc(p); !r.Promotable || st.Role == model.Promoted {
				for _, n := range st.Running {
					on = append(on, n.Name)
				}
			}
		})
		if on = slices.Compact(on); len(on) != 1 {
			continue // it is down, or a clone with no single place
		}
		if best := d.findBestNodes(r); len(best) > 0 {
			list = append(list, Preference{Resource: r.XMLID, Promoted: r.Promotable, Node: on[0], Preferred: best})
		}
	}
	return list
}

// findBestNodes returns the members with the highest location score, or nil if all have the same.
func (d *Diagnosis) findBestNodes(r *model.Resource) []string {
	scores := make(map[*model.Node]scalar.Score)
	counted := make(map[string]bool) // the instances of a clone share their constraints
	r.Walk(func(x *model.Resource) {
		for _, l := range d.Plan.Assignment.Set.By[x.Index].Locations {
			key := l.ID + " " + x.XMLID
			if counted[key] || l.Role != model.RoleUnknown && l.Role != model.Promoted {
				continue
			}
			counted[key] = true
			for _, s := range l.Nodes {
				scores[s.Node] = scalar.Add(scores[s.Node], s.Score)
			}
		}
	})
	var best []string
	top, members := scalar.Score(0), 0
	for _, n := range d.Plan.Model.Nodes {
		if n.Kind != model.Member {
			continue
		}
		if members++; members == 1 || scores[n] > top {
			best, top = nil, scores[n]
		}
		if scores[n] == top {
			best = append(best, n.Name)
		}
	}
	if len(best) == members {
		return nil
	}
	return best
}
