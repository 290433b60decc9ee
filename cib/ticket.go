package cib

import (
	"strconv"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/value"
)

// TicketLeaseTag names the element in which Holdfast keeps a TicketLease. It is a sibling of ticket_state, because
// booth takes every unknown attribute of that element for a geo attribute.
const TicketLeaseTag = "ticket_lease"

// TicketMode is booth's mode of a ticket, "" if it is unknown.
type TicketMode string

// The modes of a ticket.
const (
	TicketAutomatic TicketMode = "automatic"
	TicketManual    TicketMode = "manual"
)

// Ticket is the state of a ticket in the status section.
type Ticket struct {
	ID               string
	Granted, Standby bool
	// Booth is set if booth has written the ticket.
	Booth bool
	// Owner is booth's id of the site that holds the ticket, 0 for none.
	Owner int64
	// LastGranted and Expires are Unix seconds on their writer's clock, 0 if unset.
	LastGranted, Expires int64
	// Lease is zero unless it describes the current value of Expires.
	Lease TicketLease
}

// TicketLease is what was known when a ticket's expiry time was written.
type TicketLease struct {
	// Written is Unix ms on the same clock as the expiry time, so their difference is immune to clock skew.
	Written int64
	Mode    TicketMode
	// Site is the address of the owner, "" if it is unknown.
	Site string
	// Local is set for a lease of this site.
	Local bool
	// Revoked is set once the DC has revoked the ticket because this lease expired.
	Revoked bool
}

// ReadTickets returns the tickets of a tickets element, which may be nil.
func ReadTickets(tickets *cibxml.Element) (list []Ticket) {
	for e := range tickets.Tags("ticket_state") {
		if e.ID() == "" {
			continue
		}
		t := Ticket{ID: e.ID(), Granted: value.IsTrue(e.Get("granted")), Standby: value.IsTrue(e.Get("standby")),
			Booth: e.Get("owner") != "" && e.Get("expires") != "" || e.Get("booth-cfg-name") != "",
			Owner: readPositive(e, "owner"), LastGranted: readPositive(e, "last-granted"),
			Expires: min(readPositive(e, "expires"), maxExpires)}
		if l := tickets.Find(TicketLeaseTag, t.ID); t.Expires > 0 && readPositive(l, "expires") == t.Expires {
			t.Lease = TicketLease{Written: readPositive(l, "written"), Mode: TicketMode(l.Get("mode")),
				Site: l.Get("site"), Local: value.IsTrue(l.Get("local")), Revoked: value.IsTrue(l.Get("revoked"))}
		}
		list = append(list, t)
	}
	return list
}

// maxExpires is in the year 2242. It keeps the time until then within the range of time.Duration.
const maxExpires = 1 << 33

func readPositive(e *cibxml.Element, name string) int64 {
	n, _ := strconv.ParseInt(e.Get(name), 10, 64) // 0 for what is not a number
	return max(n, 0)
}

// HasLease reports whether the ticket is valid only until Expires. booth writes a manual ticket with an expiry time
// that is already past. A grant by hand after the end of a lease is not bound by that lease.
func (t Ticket) HasLease() bool {
	if t.Expires == 0 || t.Lease.Mode == TicketManual {
		return false
	}
	grantedByHand := t.Granted && (t.Lease.Revoked || !t.Lease.Local) &&
		t.LastGranted >= t.Expires && t.LastGranted > t.Lease.Written/1000
	return !grantedByHand && (t.Lease.Mode == TicketAutomatic || t.Expires > t.Lease.Written/1000)
}

// IsExpired reports whether the DC has revoked the ticket because booth did not renew it.
func (t Ticket) IsExpired() bool { return !t.Granted && t.Lease.Revoked }

// LeaseXML returns the element for t.Lease. It has every attribute, so that merging it replaces an older lease.
func (t Ticket) LeaseXML() *cibxml.Element {
	return cibxml.New(TicketLeaseTag, "id", t.ID, "expires", strconv.FormatInt(t.Expires, 10),
		"written", strconv.FormatInt(t.Lease.Written, 10), "mode", string(t.Lease.Mode), "site", t.Lease.Site,
		"local", strconv.FormatBool(t.Lease.Local), "revoked", strconv.FormatBool(t.Lease.Revoked))
}
