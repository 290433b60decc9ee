package crmshell

import (
	"strings"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/value"
)

// location reads: ID RESOURCE|/PATTERN/|{ RESOURCE... } [role=ROLE] SCORE: NODE, or rules instead of score and node.
func (r *reader) location(o *object) {
	words, attrs := named(o.words, "resource-discovery")
	if len(words) < 3 {
		r.problem(o, "must be: location ID RESOURCE SCORE: NODE, or rule ...")
		return
	}
	e := cibxml.New("rsc_location", "id", words[0])
	r.ids.Add(e)
	who := words[1]
	words = words[2:]
	switch {
	case who == "{":
		set := cibxml.New("resource_set", "id", r.ids.New(e.ID()+"-set"))
		for len(words) > 0 && words[0] != "}" {
			if key, v, ok := strings.Cut(words[0], "="); ok {
				set.Set(key, v)
			} else {
				set.Append(cibxml.New("resource_ref", "id", words[0]))
			}
			words = words[1:]
		}
		words = words[min(1, len(words)):]
		e.Append(set)
	case len(who) > 2 && who[0] == '/' && who[len(who)-1] == '/':
		e.Set("rsc-pattern", who[1:len(who)-1])
	default:
		e.Set("rsc", who)
	}
	for name, v := range attrs {
		e.Set(name, v)
	}
	if len(words) > 0 && !strings.EqualFold(words[0], "rule") {
		var role map[string]string
		if words, role = named(words, "role"); role["role"] != "" {
			e.Set("role", role["role"])
		}
	}
	for len(words) > 0 && strings.EqualFold(words[0], "rule") {
		var rule *cibxml.Element
		if rule, words = r.rule(o, e.ID()+"-rule", words[1:]); rule == nil {
			return
		}
		e.Append(rule)
	}
	if e.Child("rule") == nil {
		if len(words) != 2 {
			r.problem(o, "needs SCORE: NODE, or rules")
			return
		}
		score, ok := scoreOf(words[0])
		if _, err := value.Score(score); !ok || err != nil {
			r.problem(o, "%q is not a score followed by a colon", words[0])
			return
		}
		e.Set("score", score)
		e.Set("node", words[1])
	} else if len(words) > 0 {
		r.problem(o, "unexpected %q after a rule", words[0])
		return
	}
	r.add("constraints", o, e)
}

// colocation reads: ID [SCORE:] RESOURCE[:ROLE] WITH[:ROLE], or sets of resources.
func (r *reader) colocation(o *object) {
	words, attrs := named(o.words, "node-attribute", "influence")
	e := cibxml.New("rsc_colocation", "id", words[0])
	r.ids.Add(e)
	words = words[1:]
	if len(words) > 0 {
		if score, ok := scoreOf(words[0]); ok {
			e.Set("score", score)
			words = words[1:]
		}
	}
	r.related(o, e, words, [2]string{"rsc", "with-rsc"}, [2]string{"rsc-role", "with-rsc-role"}, "role")
	for name, v := range attrs {
		e.Set(name, v)
	}
}

// order reads: ID [KIND:|SCORE:] FIRST[:ACTION] THEN[:ACTION], or sets of resources.
func (r *reader) order(o *object) {
	words, attrs := named(o.words, "symmetrical")
	e := cibxml.New("rsc_order", "id", words[0])
	r.ids.Add(e)
	words = words[1:]
	if len(words) > 0 {
		if score, ok := scoreOf(words[0]); ok {
			switch strings.ToLower(score) {
			case "mandatory", "infinity":
				e.Set("kind", "Mandatory")
			case "optional", "advisory", "0":
				e.Set("kind", "Optional")
			case "serialize":
				e.Set("kind", "Serialize")
			default:
				e.Set("score", score)
			}
			words = words[1:]
		}
	}
	r.related(o, e, words, [2]string{"first", "then"}, [2]string{"first-action", "then-action"}, "action")
	if v, ok := attrs["symmetrical"]; ok {
		e.Set("symmetrical", v)
	}
}

// ticket reads: ID TICKET: RESOURCE[:ROLE]... [loss-policy=POLICY].
func (r *reader) ticket(o *object) {
	words, attrs := named(o.words, "loss-policy")
	if len(words) < 3 {
		r.problem(o, "must be: rsc_ticket ID TICKET: RESOURCE...")
		return
	}
	e := cibxml.New("rsc_ticket", "id", words[0], "ticket", strings.TrimSuffix(words[1], ":"))
	r.ids.Add(e)
	if v, ok := attrs["loss-policy"]; ok {
		e.Set("loss-policy", v)
	}
	if len(words) == 3 && words[2] != "(" {
		rsc, role, has := strings.Cut(words[2], ":")
		e.Set("rsc", rsc)
		if has {
			e.Set("rsc-role", role)
		}
		r.add("constraints", o, e)
		return
	}
	if r.resourceSets(o, e, words[2:], "role") {
		r.add("constraints", o, e)
	}
}

// related adds the resources of a constraint: two of them as attributes, more as sets.
func (r *reader) related(o *object, e *cibxml.Element, words []string, names, details [2]string, detail string) {
	switch {
	case len(words) < 2:
		r.problem(o, "must name at least two resources")
		return
	case len(words) == 2:
		for i, w := range words {
			rsc, d, has := strings.Cut(w, ":")
			e.Set(names[i], rsc)
			if has {
				e.Set(details[i], d)
			}
		}
	case !r.resourceSets(o, e, words, detail):
		return
	}
	r.add("constraints", o, e)
}

// brackets makes words of the brackets that stand at a resource, as in (a b).
func brackets(words []string) (list []string) {
	for _, w := range words {
		if len(w) > 1 && (w[0] == '(' || w[0] == '[') {
			list, w = append(list, w[:1]), w[1:]
		}
		if last := len(w) - 1; last > 0 && (w[last] == ')' || w[last] == ']') {
			list, w = append(list, w[:last]), w[last:]
		}
		list = append(list, w)
	}
	return list
}

// resourceSets reads A B ( C D ) [ E F ]. Resources without brackets depend on each other in turn. Those in parentheses do not, and
// of those in brackets one is enough. Another role or action begins a new set.
func (r *reader) resourceSets(o *object, e *cibxml.Element, words []string, detail string) bool {
	closing := map[string]string{"(": ")", "[": "]"}
	words = brackets(words)
	var set *cibxml.Element
	open := ""
	begin := func(d string) {
		set = cibxml.New("resource_set", "id", r.ids.New(e.ID()+"-set"))
		if open != "" {
			set.Set("sequential", "false")
		}
		if open == "[" {
			set.Set("require-all", "false")
		}
		if d != "" {
			set.Set(detail, d)
		}
		e.Append(set)
	}
	for _, w := range words {
		key, v, setting := strings.Cut(w, "=")
		switch {
		case closing[w] != "":
			if open != "" {
				r.problem(o, "sets cannot be nested")
				return false
			}
			open, set = w, nil
		case w == ")" || w == "]":
			if closing[open] != w {
				r.problem(o, "unmatched %q", w)
				return false
			}
			open, set = "", nil
		case setting && set != nil:
			set.Set(key, v)
		case setting:
			r.problem(o, "%q must follow the resources of a set", w)
			return false
		default:
			rsc, d, _ := strings.Cut(w, ":")
			if set == nil || set.Get(detail) != d {
				begin(d)
			}
			set.Append(cibxml.New("resource_ref", "id", rsc))
		}
	}
	if open != "" {
		r.problem(o, "%q is not closed", open)
		return false
	}
	return true
}
