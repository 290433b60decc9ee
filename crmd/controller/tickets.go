package controller

import (
	"time"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
)

// Tickets is the tickets element of the status section. Unlike the operation history, no node can report it again from
// its own state. So every node keeps its copy over a restart of crmd, and a new DC takes the newest one.
type Tickets struct {
	// Revision orders the copies: the Unix ms of the last change on the DC's clock, but always above the one before.
	Revision int64  `json:"revision"`
	XML      string `json:"xml,omitempty"` // "" when the element was deleted
}

// As an input, it is the copy that this node had before its crmd restarted.
func (Tickets) input() {}

// ticketCopy is the tickets element that a revision stands for.
type ticketCopy struct {
	revision int64
	element  *cibxml.Element
}

// TicketRevision is the revision of this node's copy of the tickets, 0 if it knows of none.
func (m *Machine) TicketRevision() int64 { return m.tickets.revision }

// Tickets returns this node's copy of the tickets.
func (m *Machine) Tickets() Tickets {
	t := Tickets{Revision: m.tickets.revision}
	if m.tickets.element != nil {
		t.XML = m.tickets.element.Compact()
	}
	return t
}

// reviseTickets gives the tickets a new revision if a client has changed them.
func (m *Machine) reviseTickets(now time.Time) {
	element, old := m.status.Child("tickets"), m.tickets.element
	if m.role.leads && element != old && (element == nil || old == nil || !element.Equal(old)) {
		m.tickets = ticketCopy{max(m.tickets.revision+1, now.UnixMilli()), element}
	}
}

// adoptTickets takes a node's copy of the tickets if it is newer. Once a DC has planned, its own copy counts.
func (m *Machine) adoptTickets(node string, t Tickets) {
	if m.settledOnce || t.Revision <= m.tickets.revision {
		return
	}
	var element *cibxml.Element
	if t.XML != "" {
		var err error
		if element, err = cibxml.Parse(t.XML); err != nil {
			m.warn("protocol", node, "cannot read the tickets of "+node+": "+err.Error())
			return
		}
	}
	if old := m.status.Child("tickets"); old != nil || element != nil {
		m.status = m.status.WithChild(old, element)
	}
	m.tickets = ticketCopy{t.Revision, element}
}
