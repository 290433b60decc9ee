package constraint

import (
	"strings"

	"github.com/holdfast-ha/holdfast/sched/model"
)

// Side is one end of colocations.
type Side bool

const (
	// Dependent selects the colocations in which a resource is the dependent.
	Dependent Side = false
	// Primary selects the colocations in which a resource is the primary.
	Primary Side = true
)

// List returns the colocations in which the resource is at that end.
func (of *Of) List(end Side) []*Colocation {
	if end == Primary {
		return of.With
	}
	return of.This
}

// other returns the resource at the other end.
func (end Side) other(c *Colocation) *model.Resource {
	if end == Primary {
		return c.Dependent
	}
	return c.Primary
}

// Join adds colocations to a sorted list, each at its place. Neither list is changed.
func (end Side) Join(s *model.State, list []*Colocation, more ...*Colocation) []*Colocation {
	if len(list) == 0 {
		return more
	}
	for _, c := range more {
		list = end.insert(s, list, c)
	}
	return list
}

// Add adds a colocation to the lists of both its ends. Its place in the lists depends on the present priorities.
func (set *Set) Add(s *model.State, c *Colocation) {
	set.AddThis(s, c.Dependent, c)
	set.AddWith(s, c.Primary, c)
}

// AddThis adds a colocation to those in which a resource is the dependent.
func (set *Set) AddThis(s *model.State, r *model.Resource, c *Colocation) {
	of := &set.By[r.Index]
	of.This = Dependent.insert(s, of.This, c)
}

// AddWith adds a colocation to those in which a resource is the primary.
func (set *Set) AddWith(s *model.State, r *model.Resource, c *Colocation) {
	of := &set.By[r.Index]
	of.With = Primary.insert(s, of.With, c)
}

// insert puts a colocation before the first one whose other end does not rank higher.
func (end Side) insert(s *model.State, list []*Colocation, c *Colocation) []*Colocation {
	at := 0
	for at < len(list) && rank(s, end.other(c), end.other(list[at])) > 0 {
		at++
	}
	out := make([]*Colocation, 0, len(list)+1)
	out = append(append(out, list[:at]...), c)
	return append(out, list[at:]...)
}

// rank orders resources by how early their colocations count: by priority, then the more complex kinds, then
// by name.
func rank(s *model.State, a, b *model.Resource) int {
	if p, q := s.Rsc(a).Priority, s.Rsc(b).Priority; p != q {
		return q - p
	}
	if a.Kind != b.Kind {
		return int(b.Kind) - int(a.Kind)
	}
	if a.Kind == model.Clone && a.Promotable != b.Promotable {
		if a.Promotable {
			return -1
		}
		return 1
	}
	return strings.Compare(a.ID, b.ID)
}
