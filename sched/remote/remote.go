// Package remote removes from a CIB everything that needs a remote node. A cluster plans that way while a member runs a
// version without remote nodes: as the next DC, that member would start their resources a second time.
package remote

import (
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/sched/model"
)

// Without returns the document with which the scheduler has to plan. Connections and bundles that need Pacemaker Remote are
// neither started nor probed. A resource that would be a guest node is only a normal resource.
func Without(doc *cibxml.Element) *cibxml.Element {
	conf := doc.Child("configuration")
	resources, constraints := conf.Child("resources"), conf.Child("constraints")
	var held []string
	next := without(resources, &held)
	if next == resources {
		return doc
	}
	bans := constraints
	if bans == nil {
		bans = cibxml.New("constraints")
	}
	bans = bans.WithChildren(append([]*cibxml.Element{}, bans.Children...))
	for _, rsc := range held {
		for n := range conf.Child("nodes").Tags("node") {
			bans.Append(cibxml.New("rsc_location", "id", "no-remote-"+rsc+"-"+n.ID(), "rsc", rsc, "node", n.Get("uname"),
				"score", "-INFINITY", "resource-discovery", "never"))
		}
	}
	return cib.WithConfiguration(doc, conf.WithChild(resources, next).WithChild(constraints, bans))
}

// without changes everything below an element, and lists the resources that must not be started.
func without(e *cibxml.Element, held *[]string) *cibxml.Element {
	switch {
	case e == nil || e.Kind != cibxml.Tag:
		return e
	case e.Name == "bundle" && e.Child("primitive") != nil:
		*held = append(*held, e.ID())
		return e.WithAttr("description", "held") // so that the copy differs from the original
	case e.Name == "primitive" && connection(e):
		*held = append(*held, e.ID())
		e = e.WithAttr("type", "Dummy") // with its own type, it would stand for a node
	case e.Name == "meta_attributes":
		for nv := range e.Tags("nvpair") {
			if nv.Get("name") == "remote-node" {
				e = e.WithChild(nv, nil)
			}
		}
		return e
	}
	for _, c := range e.Children {
		if n := without(c, held); n != c {
			e = e.WithChild(c, n)
		}
	}
	return e
}

func connection(e *cibxml.Element) bool {
	return e.Get("class") == "ocf" && e.Get("provider") == "pacemaker" && e.Get("type") == "remote"
}

// Why says why a resource cannot run without Pacemaker Remote. It is "" for a resource that does not need it.
func Why(r *model.Resource) string {
	switch {
	case r.Kind == model.Bundle && r.Bundle.Child != nil:
		return "is not started: a resource in a container needs Pacemaker Remote, which Holdfast does not have"
	case r.Connection && !r.Internal && !r.Bundled():
		return "is not started: Holdfast has no Pacemaker Remote; make the machine a full node of the cluster"
	case r.Meta.Get("remote-node") != "":
		return "runs, but the node " + r.Meta.Get("remote-node") + " in it does not exist: Holdfast has no Pacemaker Remote"
	}
	return ""
}
