package session

import (
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile/option"
	"github.com/holdfast-ha/holdfast/hcs/edit"
	"github.com/holdfast-ha/holdfast/sched/isotime"
	"github.com/holdfast-ha/holdfast/sched/rule"
)

// builtIn are the attributes that every node has without being given them.
var builtIn = []string{"#uname", "#id", "#kind", "#cluster-name", "#site-name"}

// actions are those that the cluster has agents do.
var actions = []string{"monitor", "start", "stop", "promote", "demote", "notify", "migrate_to", "migrate_from", "reload", "reload-agent", "meta-data", "validate-all"}

// vain warns of rules that a change has brought in and that will never be true: their time is over, or they ask for a node that is not there,
// or for an attribute or an action that looks like a mistyped one. The cluster passes over them without a word.
func (s *Session) vain(e *Edited) {
	was := map[string][]*cibxml.Element{} // by id
	for _, r := range rules(e.Before) {
		was[r.ID()] = append(was[r.ID()], r)
	}
	known := slices.Concat(builtIn, attributes(e.After))
	for _, r := range rules(e.After) {
		if slices.ContainsFunc(was[r.ID()], r.Equal) {
			continue
		}
		if over(r, s.Now()) {
			s.Warn("the rule %s has expired, so it is never true", r.ID())
		}
		r.Walk(func(x *cibxml.Element) bool {
			if name := x.Get("name"); x.IsTag("op_expression") && !slices.Contains(actions, name) && option.Nearest(name, actions) != "" {
				s.Warn("the rule %s refers to the action %s; did you mean %s?",
					r.ID(), name, option.Nearest(name, actions))
			}
			name := x.Get("attribute")
			if node := x.Get("value"); x.IsTag("expression") && name == "#uname" && slices.Contains([]string{"eq", "ne"}, x.Get("operation")) && !isNode(e.After, node) {
				s.Warn("the rule %s refers to the node %s, but no node has this name", r.ID(), node)
			}
			if near := option.Nearest(name, known); x.IsTag("expression") && near != "" && !slices.Contains(known, name) {
				s.Warn("the rule %s tests the attribute %s, which no node has; did you mean %s?", r.ID(), name, near)
			}
			return true
		})
	}
}

// rules are the outermost rules of a configuration.
func rules(doc *cibxml.Element) (list []*cibxml.Element) {
	doc.Child("configuration").Walk(func(x *cibxml.Element) bool {
		if x.IsTag("rule") {
			list = append(list, x)
		}
		return !x.IsTag("rule")
	})
	return list
}

// attributes are the names of the attributes that nodes have.
func attributes(doc *cibxml.Element) (names []string) {
	note := func(holder *cibxml.Element) {
		for _, p := range edit.Pairs(holder, "instance_attributes") {
			names = append(names, p.Name)
		}
	}
	for n := range doc.Child("configuration").Child("nodes").Tags("node") {
		note(n)
	}
	for n := range doc.Child("status").Tags("node_state") {
		note(n.Child("transient_attributes"))
	}
	return names
}

// over reports whether no time to come can make a rule true.
func over(r *cibxml.Element, now time.Time) bool {
	all, some := true, false
	for x := range r.Tags() {
		gone := x.IsTag("rule") && over(x, now)
		if x.IsTag("date_expression") && x.Child("date_spec") == nil { // which comes again
			phase, _ := rule.PhaseOf(x, isotime.FromUnix(now.Unix(), now.Location()))
			gone = phase == rule.After
		}
		all, some = all && gone, some || gone
	}
	return some && (all || !strings.EqualFold(r.Get("boolean-op"), "or"))
}
