package tasks

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile/outline"
	"github.com/holdfast-ha/holdfast/hcs/internal/web/protocol"
)

// maxPairs bounds the relations of one constraint: two sets of n resources make n² of them.
const maxPairs = 400

func listResources(conf *cibxml.Element) protocol.Resources {
	out := protocol.Resources{Definitions: []protocol.Definition{}, Relations: []protocol.Relation{}}
	for _, o := range outline.Read(conf) {
		if !slices.Contains([]string{"resource", "group", "clone", "bundle", outline.FenceDevice}, o.Kind) {
			continue
		}
		d := protocol.Definition{ID: o.ID, Settings: []protocol.Setting{}}
		for _, x := range o.Settings {
			d.Settings = append(d.Settings, protocol.Setting(x))
		}
		out.Definitions = append(out.Definitions, d)
	}
	for c := range conf.Child("constraints").Tags() {
		switch c.Name {
		case "rsc_order":
			out.Relations = append(out.Relations, describeOrder(c)...)
		case "rsc_colocation":
			out.Relations = append(out.Relations, describeColocation(c)...)
		case "rsc_location":
			out.Relations = append(out.Relations, describeLocation(c)...)
		}
	}
	return out
}

// endpoint is a resource in a constraint, with its action or role.
type endpoint struct{ id, qualifier string }

// listPairs returns which resource comes before which in the sets of a constraint. Between the sets of a colocation,
// the later set is placed first.
func listPairs(c *cibxml.Element, qualifier string) (pairs [][2]endpoint) {
	var previous []endpoint
	for set := range c.Tags("resource_set") {
		var members []endpoint
		for ref := range set.Tags("resource_ref") {
			members = append(members, endpoint{ref.ID(), set.Get(qualifier)})
		}
		heads, tails := members, members
		if sequential := set.Get("sequential"); len(members) > 0 && sequential != "false" && sequential != "0" {
			for i := range members[1:] {
				pairs = append(pairs, [2]endpoint{members[i], members[i+1]})
			}
			heads, tails = members[:1], members[len(members)-1:]
		}
		if c.Name == "rsc_colocation" {
			heads, tails = tails, heads
		}
		for _, before := range previous {
			for _, after := range heads[:min(len(heads), max(0, maxPairs-len(pairs)))] {
				if c.Name == "rsc_colocation" {
					pairs = append(pairs, [2]endpoint{after, before})
				} else {
					pairs = append(pairs, [2]endpoint{before, after})
				}
			}
		}
		previous = tails
	}
	return pairs
}

func describeOrder(c *cibxml.Element) (list []protocol.Relation) {
	pairs := listPairs(c, "action")
	if c.Get("first") != "" {
		first := c.Get("first-action")
		pairs = [][2]endpoint{{{c.Get("first"), first}, {c.Get("then"), cmp.Or(c.Get("then-action"), first)}}}
	}
	for _, p := range pairs {
		text := fmt.Sprintf("%s %s, then %s %s", cmp.Or(p[0].qualifier, "start"), p[0].id,
			cmp.Or(p[1].qualifier, "start"), p[1].id)
		if kind := c.Get("kind"); kind != "" && kind != "Mandatory" {
			text += " (" + strings.ToLower(kind) + ")"
		}
		list = append(list, protocol.Relation{Constraint: c.ID(), Kind: protocol.Order, From: p[0].id, To: p[1].id,
			Label: "then", Text: text})
	}
	return list
}

func (e endpoint) describeRole() string {
	if e.qualifier == "" || e.qualifier == "Started" {
		return e.id
	}
	return strings.ToLower(e.qualifier) + " " + e.id
}

// describeStrength words a score. The verbs are for INFINITY, -INFINITY, and positive and negative scores.
func describeStrength(subject, object, score string, verbs [4]string) string {
	i := 0
	if strings.HasPrefix(score, "-") {
		i = 1
	}
	if strings.HasSuffix(score, "INFINITY") {
		return subject + " " + verbs[i] + " " + object
	}
	return fmt.Sprintf("%s %s %s (score %s)", subject, verbs[2+i], object, score)
}

func describeColocation(c *cibxml.Element) (list []protocol.Relation) {
	pairs := listPairs(c, "role")
	if c.Get("rsc") != "" {
		pairs = [][2]endpoint{{{c.Get("with-rsc"), c.Get("with-rsc-role")}, {c.Get("rsc"), c.Get("rsc-role")}}}
	}
	score, label := cmp.Or(c.Get("score"), "0"), "together"
	if strings.HasPrefix(score, "-") {
		label = "apart"
	}
	for _, p := range pairs {
		text := describeStrength(p[1].describeRole(), p[0].describeRole(), score,
			[4]string{"must run with", "never runs with", "prefers to run with", "prefers to run apart from"})
		list = append(list, protocol.Relation{Constraint: c.ID(), Kind: protocol.Colocation, From: p[0].id, To: p[1].id,
			Label: label, Text: text})
	}
	return list
}

func describeLocation(c *cibxml.Element) (list []protocol.Relation) {
	var subjects []endpoint
	if id := cmp.Or(c.Get("rsc"), c.Get("rsc-pattern")); id != "" {
		subjects = append(subjects, endpoint{id, c.Get("role")})
	}
	for set := range c.Tags("resource_set") {
		for ref := range set.Tags("resource_ref") {
			subjects = append(subjects, endpoint{ref.ID(), set.Get("role")})
		}
	}
	target, score, label := c.Get("node"), c.Get("score"), "prefers"
	if rule := c.Child("rule"); rule != nil {
		target, score = "rule "+c.ID(), cmp.Or(rule.Get("score"), rule.Get("score-attribute"))
	}
	if strings.HasPrefix(score, "-") {
		label = "avoids"
	}
	for _, s := range subjects {
		list = append(list, protocol.Relation{Constraint: c.ID(), Kind: protocol.Location, From: s.id, To: target,
			Label: label, Text: describeStrength(s.describeRole(), target, score,
				[4]string{"is pinned to", "is banned from", "prefers", "avoids"})})
	}
	return list
}
