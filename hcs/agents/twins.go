package agents

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/metadata"
	"github.com/holdfast-ha/holdfast/clusterfile/agent"
	"github.com/holdfast-ha/holdfast/hcs/session"
)

// Twins are the resources that have, since a change, parameters in which their agent says that they must differ from others, such as an address.
func (c *Catalogue) Twins(before, after *cibxml.Element) []Remark {
	old, now := subjects(before), subjects(after)
	params := map[string]map[string]string{}
	for _, s := range old {
		params[s.ID] = s.Params
	}
	groups := map[agent.Ref][][]string{} // of the agents that the change concerns; the others are not asked
	for _, s := range now {
		if _, asked := groups[s.Ref]; !asked && !maps.Equal(params[s.ID], s.Params) {
			a, _ := c.Describe(s.Ref)
			groups[s.Ref] = distinct(a)
		}
	}
	known := map[Remark]bool{}
	for _, r := range twins(old, groups) {
		known[r] = true
	}
	return slices.DeleteFunc(twins(now, groups), func(r Remark) bool { return known[r] })
}

// WarnOfDuplicates warns of the Twins that a change has made. e may be nil.
func (c *Catalogue) WarnOfDuplicates(s *session.Session, e *session.Edited) {
	if e == nil || len(e.Changes) == 0 {
		return
	}
	for _, r := range c.Twins(e.Before.Child("configuration"), e.After.Child("configuration")) {
		s.Warn("%s", r.Message)
	}
}

func subjects(conf *cibxml.Element) (list []Subject) {
	if resources := conf.Child("resources"); resources != nil {
		resources.Walk(func(e *cibxml.Element) bool {
			if s, ok := subjectOf(e); ok {
				list = append(list, s)
			}
			return true
		})
	}
	return list
}

// twins names each of them with the first resource that has the same.
func twins(all []Subject, groups map[agent.Ref][][]string) (list []Remark) {
	type claim struct {
		ref   agent.Ref
		value string
	}
	first := map[claim]string{}
	for _, s := range all {
		for _, group := range groups[s.Ref] {
			key := claim{s.Ref, valuesOf(s, group)}
			if other := first[key]; other == "" {
				first[key] = s.ID
			} else if key.value != "" {
				list = append(list, Remark{s.ID, agent.Finding{Name: group[0],
					Message: fmt.Sprintf("%s and %s both have %s, which must be unique among resources with the "+
						"agent %s", other, s.ID, key.value, s.Ref)}})
			}
		}
	}
	return list
}

// distinct are the groups of parameters that no two resources may have in common.
func distinct(a *metadata.Agent) (groups [][]string) {
	if a == nil {
		return nil
	}
	at := map[string]int{}
	for _, p := range a.Params {
		key := p.UniqueGroup
		if key == "" && p.Unique {
			key = "\x00" + p.Name // older agents mark each one by itself
		}
		if key == "" {
			continue
		}
		if _, known := at[key]; !known {
			at[key] = len(groups)
			groups = append(groups, nil)
		}
		groups[at[key]] = append(groups[at[key]], p.Name)
	}
	return groups
}

// valuesOf are the parameters of a group that a resource has, as they are typed.
func valuesOf(s Subject, group []string) string {
	var words []string
	for _, name := range group {
		if v := s.Params[name]; v != "" {
			words = append(words, name+"="+v)
		}
	}
	return strings.Join(words, " ")
}
