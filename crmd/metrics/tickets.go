package metrics

import (
	"time"

	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/internal/exposition"
)

var ticketStates = []cib.TicketState{cib.TicketGranted, cib.TicketStandby, cib.TicketOverdue, cib.TicketExpired,
	cib.TicketElsewhere, cib.TicketUnknown, cib.TicketNotGranted}

// AddTickets adds the tickets of a CIB, which may be nil.
func AddTickets(p *exposition.Page, doc *cibxml.Element, now time.Time) {
	granted := p.Gauge("holdfast_ticket_granted", "Whether this site holds a ticket.")
	states := p.Gauge("holdfast_ticket_state", "The state of each ticket; 1 means it is in that state, 0 otherwise.")
	end := p.Gauge("holdfast_ticket_lease_end_time_seconds", "Unix time at which a ticket's last known lease ends.")
	for _, t := range cib.ListTickets(doc) {
		current := t.State(now)
		granted.Set(t.Granted, "ticket", t.ID)
		for _, state := range ticketStates {
			states.Set(state == current, "ticket", t.ID, "state", string(state))
		}
		if t.HasLease() && current != cib.TicketNotGranted {
			end.Add(float64(t.Expires), "ticket", t.ID)
		}
	}
}
