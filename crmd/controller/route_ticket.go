package controller

import (
	"time"

	"github.com/holdfast-ha/holdfast/crmd/controller/internal/ticket"
)

// trackTickets follows what an input has done to the tickets.
func (m *Machine) trackTickets(in Input) {
	from := ticket.FromCopy
	if _, isWrite := in.(CIBCommand); isWrite {
		from = ticket.FromClient
	}
	m.leases.Observe(m.now, m.cluster.Status, from)
	if m.role.Leads() {
		m.tickets.Revise(m.now, m.cluster.Status)
		m.enforceLeases()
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

func (m *Machine) leaseDeadline() time.Time {
	if !m.canEnforceLeases() {
		return time.Time{}
	}
	return m.leases.Deadline()
}
