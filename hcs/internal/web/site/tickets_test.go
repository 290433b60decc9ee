package site

import (
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/hcs/state"
)

func TestTickets_ShowStateAndOwner(t *testing.T) {
	cluster := &state.Cluster{Tickets: []state.Ticket{
		{ID: "<web>", TicketDetails: state.TicketDetails{State: cib.TicketElsewhere, Site: "10.2.0.1", Expires: 1600}},
		{ID: "db", TicketDetails: state.TicketDetails{State: cib.TicketExpired}},
	}}
	var page strings.Builder
	if err := templates().ExecuteTemplate(&page, "tickets", cluster); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"&lt;web&gt;", "elsewhere", "site 10.2.0.1", `class="badge bad">expired`} {
		if !strings.Contains(page.String(), want) {
			t.Errorf("%s is missing from:\n%s", want, &page)
		}
	}
}
