package account

import (
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/sched"
	"github.com/holdfast-ha/holdfast/sched/constraint"
	"github.com/holdfast-ha/holdfast/sched/model"
)

// TicketUser is a primitive, or an instance of one, that a constraint ties to a ticket.
type TicketUser struct {
	Resource   *model.Resource
	Constraint *constraint.Ticket
}

// ListTicketUsers returns the primitives that depend on a ticket.
func ListTicketUsers(r *sched.Result, ticket string) (list []TicketUser) {
	if r == nil || r.Assignment == nil {
		return nil
	}
	for index, of := range r.Assignment.Set.By {
		for _, c := range of.Tickets {
			if c.Ticket.ID == ticket {
				r.Model.All[index].Primitives(func(p *model.Resource) { list = append(list, TicketUser{p, c}) })
			}
		}
	}
	return list
}

// WithoutPassive leaves out the conditions that are normal on the passive site of a geo cluster: those of resources
// that are stopped or unpromoted because booth has given their ticket to another site, and of what waits for them.
func WithoutPassive(r *sched.Result, list []Condition, now time.Time) []Condition {
	if r == nil {
		return list
	}
	passive := map[string]bool{}
	mark := func(p *model.Resource) {
		for ; p != nil; p = p.Parent {
			passive[p.XMLID] = true
		}
	}
	for _, t := range cib.ReadTickets(r.Model.Doc.Child("status").Child("tickets")) {
		if t.State(now) == cib.TicketElsewhere {
			for _, user := range ListTicketUsers(r, t.ID) {
				mark(user.Resource)
			}
		}
	}
	if len(passive) == 0 {
		return list
	}
	isPassive := func(c Condition) bool {
		return c.Cause == Waiting && passive[c.Source] || passive[c.Resource] &&
			slices.ContainsFunc(c.Obstacles, func(o Obstacle) bool { return o.Is == Ungranted })
	}
	for list = slices.Clone(list); ; {
		i := slices.IndexFunc(list, isPassive)
		if i < 0 {
			return list
		}
		for _, p := range r.Model.All {
			if p.XMLID == list[i].Resource {
				mark(p)
			}
		}
		list = slices.Delete(list, i, i+1)
	}
}
