// Package contacts chooses the nodes with which a crmd exchanges vitals and incidents: its neighbours in the ring, and
// the DC. Only the DC's share of that work grows with the cluster.
//
// Traffic beyond the configured neighbours waits until the cluster is calm, so that it does not compete with an
// election or a fence.
package contacts

import (
	"hash/fnv"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/internal/deadline"
	"github.com/holdfast-ha/holdfast/internal/ring"
)

const (
	// After a change of its view or its DC, a cluster is calm when nothing has changed for calmPeriod, plus a part of
	// maxJitter that differs between the nodes. One that keeps changing counts as calm after maxDeferral.
	calmPeriod  = 3 * time.Second
	maxJitter   = 2 * time.Second
	maxDeferral = time.Minute
)

// Input is what the choice depends on. A new view has a new pointer.
type Input struct {
	View *api.View
	DC   string
	// IsVoter is set if this node is a raft voter, and so may have to explain the loss of the DC.
	IsVoter bool
	// IsSuccessor is set if this node would be the first to campaign after the loss of the DC.
	IsSuccessor bool
	// NeedsAllAlarms is set while a hook runs on this node for the alarms of every other one.
	NeedsAllAlarms bool
}

// Selection is the choice, as sorted names without this node.
type Selection struct {
	// Watched are the nodes whose vitals and heartbeats this node observes. They need not be members.
	Watched []string
	// Recipients are the members that get this node's incidents, and Sources those whose incidents it fetches.
	Recipients, Sources []string
	// Preconnect are the members to connect to now, so that this node can replace the DC without a TLS handshake.
	Preconnect []string
}

// Machine makes the choice for one node.
type Machine struct {
	node   string
	jitter time.Duration
	in     Input
	// calmAt is when the cluster will count as calm, and latest the limit for that. Both are zero while it is calm.
	calmAt, latest time.Time
	// The last calm moment has added standIns, which are the nearest members, and the nodes that are watched because
	// they or this node are the DC.
	standIns, distant []string
}

// New returns a machine without a view.
func New(node string) *Machine {
	h := fnv.New32a()
	_, _ = h.Write([]byte(node)) // never fails
	return &Machine{node: node, jitter: time.Duration(int64(h.Sum32())%maxJitter.Milliseconds()) * time.Millisecond}
}

// Deadline is when Step has to be called again, zero for never.
func (m *Machine) Deadline() time.Time { return m.calmAt }

// NoteActivity reports a change of the CIB. While the cluster is not calm, its recovery is still going on then.
func (m *Machine) NoteActivity(now time.Time) {
	if !m.latest.IsZero() {
		m.calmAt = deadline.Earliest(now.Add(calmPeriod+m.jitter), m.latest)
	}
}

// Step returns a selection if the input has changed or the cluster has become calm.
func (m *Machine) Step(now time.Time, in Input) []Selection {
	switch {
	case in.View == nil:
		return nil
	case in != m.in:
		if m.in = in; m.latest.IsZero() {
			m.latest = now.Add(maxDeferral)
		}
		m.NoteActivity(now)
	case m.calmAt.IsZero() || now.Before(m.calmAt):
		return nil
	default:
		m.calmAt, m.latest = time.Time{}, time.Time{}
		m.addDistantNodes()
	}
	return []Selection{m.selectContacts()}
}

func (m *Machine) addDistantNodes() {
	members := m.in.View.ListMemberNames()
	m.standIns = ring.New(members).ListNeighbours(m.node)
	switch {
	case m.in.DC == m.node:
		m.distant = m.intersect(m.in.View.ListNodeNames(), m.distant, members) // a lost node may still answer
	case m.in.IsVoter:
		m.distant = []string{m.in.DC}
	default:
		m.distant = nil
	}
}

func (m *Machine) selectContacts() Selection {
	nodes, members := m.in.View.ListNodeNames(), m.in.View.ListMemberNames()
	if !ring.IsSparse(len(nodes)) {
		others := m.intersect(members, members)
		return Selection{Watched: m.intersect(nodes, nodes), Recipients: others, Sources: others}
	}
	neighbours := ring.New(nodes).ListNeighbours(m.node)
	s := Selection{Watched: m.intersect(nodes, neighbours, m.standIns, m.distant)}
	if m.in.NeedsAllAlarms {
		s.Watched = m.intersect(nodes, nodes)
	}
	if m.in.IsSuccessor && m.calmAt.IsZero() {
		s.Preconnect = m.intersect(members, members)
	}
	switch {
	case m.in.DC == m.node:
		s.Recipients, s.Sources = m.intersect(members, neighbours, m.standIns), m.intersect(members, m.distant)
	case m.calmAt.IsZero():
		s.Recipients = m.intersect(members, keepNearest(m.standIns), []string{m.in.DC})
	default:
		s.Recipients = m.intersect(members, keepNearest(m.standIns))
	}
	return s
}

// keepNearest returns the nearest neighbour on each side.
func keepNearest(neighbours []string) []string {
	if len(neighbours) == 0 {
		return nil
	}
	return []string{neighbours[0], neighbours[len(neighbours)-1]}
}

// intersect returns the nodes of a list that are in one of the groups, sorted and without this node.
func (m *Machine) intersect(list []string, groups ...[]string) []string {
	wanted := slices.Concat(groups...)
	return slices.DeleteFunc(slices.Sorted(slices.Values(list)), func(name string) bool {
		return name == m.node || !slices.Contains(wanted, name)
	})
}
