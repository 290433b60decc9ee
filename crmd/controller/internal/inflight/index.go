package inflight

import (
	"cmp"
	"slices"

	"github.com/holdfast-ha/holdfast/sched/graph"
)

// index has the actions by node and resource. A node may host the connections of a thousand remote nodes, whose
// operations no job limit delays.
type index map[string]map[string][]*Action

func (m *Machine) put(a *Action) {
	m.remove(a.Order.Key)
	if m.index[a.Node] == nil {
		m.index[a.Node] = make(map[string][]*Action)
	}
	m.actions[a.Order.Key], m.index[a.Node][a.Order.Rsc] = a, append(m.index[a.Node][a.Order.Rsc], a)
}

func (m *Machine) remove(key string) {
	a := m.actions[key]
	if a == nil {
		return
	}
	delete(m.actions, key)
	onNode, rsc := m.index[a.Node], a.Order.Rsc
	if onNode[rsc] = slices.DeleteFunc(onNode[rsc], func(x *Action) bool { return x == a }); len(onNode[rsc]) == 0 {
		delete(onNode, rsc)
	}
	if len(onNode) == 0 {
		delete(m.index, a.Node)
	}
}

// List returns the operations of a resource on a node, in the order of dispatch. "" matches all.
func (m *Machine) List(node, resource string) (list []*Action) {
	switch {
	case node == "":
		list = slices.DeleteFunc(slices.Collect(m.All()),
			func(a *Action) bool { return resource != "" && a.Order.Rsc != resource })
	case resource == "":
		for _, actions := range m.index[node] {
			list = append(list, actions...)
		}
	default:
		list = slices.Clone(m.index[node][resource])
	}
	list = slices.DeleteFunc(list, isFence)
	slices.SortFunc(list, func(a, b *Action) int { return cmp.Compare(a.serial, b.serial) })
	return list
}

// IsFencing reports whether a fence action for a node is in flight.
func (m *Machine) IsFencing(node string) bool { return slices.ContainsFunc(m.index[node][""], isFence) }

func isFence(a *Action) bool { return a.Task == graph.TaskFence }
