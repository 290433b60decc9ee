package simfuzz

import (
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
)

// Deliberate is a difference that stays.
type Deliberate struct {
	Name string
	// Reason says why, and how it is known that Pacemaker is not to be followed.
	Reason string
	shows  func(Outcome) bool
}

// Accepted are all differences that stay. A part that differs for another reason is never covered.
var Accepted = []Deliberate{
	{
		Name: "answers that change with the content of unused memory",
		Reason: "crm_simulate itself gives two answers to the same input when MALLOC_PERTURB_ fills memory that it has not " +
			"written; each time this is shown anew by running it twice. There is no answer to agree with.",
		shows: func(o Outcome) bool { return o.Unstable },
	},
	{
		Name: "the saved result when two records, or two attributes, of a node have one id",
		Reason: "no cluster writes two lrm_resource, lrm_rsc_op or nvpair elements with one id below a node. Both programs plan the same; " +
			"which of the two the simulated results end up in, and so what is shown afterwards, is how Pacemaker's file backend merges XML by id.",
		shows: func(o Outcome) bool {
			after := func(part string) bool { return part == "cib" || part == "summary" }
			return slices.Contains(o.Parts, "cib") && !slices.ContainsFunc(o.Parts, func(p string) bool { return !after(p) }) && ambiguousRecords(o.Input.Doc)
		},
	},
	{
		Name: "a resource_set that is referred to by id-ref and has others behind it",
		Reason: "crm_simulate goes on from where the set is written, not from where it is referred to: an ordering of one clone " +
			"also orders what another constraint lists behind that clone, and blocks it. With the last set of a constraint both agree.",
		shows: func(o Outcome) bool { return refersToFollowedSet(o.Input.Doc) },
	},
	{
		Name: "what Pacemaker 3 decides in another way than the installed 2.1.5",
		Reason: "the difference is gone without the parts of the input that withoutSuperseded removes. For those, the cases " +
			"of 3.0.2 in tests/peers/scheduler are the reference.",
		shows: func(o Outcome) bool { return o.Superseded },
	},
}

// outdated reports whether a cluster has something that Pacemaker 3 no longer reads, or that only 2.1.5 is the measure for, because no Holdfast
// cluster has it.
func outdated(doc *cibxml.Element) bool {
	found := false
	doc.Walk(func(e *cibxml.Element) bool {
		name := e.Get("name")
		switch e.Name {
		case "node_state":
			found = found || forged(e)
		case "bundle":
			found = true
		case "primitive":
			found = found || e.Get("type") == "remote"
		case "nvpair":
			found = found || name == "remote-node" || name == "container" || name == "probe_complete" ||
				strings.HasPrefix(name, "fail-count-") && !strings.Contains(name, "#")
		}
		return !found
	})
	return found
}

// forged reports whether the history of a node has records that no cluster writes, and that the two Pacemakers read in different ways: of a
// cancellation, or of another node.
func forged(node *cibxml.Element) bool {
	found := false
	node.Walk(func(e *cibxml.Element) bool {
		task, on := e.Get("operation"), e.Get("on_node")
		found = found || task == "cancel" || on != "" && on != node.Get("uname") && task != "migrate_from"
		return !found
	})
	return found
}

// ambiguousRecords reports whether some node has two records or two attributes with the same id.
func ambiguousRecords(doc *cibxml.Element) bool {
	found := false
	doc.Walk(func(e *cibxml.Element) bool {
		if e.Name != "lrm_resources" && e.Name != "lrm_resource" && e.Name != "instance_attributes" {
			return !found
		}
		seen := map[string]bool{}
		for r := range e.Tags("lrm_resource", "lrm_rsc_op", "nvpair") {
			found = found || seen[r.ID()]
			seen[r.ID()] = true
		}
		return !found
	})
	return found
}

// refersToFollowedSet reports whether a constraint refers to a set that is not the last where it is written.
func refersToFollowedSet(doc *cibxml.Element) bool {
	referred, followed := map[string]bool{}, ""
	doc.Walk(func(e *cibxml.Element) bool {
		for set := range e.Tags("resource_set") {
			referred[set.Get("id-ref")] = true
		}
		return true
	})
	doc.Walk(func(e *cibxml.Element) bool {
		last := ""
		for set := range e.Tags("resource_set") {
			if last != "" && referred[last] {
				followed = last
			}
			last = set.ID()
		}
		return followed == ""
	})
	return followed != ""
}

// Explained returns the reason why a difference stays, nil when it has to be repaired.
func Explained(o Outcome) *Deliberate {
	for i := range Accepted {
		if Accepted[i].shows(o) {
			return &Accepted[i]
		}
	}
	return nil
}

// cannot reports whether the peer says itself that an input has broken it, so that it has no answer.
func cannot(a Answer) bool {
	return a.Exit == crashed || strings.Contains(a.Note, "Triggered fatal assertion")
}
