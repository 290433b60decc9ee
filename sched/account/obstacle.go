package account

import (
	"strings"

	"github.com/holdfast-ha/holdfast/sched"
	"github.com/holdfast-ha/holdfast/sched/model"
	"github.com/holdfast-ha/holdfast/sched/report"
	"github.com/holdfast-ha/holdfast/sched/score"
)

// Obstacle is why one node may not run a resource.
type Obstacle struct {
	Node string `json:"node"`
	Why  string `json:"why"`
	// Is is the kind, for obstacles that an administrator can remove. About names the constraint or the node.
	Is    Hindrance `json:"is,omitempty"`
	About string    `json:"about,omitempty"`
}

// Hindrance is a kind of obstacle that an administrator can remove.
type Hindrance string

const (
	// Failures: the number of failures has reached the migration threshold.
	Failures Hindrance = "failures"
	// Banned: a constraint that was made by moving or banning the resource. Constrained: any other constraint.
	Banned      Hindrance = "banned"
	Constrained Hindrance = "constraint"
	// Ruled: a constraint with a rule that asks for an attribute of the node.
	Ruled Hindrance = "rule"
	// Standby, InMaintenance and Offline are states of the node.
	Standby       Hindrance = "standby"
	FailedStandby Hindrance = "standby-on-fail"
	InMaintenance Hindrance = "maintenance"
	Offline       Hindrance = "offline"
	// Ungranted: a ticket that is not granted, or in standby. About names the ticket.
	Ungranted Hindrance = "ticket"
)

// obstacles says for each node why it may not run a resource.
func obstacles(r *sched.Result, p *model.Resource) []Obstacle {
	s := r.Assignment.S
	var list []Obstacle
	for _, n := range r.Model.Nodes {
		if n.Kind == model.Ping || !isCandidate(p, n) {
			continue
		}
		o := Obstacle{Node: n.Name, Why: closed(r, p, n), About: n.Name}
		switch st := s.Node(n); {
		case st.Unclean, st.Pending, st.Shutdown:
			o.About = ""
		case !st.Online:
			o.Is = Offline
		case st.StandbyOnFail:
			o.Is = FailedStandby
		case st.Standby:
			o.Is = Standby
		case st.Maintenance:
			o.Is = InMaintenance
		case tooMany(r, p, n), o.Why != "" && o.Why == failure(r.Model, p, n):
			o.Is, o.About = Failures, ""
			if failed := failure(r.Model, p, n); failed != "" {
				o.Why = failed
			}
		default:
			o.Is, o.About = constrained(r, p, n)
		}
		list = append(list, o)
	}
	return list
}

// blameTicket replaces the obstacles of a resource that lacks a ticket, because no other one counts then.
func blameTicket(list []Obstacle, bans []report.TicketBan, p *model.Resource) {
	for _, ban := range bans {
		if ban.Resource == p.ID {
			ungranted(list, ban.Ticket, ban.Why)
		}
	}
}

func ungranted(list []Obstacle, ticket, why string) {
	for i := range list {
		list[i].Why, list[i].Is, list[i].About = why, Ungranted, ticket
	}
}

// tooMany reports whether a resource has failed too often on a node, or another resource with which it has to be together.
func tooMany(r *sched.Result, p *model.Resource, n *model.Node) bool {
	found := false
	p.Top().Primitives(func(x *model.Resource) {
		found = found || x.XMLID == p.XMLID && score.ThresholdReached(r.Model, r.Model.State, x, n)
	})
	return found
}

// constrained names the constraint that keeps a resource from a node, or "" when the reason is another one.
func constrained(r *sched.Result, p *model.Resource, n *model.Node) (Hindrance, string) {
	for _, c := range contributions(r, p) {
		if c.Node != n.Name || c.Score >= 0 {
			continue
		}
		if is, id := byConstraint(c.Constraint); is != "" {
			return is, id
		}
	}
	return "", ""
}

// byConstraint classifies a location constraint by its id, which is "" for none.
func byConstraint(id string) (Hindrance, string) {
	switch {
	case id == "":
		return "", ""
	case strings.HasPrefix(id, "cli-ban-"):
		return Banned, id
	}
	return Constrained, id
}
