package crmshell

import (
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile/build"
)

// sets are the parts that are sets of pairs.
var sets = map[string]string{"params": "instance_attributes", "meta": "meta_attributes", "utilization": "utilization", "attributes": "instance_attributes"}

// node reads: node [ID:] NAME[:TYPE] [attributes ...] [utilization ...].
func (r *reader) node(o *object) {
	operands, parts := o.parts("attributes", "utilization")
	operands, own := named(operands, "id", "description")
	operands, parts = implied("attributes", operands, parts)
	id := own["id"]
	if len(operands) > 1 && strings.HasSuffix(operands[0], ":") {
		id, operands = strings.TrimSuffix(operands[0], ":"), operands[1:]
	}
	if len(operands) != 1 {
		r.problem(o, "must be: node [ID:] NAME [attributes ...] [utilization ...]")
		return
	}
	name, kind, typed := strings.Cut(operands[0], ":")
	if id == "" {
		id = name
	}
	e := cibxml.New("node", "id", id, "uname", name)
	if typed {
		e.Set("type", kind)
	}
	for _, p := range parts {
		e.Append(r.set(o, sets[p.keyword], "nodes-"+id+"-"+sets[p.keyword], p.words))
	}
	r.add("nodes", o, e)
}

// primitive reads a resource or a template: ID AGENT [params ...] [meta ...] [utilization ...] [op NAME ...]...
func (r *reader) primitive(o *object) {
	operands, parts := o.parts("params", "meta", "utilization", "operations", "op", "op_params", "op_meta")
	operands, own := named(operands, "description")
	operands, parts = implied("params", operands, parts)
	if len(operands) != 2 {
		r.problem(o, "must be: %s ID AGENT [params ...] [meta ...] [op NAME ...]", o.verb)
		return
	}
	e := cibxml.New(map[string]string{"primitive": "primitive", "rsc_template": "template"}[o.verb], "id", operands[0])
	if template, ok := strings.CutPrefix(operands[1], "@"); ok {
		e.Set("template", template)
	} else {
		agent(e, operands[1])
	}
	if d := own["description"]; d != "" {
		e.Set("description", d)
	}
	r.ids.Add(e)
	var operations, op *cibxml.Element
	for _, p := range parts {
		switch p.keyword {
		case "operations":
			operations = cibxml.New("operations")
			_, ids := named(p.words, "id", "id-ref")
			for _, name := range []string{"id", "id-ref"} {
				if ids[name] != "" {
					operations.Set(name, ids[name])
				}
			}
			e.Append(operations)
		case "op":
			if len(p.words) == 0 {
				r.problem(o, "op needs the name of an operation")
				return
			}
			if operations == nil {
				operations = cibxml.New("operations")
				e.Append(operations)
			}
			op = r.operation(o, e.ID(), p.words)
			operations.Append(op)
		case "op_params", "op_meta":
			if op == nil {
				r.problem(o, "%s must follow an op", p.keyword)
				return
			}
			tag := sets[strings.TrimPrefix(p.keyword, "op_")]
			op.Append(r.set(o, tag, op.ID()+"-"+tag, p.words))
		default:
			e.Append(r.set(o, sets[p.keyword], e.ID()+"-"+sets[p.keyword], p.words))
		}
	}
	r.add("resources", o, e)
}

// agent sets class, provider and type. crmsh leaves ocf:heartbeat out.
func agent(e *cibxml.Element, name string) {
	words := strings.Split(name, ":")
	switch len(words) {
	case 1:
		words = []string{"ocf", "heartbeat", name}
	case 2:
		words = []string{words[0], "", words[1]}
	}
	e.Set("class", words[0])
	if words[1] != "" {
		e.Set("provider", words[1])
	}
	e.Set("type", strings.Join(words[2:], ":"))
}

// operation reads: NAME NAME=VALUE... What is no setting of an operation is a parameter for the agent.
func (r *reader) operation(o *object, rsc string, words []string) *cibxml.Element {
	own := append([]string{"requires", "id"}, build.OpAttrs...)
	params, attrs := named(words[1:], own...)
	interval := attrs["interval"]
	if interval == "" {
		interval = "0s"
	}
	id := attrs["id"]
	if id == "" {
		id = rsc + "-" + words[0] + "-" + interval
	}
	e := cibxml.New("op", "id", r.ids.New(id), "name", words[0], "interval", interval)
	for _, name := range own[1:] {
		if v, ok := attrs[name]; ok && name != "id" && name != "interval" {
			e.Set(name, v)
		}
	}
	if v, ok := attrs["requires"]; ok {
		e.Set("requires", v)
	}
	if len(params) > 0 {
		e.Append(r.set(o, "instance_attributes", e.ID()+"-instance_attributes", params))
	}
	return e
}

// container reads groups and clones, and puts the members into them: ID MEMBER... [params ...] [meta ...].
func (r *reader) container(o *object) {
	operands, parts := o.parts("params", "meta")
	operands, own := named(operands, "description")
	operands, parts = implied("params", operands, parts)
	if len(operands) < 2 || o.verb != "group" && len(operands) != 2 {
		r.problem(o, "must name its members")
		return
	}
	tag := map[string]string{"ms": "master"}[o.verb]
	if tag == "" {
		tag = o.verb
	}
	e := cibxml.New(tag, "id", operands[0])
	if d := own["description"]; d != "" {
		e.Set("description", d)
	}
	r.ids.Add(e)
	for _, p := range parts {
		e.Append(r.set(o, sets[p.keyword], e.ID()+"-"+sets[p.keyword], p.words))
	}
	resources := r.section("resources")
	for _, id := range operands[1:] {
		i := slices.IndexFunc(resources.Children, func(c *cibxml.Element) bool { return c.ID() == id && (c.Name == "primitive" || c.Name == "group") })
		if i < 0 {
			r.problem(o, "%s is not a resource in this text, or is already in another group or clone", id)
			return
		}
		e.Append(resources.Children[i])
		resources.Children = slices.Delete(resources.Children, i, i+1)
	}
	r.lines[e.ID()] = o.line
	resources.Append(e) // at the end, as crmsh does: the scheduler places what comes first first
}
