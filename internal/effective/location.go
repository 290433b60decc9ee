package effective

import (
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/sched/pairs"
	"github.com/holdfast-ha/holdfast/sched/rule"
	"github.com/holdfast-ha/holdfast/sched/scalar"
)

// ListEligibleNodes returns the cluster nodes that are meant to run r, whether or not they are online.
//
// It reads only permanent attributes, and only location constraints that name r or an ancestor. current is a node that
// runs r. If the result would lack that node, the placement depends on something else, and only bans by name count.
func (r *Resource) ListEligibleNodes(current string) []string {
	var unbanned, eligible []string
	locations := r.listLocations()
	isOptIn := !r.config.Options().Symmetric || slices.ContainsFunc(locations, func(e *cibxml.Element) bool {
		return strings.EqualFold(e.Get("resource-discovery"), "exclusive")
	})
	for e := range r.config.Section("nodes").Tags("node") {
		name := e.Get("uname")
		if kind := e.Get("type"); kind == "remote" || kind == "ping" {
			continue
		}
		byName, byRule := r.config.listScores(locations, name)
		if !slices.Contains(byName, -scalar.Inf) {
			unbanned = append(unbanned, name)
		}
		var sum scalar.Score
		for _, score := range slices.Concat(byName, byRule) {
			sum = scalar.Add(sum, score)
		}
		if sum >= 0 && (!isOptIn || len(byName)+len(byRule) > 0) {
			eligible = append(eligible, name)
		}
	}
	if !slices.ContainsFunc(eligible, func(name string) bool { return strings.EqualFold(name, current) }) {
		return unbanned
	}
	return eligible
}

func (r *Resource) listLocations() (locations []*cibxml.Element) {
	lineage := r.listLineage()
	for e := range r.config.Section("constraints").Tags("rsc_location") {
		if slices.ContainsFunc(lineage, func(owner *cibxml.Element) bool { return owner.ID() == e.Get("rsc") }) {
			locations = append(locations, e)
		}
	}
	return locations
}

// listScores returns the scores that location constraints give to a node, except those for the promoted role.
func (c *Config) listScores(locations []*cibxml.Element, name string) (byName, byRule []scalar.Score) {
	ctx := rule.Context{World: c.world(), Node: pairs.Table(c.Node(name, nil)), HasNode: true}
	for _, e := range locations {
		if strings.EqualFold(e.Get("node"), name) && !isForPromotedRole(e) {
			byName = append(byName, ctx.Health.ParseScore(e.Get("score")))
		}
		for ref := range e.Tags("rule") {
			if full := c.lib.Resolve(ref); full != nil && !isForPromotedRole(full) && ctx.Passes(full) {
				byRule = append(byRule, ctx.Health.ParseScore(full.Get("score")))
			}
		}
	}
	return byName, byRule
}

func isForPromotedRole(e *cibxml.Element) bool {
	return strings.EqualFold(e.Get("role"), "Promoted") || strings.EqualFold(e.Get("role"), "Master")
}
