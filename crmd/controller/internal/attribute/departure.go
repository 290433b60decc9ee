package attribute

import (
	"maps"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/attrs"
)

// departure is the last incarnation of a node that has left the view.
//
// Attributes and views take different paths, so an entry can arrive after its node's attributes were deleted. Stored,
// it would apply to the next incarnation: a late "shutdown" would stop that one when this node becomes the DC.
type departure struct {
	incarnation api.Incarnation
	// late are such entries, by name. They are valid if the same incarnation returns, as after a partition.
	late map[string]attrs.Entry
}

// trackIncarnations records the departures of the view, and merges the late entries of those that have returned.
func (m *Machine) trackIncarnations(now time.Time) {
	for _, d := range m.c.View.Departed {
		if d.Incarnation == 0 || m.departures[d.Name].incarnation == d.Incarnation {
			continue
		}
		m.departures[d.Name] = departure{d.Incarnation, make(map[string]attrs.Entry)}
		if slices.ContainsFunc(m.Store.Of(d.Name), m.isLate) { // received before this crmd's first view
			m.Store.Forget(d.Name)
		}
	}
	m.Store.SetMembers(m.c.View.Members)
	for _, x := range m.c.View.Members {
		if d, ok := m.departures[x.Name]; ok && d.incarnation == x.Incarnation {
			delete(m.departures, x.Name)
			for _, name := range slices.Sorted(maps.Keys(d.late)) {
				m.publish(m.Store.Merge(now, []attrs.Entry{d.late[name]}))
			}
		}
	}
}

func (m *Machine) isLate(e attrs.Entry) bool {
	return e.Incarnation != 0 && e.Incarnation == m.departures[e.Node].incarnation
}

// holdLateEntries sets the entries of departed incarnations aside, and returns the others.
func (m *Machine) holdLateEntries(entries []attrs.Entry) []attrs.Entry {
	current := make([]attrs.Entry, 0, len(entries))
	for _, e := range entries {
		if !m.isLate(e) {
			current = append(current, e)
		} else if late := m.departures[e.Node].late; e.Version.Newer(late[e.Name].Version) {
			late[e.Name] = e
		}
	}
	return current
}

// dropStaleStatus deletes the attributes of departed incarnations from the status that a new DC inherits. Its mirror
// may be older than a node's restart, but its own copy of the attributes is not.
func (m *Machine) dropStaleStatus() {
	for node := range m.departures {
		n := m.c.StatusOf(node)
		for name := range n.Attributes() {
			if _, isCurrent := m.Store.Get(name, node); !isCurrent {
				n.UnsetAttribute(name)
			}
		}
	}
}
