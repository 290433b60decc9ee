package checkup

import (
	"slices"

	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/hcs/state"
	"github.com/holdfast-ha/holdfast/sched/account"
	"github.com/holdfast-ha/holdfast/sched/model"
)

const checkBoothAdvice = "check that boothd runs on this site and reaches the others: hcs booth status"

// checkTickets reports on the leases. It removes from the diagnosis what is normal on a passive site.
func (c *checker) checkTickets() {
	now := c.Cluster.Now
	for _, t := range c.Cluster.Tickets {
		users, active := c.listTicketUsers(t.ID)
		lease, suffix := t.DescribeLease(now), ""
		if len(users) > 0 {
			suffix = "; it is needed by " + names(users)
		}
		switch t.State {
		case cib.TicketExpired:
			c.add(Attention, checkBoothAdvice,
				"ticket %s was revoked because booth did not renew its lease, which %s%s", t.ID, lease, suffix)
		case cib.TicketUnknown:
			c.add(Attention, checkBoothAdvice, "booth has not reported who holds ticket %s since another site's "+
				"lease %s%s", t.ID, lease, suffix)
		case cib.TicketOverdue:
			c.add(Bad, "compare the nodes' clocks (hcs doctor), and "+checkBoothAdvice,
				"ticket %s is still granted although its lease %s, so another site may hold it too%s",
				t.ID, lease, suffix)
		case cib.TicketGranted, cib.TicketStandby:
			// booth renews a lease after half of its length.
			if t.Renewed > 0 && 4*(t.Expires-now.Unix()) < t.Expires-t.Renewed {
				c.add(Attention, checkBoothAdvice, "booth is late in renewing ticket %s, which is valid only %s%s",
					t.ID, lease, suffix)
			}
		case cib.TicketElsewhere:
			if len(users) > 0 {
				c.add(Note, "", "booth has given ticket %s to %s, so this site is passive for %s", t.ID,
					t.DescribeOwner(), names(users))
			}
		}
		if t.Booth && !t.Granted && len(active) > 0 {
			c.add(Bad, "hcs explain "+active[0], "%s is still active without ticket %s, and may run on two sites",
				names(active), t.ID)
		}
	}
	if c.Diagnosis != nil {
		c.Diagnosis = c.Diagnosis.WithoutPassive(now)
	}
}

// listTicketUsers returns the resources that need a ticket, and those of them that have the role that needs it.
func (c *checker) listTicketUsers(ticket string) (users, active []string) {
	if c.Diagnosis == nil {
		return nil, nil
	}
	for _, u := range account.ListTicketUsers(c.Diagnosis.Plan, ticket) {
		id, st := u.Resource.XMLID, c.Diagnosis.Plan.Model.State.Rsc(u.Resource)
		if !slices.Contains(users, id) {
			users = append(users, id)
		}
		needsTicket := u.Constraint.Role != model.Promoted || st.Role == model.Promoted
		if len(st.Running) > 0 && needsTicket && !slices.Contains(active, id) {
			active = append(active, id)
		}
	}
	return users, active
}

// adviseTicket says how a resource gets its ticket. A forced grant of booth's ticket would run it on two sites.
func (c *checker) adviseTicket(id string) string {
	var t state.Ticket
	if i := slices.IndexFunc(c.Cluster.Tickets, func(t state.Ticket) bool { return t.ID == id }); i >= 0 {
		t = c.Cluster.Tickets[i]
	}
	switch {
	case t.Granted:
		return "crm_ticket --ticket " + id + " --activate"
	case t.State == cib.TicketExpired || t.State == cib.TicketUnknown || t.State == cib.TicketElsewhere:
		return "booth manages the ticket; see which site holds it: hcs booth status"
	case t.Booth:
		return "if hcs booth status shows no leader for the ticket: hcs booth ticket grant " + id
	}
	return "if no other site has the ticket: crm_ticket --ticket " + id + " --grant --force"
}
