package ticket

import (
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/effect"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/livestatus"
	"github.com/holdfast-ha/holdfast/internal/deadline"
)

// Leases revokes a ticket whose lease booth has not renewed, because another site may acquire it then. Every node times
// each lease on its own monotonic clock, so neither a clock step nor a new DC moves the end.
type Leases struct {
	seen    *cibxml.Element
	tickets []timedTicket
	// unsaved is set while the status section may lack a lease record, or have an obsolete one.
	unsaved bool
}

type timedTicket struct {
	cib.Ticket
	end time.Time // of the lease
}

func (t timedTicket) isLeased() bool { return t.Granted && t.HasLease() }

// Source is where a node has the tickets from.
type Source int

const (
	// FromCopy is another node or the file of an earlier crmd. A lease in it may be of any age.
	FromCopy Source = iota
	// FromClient is a write that has just arrived at the DC.
	FromClient
)

// Observe starts a timer for each lease that is new in the status section.
func (l *Leases) Observe(now time.Time, s *livestatus.Section, from Source) {
	if s.Tickets() == l.seen {
		return
	}
	before := l.tickets
	l.seen, l.tickets, l.unsaved = s.Tickets(), nil, true
	for _, t := range cib.ReadTickets(l.seen) {
		var old timedTicket
		if i := slices.IndexFunc(before, func(x timedTicket) bool { return x.ID == t.ID }); i >= 0 {
			old = before[i]
		}
		l.tickets = append(l.tickets, timeTicket(now, t, old, from))
	}
}

func timeTicket(now time.Time, t cib.Ticket, old timedTicket, from Source) timedTicket {
	if t.Expires == 0 {
		return timedTicket{Ticket: t}
	}
	if t.Lease.Written == 0 { // written by cibadmin, or by an older crm_ticket
		if t.Expires == old.Expires {
			t.Lease = old.Lease
		} else {
			t.Lease.Written, t.Lease.Local = now.UnixMilli(), t.Granted
		}
	}
	// A renewal that arrives after its own end looks like a manual ticket. The lease before it tells them apart.
	if t.Lease.Mode == "" && t.Granted && t.Expires <= t.Lease.Written/1000 &&
		(old.isLeased() || old.IsExpired() && t.Expires >= old.Expires) {
		t.Lease.Mode = cib.TicketAutomatic
	}
	if t.Expires == old.Expires && t.Lease.Written == old.Lease.Written {
		return timedTicket{t, old.end}
	}
	written := time.UnixMilli(t.Lease.Written)
	length := max(time.Unix(t.Expires, 0).Sub(written), 0)
	age := max(now.Sub(written), 0) // a clock that is behind the writer's does not prolong the lease
	if from == FromClient {
		// A large age is clock skew. booth renews after half of the lease, which then still comes in time.
		age = min(age, length/4)
	}
	return timedTicket{t, now.Add(length - age)}
}

// Enforce revokes the tickets whose leases have ended, and saves the lease records. Only a DC that has the newest
// tickets of all members calls it, after Observe.
func (l *Leases) Enforce(now time.Time, s *livestatus.Section) []effect.Output {
	var out effect.List
	for i := range l.tickets {
		t := &l.tickets[i]
		if !t.isLeased() || now.Before(t.end) {
			continue
		}
		t.Granted, t.Lease.Revoked, l.unsaved = false, true, true
		e := l.seen.Find("ticket_state", t.ID)
		l.seen = l.seen.WithChild(e, e.WithAttr("granted", "false"))
		text := fmt.Sprintf("ticket %s was revoked: its lease expired at %s, and booth did not renew it", t.ID,
			time.Unix(t.Expires, 0).In(now.Location()).Format(time.TimeOnly))
		out.Warnf("ticket", t.ID, "%s", text)
		out.Trigger(api.CauseTicketExpired, "", text)
		out.ReplanNow("Ticket lease expired: " + t.ID)
	}
	if l.unsaved && l.seen != nil {
		if e := l.withRecords(); !e.Equal(s.Tickets()) {
			s.SetTickets(e)
		}
		l.seen = s.Tickets()
	}
	l.unsaved = false
	return out.Take()
}

// withRecords returns the tickets with one lease record for each ticket that has an expiry time.
func (l *Leases) withRecords() *cibxml.Element {
	e := l.seen
	for record := range l.seen.Tags(cib.TicketLeaseTag) {
		if !slices.ContainsFunc(l.tickets, func(t timedTicket) bool { return t.ID == record.ID() && t.Expires > 0 }) {
			e = e.WithChild(record, nil)
		}
	}
	for _, t := range l.tickets {
		if t.Expires > 0 {
			e = e.WithChild(e.Find(cib.TicketLeaseTag, t.ID), t.LeaseXML())
		}
	}
	return e
}

// Deadline is when Enforce has a ticket to revoke, zero for never.
func (l *Leases) Deadline() (next time.Time) {
	for _, t := range l.tickets {
		if t.isLeased() {
			next = deadline.Earliest(next, t.end)
		}
	}
	return next
}
