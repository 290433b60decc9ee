package devices

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/api"
)

// Level is a set of devices that must all succeed.
type Level struct {
	Index   int
	Devices []string
}

// LevelsOf returns the fencing levels for a target in ascending order: those that name it, else those of the first
// pattern that matches it, else those of the first attribute that it has. Entries of one index are one level.
func LevelsOf(all []api.FenceLevel, nodeAttrs map[string]map[string]string, target string) []Level {
	match := func(l api.FenceLevel) bool { return l.Target != "" && strings.EqualFold(l.Target, target) }
	if !slices.ContainsFunc(all, match) {
		first := findFirstMatch(all, attrsOf(nodeAttrs, target), target)
		if first == nil {
			return nil
		}
		match = func(l api.FenceLevel) bool {
			return l.Target == "" && l.Pattern == first.Pattern && l.Attribute == first.Attribute &&
				l.Value == first.Value
		}
	}
	var levels []Level
	for _, l := range all {
		if !match(l) {
			continue
		}
		at := slices.IndexFunc(levels, func(x Level) bool { return x.Index == l.Index })
		if at < 0 {
			levels = append(levels, Level{Index: l.Index})
			at = len(levels) - 1
		}
		levels[at].Devices = append(levels[at].Devices, l.Devices...)
	}
	slices.SortFunc(levels, func(a, b Level) int { return cmp.Compare(a.Index, b.Index) })
	return levels
}

// findFirstMatch returns the first level that matches by pattern, or if there is none by attribute.
func findFirstMatch(all []api.FenceLevel, attrs map[string]string, target string) *api.FenceLevel {
	for i, l := range all {
		if l.Pattern != "" {
			if re, err := regexp.Compile(l.Pattern); err == nil && re.MatchString(target) {
				return &all[i]
			}
		}
	}
	for i, l := range all {
		if v, ok := attrs[l.Attribute]; l.Attribute != "" && ok && v == l.Value {
			return &all[i]
		}
	}
	return nil
}

func attrsOf(nodeAttrs map[string]map[string]string, target string) map[string]string {
	if a, ok := nodeAttrs[target]; ok {
		return a
	}
	for name, a := range nodeAttrs {
		if strings.EqualFold(name, target) {
			return a
		}
	}
	return nil
}
