package controller

import (
	"slices"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/attrs"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/attribute"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/effect"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/election"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/fence"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/incarnation"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/inflight"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/join"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/migration"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/notification"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/ophistory"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/plan"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/proposal"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/remote"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/voters"
)

func (m *Machine) routeView(v api.View) {
	old := m.cluster.View
	m.cluster.SetView(v)
	m.hadQuorum = m.hadQuorum || v.Quorum.Quorate
	tell[election.Input](m, m.role, election.ViewChanged{Old: old})
	tell[join.Input](m, m.members, join.LogView{Old: old})
	tell[incarnation.Input](m, m.incarnations, incarnation.ViewChanged{})
	tell[attribute.Input](m, m.attributes, attribute.ViewChanged{Old: old, HasDC: m.role.IsMirroredDCPresent()})
	if m.role.Leads() {
		m.routeDepartures()
	}
	tell[join.Input](m, m.members, join.ViewChanged{Old: old})
	if m.role.Leads() && v.Stale { // the others may have gone on without this node, so no further action may begin
		m.route(effect.Replan{Reason: "The view was not confirmed"})
		tell[inflight.Input](m, m.flights, inflight.Stalled{})
		m.route(effect.Abort{})
	}
}

func (m *Machine) routeDepartures() {
	for _, n := range m.cluster.View.Nodes {
		tell[join.Input](m, m.members, join.Absent{Node: n})
	}
	for _, d := range m.cluster.View.Departed {
		tell[join.Input](m, m.members, join.Departed{Departed: d})
	}
}

func (m *Machine) routeMembers(o effect.Output) bool {
	switch o := o.(type) {
	case join.Request:
		request := Enlist{Node: o.Node, Generation: m.role.Generation()}
		if x := m.members.Member(o.Node); x.IsRemote {
			tell[remote.Input](m, m.remotes, remote.Joining(o))
			m.emit(EnlistRemote{request, x.Host, m.attributes.Store.Entry(attrs.Connected, o.Node),
				listRecordHolders(m.members)})
		} else {
			m.emit(request)
		}
	case join.Added:
		tell[ophistory.Input](m, m.histories, ophistory.Added(o))
	case join.Grown:
		tell[election.Input](m, m.role, election.Grown{})
	case join.Rejected:
		tell[election.Input](m, m.role, election.Refused{})
	case join.Update:
		tell[ophistory.Input](m, m.histories, ophistory.Update(o))
	case join.Ended:
		tell[incarnation.Input](m, m.incarnations, incarnation.Ended(o))
	case join.Leaving: // the status must be complete before the node leaves, because it may be the DC
		tell[migration.Input](m, m.migrations, migration.Left(o))
	case join.LeftCleanly: // a join since then has replaced the node's history
		tell[ophistory.Input](m, m.histories, ophistory.Left(o))
		tell[migration.Input](m, m.migrations, migration.Left(o))
		tell[plan.Input](m, m.plans, plan.NodeLeft(o))
	case join.FencedEarlier:
		tell[fence.Input](m, m.fences, fence.Inherited(o))
	case join.Settled:
		if o.OK {
			tell[proposal.Input](m, m.writes, proposal.Maintain{})
		}
		tell[plan.Input](m, m.plans, plan.Settled(o))
	default:
		return false
	}
	return true
}

// listRecordHolders returns the members that count for the record of a remote node: all but those that run nothing, and
// whose crmd has not answered.
func listRecordHolders(members *join.Machine) []string {
	silent := members.ListSilent()
	return slices.DeleteFunc(members.Names(), func(name string) bool {
		x := members.Member(name)
		return !x.HasJoined && x.Problem != "" && !slices.Contains(silent, name)
	})
}

func (m *Machine) routeJoinResult(in EnlistResult) {
	if in.Err != nil {
		tell[join.Input](m, m.members, join.Refused{Node: in.Node, Err: in.Err,
			IsRunning: in.IsRefusal || in.Node == m.cluster.Node, IsTimeout: in.IsTimeout})
		return
	}
	answered := join.Answered{Node: in.Node, Session: in.Answer.Session, Remembered: toKnown(in.Met),
		Down: join.DownReport(in.Down), LacksRemoteNodes: in.LacksRemoteNodes}
	for _, o := range m.members.Step(m.now, answered) {
		if accepted, ok := o.(join.Accepted); ok {
			m.routeJoin(&in, accepted.SameSession)
		} else {
			m.route(o)
		}
	}
}

// routeJoin gives each part its share of a node's answer.
func (m *Machine) routeJoin(in *EnlistResult, sameSession bool) {
	node, a := in.Node, &in.Answer
	isRemote := m.members.Member(node).IsRemote
	m.adoptTickets(node, in.Tickets)
	tell[plan.Input](m, m.plans, plan.Joined{Node: node})
	tell[join.Input](m, m.members, join.Joined{Node: node, Answer: a})
	tell[fence.Input](m, m.fences, fence.Joined{Node: node})
	if isRemote {
		m.renewals.TakeJoin(m.now, node, a.Leases)
	} else {
		tell[voters.Input](m, m.voters, voters.Joined{Node: node})
	}
	tell[notification.Input](m, m.notifications, notification.Joined{Node: node, Open: a.Told})
	tell[migration.Input](m, m.migrations, migration.Joined{Node: node, Answer: a})
	tell[ophistory.Input](m, m.histories, ophistory.Joined{Node: node, Answer: a})
	if !isRemote {
		tell[attribute.Input](m, m.attributes, attribute.Joined{Node: node, Entries: in.Attributes})
		tell[attribute.Input](m, m.attributes, attribute.Set{Update: api.AttrUpdate{
			Op: "update", Name: attrs.FeatureSet, Node: node, Value: a.FeatureSet, Dampen: -1}})
		tell[remote.Input](m, m.remotes, remote.HostJoined{Node: node})
	}
	tell[inflight.Input](m, m.flights, inflight.Inherit{Node: node, Running: a.Running})
	for _, ev := range a.Unsent {
		if !m.remotes.IsNew(node) || m.flights.Get(ev.Key) != nil {
			m.routeResult(node, ev)
		}
	}
	if sameSession {
		tell[inflight.Input](m, m.flights, inflight.Resend{Node: node, Running: a.Running})
		tell[migration.Input](m, m.migrations, migration.Reconnected{Node: node})
	}
	tell[inflight.Input](m, m.flights, inflight.Reported{Node: node})
	if isRemote {
		tell[remote.Input](m, m.remotes, remote.Joined{Node: node, SameSession: sameSession, Boot: a.Boot})
	} else if node != m.cluster.Node {
		m.emit(ShareWith{node, m.attributes.Store.All()})
	}
	tell[ophistory.Input](m, m.histories, ophistory.RetryDeletions{Node: node})
	m.note("joined", node, node+" now follows the DC "+m.cluster.Node)
}

func toKnown(list []Met) (known []join.Known) {
	for _, x := range list {
		known = append(known, join.Known(x))
	}
	return known
}
