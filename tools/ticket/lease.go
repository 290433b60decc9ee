package ticket

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/internal/boothconf"
	"github.com/holdfast-ha/holdfast/tools/cli"
)

const (
	// slowWrite is the delay from which a lease is written again, because the DC times it from its arrival.
	slowWrite = time.Second
	// maxLeaseWrites bounds the attempts. Each may wait for a restarting crmd, and for the election of a DC.
	maxLeaseWrites = 3
)

// writesLease reports whether the call sets a ticket's expiry time in the running cluster, as booth does.
func (c *call) writesLease() bool {
	return c.conn.Live() && slices.ContainsFunc(c.set, func(a attr) bool { return a.name == "expires" })
}

// writeLease sends the command that build returns. booth neither checks the result nor repeats a revocation, so a
// write that was lost with crmd or the DC is retried here.
func (c *call) writeLease(ctx context.Context, build func() cib.Command) (err error) {
	written := false
	for range maxLeaseWrites {
		began := time.Now()
		_, err = c.conn.Do(ctx, build())
		written = written || err == nil
		if err == nil && time.Since(began) < slowWrite || err != nil && !isTransient(err) {
			break
		}
	}
	if written {
		return nil
	}
	return err
}

func isTransient(err error) bool {
	return slices.Contains([]int{api.CodeNotConnected, api.CodeTimeout, api.CodeError}, cli.ExitCode(err))
}

// matchState returns an XPath that matches a ticket only while its grant and its lease are unchanged.
func matchState(state *cibxml.Element) string {
	path := fmt.Sprintf("/cib/status/tickets/ticket_state[@id=%q]", state.ID())
	for _, name := range []string{"granted", "expires"} {
		if value, ok := state.Lookup(name); ok && strconv.Quote(value) == `"`+value+`"` {
			path += fmt.Sprintf("[@%s=%q]", name, value)
		}
	}
	return path
}

// replaceState rewrites the whole ticket, which is the only way to remove an attribute. This node's copy may lag behind
// a renewal or a revocation, which must not be undone, so a mismatch is retried with a newer copy.
func (c *call) replaceState(ctx context.Context, old *cibxml.Element) error {
	const attempts, pause = 50, 100 * time.Millisecond
	for attempt := 1; ; attempt++ {
		_, err := c.conn.Do(ctx, c.buildWrite(old, time.Now()))
		if cli.ExitCode(err) != api.CodeNoSuchObject || !c.conn.Live() || attempt == attempts {
			return err
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return ctx.Err()
		}
		doc, queryErr := c.conn.Query(ctx, "")
		if old = state(doc, c.ticket); queryErr != nil || old == nil {
			return err
		}
	}
}

// describeLease returns the lease record for a ticket's new state, nil if that has no valid expiry time. Only here, on
// boothd's node, are booth's clock and configuration at hand.
func (c *call) describeLease(state *cibxml.Element, now time.Time) *cibxml.Element {
	t := cib.ReadTickets(cibxml.New("tickets").Append(state))[0]
	if t.Expires == 0 {
		return nil
	}
	t.Lease.Written, t.Lease.Local = now.UnixMilli(), t.Granted
	var modes []cib.TicketMode
	for _, config := range boothconf.FindDir(c.env.Getenv).FindTicket(t.ID) {
		mode := cib.TicketAutomatic
		if config.Ticket(t.ID).Manual {
			mode = cib.TicketManual
		}
		modes = append(modes, mode)
		if site := config.FindSite(t.Owner); site != "" {
			t.Lease.Site = site
		}
	}
	if modes = slices.Compact(modes); len(modes) == 1 {
		t.Lease.Mode = modes[0]
	}
	return t.LeaseXML()
}

// withoutLeases returns the tickets as Pacemaker has them.
func withoutLeases(tickets *cibxml.Element) *cibxml.Element {
	for record := range tickets.Tags(cib.TicketLeaseTag) {
		tickets = tickets.WithChild(record, nil)
	}
	return tickets
}
