package define

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile/build"
	"github.com/holdfast-ha/holdfast/hcs/edit"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/sched/model"
	"github.com/holdfast-ha/holdfast/sched/opconf"
)

// defaultInterval is that of a monitor of which nothing is said, as with pcs. Without one it would never be run.
const defaultInterval = "60s"

// recurring gives a monitor an interval, also where the one that was given is empty.
func recurring(op build.Op) build.Op {
	if op.Name == "monitor" && build.Get(op.Attrs, "interval") == "" {
		said := slices.DeleteFunc(slices.Clone(op.Attrs), func(p build.Pair) bool { return p.Name == "interval" })
		op.Attrs = append(said, build.Pair{Name: "interval", Value: defaultInterval})
	}
	return op
}

// withOp adds an operation to a primitive.
func withOp(e *cibxml.Element, op build.Op) *cibxml.Element {
	made := build.Operations(e.ID(), []build.Op{recurring(op)})
	list := e.Child("operations")
	if list == nil {
		return e.WithChild(nil, made)
	}
	one := made.Children[0]
	if op.ID == "" {
		one = one.WithAttr("id", build.NewIDs(list).New(one.ID()))
	}
	return e.WithChild(list, list.WithChild(nil, one))
}

// setOp changes the operation of a primitive that is meant, or adds it. Attributes that are not given stay.
func setOp(e *cibxml.Element, op build.Op) (*cibxml.Element, error) {
	old, err := meant(e, op)
	if err != nil {
		return nil, err
	}
	if old == nil {
		return withOp(e, op), nil
	}
	changed := old
	if op.ID != "" {
		changed = changed.WithAttr("id", op.ID)
	}
	for _, a := range op.Attrs {
		if a.Value == "" {
			changed = changed.WithoutAttr(a.Name)
		} else {
			changed = changed.WithAttr(a.Name, a.Value)
		}
	}
	if changed.Get("interval") == "" { // it cannot be without one
		changed = changed.WithAttr("interval", cmp.Or(build.Get(recurring(build.Op{Name: op.Name}).Attrs, "interval"), "0s"))
	}
	changed = edit.SetPairs(changed, "instance_attributes", old.ID()+"-instance_attributes", op.Params)
	return edit.Replace(e, old, changed), nil
}

// meant finds the operation of a primitive that is to change: the one of that name. With a role it is the one of that role, and of
// several the one with that interval. nil is a new one.
func meant(e *cibxml.Element, op build.Op) (*cibxml.Element, error) {
	var found []*cibxml.Element
	var which []string
	role, interval := build.Get(op.Attrs, "role"), build.Get(op.Attrs, "interval")
	for old := range e.Child("operations").Tags("op") {
		if old.Get("name") == op.Name && (role == "" || model.ParseRole(old.Get("role")) == model.ParseRole(role)) {
			found = append(found, old)
			which = append(which, strings.TrimSuffix("interval="+old.Get("interval")+" role="+old.Get("role"), " role="))
		}
	}
	switch {
	case len(found) == 0:
		return nil, nil
	case len(found) == 1:
		return found[0], nil
	case interval == "":
		return nil, session.Fail(api.CodeUsage, "%s has several %s operations; specify one: %s",
			e.ID(), op.Name, strings.Join(which, ", or "))
	}
	for _, old := range found {
		if opconf.Interval(old) == opconf.Interval(cibxml.New("op", "interval", interval)) {
			return old, nil
		}
	}
	return nil, nil // one more
}

// twice says which operations of a primitive have the same name and interval, "" when none do. The cluster runs neither of two
// such monitors, whatever their roles are.
func twice(e *cibxml.Element) string {
	type key struct {
		name string
		ms   int64
	}
	seen := map[key]string{}
	for op := range e.Child("operations").Tags("op") {
		k := key{op.Get("name"), opconf.Interval(op)}
		if seen[k] != "" {
			return fmt.Sprintf("%s cannot have two %s operations with the same interval (%s and %s): the cluster "+
				"would ignore them", e.ID(), k.name, seen[k], written(op))
		}
		seen[k] = written(op)
	}
	return ""
}

func written(op *cibxml.Element) string { return cmp.Or(op.Get("interval"), "none") }

// keptAttributes says which attributes of operations an update leaves in place. pcs replaces the whole operation, and
// guides rely on that to remove a timeout.
func keptAttributes(e *cibxml.Element, ops []build.Op) (notes []string) {
	for _, op := range ops {
		old, _ := meant(e, op) // setOp reports the error
		if old == nil {
			continue
		}
		attrs := slices.Clone(old.Attrs)
		for _, p := range edit.Pairs(old, "instance_attributes") {
			attrs = append(attrs, cibxml.Attr(p))
		}
		var kept, removals []string
		for _, a := range attrs {
			given := slices.ContainsFunc(slices.Concat(op.Attrs, op.Params), func(p build.Pair) bool { return p.Name == a.Name })
			if !given && !slices.Contains([]string{"id", "name", "interval"}, a.Name) {
				kept, removals = append(kept, a.Name+"="+a.Value), append(removals, a.Name+"=")
			}
		}
		if len(kept) > 0 {
			notes = append(notes, fmt.Sprintf("op %s of %s keeps %s; to remove that, add: %s",
				op.Name, e.ID(), strings.Join(kept, " "), strings.Join(removals, " ")))
		}
	}
	return notes
}
