package controller

import (
	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/attribute"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/effect"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/election"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/fence"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/inflight"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/join"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/migration"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/notification"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/plan"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/proposal"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/remote"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/ticket"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/voters"
	"github.com/holdfast-ha/holdfast/crmd/incident"
)

// routeRole routes the outputs of the election and of raft's membership.
func (m *Machine) routeRole(o effect.Output) bool {
	switch o := o.(type) {
	case election.Campaign:
		m.emit(Campaign{Ask: o.PreVote, Term: m.cluster.Raft.Term})
	case election.AskPositions:
		m.emit(AskProgress(o))
	case election.Elected:
		m.takeOffice()
	case election.ModeChanged:
		tell[proposal.Input](m, m.writes, proposal.ModeChanged{})
		tell[join.Input](m, m.members, join.ModeChanged{})
	case election.NewGeneration:
		tell[join.Input](m, m.members, join.Rejoin{})
		tell[remote.Input](m, m.remotes, remote.Rejoin{})
	case election.Resigned:
		m.leaveOffice(o.Reason)
	case voters.AddVoter:
		m.emit(AddVoter(o))
	case voters.AddLearner:
		m.emit(AddLearner(o))
	case voters.Demote:
		m.emit(DemoteVoter(o))
	case voters.Remove:
		if o.LostLog {
			tell[join.Input](m, m.members, join.VoteRemoved{Node: o.Node})
		}
		m.emit(RemoveVoter{o.Node})
	case voters.Transfer:
		m.emit(Transfer(o))
	case voters.Rebootstrap:
		m.emit(Recover(o))
	default:
		return false
	}
	return true
}

// resetDC drops what only holds for one term of office.
func (m *Machine) resetDC() {
	tell[proposal.Input](m, m.writes, proposal.RoleChanged{})
	tell[plan.Input](m, m.plans, plan.Reset{})
	tell[inflight.Input](m, m.flights, inflight.Reset{})
	tell[migration.Input](m, m.migrations, migration.Reset{})
	tell[notification.Input](m, m.notifications, notification.Reset{})
	tell[remote.Input](m, m.remotes, remote.Reset{})
	m.renewals = ticket.Renewals{}
}

func (m *Machine) takeOffice() {
	node := m.cluster.Node
	m.earlyMirror = nil
	m.resetDC()
	tell[join.Input](m, m.members, join.Elected{})
	m.note("dc", node, m.role.Describe())
	m.emit(Happened{incident.Office{Leads: true}})
	m.routeDepartures()
	tell[join.Input](m, m.members, join.Inherit{})
	tell[attribute.Input](m, m.attributes, attribute.Writer{Leads: true})
	m.route(effect.Replan{Reason: "DC takeover"})
	m.route(effect.Trigger{Code: api.CauseNewDC, Node: node,
		Text: node + " has become the DC, and has no record of earlier events"})
}

func (m *Machine) leaveOffice(reason string) {
	m.note("dc", m.cluster.Node, m.cluster.Node+" is no longer the DC: "+reason)
	m.emit(Happened{incident.Office{Leads: false}})
	tell[attribute.Input](m, m.attributes, attribute.Writer{Leads: false})
	tell[fence.Input](m, m.fences, fence.Resigned{})
	tell[join.Input](m, m.members, join.Resigned{})
	m.resetDC()
	if in := m.earlyMirror; in != nil {
		m.earlyMirror = nil
		m.routeMirror(*in)
	}
}

func (m *Machine) routeMirror(in Mirrored) {
	switch {
	case in.DC == m.cluster.Node:
	case m.role.Leads():
		m.earlyMirror = &in
	default:
		tell[election.Input](m, m.role,
			election.DCHeard{DC: in.DC, Acting: in.Acting, Committed: api.LogPosition(in.Committed)})
		m.cluster.Status.Load(in.Status)
		m.documents.SetUpdates(in.NumUpdates)
		m.tickets.Mirror(in.Tickets, m.cluster.Status)
	}
}
