package upgrade

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/schema"
)

// targets are the schemas that a CIB can be converted to.
var targets = []string{schema.Newest, "pacemaker-3.10", schema.Pacemaker3}

// To brings a CIB to a certain schema, which may be older than the one that it has: schema.Newest for Pacemaker 2.1.5,
// pacemaker-3.10 for later versions of Pacemaker 2, or schema.Pacemaker3. The cluster that it describes stays the same. The
// document that is given does not change.
func To(doc *cibxml.Element, name string) (*cibxml.Element, error) {
	if !slices.Contains(targets, name) {
		last := len(targets) - 1
		return nil, fmt.Errorf("a CIB cannot be converted to schema %s, only to %s and %s", name, strings.Join(targets[:last], ", "), targets[last])
	}
	doc, err := ToNewest(doc)
	if err != nil || doc.Get("validate-with") == name || doc.Get("validate-with") == schema.None {
		return doc, err
	}
	out := doc.Clone()
	out.Set("validate-with", name)
	keepDefaults(doc, out)
	if name == schema.Pacemaker3 {
		err = toPacemaker3(out)
	} else {
		out.Set("crm_feature_set", cib.FeatureSet)
		toPacemaker2(out)
	}
	if err != nil {
		return nil, err
	}
	if problems := schema.Check(nil, out); len(problems) > 0 {
		return nil, fmt.Errorf("the CIB cannot be converted to schema %s: %s", name, problems[0])
	}
	return out, nil
}

// keepDefaults writes out in a converted CIB what the other schema has another default for: whether clones are unique, and that Pacemaker 3 fences
// several nodes at once. That Pacemaker 2 does not is left unsaid, because the option is on its way out.
func keepDefaults(doc, out *cibxml.Element) {
	conf := out.Child("configuration")
	for clone := range conf.Child("resources").Tags("clone", "master") {
		if was := cib.CloneMeta(doc, clone)["globally-unique"]; was != cib.CloneMeta(out, clone)["globally-unique"] {
			id := clone.ID() + "-globally-unique"
			block := cibxml.New("meta_attributes", "id", id).Append(cibxml.New("nvpair", "id", id+"-value", "name", "globally-unique", "value", was))
			clone.Children = slices.Insert(slices.Clone(clone.Children), 0, block)
		}
	}
	const concurrent = "concurrent-fencing"
	options := conf.Child("crm_config")
	if doc.Get("validate-with") != schema.Pacemaker3 || cib.Option(options, concurrent) != "" {
		return
	}
	set := options.Find(cib.OptionSet, cib.BootstrapOptions)
	if set == nil {
		set = cibxml.New(cib.OptionSet, "id", cib.BootstrapOptions)
		options.Append(set)
	}
	set.Append(cibxml.New("nvpair", "id", set.ID()+"-"+concurrent, "name", concurrent, "value", "true"))
}

// successors are the options that have another name in Pacemaker 3, which does not know the old one any more.
var successors = map[string]string{"crmd-finalization-timeout": "join-finalization-timeout",
	"crmd-integration-timeout": "join-integration-timeout", "crmd-transition-delay": "transition-delay"}

// dropped are settings that Pacemaker 3 does not have any more, by the kind of their block.
var dropped = map[string][]string{cib.OptionSet: {"remove-after-stop"},
	"meta_attributes": {"restart-type", "can_fail", "can-fail", "role_after_failure"}}

// toPacemaker3 replaces what Pacemaker 3 does not know any more.
func toPacemaker3(doc *cibxml.Element) error {
	var err error
	rename(doc, func(name string) string {
		for _, r := range cib.RenamedOptions() {
			if name == r[0] {
				return r[1]
			}
		}
		if to := successors[name]; to != "" {
			return to
		}
		return name
	})
	doc.Walk(func(e *cibxml.Element) bool {
		switch e.Name {
		case "master":
			promotable(e)
		case "primitive", "template":
			if class := e.Get("class"); class == "upstart" || class == "nagios" {
				err = fmt.Errorf("%s has the class %s, which Pacemaker 3 does not support", e.ID(), class)
			}
		case "rkt":
			err = fmt.Errorf("a bundle uses rkt, which Pacemaker 3 does not support")
		case "docker", "podman":
			if n, ok := e.Lookup("masters"); ok {
				e.Unset("masters")
				e.Set("promoted-max", n)
			}
		case "date_spec", "duration":
			e.Unset("moon")
		case "constraints":
			e.Children = single(e.Children)
		case cib.OptionSet, "meta_attributes", "instance_attributes", "utilization":
			settled(e)
		}
		return err == nil
	})
	pings(doc.Child("configuration"))
	return err
}

// toPacemaker2 gives options the names that Pacemaker 2 knows.
func toPacemaker2(doc *cibxml.Element) {
	rename(doc, func(name string) string {
		names := cib.OptionNames(name)
		return names[len(names)-1]
	})
	for set := range doc.Child("configuration").Child("crm_config").Tags(cib.OptionSet) {
		if p := pair(set, "no-quorum-policy"); p != nil && p.Get("value") == "fence" {
			p.Set("value", "suicide")
		}
	}
}

// rename gives cluster options other names. If a set has an option under both names, the value of the newer one counts.
func rename(doc *cibxml.Element, to func(string) string) {
	for set := range doc.Child("configuration").Child("crm_config").Tags(cib.OptionSet) {
		has := map[string]bool{}
		for p := range set.Tags("nvpair") {
			has[p.Get("name")] = true
		}
		convert(set, func(p *cibxml.Element) bool {
			name := p.Get("name")
			newest := cib.OptionNames(name)[0]
			return name == newest || !has[newest]
		})
		for p := range set.Tags("nvpair") {
			if name, ok := p.Lookup("name"); ok {
				p.Set("name", to(name))
			}
		}
	}
}

// promotable makes a promotable clone of a master.
func promotable(e *cibxml.Element) {
	e.Name = "clone"
	id := e.ID() + "-promotable"
	block := cibxml.New("meta_attributes", "id", id, "score", "INFINITY").
		Append(cibxml.New("nvpair", "id", id+"-value", "name", "promotable", "value", "true"))
	e.Children = slices.Insert(slices.Clone(e.Children), 0, block)
}

// settled drops from a block what has no meaning any more: settings that are gone, pairs without a value, and all but the
// first pair of a name.
func settled(block *cibxml.Element) {
	seen := map[string]bool{}
	convert(block, func(p *cibxml.Element) bool {
		name, named := p.Lookup("name")
		if !named || p.Get("id-ref") != "" {
			return true
		}
		_, valued := p.Lookup("value")
		if !valued || seen[name] || slices.Contains(dropped[block.Name], name) {
			return false
		}
		seen[name] = true
		if name == "fencing-action" && p.Get("value") == "poweroff" {
			p.Set("value", "off")
		}
		return true
	})
}

// single makes a constraint of each rule of a location, because a constraint can have only one.
func single(constraints []*cibxml.Element) []*cibxml.Element {
	var out []*cibxml.Element
	for _, c := range constraints {
		rules := slices.Collect(c.Tags("rule"))
		if c.Name != "rsc_location" || len(rules) < 2 {
			out = append(out, c)
			continue
		}
		for i, r := range rules {
			one := *c
			one.Attrs = slices.Clone(c.Attrs)
			if i > 0 {
				one.Set("id", c.ID()+"-"+strconv.Itoa(i+1))
			}
			one.Children = slices.DeleteFunc(slices.Clone(c.Children), func(x *cibxml.Element) bool { return x.IsTag("rule") && x != r })
			out = append(out, &one)
		}
	}
	return out
}

// pings makes members of nodes of the type ping, and keeps all resources away from them.
func pings(conf *cibxml.Element) {
	for n := range conf.Child("nodes").Tags("node") {
		if !strings.EqualFold(n.Get("type"), "ping") {
			continue
		}
		n.Set("type", "member")
		conf.Child("constraints").Append(cibxml.New("rsc_location", "id", "no-resources-on-"+n.ID(), "rsc-pattern", ".*",
			"score", "-INFINITY", "node", n.Get("uname"), "resource-discovery", "never"))
	}
}
