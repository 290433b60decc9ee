package edit

import (
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile/build"
	"github.com/holdfast-ha/holdfast/sched/isotime"
	"github.com/holdfast-ha/holdfast/sched/rule"
)

// setTags are the elements that hold name-value pairs.
var setTags = []string{"meta_attributes", "instance_attributes", "utilization", cib.OptionSet}

// Overruled refuses a change of values that has no effect because a set with a rule that holds, or one that is shared
// by reference, decides about the same name. SetPairs leaves such sets alone: they mean more than one value.
func Overruled(before, after *cibxml.Element, now time.Time) error {
	world := &rule.World{Now: isotime.FromUnix(now.Unix(), now.Location()), Lib: rule.NewLibrary(after)}
	return overruled(before, after, &rule.Context{World: world})
}

func overruled(old, e *cibxml.Element, c *rule.Context) error {
	if old == e {
		return nil
	}
	for _, tag := range setTags {
		if e.Child(tag) == nil {
			continue
		}
		if err := noEffect(old, e, tag, c); err != nil {
			return err
		}
	}
	previous := make(map[[2]string]*cibxml.Element, len(old.Children)) // by name and id
	for o := range old.Tags() {
		previous[[2]string{o.Name, o.ID()}] = o
	}
	for child := range e.Tags() {
		if slices.Contains(setTags, child.Name) {
			continue
		}
		was := previous[[2]string{child.Name, child.ID()}]
		if was == nil {
			was = &cibxml.Element{}
		}
		if err := overruled(was, child, c); err != nil {
			return err
		}
	}
	return nil
}

// noEffect looks at the names of one element's sets that a change gave another value, or none.
func noEffect(old, e *cibxml.Element, tag string, c *rule.Context) error {
	had, has := Pairs(old, tag), Pairs(e, tag)
	var changed []build.Pair
	for _, p := range has {
		if !slices.Contains(had, p) {
			changed = append(changed, p)
		}
	}
	for _, p := range had {
		if !slices.ContainsFunc(has, func(x build.Pair) bool { return x.Name == p.Name }) {
			changed = append(changed, build.Pair{Name: p.Name})
		}
	}
	if len(changed) == 0 {
		return nil
	}
	about := *c
	about.Agent = &rule.Agent{Class: e.Get("class"), Provider: e.Get("provider"), Type: e.Get("type")}
	first := ""
	if tag == cib.OptionSet {
		first = cib.BootstrapOptions
	}
	effect := about.Blocks(nil, e, tag, first, rule.Keep)
	for _, p := range changed {
		counts, there := effect.Lookup(p.Name)
		if counts == p.Value || !there && p.Value == "" {
			continue
		}
		return fail(api.CodeExists, "this would have no effect: the set %s overrides %s (%s=%s); change or remove "+
			"it there%s", decider(e, tag, p.Name, &about),
			p.Name, p.Name, counts, way(e))
	}
	return nil
}

// decider names the set with a rule or a reference that gives a name its value.
func decider(e *cibxml.Element, tag, name string, c *rule.Context) string {
	for set := range e.Tags(tag) {
		if set.Child("rule") == nil && set.Get("id-ref") == "" {
			continue
		}
		if real := c.Lib.Resolve(set); real != nil && c.Active(real) && named(real, name) != nil {
			return real.ID()
		}
	}
	return "of another element"
}

// way is the command with which a single set can be changed.
func way(e *cibxml.Element) string {
	switch e.Name {
	case "rsc_defaults":
		return ": hcs resource defaults set update SET NAME=VALUE"
	case "op_defaults":
		return ": hcs resource op defaults set update SET NAME=VALUE"
	}
	return ": hcs cib query FILE, edit the file, hcs cib push FILE"
}
