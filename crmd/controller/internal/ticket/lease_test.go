package ticket

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/effect"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/livestatus"
)

// state is the ticket T with more attributes.
func state(attributes string) string { return `<ticket_state id="T" ` + attributes + `/>` }

// booth is what crm_ticket makes of a grant by booth. The times are seconds on booth's clock.
func booth(lastGranted, written, expires int, mode cib.TicketMode) string {
	return state(fmt.Sprintf(`granted="true" owner="7" last-granted="%d" expires="%d"`, lastGranted, expires)) +
		fmt.Sprintf(`<ticket_lease id="T" expires="%d" written="%d000" mode="%s" local="true"/>`,
			expires, written, mode)
}

// event puts tickets into the status section, at a second of the DC's clock.
type event struct {
	at      int64
	from    Source
	tickets string
}

func TestLeases_WhenATicketIsRevoked(t *testing.T) {
	const never = 0
	grant := event{1000, FromClient, booth(1000, 1000, 1600, "")}
	byHand := func(lastGranted int) string {
		return state(fmt.Sprintf(`granted="true" owner="7" last-granted="%d" expires="1600"`, lastGranted)) +
			`<ticket_lease id="T" expires="1600" written="1000000" mode="automatic" revoked="true"/>`
	}
	for name, c := range map[string]struct {
		events []event
		want   int64 // the last revocation
	}{
		"at the end of its lease": {[]event{grant}, 1600},
		"renewed":                 {[]event{grant, {1300, FromClient, booth(1000, 1300, 1900, "")}}, 1900},
		"without a lease":         {[]event{{1000, FromClient, state(`granted="true"`)}}, never},
		"expires is not a time":   {[]event{{1000, FromClient, state(`granted="true" expires="soon"`)}}, never},
		"expires is huge": {
			[]event{{1000, FromClient, state(`granted="true" expires="9223372036854775807"`)}}, never},
		"another site's lease": {[]event{{1000, FromClient, state(`granted="false" expires="1600"`)}}, never},
		"pinned by deleting expires": {
			[]event{grant, {1100, FromClient, strings.Replace(grant.tickets, ` expires="1600"`, "", 1)}}, never},

		"manual":                     {[]event{{1000, FromClient, booth(1000, 1000, 990, "")}}, never},
		"manual, in the same second": {[]event{{1000, FromClient, booth(1000, 1000, 1000, "")}}, never},
		"manual, DC's clock behind":  {[]event{{500, FromClient, booth(1000, 1000, 990, "")}}, never},
		"manual, rewritten": {
			[]event{{1000, FromClient, booth(1000, 1000, 990, "")},
				{2000, FromClient, booth(1000, 2000, 1999, "")}}, never},
		"switched to manual": {[]event{grant, {1100, FromClient, booth(1000, 1100, 1600, "manual")}}, never},

		"DC's clock behind":          {[]event{{400, FromClient, grant.tickets}}, 1000},
		"DC's clock a little ahead":  {[]event{{1020, FromClient, grant.tickets}}, 1600},
		"DC's clock far ahead":       {[]event{{5000, FromClient, grant.tickets}}, 5450},
		"booth's clock stepped back": {[]event{grant, {1300, FromClient, booth(1000, 300, 900, "")}}, 1750},

		"late first grant":   {[]event{{1700, FromClient, booth(1700, 1700, 1600, "automatic")}}, 1700},
		"late renewal":       {[]event{grant, {1500, FromClient, booth(1000, 1500, 1400, "")}}, 1500},
		"renewal after end":  {[]event{grant, {2000, FromClient, booth(2000, 2000, 1900, "")}}, 2000},
		"regranted by booth": {[]event{grant, {1700, FromClient, booth(1700, 1700, 2300, "")}}, 2300},
		"regranted by hand":  {[]event{grant, {1700, FromClient, byHand(1700)}}, 1600},
		"stale write":        {[]event{grant, {1700, FromClient, byHand(1000)}}, 1700},

		"copy in mid-lease":  {[]event{{1400, FromCopy, grant.tickets}}, 1600},
		"copy after the end": {[]event{{1700, FromCopy, grant.tickets}}, 1700},
		"copy, clock behind": {[]event{{400, FromCopy, grant.tickets}}, 1000},
		"same copy again":    {[]event{{400, FromCopy, grant.tickets}, {900, FromCopy, grant.tickets}}, 1000},
		"older crm_ticket":   {[]event{{1000, FromClient, state(`granted="true" expires="1600"`)}}, 1600},
		"older crm_ticket, late": {
			[]event{grant, {2000, FromClient, state(`granted="true" last-granted="2000" expires="1900"`)}}, 2000},
		"older DC, long past": {
			[]event{{9000, FromCopy, state(`granted="true" last-granted="5" expires="1600"`)}}, never},
	} {
		t.Run(name, func(t *testing.T) {
			var l Leases
			var revoked int64
			s := livestatus.New()
			enforce := func(now time.Time) {
				if len(effect.Of[effect.Replan](l.Enforce(now, s))) == 0 {
					return
				}
				if revoked = now.Unix(); !cib.ReadTickets(s.Tickets())[0].IsExpired() {
					t.Errorf("the status does not say why: %s", s.Tickets())
				}
			}
			wait := func(until int64) {
				if end := l.Deadline(); !end.IsZero() && end.Unix() <= until {
					enforce(end.Add(-time.Millisecond))
					enforce(end)
				}
			}
			for _, e := range c.events {
				wait(e.at)
				tickets, err := cibxml.Parse("<tickets>" + e.tickets + "</tickets>")
				if err != nil {
					t.Fatal(err)
				}
				s.SetTickets(tickets)
				l.Observe(time.Unix(e.at, 0), s, e.from)
				enforce(time.Unix(e.at, 0))
			}
			if wait(1 << 30); revoked != c.want {
				t.Errorf("revoked at %d, want %d: %s", revoked, c.want, s.Tickets())
			}
		})
	}
}

func TestCopy_RevocationDoesNotOutrankARenewal(t *testing.T) {
	revise := func(c *Copy, s *livestatus.Section, at int) {
		tickets, _ := cibxml.Parse("<tickets>" + booth(1000, at, at+600, "") + "</tickets>")
		s.SetTickets(tickets)
		c.Revise(time.Unix(int64(at), 0), s)
	}
	var minority, majority Copy
	var l Leases
	s := livestatus.New()
	revise(&majority, livestatus.New(), 1300)
	revise(&minority, s, 1000)
	l.Observe(time.Unix(1000, 0), s, FromClient)
	l.Enforce(time.Unix(1600, 0), s)
	minority.Amend(s)
	err := minority.Adopt(majority.Revision, majority.XML(), s)
	if err != nil || !cib.ReadTickets(s.Tickets())[0].Granted {
		t.Errorf("the renewal is lost (%v): %s", err, s.Tickets())
	}
}
