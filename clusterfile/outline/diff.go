package outline

import (
	"slices"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
)

// Op says how an object differs.
type Op string

const (
	Added   Op = "add"
	Removed Op = "remove"
	Changed Op = "change"
)

// Change is an object that differs between two configurations.
type Change struct {
	Op       Op              `json:"op"`
	Kind     string          `json:"kind"`
	ID       string          `json:"id,omitempty"`
	Settings []SettingChange `json:"settings,omitempty"`
}

// Name is kind and id.
func (c *Change) Name() string { return (&Object{Kind: c.Kind, ID: c.ID}).Name() }

// SettingChange is a setting with its old and its new value. One of them is "" when the setting was added or removed.
type SettingChange struct {
	Key string `json:"key"`
	Old string `json:"old,omitempty"`
	New string `json:"new,omitempty"`
}

// Diff lists the differences between two configurations. Removed objects come first. Changed and new ones follow, in the
// order of the new configuration. The ids of an object's parts do not count. Neither does the order, where it has no
// meaning.
func Diff(old, new *cibxml.Element) []Change {
	before, after := Read(withoutShared(old, new)), Read(withoutShared(new, old))
	inBefore, inAfter := indexObjects(before), indexObjects(after)
	var changes []Change
	for i := range before {
		if inAfter[before[i].key()] == nil {
			changes = append(changes, change(Removed, &before[i], nil))
		}
	}
	for i := range after {
		was := inBefore[after[i].key()]
		switch {
		case was == nil:
			changes = append(changes, change(Added, nil, &after[i]))
		case !slices.Equal(was.Settings, after[i].Settings):
			if c := change(Changed, was, &after[i]); len(c.Settings) > 0 {
				changes = append(changes, c)
			}
		}
	}
	return changes
}

// withoutShared drops the resources and constraints that conf shares with other. An edit copies only the elements that
// it changes, so this leaves little to compare.
func withoutShared(conf, other *cibxml.Element) *cibxml.Element {
	for _, name := range []string{"resources", "constraints"} {
		section := conf.Child(name)
		if section == nil || other.Child(name) == nil {
			continue
		}
		shared := make(map[*cibxml.Element]bool, len(section.Children))
		for e := range other.Child(name).Tags() {
			shared[e] = true
		}
		own := slices.DeleteFunc(slices.Clone(section.Children), func(e *cibxml.Element) bool { return shared[e] })
		conf = conf.WithChild(section, section.WithChildren(own))
	}
	return conf
}

type objectKey struct{ kind, id string }

func (o *Object) key() objectKey { return objectKey{o.Kind, o.ID} }

// indexObjects maps each kind and id to the first object that has them.
func indexObjects(list []Object) map[objectKey]*Object {
	index := make(map[objectKey]*Object, len(list))
	for i := len(list) - 1; i >= 0; i-- {
		index[list[i].key()] = &list[i]
	}
	return index
}

// change compares the settings of an object; nil stands for an object that does not exist.
func change(op Op, old, new *Object) Change {
	c := Change{Op: op}
	var before, after []Setting
	if old != nil {
		c.Kind, c.ID, before = old.Kind, old.ID, old.Settings
	}
	if new != nil {
		c.Kind, c.ID, after = new.Kind, new.ID, new.Settings
	}
	values := func(list []Setting) map[string]string {
		m := make(map[string]string, len(list))
		for _, s := range list {
			m[s.Key] = s.Value
		}
		return m
	}
	was, is := values(before), values(after)
	for _, s := range before {
		if v, kept := is[s.Key]; kept && v != s.Value {
			c.Settings = append(c.Settings, SettingChange{s.Key, s.Value, v})
		} else if !kept {
			c.Settings = append(c.Settings, SettingChange{s.Key, s.Value, ""})
		}
	}
	for _, s := range after {
		if _, had := was[s.Key]; !had {
			c.Settings = append(c.Settings, SettingChange{s.Key, "", s.Value})
		}
	}
	return c
}
