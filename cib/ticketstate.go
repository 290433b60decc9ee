package cib

import (
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
)

// TicketState sums up a ticket, as this site sees it.
type TicketState string

// The states of a ticket.
const (
	TicketGranted TicketState = "granted"
	// TicketStandby is granted, but its resources may not run.
	TicketStandby TicketState = "standby"
	// TicketOverdue is still granted although its lease has ended, as under a DC of an older version.
	TicketOverdue TicketState = "overdue"
	// TicketExpired was revoked by the DC because booth did not renew it.
	TicketExpired TicketState = "expired"
	// TicketElsewhere is held by another site.
	TicketElsewhere TicketState = "elsewhere"
	// TicketUnknown was held by another site, and booth has not reported on it since that lease ended.
	TicketUnknown TicketState = "unknown"
	// TicketNotGranted is not known to be held by any site.
	TicketNotGranted TicketState = "not-granted"
)

// State returns the ticket's state at a time.
func (t Ticket) State(now time.Time) TicketState {
	ended := t.HasLease() && now.Unix() >= t.Expires
	switch {
	case t.Granted && ended:
		return TicketOverdue
	case t.Granted && t.Standby:
		return TicketStandby
	case t.Granted:
		return TicketGranted
	case t.IsExpired():
		return TicketExpired
	case t.Owner == 0 || t.Lease.Local:
		return TicketNotGranted
	case t.Lease.Mode != TicketManual && now.Unix() >= t.Expires:
		return TicketUnknown
	}
	return TicketElsewhere
}

// ListTickets returns the tickets of the status section, and then those that only constraints name. In a cluster that
// runs booth, every ticket counts as booth's: boothd writes a manual ticket only on the site that holds it.
func ListTickets(doc *cibxml.Element) []Ticket {
	list := ReadTickets(doc.Child("status").Child("tickets"))
	for e := range doc.Child("configuration").Child("constraints").Tags("rsc_ticket") {
		if id := e.Get("ticket"); id != "" && !slices.ContainsFunc(list, func(t Ticket) bool { return t.ID == id }) {
			list = append(list, Ticket{ID: id})
		}
	}
	if len(list) > 0 && len(ListBoothSites(doc.Child("configuration"))) > 0 {
		for i := range list {
			list[i].Booth = true
		}
	}
	return list
}

// BoothSite is a resource that runs boothd.
type BoothSite struct {
	ID string
	// Config is the path or the name of its configuration.
	Config string
	// Parent is the group or the section that contains it.
	Parent *cibxml.Element
}

// ListBoothSites returns the ocf:pacemaker:booth-site resources of a configuration element.
func ListBoothSites(configuration *cibxml.Element) (list []BoothSite) {
	var visit func(parent *cibxml.Element)
	visit = func(parent *cibxml.Element) {
		for e := range parent.Tags("primitive", "group", "clone") {
			if e.Get("type") != "booth-site" {
				visit(e)
				continue
			}
			config, _ := Value(e, "instance_attributes", "config")
			if config == "" {
				config = "booth"
			}
			list = append(list, BoothSite{e.ID(), config, parent})
		}
	}
	visit(configuration.Child("resources"))
	return list
}
