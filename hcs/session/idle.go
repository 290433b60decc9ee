package session

import (
	"cmp"
	"slices"
	"sync"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/hcs/edit"
	"github.com/holdfast-ha/holdfast/internal/effective"
	"github.com/holdfast-ha/holdfast/sched/model"
)

// idle warns of constraints on the promoted instance of what is never promoted, since a change. The cluster passes over them without a
// word, and the address of a database comes up anywhere.
func (s *Session) idle(e *Edited) {
	was := unpromoted(e.Before.Child("configuration"))
	for _, pair := range unpromoted(e.After.Child("configuration")) {
		if !slices.Contains(was, pair) {
			s.Warn("%s is never promoted, so %s has no effect", pair[1], pair[0])
		}
	}
}

// unpromoted are the constraints that wait for a promotion that never comes, each with the resource.
func unpromoted(conf *cibxml.Element) (list [][2]string) {
	never := sync.OnceValue(func() map[string]bool { return neverPromoted(conf) })
	note := func(constraint, rsc, role, action string) {
		wanted := model.ParseRole(role) == model.Promoted || action == "promote" || action == "demote"
		if pair := [2]string{constraint, rsc}; wanted && never()[rsc] && !slices.Contains(list, pair) {
			list = append(list, pair)
		}
	}
	for c := range conf.Child("constraints").Tags() {
		note(c.ID(), c.Get("rsc"), cmp.Or(c.Get("rsc-role"), c.Get("role"), c.Child("rule").Get("role")), "")
		note(c.ID(), c.Get("with-rsc"), c.Get("with-rsc-role"), "")
		note(c.ID(), c.Get("first"), "", c.Get("first-action"))
		note(c.ID(), c.Get("then"), "", cmp.Or(c.Get("then-action"), c.Get("first-action")))
		for set := range c.Tags("resource_set") {
			for r := range set.Tags("resource_ref") {
				note(c.ID(), r.ID(), set.Get("role"), set.Get("action"))
			}
		}
	}
	return list
}

// neverPromoted returns the ids of the resources that cannot have promoted instances.
func neverPromoted(conf *cibxml.Element) map[string]bool {
	ids := map[string]bool{}
	config := effective.NewUndated(conf)
	for top := range conf.Child("resources").Tags() {
		if r := config.Resource(top.ID()); r != nil && (r.IsPromotable() || r.IsBundle()) {
			continue
		}
		top.Walk(func(e *cibxml.Element) bool {
			if slices.Contains(edit.ResourceTags, e.Name) {
				ids[e.ID()] = true
			}
			return true
		})
	}
	return ids
}
