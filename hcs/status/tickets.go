package status

import (
	"cmp"

	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/hcs/render"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/state"
	"github.com/holdfast-ha/holdfast/internal/boothconf"
)

var ticketTones = map[cib.TicketState]render.Tone{
	cib.TicketGranted: render.Good, cib.TicketStandby: render.Attention, cib.TicketUnknown: render.Attention,
	cib.TicketExpired: render.Bad, cib.TicketOverdue: render.Bad,
}

// markBoothTickets marks the tickets of this machine's booth configurations, of which the CIB may not know yet.
func markBoothTickets(s *session.Session, c *state.Cluster) {
	for i, t := range c.Tickets {
		if !t.Booth && s.CIBFile == "" {
			c.Tickets[i].Booth = len(boothconf.FindDir(s.Getenv).FindTicket(t.ID)) > 0
		}
	}
}

func printTickets(s *session.Session, c *state.Cluster) {
	if len(c.Tickets) == 0 {
		return
	}
	s.Say("")
	table := render.NewTable(s, "ticket", "state", "owner", "lease")
	for _, t := range c.Tickets {
		table.Row(render.C(t.ID), render.T(ticketTones[t.State], string(t.State)),
			render.C(cmp.Or(t.DescribeOwner(), "-")), render.C(cmp.Or(t.DescribeLease(c.Now), "-")))
	}
	table.Write(s.Out)
}
