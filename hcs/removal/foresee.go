package removal

import (
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/hcs/edit"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/state"
)

// stuck says why the cluster would not stop one of the resources with a CIB in which they are to stop; "" if it does,
// or if that cannot be foreseen.
func stuck(s *session.Session, doc *cibxml.Element, ids []string) string {
	f := s.Foresee(doc)
	if f == nil {
		return ""
	}
	return explainStuck(state.Read(doc, s.Now()), f, ids)
}

// explainStuck is stuck for a state and a forecast that the caller already has.
func explainStuck(c *state.Cluster, f *session.Forecast, ids []string) string {
	for _, id := range ids {
		for _, r := range findPrimitives(c, id) {
			for _, p := range r.Active {
				isStopped := slices.ContainsFunc(f.Effects, func(e session.Effect) bool { return ends(e, r.ID, p.Node) })
				if p.Pending == "" && !isStopped {
					return fmt.Sprintf("the cluster cannot stop %s on %s now: %s", r.ID, p.Node, why(c, &r, p, f))
				}
			}
		}
	}
	return ""
}

// findPrimitives returns the primitive with an id, or the parts of the bundle with it.
func findPrimitives(c *state.Cluster, id string) []state.Resource {
	switch r := c.Find(id); {
	case r == nil:
		return nil
	case r.Kind == "bundle":
		return r.Parts
	default:
		return []state.Resource{*r}
	}
}

// ends tells that an effect ends a resource on a node.
func ends(e session.Effect, id, node string) bool {
	if e.Blocked || e.From != node {
		return false
	}
	name, _, _ := strings.Cut(e.Resource, ":")
	return e.Resource == "" || name == id && e.Verb != "Start" && e.Verb != "Promote"
}

func why(c *state.Cluster, r *state.Resource, p state.Place, f *session.Forecast) string {
	n := c.Node(p.Node)
	switch {
	case c.Maintenance:
		return "it is in maintenance mode (hcs property set maintenance-mode=false)"
	case n != nil && n.Maintenance:
		return fmt.Sprintf("the node is in maintenance mode (hcs node unmaintenance %s)", p.Node)
	case r.Blocked:
		return failed(c, r.ID, p.Node) + fmt.Sprintf(" (after fixing the cause: hcs resource cleanup %s)", r.ID)
	case !r.Managed || r.Maintenance:
		return fmt.Sprintf("the resource is not managed (hcs resource manage %s)", r.ID)
	case !c.Quorate:
		return "there is no quorum"
	}
	for _, e := range f.Effects {
		if name, _, _ := strings.Cut(e.Resource, ":"); name == r.ID && e.Blocked && e.Reason != "" {
			return e.Reason
		}
	}
	return "another resource has to stop first, and cannot"
}

// blocked says which of the resources will not stop any more, because its stop has failed; "" if none.
func blocked(c *state.Cluster, ids []string) string {
	for _, id := range ids {
		for _, r := range findPrimitives(c, id) {
			if r.Blocked && len(r.Active) > 0 {
				return fmt.Sprintf("%s did not stop on %s: %s", r.ID, r.Active[0].Node, failed(c, r.ID, r.Active[0].Node))
			}
		}
	}
	return ""
}

// failed says what went wrong with a resource on a node.
func failed(c *state.Cluster, id, node string) string {
	for _, f := range c.Failures {
		if name, _, _ := strings.Cut(f.Resource, ":"); name != id || f.Node != node {
			continue
		}
		text := f.RCText
		if f.Reason != "" {
			text = f.Reason
		}
		return fmt.Sprintf("its %s failed: %s", f.Operation, text)
	}
	return "an operation has failed"
}

// Risks say what the removal of the resources costs that one configuration has and the next has not: which others stop
// meanwhile, which nodes would be fenced if a stop failed, and what is known not to stop. doc is the CIB with the first.
func Risks(s *session.Session, doc, next *cibxml.Element) []string {
	conf := doc.Child("configuration")
	cluster := state.Read(doc, s.Now())
	ids := running(doc, cluster, missing(conf, next))
	if len(ids) == 0 || cluster.Fencing && !cluster.FenceDevices { // see Write
		return nil
	}
	before, after := s.Foresee(doc), s.Foresee(doc.WithChild(conf, next))
	doc = doc.WithChild(conf, halted(conf, ids))
	already := s.Foresee(doc)
	if already == nil || before == nil || after == nil {
		return nil
	}
	var risks []string
	if others := meanwhile(already, ids, before, after); len(others) > 0 {
		risks = append(risks, fmt.Sprintf("%s will also stop until %s is removed, and then start again",
			strings.Join(others, ", "), strings.Join(ids, ", ")))
	}
	disabled := state.Read(doc, s.Now())
	for _, id := range ids {
		if why := explainStuck(disabled, already, []string{id}); why != "" {
			risks = append(risks, fmt.Sprintf("%s cannot be removed: %s", id, why))
			continue
		}
		r := cluster.Find(id)
		if r == nil {
			continue
		}
		for _, p := range r.Active {
			f := s.Foresee(withFailedStop(doc, id, p.Node))
			fence := func(e session.Effect) bool { return e.Verb == "Fence" && e.From == p.Node }
			if f != nil && slices.ContainsFunc(f.Effects, fence) && !slices.ContainsFunc(already.Effects, fence) {
				risks = append(risks, fmt.Sprintf("%s is stopped before it is removed; if that fails, node %s is fenced", id, p.Node))
			}
		}
	}
	return risks
}

// meanwhile are the resources that stop only while others are being removed, because they need them until then.
func meanwhile(f *session.Forecast, removed []string, without ...*session.Forecast) []string {
	stops := func(e session.Effect) string {
		if name, _, _ := strings.Cut(e.Resource, ":"); !e.Blocked && e.From != "" && e.Verb != "Start" && e.Verb != "Promote" {
			return name
		}
		return ""
	}
	var names []string
	for _, e := range f.Effects {
		name := stops(e)
		if name == "" || slices.Contains(removed, name) || slices.Contains(names, name) ||
			slices.ContainsFunc(without, func(o *session.Forecast) bool {
				return slices.ContainsFunc(o.Effects, func(e session.Effect) bool { return stops(e) == name })
			}) {
			continue
		}
		names = append(names, name)
	}
	return names
}

// withFailedStop is a CIB in which the last that a resource did on a node was to fail to stop.
func withFailedStop(doc *cibxml.Element, id, node string) *cibxml.Element {
	status := doc.Child("status")
	for n := range status.Tags("node_state") {
		if !strings.EqualFold(n.Get("uname"), node) {
			continue
		}
		for r := range n.Child("lrm").Child("lrm_resources").Tags("lrm_resource") {
			if name, _, _ := strings.Cut(r.ID(), ":"); name != id {
				continue
			}
			const key = "0:0:0:00000000-0000-0000-0000-000000000000"
			op := cibxml.New("lrm_rsc_op", "id", r.ID()+"_last_0", "operation_key", r.ID()+"_stop_0", "operation", "stop", "crm-debug-origin", "forecast",
				"crm_feature_set", "3.16.1", "transition-key", key, "transition-magic", "0:1;"+key, "call-id", "2147483647", "rc-code", "1", "op-status", "0", "interval", "0")
			history := r
			for old := range r.Tags("lrm_rsc_op") {
				if old.ID() == op.ID() {
					history = history.WithChild(old, nil)
				}
			}
			return edit.Replace(doc, r, history.WithChild(nil, op))
		}
	}
	return doc
}
