package session

import (
	"slices"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/hcs/state"
)

// Contradictions warns of orders that can never be kept since a change. Nobody notices them otherwise before the next
// failover, after which their resources stay stopped.
func (s *Session) Contradictions(e *Edited) {
	if e.After.Child("configuration").Child("constraints").Child("rsc_order") == nil || len(e.Changes) == 0 {
		return
	}
	if onlyAppendsPrimitives(e.Before.Child("configuration"), e.After.Child("configuration")) {
		return
	}
	now := loops(s, e.After)
	if len(now) == 0 {
		return
	}
	was := loops(s, e.Before)
	for _, l := range now {
		if !slices.Contains(was, l) {
			s.Warn(
				"order constraints now contradict each other. Resources that are stopped will not start again: %s", l)
		}
	}
}

// onlyAppendsPrimitives reports whether a change does nothing but add primitives to which no constraint can refer.
func onlyAppendsPrimitives(before, after *cibxml.Element) bool {
	old, now := before.Child("resources"), after.Child("resources")
	if old == nil || now == nil || len(now.Children) < len(old.Children) {
		return false
	}
	kept, added := now.Children[:len(old.Children)], now.Children[len(old.Children):]
	return after.WithChild(now, now.WithChildren(kept)).Equal(before) &&
		!slices.ContainsFunc(added, func(r *cibxml.Element) bool {
			return !r.IsTag("primitive") || r.Get("template") != ""
		})
}

func loops(s *Session, doc *cibxml.Element) []string {
	var list []string
	for _, l := range state.Loops(doc, s.Now()) {
		list = append(list, l.String())
	}
	return list
}
