package ticket

import (
	"slices"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/effect"
)

// ExplainWrite returns the consequences of a client's write to the status section, and false if the write changes more
// than the tickets. A renewal has none: a new plan would abort the running transition.
func ExplainWrite(old, next *cibxml.Element) ([]effect.Output, bool) {
	withoutTickets := func(status *cibxml.Element) *cibxml.Element {
		return status.WithChildren(slices.DeleteFunc(slices.Clone(status.Children),
			func(e *cibxml.Element) bool { return e.IsTag("tickets") }))
	}
	if !withoutTickets(old).Equal(withoutTickets(next)) {
		return nil, false
	}
	before, after := cib.ReadTickets(old.Child("tickets")), cib.ReadTickets(next.Child("tickets"))
	for _, t := range before {
		if find(after, t.ID).ID == "" {
			after = append(after, cib.Ticket{ID: t.ID})
		}
	}
	var out effect.List
	for _, t := range after {
		if text := describeChange(find(before, t.ID), t); text != "" {
			out.Notef("ticket", t.ID, "%s", text)
			out.Trigger(api.CauseAsked, "", text)
			out.Replan("Status changed by a command")
		}
	}
	return out.Take(), true
}

func find(list []cib.Ticket, id string) cib.Ticket {
	if i := slices.IndexFunc(list, func(t cib.Ticket) bool { return t.ID == id }); i >= 0 {
		return list[i]
	}
	return cib.Ticket{}
}

// describeChange returns "" for a change that does not concern the scheduler.
func describeChange(old, t cib.Ticket) string {
	who := "a command"
	if t.Booth && (t.Expires != old.Expires || t.Lease.Written != old.Lease.Written) {
		who = "booth"
	}
	switch {
	case t.Granted && !old.Granted:
		return who + " granted ticket " + t.ID + " to this site"
	case !t.Granted && old.Granted:
		return who + " revoked ticket " + t.ID + " from this site"
	case t.Standby && !old.Standby:
		return "a command put ticket " + t.ID + " into standby"
	case !t.Standby && old.Standby:
		return "a command activated ticket " + t.ID
	}
	return ""
}
