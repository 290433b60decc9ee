package crmshell

import (
	"slices"
	"strings"
)

// changes are the commands of a session that change earlier objects.
var changes = []string{"delete", "modgroup", "monitor"}

// obey carries out what a session or a script says of earlier objects, and returns those that are there at its end. After "show" an
// object may stand in the text again: then what was shown counts.
func (r *reader) obey(list []*object) (left []*object) {
	for _, o := range list {
		find := func(key string) *object {
			if i := slices.IndexFunc(left, func(old *object) bool { return old.key() == key }); i >= 0 {
				return left[i]
			}
			return nil
		}
		switch o.verb {
		case "delete":
			left = slices.DeleteFunc(left, func(old *object) bool { return slices.Contains(o.words, strings.TrimPrefix(old.key(), "node ")) })
		case "modgroup":
			if len(o.words) < 3 || find(o.words[0]) == nil || !find(o.words[0]).changeMembers(o.words[1], o.words[2], o.words[3:]) {
				r.problem(o, "must name a group defined earlier: modgroup GROUP add RESOURCE [before|after MEMBER], "+
					"or remove MEMBER")
			}
		case "monitor":
			rsc, role, _ := strings.Cut(o.id(), ":")
			if len(o.words) != 2 || find(rsc) == nil {
				r.problem(o, "must name a resource defined earlier: monitor RESOURCE[:ROLE] INTERVAL[:TIMEOUT]")
				continue
			}
			interval, timeout, _ := strings.Cut(o.words[1], ":")
			p := find(rsc)
			p.words = append(p.words, "op", "monitor", "interval="+interval)
			if timeout != "" {
				p.words = append(p.words, "timeout="+timeout)
			}
			if role != "" {
				p.words = append(p.words, "role="+role)
			}
		default:
			left = slices.DeleteFunc(left, func(old *object) bool { return old.shown < o.shown && old.key() != "" && old.key() == o.key() })
			left = append(left, o)
		}
	}
	return left
}

// key is what an object is known by: its id, and for a node "node " and its name. It is "" for options, which add up.
func (o *object) key() string {
	switch o.verb {
	case "property", "rsc_defaults", "op_defaults":
		return ""
	case "fencing_topology", "fencing-topology":
		return "fencing_topology"
	case "node":
		operands, _ := o.parts("attributes", "utilization")
		for _, w := range operands {
			if !strings.HasSuffix(w, ":") && !strings.Contains(w, "=") {
				name, _, _ := strings.Cut(w, ":")
				return "node " + name
			}
		}
	}
	return o.id()
}

// changeMembers adds a member to a group, at the end or beside another, or removes one.
func (o *object) changeMembers(how, member string, beside []string) bool {
	operands, _ := o.parts("params", "meta")
	end := slices.IndexFunc(operands, func(w string) bool { return strings.Contains(w, "=") })
	if end < 0 {
		end = len(operands)
	}
	at := end
	if len(beside) == 2 {
		if at = slices.Index(o.words[:end], beside[1]); at < 1 {
			return false
		}
		if beside[0] == "after" {
			at++
		}
	}
	switch i := slices.Index(o.words[:end], member); {
	case o.verb != "group" || len(beside) == 1:
		return false
	case how == "add" && i < 0:
		o.words = slices.Insert(slices.Clone(o.words), at, member)
	case how == "remove" && i > 0:
		o.words = slices.Delete(slices.Clone(o.words), i, i+1)
	default:
		return false
	}
	return true
}
