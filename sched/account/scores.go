package account

import (
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/sched"
	"github.com/holdfast-ha/holdfast/sched/model"
	"github.com/holdfast-ha/holdfast/sched/report"
	"github.com/holdfast-ha/holdfast/sched/scalar"
)

// NodeScore is the score of a resource on a node, with its parts.
type NodeScore struct {
	Node  string
	Total scalar.Score
	Parts []report.Contribution
}

// Scores returns the scores of a resource on each node, the best first. The scores of a group or clone also count for its
// members. The result must have been made with Options.Explain.
func Scores(r *sched.Result, id string) []NodeScore {
	names := family(r.Model, id)
	var list []NodeScore
	for _, c := range r.Log.Scores {
		if c.Score == 0 || !slices.Contains(names, c.Resource) {
			continue
		}
		at := slices.IndexFunc(list, func(s NodeScore) bool { return s.Node == c.Node })
		if at < 0 {
			at = len(list)
			list = append(list, NodeScore{Node: c.Node})
		}
		s := &list[at]
		c.Why = groupWording.Replace(c.Why)
		// Instances of a clone have the same reasons.
		if !slices.ContainsFunc(s.Parts, func(x report.Contribution) bool { return x.Why == c.Why && x.Score == c.Score }) {
			s.Parts = append(s.Parts, c)
			s.Total = scalar.Add(s.Total, c.Score)
		}
	}
	slices.SortStableFunc(list, func(a, b NodeScore) int {
		if a.Total != b.Total {
			return int(b.Total - a.Total)
		}
		return strings.Compare(a.Node, b.Node)
	})
	return list
}

// family returns the ids of a resource, of its instances, and of what contains it.
func family(m *model.Model, id string) []string {
	var names []string
	for _, r := range m.All {
		if r.ID != id && r.XMLID != id && r.Name() != id {
			continue
		}
		for x := r; x != nil; x = x.Parent {
			names = append(names, x.ID, x.XMLID)
		}
	}
	return names
}

// groupWording hides the id of the colocation that the scheduler creates between the members of a group.
var groupWording = strings.NewReplacer(
	"colocation group:internal_colocation with ", "in a group with ",
	"which is colocated with it (group:internal_colocation)", "which is in its group")
