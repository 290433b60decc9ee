package cib

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/schema"
	"github.com/holdfast-ha/holdfast/internal/clusteropt"
)

// Cluster options are in sets of this name. The set with this id comes before all others.
const (
	OptionSet        = "cluster_property_set"
	BootstrapOptions = "cib-bootstrap-options"
)

// RenamedOptions are the cluster options that Pacemaker 3 calls by another name. Each entry has the old and the new name.
func RenamedOptions() [][2]string {
	var renamed [][2]string
	for _, o := range clusteropt.All {
		if o.UpgradeRenames {
			renamed = append(renamed, [2]string{o.Name, o.Alias})
		}
	}
	return renamed
}

// OptionNames are all names of the cluster option that has this name. The first one that is set counts, which is the newest.
func OptionNames(name string) []string { return clusteropt.ListNames(name) }

// Agreement begins the names of the properties in which agents keep what the members of a replicated service have agreed.
const Agreement = "replication-"

// Option is the value of a cluster option, "" when it is not set under any of its names. It reads the section crm_config.
func Option(section *cibxml.Element, name string) string {
	for _, n := range OptionNames(name) {
		if v, set := Value(section, OptionSet, n); set {
			return v
		}
	}
	return ""
}

// Value is the value that a name has in the sets of an element. tag is the kind of set: meta_attributes,
// instance_attributes, utilization or cluster_property_set.
func Value(e *cibxml.Element, tag, name string) (text string, ok bool) {
	for _, set := range Sets(e, tag) {
		for nv := range set.Tags("nvpair") {
			if nv.Get("name") == name {
				text, ok = settle(text, ok, nv.Get("value"))
			}
		}
	}
	return text, ok
}

// Values are all names in the sets of an element with their values.
func Values(e *cibxml.Element, tag string) map[string]string {
	out := make(map[string]string)
	for _, set := range Sets(e, tag) {
		for nv := range set.Tags("nvpair") {
			name := nv.Get("name")
			old, had := out[name]
			if v, ok := settle(old, had, nv.Get("value")); ok {
				out[name] = v
			} else {
				delete(out, name)
			}
		}
	}
	return out
}

// settle decides between the value that a name has so far and the next one. The first value stays; #default takes it
// away again.
func settle(old string, had bool, next string) (string, bool) {
	switch {
	case strings.EqualFold(next, "#default"):
		return "", false
	case had:
		return old, true
	}
	return next, true
}

// Sets are the sets of an element in the order in which they count: cib-bootstrap-options, then by descending score, and
// of equal scores the last in the document. Two kinds are left out: sets with a rule, which only the scheduler can
// evaluate, and references to sets elsewhere.
func Sets(e *cibxml.Element, tag string) []*cibxml.Element {
	var sets []*cibxml.Element
	for set := range e.Tags(tag) {
		if set.Child("rule") == nil && set.Get("id-ref") == "" {
			sets = append(sets, set)
		}
	}
	if len(sets) < 2 {
		return sets
	}
	rank := func(set *cibxml.Element) int64 {
		if tag == OptionSet && strings.EqualFold(set.ID(), BootstrapOptions) {
			return math.MaxInt64
		}
		return scoreOf(set.Get("score"))
	}
	slices.Reverse(sets)
	slices.SortStableFunc(sets, func(a, b *cibxml.Element) int { return cmp.Compare(rank(b), rank(a)) })
	return sets
}

// UniqueByDefault reports whether a clone with that clone-node-max is globally unique when it does not say so. That depends on the schema.
func UniqueByDefault(doc *cibxml.Element, nodeMax string) bool {
	n, _ := strconv.Atoi(strings.TrimSpace(nodeMax))
	return n > 1 && doc.Get("validate-with") == schema.Pacemaker3
}

// CloneMeta returns the meta-attributes of a clone of a CIB: its own, and for the others the defaults of all resources. globally-unique is always
// among them.
func CloneMeta(doc, clone *cibxml.Element) map[string]string {
	meta := Values(doc.Child("configuration").Child("rsc_defaults"), "meta_attributes")
	maps.Copy(meta, Values(clone, "meta_attributes"))
	if _, set := meta["globally-unique"]; !set {
		meta["globally-unique"] = strconv.FormatBool(UniqueByDefault(doc, meta["clone-node-max"]))
	}
	return meta
}
