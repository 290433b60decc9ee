package account

import (
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/sched"
	"github.com/holdfast-ha/holdfast/sched/constraint"
	"github.com/holdfast-ha/holdfast/sched/model"
	"github.com/holdfast-ha/holdfast/sched/report"
	"github.com/holdfast-ha/holdfast/sched/scalar"
)

// Nowhere says why a resource is not going to run; it is "" when it runs. If the resource is wanted, it has a reason for
// each node. The reasons for scores are known only when the scheduler ran with Options.Explain.
func Nowhere(r *sched.Result, p *model.Resource) string {
	s := r.Assignment.S
	if p.Kind != model.Primitive || r.Assignment.Node(p) != nil || !s.Rsc(p).Managed {
		return ""
	}
	if why := unwanted(r, p); why != "" {
		return why
	}
	for _, n := range r.Log.Notes {
		if n.Subject == p.ID && n.Stage == stageScore {
			return n.Why
		}
	}
	var each []string
	for _, n := range r.Model.Nodes {
		if !isCandidate(p, n) || s.Node(n).Unclean && !slices.Contains(s.Rsc(p).Running, n) {
			continue
		}
		each = append(each, n.Name+": "+closed(r, p, n))
	}
	if len(each) == 0 {
		return "cannot run on any node: there is no node"
	}
	return "cannot run on any node (" + strings.Join(each, "; ") + ")"
}

// unwanted says why the scheduler does not even look for a node for a resource.
func unwanted(r *sched.Result, p *model.Resource) string {
	for x := p; x != nil; x = x.Parent {
		if role, _ := x.TargetRole(); role == model.Stopped {
			return "is to be stopped: target-role of " + x.ID
		}
	}
	switch {
	case r.Model.Options.StopAll:
		return "is to be stopped: stop-all-resources"
	case p.Orphan:
		return "is to be stopped: it is no longer in the configuration"
	case !r.Model.Quorum && r.Model.Options.NoQuorum == model.QuorumStop:
		return "is to be stopped: this partition has no quorum (no-quorum-policy)"
	case halt(r, p) != nil:
		return "stays stopped: " + halted(r, p)
	}
	return ""
}

// closed says why a node cannot be chosen for a resource.
func closed(r *sched.Result, p *model.Resource, n *model.Node) string {
	if why := unusable(r, n); why != "" {
		return why
	}
	if p.IsRemoteConnection() && slices.Contains(strings.Fields(p.Node.State.Get(lrm.AttrUnreachableFrom)), n.Name) {
		return "cannot reach holdfast-remote on " + p.ID
	}
	score, known := r.Assignment.S.Rsc(p).Allowed.Score(n)
	if why := against(r, p, n); why != "" && (score < 0 || !known) {
		return why
	}
	if c := p.Parent; c != nil && c.Kind == model.Clone {
		for _, other := range c.Children {
			if other != p && r.Assignment.Node(other) == n {
				return "has another instance"
			}
		}
	}
	switch {
	case !known && !r.Model.Options.Symmetric:
		return "no constraint allows it there (symmetric-cluster=false)"
	case !known:
		return "not allowed there"
	case score <= -scalar.Inf && failure(r.Model, p, n) != "":
		return failure(r.Model, p, n)
	case score <= -scalar.Inf && refusedOn(r.Model, p) != "":
		return "not tried, because the agent refused the configuration on " + refusedOn(r.Model, p)
	case score <= -scalar.Inf && tooMany(r, p, n):
		return "it has failed there too often (migration-threshold)"
	case score <= -scalar.Inf && !tied(r, p):
		return "it may not run there"
	case score <= -scalar.Inf:
		return "excluded by a resource that it depends on"
	case score < 0:
		return fmt.Sprintf("its score is %s", score)
	case p.Parent != nil && p.Parent.Kind == model.Clone && complete(r, p.Parent):
		return "the wanted number of instances already runs elsewhere"
	}
	return "a resource that it depends on cannot run"
}

// tied reports whether a resource, or what it is in, has to do with where others are.
func tied(r *sched.Result, p *model.Resource) bool {
	for x := p; x != nil; x = x.Parent {
		if of := &r.Assignment.Set.By[x.Index]; len(of.This)+len(of.With) > 0 {
			return true
		}
	}
	return false
}

// complete reports whether a clone has a node for as many instances as it is to have.
func complete(r *sched.Result, clone *model.Resource) bool {
	placed := 0
	for _, inst := range clone.Children {
		if r.Assignment.Location(inst, false) != nil {
			placed++
		}
	}
	return placed >= clone.Clone.Max
}

// refusedOn returns a node whose agent has said that the resource is not configured, which counts for every node. It
// returns "" if there is none.
func refusedOn(m *model.Model, p *model.Resource) string {
	for _, o := range m.Failures {
		if o.Node != nil && o.Rsc != nil && o.Rsc.XMLID == p.XMLID && lrm.RC(o.RC) == lrm.RCNotConfigured {
			return o.Node.Name
		}
	}
	return ""
}

// unusable says why nothing can run on a node; "" when it can be used.
func unusable(r *sched.Result, n *model.Node) string {
	st := r.Assignment.S.Node(n)
	switch {
	case st.Unclean:
		return "has to be fenced"
	case !st.Online && st.Pending:
		return "is joining"
	case !st.Online:
		return "is offline"
	case st.StandbyOnFail:
		return "is in standby after a failure"
	case st.Standby:
		return "is in standby"
	case st.Maintenance:
		return "is in maintenance"
	case st.Shutdown:
		return "is shutting down"
	case !st.Usable():
		return "cannot be used"
	}
	return ""
}

// against names what keeps a resource from a node.
func against(r *sched.Result, p *model.Resource, n *model.Node) string {
	var why []string
	for _, c := range contributions(r, p) {
		if c.Node == n.Name && c.Score < 0 && !slices.Contains(why, c.Why) {
			why = append(why, c.Why)
		}
	}
	if !r.Log.Explain { // then only the configuration tells
		for x := p; x != nil; x = x.Parent {
			for _, l := range r.Assignment.Set.By[x.Index].Locations {
				if l.Role != model.Promoted && !slices.Contains(why, l.Reason) && slices.ContainsFunc(l.Nodes, func(s constraint.NodeScore) bool { return s.Node == n && s.Score < 0 }) {
					why = append(why, l.Reason)
				}
			}
		}
	}
	if r.Assignment.S.Node(n).Score < 0 {
		why = append(why, "health of the node")
	}
	return strings.Join(why, ", ")
}

// contributions returns what was added to the scores of a resource, and of everything that contains it.
func contributions(r *sched.Result, p *model.Resource) []report.Contribution {
	var ids []string
	for x := p; x != nil; x = x.Parent {
		ids = append(ids, x.ID)
	}
	return r.Log.ScoresOf(ids...)
}

// chosen says why a resource is placed where it is.
func chosen(r *sched.Result, p *model.Resource) string {
	s := r.Assignment.S
	node := r.Assignment.Node(p)
	here := slices.Contains(r.Model.State.Rsc(p).Running, node)
	verb := "goes to "
	if here {
		verb = "stays on "
	}
	score, _ := s.Rsc(p).Allowed.Score(node)
	text := fmt.Sprintf("%s%s: its score there is %s", verb, node.Name, score)
	var equal, less []string
	for _, n := range r.Model.Nodes {
		other, known := s.Rsc(p).Allowed.Score(n)
		if n == node || !known || other < 0 || !s.Usable(n) {
			continue
		}
		if other >= score {
			equal = append(equal, n.Name)
		} else {
			less = append(less, fmt.Sprintf("%s %s", n.Name, other))
		}
	}
	switch {
	case len(equal) > 0 && here:
		text += ", as on " + strings.Join(equal, " and ") + ", and it runs there"
	case len(equal) > 0:
		text += ", as on " + strings.Join(equal, " and ") + ", which " + busier(equal)
	case len(less) > 0:
		text += ", the best (" + strings.Join(less, ", ") + ")"
	default:
		text += ", and no other node can be chosen"
	}
	return text
}

func busier(nodes []string) string {
	if len(nodes) == 1 {
		return "has more resources, has less capacity or sorts later by name"
	}
	return "have more resources, have less capacity or sort later by name"
}
