package ticket

import (
	"fmt"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/livestatus"
)

func TestRenewals(t *testing.T) {
	now, status := time.Unix(1000, 0), livestatus.New()
	tickets, err := cibxml.Parse(`<tickets><ticket_state id="leased" granted="true" expires="1060"/>` +
		`<ticket_state id="manual" granted="true"/></tickets>`)
	if err != nil {
		t.Fatal(err)
	}
	status.SetTickets(tickets)
	var leases Leases
	leases.Observe(now, status, FromClient)
	var r Renewals
	check := func(what string, isInMaintenance bool, want string) {
		t.Helper()
		got := ""
		for _, node := range r.TakeDue(now, func(string) bool { return true }) {
			got += node + ":"
			for _, l := range r.Issue(now, node, isInMaintenance, &leases).Tickets {
				got += fmt.Sprintf(" %s %d", l.Ticket, l.Remaining)
			}
		}
		if got != want {
			t.Errorf("%s: sent %q, want %q", what, got, want)
		}
	}
	if r.TakeJoin(now, "r1", true); r.Issue(now, "r1", false, &leases) != nil {
		t.Error("a DC that has no plan yet replaces the leases")
	}
	steps := []api.LeaseStep{{Resource: "db", Task: "stop"}}
	r.TakePlan(now, map[string][]api.LeaseStep{"leased": steps, "manual": steps, "revoked": steps})
	check("after a plan", false, "r1: leased 60000 revoked 5000")
	check("at once again", false, "")
	now = now.Add(58 * time.Second)
	check("just before the end", false, "r1: leased 5000 revoked 5000")
	now = r.Deadline()
	check("in maintenance", true, "r1:")
	now = r.Deadline()
	check("after maintenance", false, "r1: leased 5000 revoked 5000")
	r.TakePlan(now, nil)
	if check("without constraints", false, "r1:"); !r.Deadline().IsZero() {
		t.Error("renewals go on without constraints")
	}
}
