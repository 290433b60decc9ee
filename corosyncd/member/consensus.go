package member

import (
	"fmt"
	"time"
)

// enforceConsensus excludes nodes when the members of the proposal have disagreed for too long.
func (m *Machine) enforceConsensus(now time.Time) {
	if m.unsettled.IsZero() {
		return
	}
	if m.awaitsSuspect() {
		m.unsettled = now
		return
	}
	incumbents := m.listIncumbents()
	excluded := m.pickExcluded(incumbents)
	timeout := m.cfg.Timing.Consensus
	if j := excluded.union(m.listDegraded()).And(incumbents).First(); j >= 0 {
		timeout += m.peers[j].said.Grace // a slow member has as much time as a silent one
	}
	if due := m.unsettled.Add(timeout); due.After(now) {
		m.wakeAt(due)
		return
	}
	// All bans end together: otherwise this node would go on proposing views that lack the others in turn.
	for j := range m.peers {
		if m.Banned(j) || excluded.Has(j) {
			m.peers[j].banned = now.Add(m.cfg.Timing.Consensus)
		}
	}
	for j := range excluded.All() {
		m.note(true, fmt.Sprintf("%s did not agree on a view within %d ms and is excluded for now",
			m.name(j), timeout.Milliseconds()))
	}
	m.unsettled = now
	m.changed()
	m.wakeAt(now)
}

// awaitsSuspect reports whether the proposal needs a member that is in its grace period. Only the detector ends that.
func (m *Machine) awaitsSuspect() bool {
	for j := range m.proposal.And(m.listMembers()).All() {
		if m.peers[j].suspect && m.peers[j].hasGrace {
			return true
		}
	}
	return false
}

// listIncumbents returns the members, and those of the quorate partition that this node is joining.
func (m *Machine) listIncumbents() Set { return m.listMembers().union(m.anchor(m.proposal)) }

// listDegraded returns the proposed nodes that are on a degraded path.
func (m *Machine) listDegraded() (degraded Set) {
	for j := range m.proposal.All() {
		if m.peers[j].suspect || m.peers[j].said.Path == DegradedPath {
			degraded.Add(j)
		}
	}
	return degraded
}

// pickExcluded returns the likeliest cause of a disagreement. Members that hear each other well can only disagree about
// a third node, so they come last.
func (m *Machine) pickExcluded(incumbents Set) Set {
	var dissenting Set
	others, degraded := m.proposal, m.listDegraded()
	others.Remove(m.self)
	for j := range others.All() {
		if m.peers[j].said.Proposal != m.proposed {
			dissenting.Add(j)
		}
	}
	if dissenting.Empty() {
		return Set{}
	}
	joining := others.Without(incumbents)
	for _, nodes := range [...]Set{joining.And(degraded), dissenting.And(degraded), joining.And(dissenting), joining} {
		if !nodes.Empty() {
			return nodes
		}
	}
	return dissenting
}
