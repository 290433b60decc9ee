package crmshell

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
)

// options reads cluster properties and defaults: [ID:] [rule ...] NAME=VALUE...
func (r *reader) options(o *object) {
	section := map[string]string{"property": "crm_config"}[o.verb]
	tag, id := cib.OptionSet, cib.BootstrapOptions
	if section == "" {
		section, tag, id = o.verb, "meta_attributes", strings.TrimSuffix(o.verb, "_defaults")+"-options"
	}
	words := o.words
	if own, ok := strings.CutSuffix(words[0], ":"); ok && !strings.Contains(own, "=") {
		id, words = own, words[1:]
	}
	if _, own := named(words, "id"); own["id"] != "" {
		id = own["id"]
	}
	was := r.section(section).Find(tag, id)
	set := r.set(o, tag, id, words)
	lastCounts(set)
	if was == nil || set.ID() == "" || set.Child("rule") != nil {
		r.add(section, o, set)
		return
	}
	for p := range set.Tags("nvpair") { // a second object with the same options changes the first
		was.Children = slices.DeleteFunc(was.Children, func(old *cibxml.Element) bool { return old.Get("name") == p.Get("name") })
		was.Append(p)
	}
}

// lastCounts leaves each option of a set in it once, with the last value that the text has for it, as crmsh does.
func lastCounts(set *cibxml.Element) {
	first := map[string]*cibxml.Element{}
	set.Children = slices.DeleteFunc(set.Children, func(p *cibxml.Element) bool {
		name := p.Get("name")
		was := first[name]
		if name == "" || was == nil {
			first[name] = p
			return false
		}
		was.Set("value", p.Get("value"))
		return true
	})
}

func (r *reader) tag(o *object) {
	e := cibxml.New("tag", "id", strings.TrimSuffix(o.words[0], ":"))
	r.ids.Add(e)
	for _, id := range o.words[1:] {
		e.Append(cibxml.New("obj_ref", "id", id))
	}
	r.add("tags", o, e)
}

// topology reads: [NODE:|pattern:PATTERN|attr:NAME=VALUE] DEVICE[,DEVICE]... Without a target the levels are for every node.
func (r *reader) topology(o *object) {
	var targets [][2]string // attribute and value
	levels := map[[2]string]int{}
	for _, w := range o.words {
		node, isNode := strings.CutSuffix(w, ":")
		pattern, isPattern := strings.CutPrefix(w, "pattern:")
		attr, isAttr := strings.CutPrefix(w, "attr:")
		switch {
		case isNode:
			targets = [][2]string{{"target", node}}
			continue
		case isPattern:
			targets = [][2]string{{"target-pattern", pattern}}
			continue
		case isAttr:
			targets = [][2]string{{"target-attribute", attr}}
			continue
		case targets == nil:
			for n := range r.section("nodes").Tags("node") {
				targets = append(targets, [2]string{"target", n.Get("uname")})
			}
		}
		for _, t := range targets {
			levels[t]++
			e := cibxml.New("fencing-level", "id", r.ids.New("fencing"), "index", strconv.Itoa(levels[t]))
			name, v, ok := strings.Cut(t[1], "=")
			if ok && t[0] == "target-attribute" {
				e.Set("target-attribute", name)
				e.Set("target-value", v)
			} else {
				e.Set(t[0], t[1])
			}
			e.Set("devices", w)
			r.add("fencing-topology", o, e)
		}
	}
}

// subject reads who has which roles: NAME ROLE...
func (r *reader) subject(o *object) {
	e := cibxml.New(o.verb, "id", o.words[0])
	for _, role := range o.words[1:] {
		e.Append(cibxml.New("role", "id", role))
	}
	r.add("acls", o, e)
}

// role reads: NAME read|write|deny WHAT [attr:NAME]...
func (r *reader) role(o *object) {
	e := cibxml.New("acl_role", "id", o.words[0])
	r.ids.Add(e)
	if r.permissions(o, e, o.words[1:]) {
		r.add("acls", o, e)
	}
}

// user reads what a user may do in the notation before acl_target: NAME role:ROLE..., or permissions of the user's own.
func (r *reader) user(o *object) {
	e := cibxml.New("acl_target", "id", o.words[0])
	for i, w := range o.words[1:] {
		role, ok := strings.CutPrefix(w, "role:")
		if !ok {
			own := cibxml.New("acl_role", "id", r.ids.New("auto-"+e.ID()))
			if r.permissions(o, own, o.words[1+i:]) {
				e.Append(cibxml.New("role", "id", own.ID()))
				r.add("acls", o, own)
			}
			break
		}
		e.Append(cibxml.New("role", "id", role))
	}
	r.add("acls", o, e)
}

// shortcuts are words for parts of the CIB, such as meta:web:target-role: what the word stands for, and what each name behind it adds.
var shortcuts = map[string][]string{
	"cib": {"/cib"}, "status": {"/cib/status"},
	"property":    {"//crm_config/cluster_property_set", "/nvpair[@name='%s']"},
	"node":        {"//nodes/node", "[@uname='%s']"},
	"nodeattr":    {"//nodes/node/instance_attributes", "/nvpair[@name='%s']"},
	"nodeutil":    {"//nodes/node", "[@uname='%s']/utilization"},
	"meta":        {"", "//primitive[@id='%s']/meta_attributes", "/nvpair[@name='%s']"},
	"params":      {"", "//primitive[@id='%s']/instance_attributes", "/nvpair[@name='%s']"},
	"utilization": {"", "//primitive[@id='%s']/utilization"},
	"location":    {"", "//rsc_location[@id='cli-prefer-%[1]s' and @rsc='%[1]s']"},
}

// path is the XPath of a shortcut with its names, "" when it is none.
func path(word string) string {
	names := strings.Split(word, ":")
	parts := shortcuts[names[0]]
	if len(names) > len(parts) || strings.Contains(word, "'") {
		return ""
	}
	text := parts[0]
	for i, name := range names[1:] {
		text += fmt.Sprintf(parts[i+1], name)
	}
	return text
}

func (r *reader) permissions(o *object, role *cibxml.Element, words []string) bool {
	var p *cibxml.Element
	for _, w := range words {
		kind, rest, _ := strings.Cut(w, ":")
		switch {
		case w == "read" || w == "write" || w == "deny":
			p = cibxml.New("acl_permission", "id", r.ids.New(role.ID()+"-"+w), "kind", w)
			role.Append(p)
		case p == nil:
			r.problem(o, "%q must be read, write or deny", w)
			return false
		case kind == "xpath":
			p.Set("xpath", rest)
		case kind == "ref":
			p.Set("reference", rest)
		case kind == "type" || kind == "tag":
			p.Set("object-type", rest)
		case kind == "attr" || kind == "attribute":
			p.Set("attribute", rest)
		case path(w) != "":
			p.Set("xpath", path(w))
		default:
			r.problem(o, "%q is not supported; use the xpath that crm configure show xml %s prints for it",
				w, role.ID())
			return false
		}
	}
	return true
}

// alert reads: ID PATH [attributes ...] [meta ...] [select ...] [to RECIPIENT|{ RECIPIENT [attributes ...] }]...
func (r *reader) alert(o *object) {
	operands, parts := o.parts("attributes", "meta", "select", "to")
	operands, own := named(operands, "description")
	if len(operands) != 2 {
		r.problem(o, "must be: alert ID PATH ...")
		return
	}
	e := cibxml.New("alert", "id", operands[0], "path", operands[1])
	if d := own["description"]; d != "" {
		e.Set("description", d)
	}
	r.ids.Add(e)
	to := e
	var selection *cibxml.Element
	for _, p := range parts {
		var words []string
		for _, w := range p.words {
			if w != "{" && w != "}" {
				words = append(words, w)
			}
		}
		switch {
		case p.keyword == "to" && len(words) > 0:
			to = cibxml.New("recipient", "id", r.ids.New(e.ID()+"-recipient"), "value", words[0])
			e.Append(to)
		case p.keyword == "select":
			selection = cibxml.New("select")
			for _, w := range words {
				selection.Append(cibxml.New("select_" + w))
			}
			e.Append(selection)
		case p.keyword == "attributes" && selection != nil && to == e: // select attributes { NAME... }
			chosen := cibxml.New("select_attributes")
			for _, w := range words {
				chosen.Append(cibxml.New("attribute", "id", r.ids.New(e.ID()+"-"+w), "name", w))
			}
			selection.Append(chosen)
		case p.keyword != "to":
			to.Append(r.set(o, sets[p.keyword], to.ID()+"-"+sets[p.keyword], words))
		}
	}
	r.add("alerts", o, e)
}

// homes are the sections of elements that crmsh shows as XML, because it has no words for them.
var homes = map[string]string{"primitive": "resources", "template": "resources", "group": "resources", "clone": "resources", "master": "resources",
	"bundle": "resources", "node": "nodes", "tag": "tags", "alert": "alerts", "acl_role": "acls", "acl_target": "acls", "acl_group": "acls",
	"fencing-level": "fencing-topology", "cluster_property_set": "crm_config"}

func (r *reader) xml(o *object) {
	e, err := cibxml.Parse(o.text)
	if err != nil {
		r.problem(o, "%v", err)
		return
	}
	section := homes[e.Name]
	if strings.HasPrefix(e.Name, "rsc_") {
		section = "constraints"
	}
	if section == "" {
		r.problem(o, "<%s> has no place in a CIB", e.Name)
		return
	}
	r.ids.Add(e)
	r.add(section, o, e)
}
