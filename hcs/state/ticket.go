package state

import (
	"strconv"
	"time"

	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/sched/account"
)

// TicketDetails is what is known of a ticket beyond the flags that the scheduler reads.
type TicketDetails struct {
	State cib.TicketState `json:"state"`
	// Booth is set if booth manages the ticket.
	Booth bool           `json:"booth,omitempty"`
	Mode  cib.TicketMode `json:"mode,omitempty"`
	// Owner is booth's id of the site that holds the ticket or held it last. Site is its address, if that is known.
	Owner int64  `json:"owner,omitempty"`
	Site  string `json:"site,omitempty"`
	// Renewed and Expires are the beginning and the end of the lease in Unix seconds, 0 if unknown or without a lease.
	Renewed int64 `json:"renewed,omitempty"`
	Expires int64 `json:"expires,omitempty"`
}

func readTickets(doc *cibxml.Element, now time.Time) (list []Ticket) {
	for _, t := range cib.ListTickets(doc) {
		d := TicketDetails{State: t.State(now), Booth: t.Booth, Mode: t.Lease.Mode}
		if t.HasLease() && d.State != cib.TicketNotGranted {
			d.Renewed, d.Expires = t.Lease.Written/1000, t.Expires
		}
		if d.State != cib.TicketNotGranted && (!t.Granted || t.Lease.Local || t.Lease.Written == 0) {
			d.Owner, d.Site = t.Owner, t.Lease.Site
		}
		list = append(list, Ticket{t.ID, t.Granted, t.Standby, d})
	}
	return list
}

// DescribeOwner names the site that holds the ticket, "" for none.
func (t Ticket) DescribeOwner() string {
	switch {
	case t.Granted && t.Site != "":
		return "this site (" + t.Site + ")"
	case t.Granted:
		return "this site"
	case t.State != cib.TicketElsewhere:
		return ""
	case t.Site != "":
		return "site " + t.Site
	}
	return "another site (booth id " + strconv.FormatInt(t.Owner, 10) + ")"
}

// DescribeLease says when the lease ends, "" for a ticket that no site is known to hold.
func (t Ticket) DescribeLease(now time.Time) string {
	end := time.Unix(t.Expires, 0).In(now.Location())
	layout := time.TimeOnly
	if end.Sub(now).Abs() > 12*time.Hour {
		layout = time.DateTime
	}
	switch {
	case t.Mode == cib.TicketManual:
		return "none (manual)"
	case t.Expires == 0 && t.Granted:
		return "none"
	case t.Expires == 0:
		return ""
	case end.After(now) && t.State != cib.TicketExpired:
		return "until " + end.Format(layout)
	}
	return "ended at " + end.Format(layout)
}

// WithoutPassive returns the diagnosis without what is normal while booth has given a ticket to another site.
func (d *Diagnosis) WithoutPassive(now time.Time) *Diagnosis {
	conditions := account.WithoutPassive(d.Plan, d.Conditions, now)
	unpromoted := account.WithoutPassive(d.Plan, d.Unpromoted, now)
	if len(conditions) == len(d.Conditions) && len(unpromoted) == len(d.Unpromoted) {
		return d
	}
	return &Diagnosis{Conditions: conditions, Unpromoted: unpromoted, Loops: d.Loops, Plan: d.Plan}
}

// ExpiresMillis is Expires in Unix ms.
func (t Ticket) ExpiresMillis() int64 { return t.Expires * 1000 }
