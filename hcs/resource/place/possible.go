package place

import (
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/show"
	"github.com/holdfast-ha/holdfast/hcs/state"
)

// possible refuses a move that the cluster would not carry out, before anything is changed: its constraint would be left, and move the
// resource at another time. What is to stay in place is for another time anyway, and a promotion depends on what the agent says meanwhile.
func possible(s *session.Session, doc *cibxml.Element, st *state.Cluster, w wish, keep bool) error {
	if keep || w.promoted || s.CIBFile != "" {
		return nil
	}
	if n := st.Node(w.node); !w.ban && n != nil && slices.Contains([]string{"pending", "offline", "unclean"}, n.State) {
		return nil // it may have been started a moment ago, and the resource goes there as soon as it has joined
	}
	conf := doc.Child("configuration")
	f := s.Foresee(doc.WithChild(conf, w.add(conf, s.Now())))
	if f == nil || slices.ContainsFunc(f.Effects, func(e session.Effect) bool {
		return !e.Blocked && (w.ban && e.From == w.node && e.To != w.node && e.To != "" || !w.ban && e.To == w.node) && touches(doc, w.resource, e.Resource)
	}) {
		return nil
	}
	if w.ban {
		return session.Fail(api.CodeError, "no node other than %s would run %s%s. Nothing was changed. Why: hcs "+
			"explain %s", w.node, w.resource, obstacle(st, w), w.resource)
	}
	return session.Fail(api.CodeError, "%s would not move to %s%s. Nothing was changed. Why: hcs explain %s",
		w.resource, w.node, obstacle(st, w), w.resource)
}

// obstacle is what plainly stands in the way of a move, "" when it takes a look at the scores.
func obstacle(st *state.Cluster, w wish) string {
	r, n := st.Find(w.resource), st.Node(w.node)
	switch {
	case st.Fencing && !st.FenceDevices:
		return ": there is no fence device, so the cluster starts and stops nothing"
	case st.Maintenance:
		return ": the cluster is in maintenance mode"
	case r != nil && r.Disabled:
		return ": it is disabled"
	case r != nil && (r.Maintenance || !r.Managed):
		return ": it is not managed"
	case n != nil && n.State != "online" && !w.ban:
		return ": the state of the node is " + n.State
	}
	return ""
}

// checkStrict refuses a strict move that would affect other resources.
func checkStrict(s *session.Session, doc *cibxml.Element, w wish) error {
	if !w.strict {
		return nil
	}
	conf := doc.Child("configuration")
	now, after := s.Foresee(doc), s.Foresee(doc.WithChild(conf, w.add(conf, s.Now())))
	if now == nil || after == nil {
		return session.Fail(api.CodeError, "cannot predict what would happen; nothing was changed")
	}
	var others []string
	for _, e := range after.Effects {
		if id, _, _ := strings.Cut(e.Resource, ":"); !slices.Contains(now.Effects, e) && !touches(doc, w.resource, id) {
			others = append(others, show.Effect(e))
		}
	}
	if len(others) > 0 {
		return session.Fail(api.CodeUnsafe, "other resources would be affected; nothing was changed:\n%s", strings.Join(others, "\n"))
	}
	return nil
}
