package edit

import (
	"slices"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/value"
	"github.com/holdfast-ha/holdfast/clusterfile/build"
)

// SetPairs sets pairs in the sets of an element. Where several sets without a rule have a name, that of the value in
// effect is changed; a new name goes into the first set without a rule, which is made with that id when there is none.
// An empty value removes the name from all of them, and a set that is empty then.
func SetPairs(e *cibxml.Element, tag, id string, pairs []build.Pair) *cibxml.Element {
	for _, p := range pairs {
		e = setPair(e, tag, id, p)
	}
	return e
}

// SetIn sets pairs in one set, whatever rule it has. It stays when it is empty.
func SetIn(set *cibxml.Element, pairs []build.Pair) *cibxml.Element {
	for _, p := range pairs {
		var old *cibxml.Element
		for nv := range set.Tags("nvpair") {
			if nv.Get("name") == p.Name {
				old = nv
			}
		}
		switch {
		case p.Value != "" && old != nil:
			set = set.WithChild(old, old.WithAttr("value", p.Value))
		case p.Value != "":
			set = set.WithChild(nil, newPair(build.NewIDs(set), set.ID(), p))
		case old != nil:
			set = set.WithChild(old, nil)
		}
	}
	return set
}

func setPair(e *cibxml.Element, tag, id string, p build.Pair) *cibxml.Element {
	if p.Value == "" {
		for _, set := range cib.Sets(e, tag) {
			if left := without(set, p.Name); left != set {
				e = e.WithChild(set, left)
			}
		}
		return e
	}
	sets := cib.Sets(e, tag)
	for _, set := range sets {
		if nv := named(set, p.Name); nv != nil {
			return e.WithChild(set, set.WithChild(nv, nv.WithAttr("value", p.Value)))
		}
	}
	for set := range e.Tags(tag) {
		if slices.Contains(sets, set) {
			return e.WithChild(set, set.WithChild(nil, newPair(build.NewIDs(e), set.ID(), p)))
		}
	}
	ids := build.NewIDs(e) // a set with a rule may have that id
	set := cibxml.New(tag, "id", ids.New(id))
	return e.WithChild(nil, set.Append(newPair(ids, set.ID(), p)))
}

func newPair(ids *build.IDs, set string, p build.Pair) *cibxml.Element {
	nv := build.NVPair(set, p.Name, p.Value)
	return nv.WithAttr("id", ids.New(nv.ID()))
}

// named is the first pair of a name in a set, which is the one that counts; nil when there is none.
func named(set *cibxml.Element, name string) *cibxml.Element {
	for nv := range set.Tags("nvpair") {
		if nv.Get("name") == name {
			return nv
		}
	}
	return nil
}

// without removes a name from a set; a set that nothing is left of then is removed too.
func without(set *cibxml.Element, name string) *cibxml.Element {
	left := set
	for nv := named(left, name); nv != nil; nv = named(left, name) {
		left = left.WithChild(nv, nil)
	}
	if left != set && len(left.Children) == 0 {
		return nil
	}
	return left
}

// Pairs are the names in the sets without rules, each once with the value in effect, in the order of the document.
func Pairs(e *cibxml.Element, tag string) []build.Pair {
	var list []build.Pair
	for set := range e.Tags(tag) {
		if set.Child("rule") != nil {
			continue
		}
		for nv := range set.Tags("nvpair") {
			name := nv.Get("name")
			if !slices.ContainsFunc(list, func(p build.Pair) bool { return p.Name == name }) {
				text, _ := cib.Value(e, tag, name)
				list = append(list, build.Pair{Name: name, Value: text})
			}
		}
	}
	return list
}

// SetMeta sets meta attributes of a resource.
func SetMeta(conf *cibxml.Element, id string, pairs []build.Pair) (*cibxml.Element, error) {
	e, err := Resource(conf, id)
	if err != nil {
		return nil, err
	}
	return Replace(conf, e, SetPairs(e, "meta_attributes", id+"-meta_attributes", pairs)), nil
}

// SetProperties sets cluster properties.
func SetProperties(conf *cibxml.Element, pairs []build.Pair) *cibxml.Element {
	conf, s := Section(conf, "crm_config")
	return Replace(conf, s, SetPairs(s, cib.OptionSet, cib.BootstrapOptions, asNamed(s, pairs)))
}

// asNamed gives options the names under which they are set already: a value under an older name would have no effect. What is
// not set yet gets the oldest name, which all versions understand.
func asNamed(section *cibxml.Element, pairs []build.Pair) []build.Pair {
	var out []build.Pair
	for _, p := range pairs {
		n, names := len(out), cib.OptionNames(p.Name)
		for _, name := range names {
			if _, set := cib.Value(section, cib.OptionSet, name); set {
				out = append(out, build.Pair{Name: name, Value: p.Value})
			}
		}
		if len(out) == n {
			out = append(out, build.Pair{Name: names[len(names)-1], Value: p.Value})
		}
	}
	return out
}

// SetDefaults sets resource or operation defaults; section is rsc_defaults or op_defaults.
func SetDefaults(conf *cibxml.Element, section string, pairs []build.Pair) *cibxml.Element {
	conf, s := Section(conf, section)
	return Replace(conf, s, SetPairs(s, "meta_attributes", section+"-meta_attributes", pairs))
}

// SetNode sets attributes of a node, or with utilization its capacities.
func SetNode(conf *cibxml.Element, name string, utilization bool, pairs []build.Pair) (*cibxml.Element, error) {
	n, err := Node(conf, name)
	if err != nil {
		return nil, err
	}
	for _, p := range pairs {
		if _, err := value.Bool(p.Value); err != nil && p.Value != "" && !utilization && (p.Name == "standby" || p.Name == "maintenance") {
			return nil, fail(api.CodeUsage, "%s is %q, must be true or false", p.Name, p.Value)
		}
	}
	tag, id := "instance_attributes", "nodes-"+n.ID()
	if utilization {
		tag, id = "utilization", id+"-utilization"
	}
	next := SetPairs(n, tag, id, pairs)
	if next != n && conf.Child("nodes").Find("node", n.ID()) == nil {
		return Append(conf, "nodes", next), nil
	}
	return Replace(conf, n, next), nil
}
