package controller

import (
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/effect"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/ticket"
)

// trackTickets follows what an input has done to the tickets.
func (m *Machine) trackTickets(in Input) {
	from := ticket.FromCopy
	if _, isWrite := in.(CIBCommand); isWrite {
		from = ticket.FromClient
	}
	m.leases.Observe(m.now, m.cluster.Status, from)
	if !m.role.Leads() {
		return
	}
	if m.cluster.View.Quorum.Quorate {
		m.tickets.Revise(m.now, m.cluster.Status)
	} else {
		m.tickets.Amend(m.cluster.Status)
	}
	m.enforceLeases()
}

// adoptTickets takes a node's copy if it is newer.
func (m *Machine) adoptTickets(node string, t Tickets) {
	before := m.cluster.Status.Tickets()
	if err := m.tickets.Adopt(t.Revision, t.XML, m.cluster.Status); err != nil {
		m.emit(Note{Kind: "protocol", Subject: node, Loud: true,
			Text: "cannot read the tickets of " + node + ": " + err.Error()})
	}
	if m.members.IsSettled() && !before.Equal(m.cluster.Status.Tickets()) {
		m.note("ticket", node, node+" has joined with newer tickets, which replace the DC's")
		m.route(effect.Replan{Reason: "Newer tickets from " + node})
	}
}

// canEnforceLeases is false while a joining member may still bring a renewal. It does not depend on quorum.
func (m *Machine) canEnforceLeases() bool { return m.role.Leads() && m.members.IsSettled() }

// enforceLeases also runs before each plan, so that a new DC starts nothing with an expired ticket.
func (m *Machine) enforceLeases() {
	if !m.canEnforceLeases() {
		return
	}
	outputs := m.leases.Enforce(m.now, m.cluster.Status)
	m.tickets.Amend(m.cluster.Status)
	for _, o := range outputs {
		m.route(o)
	}
}
