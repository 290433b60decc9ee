// Package configdiff describes a change of the configuration in the words of an administrator.
package configdiff

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
)

// maxChanged is how many changes of a configuration are named; the others are only counted.
const maxChanged = 3

// Summarize says in one line what is new in a configuration and who wrote it. The line becomes the reason of a plan, for an
// administrator who does not know of the change.
func Summarize(words []string, doc *cibxml.Element) string {
	if len(words) > 0 {
		return Shorten(words) + author(doc)
	}
	return ""
}

// IsAgentState reports whether only the records of replicated services have changed. No plan depends on them.
func IsAgentState(words []string) bool {
	return len(words) > 0 && !slices.ContainsFunc(words, func(w string) bool { return !strings.HasPrefix(w, clusterOption+cib.Agreement) })
}

const clusterOption = "cluster option "

// List names the changes of a configuration.
func List(old, doc *cibxml.Element) (words []string) {
	was, is := old.Child("configuration"), doc.Child("configuration")
	if was == nil || is == nil {
		return nil
	}
	patch := cib.Diff(was, is, cib.DiffOptions{NoVersions: true})
	if patch == nil {
		return nil
	}
	seen, before, after := make(map[string]bool), &index{root: was}, &index{root: is}
	for _, c := range patch.Changes {
		for _, w := range describe(c, before, after) {
			if !seen[w] {
				words, seen[w] = append(words, w), true
			}
		}
	}
	return words
}

// Shorten names the first changes, and counts the others.
func Shorten(words []string) string {
	if n := len(words); n > maxChanged {
		words = append(words[:maxChanged:maxChanged], fmt.Sprintf("%d more", n-maxChanged))
	}
	return strings.Join(words, ", ")
}

// author names who wrote a configuration, if the configuration says so.
func author(doc *cibxml.Element) string {
	if doc.Get("update-client") == "crmd" {
		return " (by the cluster itself)"
	}
	var words []string
	for _, a := range [][2]string{{"by ", "update-user"}, {"with ", "update-client"}, {"on ", "update-origin"}} {
		if v := doc.Get(a[1]); v != "" {
			words = append(words, a[0]+v)
		}
	}
	if len(words) == 0 {
		return ""
	}
	return " (" + strings.Join(words, " ") + ")"
}

// step is an element in the path of a change.
type step struct{ tag, id string }

var steps = regexp.MustCompile(`/([\w-]+)(?:\[@id='([^']*)'\])?`)

func describe(c cib.Change, was, is *index) []string {
	var path []step
	for _, m := range steps.FindAllStringSubmatch(c.Path, -1) {
		path = append(path, step{m[1], m[2]})
	}
	if len(path) == 0 {
		return nil
	}
	last := path[len(path)-1]
	switch c.Op {
	case cib.ChangeCreate:
		return added(owner(path, is), c.Node, private(path))
	case cib.ChangeDelete:
		of := owner(path[:len(path)-1], was)
		gone := was.find(last)
		if last.tag == "nvpair" {
			return []string{of + gone.Get("name") + " removed"}
		}
		var out []string
		for nv := range gone.Tags("nvpair") { // of a block of settings that has become empty
			out = append(out, of+nv.Get("name")+" removed")
		}
		if len(out) > 0 {
			return out
		}
		return []string{of + label(gone) + " removed"}
	case cib.ChangeModify:
		of := owner(path[:len(path)-1], is)
		if last.tag == "nvpair" {
			return []string{of + setting(c.Result, private(path))}
		}
		what, out := label(c.Result), []string(nil)
		for _, a := range c.Attrs {
			if a.Unset {
				out = append(out, fmt.Sprintf("%s%s: %s removed", of, what, a.Name))
			} else {
				out = append(out, fmt.Sprintf("%s%s: %s=%s", of, what, a.Name, a.Value))
			}
		}
		return out
	}
	if last.tag == "nvpair" { // replacing one setting moves it behind the others
		return nil
	}
	return []string{owner(path[:len(path)-1], is) + label(is.find(last)) + " was reordered"}
}

// private reports whether the settings at that place are parameters of an agent, which may be secrets.
func private(path []step) bool {
	has := func(tag string) bool {
		return slices.ContainsFunc(path, func(s step) bool { return s.tag == tag })
	}
	return has("resources") && !has("meta_attributes")
}

// setting names a setting, with its value unless that may be a secret.
func setting(nv *cibxml.Element, private bool) string {
	if private {
		return "parameter " + nv.Get("name") + " set"
	}
	return nv.Get("name") + "=" + nv.Get("value")
}

// added describes a new element. For a block of settings it describes each setting.
func added(of string, e *cibxml.Element, private bool) []string {
	private = private && !e.IsTag("meta_attributes")
	switch {
	case e.IsTag("nvpair"):
		return []string{of + setting(e, private)}
	case e.IsTag("meta_attributes"), e.IsTag("instance_attributes"), e.IsTag("utilization"), e.IsTag("cluster_property_set"):
		if e.IsTag("cluster_property_set") {
			of = clusterOption
		}
		var out []string
		for nv := range e.Tags("nvpair") {
			out = append(out, of+setting(nv, private))
		}
		return out
	case e.IsTag("rsc_location") && e.Get("node") != "":
		return []string{fmt.Sprintf("constraint %s added: %s on %s, %s", e.ID(), e.Get("rsc"), e.Get("node"), e.Get("score"))}
	case e.Kind != cibxml.Tag:
		return nil
	}
	return []string{of + label(e) + " added"}
}

// owner is the element that a setting belongs to: the innermost one in the path that an administrator knows by name.
func owner(path []step, doc *index) string {
	for i := len(path) - 1; i >= 0; i-- {
		switch s := path[i]; s.tag {
		case "primitive", "group", "clone", "master", "bundle", "template":
			return s.id + ": "
		case "node":
			return "node " + doc.find(s).Get("uname") + ": "
		case "crm_config":
			return clusterOption
		case "rsc_defaults", "op_defaults":
			return "default of " + map[string]string{"rsc_defaults": "resources", "op_defaults": "operations"}[s.tag] + ": "
		}
	}
	return ""
}

// label names an element with the words that an administrator uses.
func label(e *cibxml.Element) string {
	if e == nil {
		return "something"
	}
	switch e.Name {
	case "rsc_location", "rsc_colocation", "rsc_order", "rsc_ticket":
		return "constraint " + e.ID()
	case "primitive", "group", "clone", "master", "bundle":
		return "resource " + e.ID()
	case "node":
		return "node " + e.Get("uname")
	case "op":
		return e.Get("name") + " operation"
	}
	return strings.TrimSpace(e.Name + " " + e.ID())
}

// index finds the elements of a document by name and id.
type index struct {
	root     *cibxml.Element
	elements map[step]*cibxml.Element // nil until it is needed
}

// find returns the first such element, or nil.
func (x *index) find(s step) *cibxml.Element {
	if x.elements == nil {
		x.elements = make(map[step]*cibxml.Element)
		x.root.Walk(func(e *cibxml.Element) bool {
			if key := (step{e.Name, e.ID()}); e.Kind == cibxml.Tag && x.elements[key] == nil {
				x.elements[key] = e
			}
			return true
		})
	}
	return x.elements[s]
}
