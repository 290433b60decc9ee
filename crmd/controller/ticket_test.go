package controller

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
)

// leased is a ticket that booth has granted for 600 s, at the time at which a world begins.
const leased = `<tickets><ticket_state id="T" granted="true" last-granted="100000" owner="7" expires="100600"/>` +
	`<ticket_lease id="T" expires="100600" written="100000000"/></tickets>`

var revoked = strings.Replace(leased, `granted="true"`, `granted="false"`, 1)

func newTicketWorld(t *testing.T, lines ...string) *world {
	w := &world{t: t, now: time.Unix(100000, 0), keys: make(map[string]string)}
	w.play(lines...)
	return w
}

func (w *world) play(lines ...string) (out []Output) {
	for _, line := range lines {
		out = append(out, w.verb(strings.Fields(line))...)
	}
	return out
}

// joinWith lets a member join with its copy of the tickets.
func (w *world) joinWith(node string, tickets Tickets) []Output {
	answer := api.Enlisted{Node: node, Session: "s1", Cores: 2, Mode: "negligible", FeatureSet: cib.FeatureSet}
	return w.m.Step(w.now, EnlistResult{Node: node, Answer: answer, Tickets: tickets})
}

func isRetry(o Output) bool { a, _ := o.(Answer); return errors.As(a.Err, new(Temporary)) }

func isGranted(doc *cibxml.Element) bool {
	return cib.ReadTickets(doc.Child("status").Child("tickets"))[0].Granted
}

func listPlans(out []Output) (plans []Plan) {
	for _, o := range out {
		if p, ok := o.(Plan); ok {
			plans = append(plans, p)
		}
	}
	return plans
}

func TestTicket_ExpiresUnlessRenewed(t *testing.T) {
	for name, loss := range map[string][]string{
		"with quorum":    nil,
		"without quorum": {"view ring=2 members=n1 lost=n2,n3 quorate=no", "after 30s", "enlisted n1", "planned"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newTicketWorld(t, "cluster n1 n1 n2 n3", "raft leader=n1", "view ring=1 members=n1,n2,n3",
				"enlisted n1 n2 n3", "planned", "cib modify status "+leased, "planned", "after 300s")
			renewal := strings.NewReplacer("100600", "100900", "100000000", "100300000").Replace(leased)
			if plans := listPlans(w.play("cib modify status " + renewal)); len(plans) > 0 {
				t.Error("a renewal has caused a plan")
			}
			w.play(loss...)
			if w.pass(time.Unix(100899, 0)); !isGranted(w.m.Document()) {
				t.Fatal("the ticket was revoked before the end of its lease")
			}
			if d := w.m.Deadline(); d.IsZero() || d.After(time.Unix(100900, 0)) {
				t.Errorf("the controller sleeps until %v", d)
			}
			out := append(w.play("after 1s"), w.play("planned")...)
			if plans := listPlans(out); len(plans) == 0 || isGranted(plans[0].Doc) {
				t.Errorf("there is no plan without the ticket: %v", out)
			}
			isWarning := func(o Output) bool { n, _ := o.(Note); return n.Kind == "ticket" && n.Loud }
			if !slices.ContainsFunc(out, isWarning) {
				t.Errorf("there is no warning: %v", out)
			}
		})
	}
}

func TestTicket_AfterARestartOfCRMD(t *testing.T) {
	renewed := strings.NewReplacer("100600", "101200", "100000000", "100600000").Replace(leased)
	for name, c := range map[string]struct {
		peer    Tickets
		granted bool
	}{
		"an expired lease starts nothing": {Tickets{}, false},
		"a peer has the renewal":          {Tickets{Revision: 100600000, XML: renewed}, true},
	} {
		t.Run(name, func(t *testing.T) {
			w := newTicketWorld(t, "cluster n1 n1 n2", "after 700s")
			w.m.Step(w.now, Tickets{Revision: 100000000, XML: leased})
			w.play("raft leader=n1", "view ring=1 members=n1,n2", "enlisted n1")
			plans := listPlans(w.joinWith("n2", c.peer))
			if len(plans) == 0 || isGranted(plans[0].Doc) != c.granted {
				t.Errorf("the first plan is not made with granted=%t: %v", c.granted, plans)
			}
		})
	}
}

// The new DC's clock is an hour behind booth's, so only its own timer tells it the end of the lease.
func TestTicket_NewDCKeepsTheEndOfTheLease(t *testing.T) {
	w := newTicketWorld(t, "cluster n1 n1 n2 n3", "raft leader=n2", "view ring=1 members=n1,n2,n3")
	ahead := strings.NewReplacer("100600", "104200", `"100000`, `"103600`).Replace(leased)
	status, err := cibxml.Parse("<status>" + ahead + "</status>")
	if err != nil {
		t.Fatal(err)
	}
	w.m.Step(w.now, Mirrored{DC: "n2", Status: status, Tickets: 5})
	w.play("after 500s", "raft leader=n1 term=2", "enlisted n1 n2 n3", "planned", "after 99s")
	if !isGranted(w.m.Document()) {
		t.Fatal("the ticket was revoked before the end of its lease")
	}
	if w.play("after 1s"); isGranted(w.m.Document()) {
		t.Error("the ticket is granted beyond its lease")
	}
}

// The other DC has already read this node's tickets, so it would never learn of the change.
func TestTicket_IsNotWrittenOnADeposedDC(t *testing.T) {
	w := newTicketWorld(t, "cluster n1 n1 n2 n3", "raft leader=n1", "view ring=1 members=n1,n2,n3",
		"enlisted n1 n2 n3", "planned", "cib modify status "+leased, "planned")
	revoke := "cib modify status " + revoked
	w.m.Step(w.now, Enticed("n1", "n2"))
	if out := w.play(revoke); !slices.ContainsFunc(out, isRetry) || !isGranted(w.m.Document()) {
		t.Errorf("the client is not told to retry: %v", out)
	}
	if out := w.m.Step(w.now, Cleanup{Ticket: 9}); !slices.ContainsFunc(out, isRetry) {
		t.Errorf("a cleanup is not retried: %v", out)
	}
	if w.play("after 1s", "enlisted n1", revoke); isGranted(w.m.Document()) {
		t.Error("the write is refused although the node follows itself again")
	}
}

// A write to an outdated copy would outrank the members' copies, or change nothing and be lost.
func TestTicket_IsNotWrittenBeforeTheMembersHaveJoined(t *testing.T) {
	for name, c := range map[string]struct {
		own     Tickets
		write   string
		granted bool
	}{
		"another ticket on a DC that has booted": {Tickets{}, `<tickets><ticket_state id="U"/></tickets>`, true},
		"a revocation that the DC's copy has":    {Tickets{Revision: 1, XML: revoked}, revoked, false},
	} {
		t.Run(name, func(t *testing.T) {
			w := newTicketWorld(t, "cluster n1 n1 n2")
			w.m.Step(w.now, c.own)
			w.play("raft leader=n1", "view ring=1 members=n1,n2", "enlisted n1")
			if out := w.play("cib modify status " + c.write); !slices.ContainsFunc(out, isRetry) {
				t.Errorf("the client is not told to retry: %v", out)
			}
			w.joinWith("n2", Tickets{Revision: 2, XML: leased})
			if w.play("cib modify status " + c.write); isGranted(w.m.Document()) != c.granted {
				t.Errorf("the tickets are %s", w.m.Tickets().XML)
			}
		})
	}
}

// booth does not repeat a renewal that has failed.
func TestTicket_IsWrittenAlthoughAMemberStaysSilent(t *testing.T) {
	w := newTicketWorld(t, "cluster n1 n1 n2 n3", "raft leader=n1", "view ring=1 members=n1,n2,n3",
		"enlisted n1 n2", "after 2s")
	if out := w.play("cib modify status " + leased); slices.ContainsFunc(out, isRetry) || !isGranted(w.m.Document()) {
		t.Errorf("the write is refused: %v", out)
	}
}

func TestTicket_IsTakenFromAMemberThatJoinsLate(t *testing.T) {
	w := newTicketWorld(t, "cluster n1 n1 n2 n3")
	w.m.Step(w.now, Tickets{Revision: 99998000, XML: leased})
	w.play("raft leader=n1", "view ring=1 members=n1,n2,n3", "enlisted n1 n2", "after 5s", "planned")
	plans := listPlans(w.joinWith("n3", Tickets{Revision: 99999000, XML: revoked}))
	if len(plans) == 0 || isGranted(plans[0].Doc) {
		t.Errorf("there is no plan without the ticket: %v", plans)
	}
}

func TestTicket_WhenPartitionsMerge(t *testing.T) {
	for name, c := range map[string]struct {
		majority string // what it writes before the minority revokes the ticket
		granted  bool
	}{
		"only the minority has written": {leased, false},
		"both have written":             {strings.Replace(leased, "100600", "100900", 2), true},
	} {
		t.Run(name, func(t *testing.T) {
			major := newTicketWorld(t, "cluster n1 n1 n2 n3", "raft leader=n1", "view ring=1 members=n1,n2,n3",
				"enlisted n1 n2 n3", "planned", "cib modify status "+leased, "planned")
			minor := newTicketWorld(t, "cluster n3 n1 n2 n3", "raft leader=n1", "view ring=1 members=n1,n2,n3")
			minor.m.Step(minor.now, major.m.Tickets())
			major.play("view ring=2 members=n1,n2 lost=n3", "after 20s", "cib modify status "+c.majority, "after 20s")
			minor.play("raft leader=", "view ring=2 members=n3 lost=n1,n2 quorate=no", "after 30s", "enlisted n3",
				"planned", "cib modify status "+revoked)
			if isGranted(minor.m.Document()) {
				t.Fatal("the minority has not revoked the ticket")
			}
			major.play("view ring=3 members=n1,n2,n3", "enlisted n1 n2")
			if major.joinWith("n3", minor.m.Tickets()); isGranted(major.m.Document()) != c.granted {
				t.Errorf("the tickets are %s", major.m.Tickets().XML)
			}
		})
	}
}
