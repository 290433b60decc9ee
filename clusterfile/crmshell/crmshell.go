// Package crmshell reads the configuration as crmsh shows it (crm configure show), and makes a CIB of it.
package crmshell

import (
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/schema"
	"github.com/holdfast-ha/holdfast/cib/upgrade"
	"github.com/holdfast-ha/holdfast/clusterfile"
	"github.com/holdfast-ha/holdfast/clusterfile/build"
)

// verbs are the words that begin an object, with what reads it.
var verbs = map[string]func(*reader, *object){
	"node": (*reader).node, "primitive": (*reader).primitive, "rsc_template": (*reader).primitive, "group": (*reader).container,
	"clone": (*reader).container, "ms": (*reader).container, "master": (*reader).container, "location": (*reader).location,
	"colocation": (*reader).colocation, "collocation": (*reader).colocation, "order": (*reader).order, "rsc_ticket": (*reader).ticket,
	"property": (*reader).options, "rsc_defaults": (*reader).options, "op_defaults": (*reader).options, "tag": (*reader).tag,
	"fencing_topology": (*reader).topology, "fencing-topology": (*reader).topology, "role": (*reader).role, "user": (*reader).user, "acl_target": (*reader).subject,
	"acl_group": (*reader).subject, "alert": (*reader).alert, "xml": (*reader).xml,
}

// Like reports whether a text looks like one: its first object begins with a word of crmsh, and is no section of another format.
func Like(text string) bool {
	if strings.HasPrefix(text, "<cib ") || strings.HasPrefix(text, "<?xml ") { // splitting a large CIB is slow
		return false
	}
	objects, err := split("", text)
	if err != nil || len(objects) == 0 {
		return false
	}
	o := objects[0]
	return verbs[o.verb] != nil && len(o.words) > 0 && o.words[0] != "{" && o.words[0] != "="
}

// Parse makes a CIB with the newest schema. name is the file name for errors, which are clusterfile.Problems.
func Parse(name, text string) (*cibxml.Element, error) {
	objects, err := split(name, text)
	if err != nil {
		return nil, err
	}
	r := &reader{name: name, begins: func(word string) bool { return verbs[word] != nil }, ids: build.NewIDs(nil), lines: map[string]int{}, sections: map[string]*cibxml.Element{}}
	objects = r.obey(objects)
	for _, o := range objects { // containers take their members from among the primitives, which may come later
		r.one(o, func(verb string) bool { return verb != "group" && verb != "clone" && verb != "ms" && verb != "master" })
	}
	for _, o := range objects {
		r.one(o, func(verb string) bool { return verb == "group" })
	}
	for _, o := range objects {
		r.one(o, func(verb string) bool { return verb == "clone" || verb == "ms" || verb == "master" })
	}
	if len(r.problems) > 0 {
		slices.SortStableFunc(r.problems, func(a, b clusterfile.Problem) int { return a.Line - b.Line })
		return nil, r.problems
	}
	return r.newest()
}

// sections are those of a configuration, in the order of the schema.
var sections = []string{"crm_config", "nodes", "resources", "constraints", "rsc_defaults", "op_defaults", "tags", "acls", "alerts", "fencing-topology"}

// reader collects the configuration.
type reader struct {
	name     string
	begins   func(word string) bool // whether an object can begin with it
	ids      *build.IDs
	lines    map[string]int // of the objects, by id
	sections map[string]*cibxml.Element
	problems clusterfile.Problems
}

func (r *reader) problem(o *object, format string, args ...any) {
	r.problems = append(r.problems, clusterfile.Problem{File: r.name, Line: o.line, Key: strings.TrimSpace(o.verb + " " + o.id()), Message: fmt.Sprintf(format, args...)})
}

// one reads an object if its verb is wanted now.
func (r *reader) one(o *object, wanted func(verb string) bool) {
	if !wanted(o.verb) {
		return
	}
	read := verbs[o.verb]
	switch {
	case read == nil && o.verb == "bundle":
		r.problem(o, "cannot be imported from this text; import the CIB instead: crm configure show xml")
	case read == nil && strings.HasPrefix(o.verb, "<"):
		r.problem(o, "is XML; import only the output of crm configure show xml, starting at <?xml or <cib")
	case read == nil:
		r.problem(o, "crmsh has no such object")
	case len(o.words) == 0:
		r.problem(o, "has no arguments")
	default:
		read(r, o)
	}
}

// add puts an element into a section and remembers its line.
func (r *reader) add(section string, o *object, e *cibxml.Element) {
	if e.ID() != "" {
		r.lines[e.ID()] = o.line
	}
	r.section(section).Append(e)
}

func (r *reader) section(name string) *cibxml.Element {
	if r.sections[name] == nil {
		r.sections[name] = cibxml.New(name)
	}
	return r.sections[name]
}

// newest completes the document and checks it. crmsh shows CIBs of all schemas in the same words, so the oldest that fits counts.
func (r *reader) newest() (*cibxml.Element, error) {
	conf := cibxml.New("configuration")
	for i, name := range sections {
		if r.sections[name] != nil || i < 4 {
			conf.Append(r.section(name))
		}
	}
	doc := cibxml.New("cib", "validate-with", "pacemaker-2.0", "admin_epoch", "0", "epoch", "1", "num_updates", "0").Append(conf, cibxml.New("status"))
	newest, err := upgrade.ToNewest(doc)
	if err == nil {
		return newest, nil
	}
	var list clusterfile.Problems
	for _, p := range least(doc) {
		list = append(list, clusterfile.Problem{File: r.name, Line: r.lineOf(p.Path), Message: p.String()})
	}
	if len(list) == 0 {
		list = clusterfile.Problems{{File: r.name, Message: err.Error()}}
	}
	return nil, list
}

// least are the problems by the schema that the document fits best. By others, what is right for its age would be wrong. A reference
// to nothing is as wrong in every schema, and does not speak against one.
func least(doc *cibxml.Element) (problems []schema.Problem) {
	fewest := -1
	for _, name := range slices.Backward(schema.Names()) {
		if !schema.AtLeast(schema.Newest, name) {
			continue
		}
		found := schema.Check(nil, doc.WithAttr("validate-with", name))
		misfits := 0
		for _, p := range found {
			if !p.Dangling {
				misfits++
			}
		}
		if fewest < 0 || misfits < fewest {
			problems, fewest = found, misfits
		}
	}
	return problems
}

// lineOf finds the line of the innermost object in a path.
func (r *reader) lineOf(path string) int {
	line := 0
	for _, step := range strings.Split(path, "[@id='") {
		id, _, _ := strings.Cut(step, "'")
		if n := r.lines[id]; n > 0 {
			line = n
		}
	}
	return line
}
