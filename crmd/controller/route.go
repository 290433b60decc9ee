package controller

import (
	"fmt"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/attribute"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/effect"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/election"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/fence"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/incarnation"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/inflight"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/join"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/migration"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/ophistory"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/plan"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/proposal"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/remote"
	"github.com/holdfast-ha/holdfast/crmd/incident"
)

// route passes an output of a part on. Each of the functions that it calls knows the outputs of one concern.
func (m *Machine) route(o effect.Output) {
	if !m.routeCommon(o) && !m.routeRole(o) && !m.routeMembers(o) && !m.routePlan(o) && !m.routeActions(o) &&
		!m.routeFencing(o) && !m.routeWrites(o) && !m.routeRemote(o) {
		panic(fmt.Sprintf("controller: no route for %T", o))
	}
}

func (m *Machine) routeCommon(o effect.Output) bool {
	switch o := o.(type) {
	case effect.Note:
		m.emit(Note{Kind: o.Kind, Subject: o.Subject, Text: o.Text, Loud: o.Warning})
	case effect.Incident:
		if loss, ok := o.Event.(incident.Lost); ok {
			loss.IsInquorate = !m.cluster.MayRecover()
			o.Event = loss
		}
		m.emit(Happened(o))
	case effect.Replan:
		tell[plan.Input](m, m.plans, plan.Replan(o))
	case effect.Abort:
		tell[plan.Input](m, m.plans, plan.Advance{})
	case effect.Trigger:
		tell[plan.Input](m, m.plans, plan.Trigger(o))
	case effect.Done:
		tell[plan.Input](m, m.plans, plan.Done(o))
	case effect.NodeLost:
		tell[inflight.Input](m, m.flights, inflight.NodeLost(o))
		tell[plan.Input](m, m.plans, plan.NodeLost(o))
		tell[remote.Input](m, m.remotes, remote.HostLost(o))
	case effect.Send:
		m.send(o.Node, o.Order)
	case effect.ConfirmedDown:
		m.emit(Proven(o))
	case effect.SetAttribute:
		tell[attribute.Input](m, m.attributes, attribute.Set(o))
	case attribute.Input: // fail counts
		tell(m, m.attributes, o)
	case attribute.Share:
		if o.Node == "" {
			m.emit(Share{o.Entries})
		} else {
			m.emit(ShareWith(o))
		}
	case attribute.Answer:
		m.emit(Answer{Ticket: o.Ticket, Err: o.Err})
	default:
		return false
	}
	return true
}

// send gives a node an order. A node that has not joined would refuse it; when it joins, the waiting action fails. If
// the connection is broken, the order is resent when the same session is back.
func (m *Machine) send(node string, o api.Order) {
	x := m.members.Member(node)
	if x == nil || !x.HasJoined {
		return
	}
	s := Send{Node: node, Session: x.Session, Generation: m.role.Generation(), Order: o,
		Earlier: m.flights.ListUnanswered(node, o)}
	if !x.IsRemote {
		m.emit(s)
	} else if x.Host != "" {
		leases := m.renewals.Issue(m.now, node, m.remotes.ConfigOf(node).Maintenance, &m.leases)
		m.emit(SendRemote{s, x.Host, leases})
	}
}

func (m *Machine) routeFencing(o effect.Output) bool {
	switch o := o.(type) {
	case fence.Request:
		m.emit(Fence{o.FenceRequest})
	case fence.Succeeded:
		m.routeFenceHistory(o.Event)
	case fence.Confirmed:
		tell[plan.Input](m, m.plans, plan.Fenced{Node: o.Node})
		tell[migration.Input](m, m.migrations, migration.Fenced{Node: o.Node})
		tell[remote.Input](m, m.remotes, remote.Fenced{Node: o.Node})
		if m.remotes.Has(o.Node) {
			break
		}
		if !o.HasRebooted { // the attributes would be those of the new boot
			tell[attribute.Input](m, m.attributes, attribute.Forget{Node: o.Node})
		}
		tell[ophistory.Input](m, m.histories, ophistory.Added{Node: o.Node})
		tell[join.Input](m, m.members, join.Fenced{Node: o.Node, HasRebooted: o.HasRebooted})
		if o.ID != 0 {
			tell[incarnation.Input](m, m.incarnations, incarnation.Ended{Node: o.Node, Incarnation: o.Incarnation})
			m.emit(Proven{ID: o.ID, Incarnation: o.Incarnation})
		}
	case incarnation.Leave:
		tell[election.Input](m, m.role, election.Fenced{})
		m.emit(LetGo(o))
	default:
		return false
	}
	return true
}

func (m *Machine) routeFenceHistory(events ...api.FenceEvent) {
	tell[incarnation.Input](m, m.incarnations, incarnation.History{Events: events})
	tell[attribute.Input](m, m.attributes, attribute.FencesLearned{})
}

func (m *Machine) routeWrites(o effect.Output) bool {
	switch o := o.(type) {
	case proposal.Submit:
		group := ProposeGroup{make([]Propose, len(o.Group))}
		for i, p := range o.Group {
			group.Proposals[i] = Propose(p)
		}
		if len(o.Group) == 1 {
			m.emit(group.Proposals[0])
		} else {
			m.emit(group)
		}
	case proposal.Provisional:
		m.emit(Provisional(o.Repair))
	case proposal.Reconfigured:
		tell[fence.Input](m, m.fences, fence.Reconfigured(o))
	case proposal.Answer:
		m.emit(toAnswer(o))
	case ophistory.Cleaned:
		m.emit(Answer{Ticket: o.Ticket, Cleanup: &o.Reply, Value: o.Reply})
	default:
		return false
	}
	return true
}

func toAnswer(in proposal.Answer) Answer {
	a := Answer{Ticket: in.Ticket, Err: in.Err, IsStatusOnly: in.IsStatusOnly}
	switch err := in.Err.(type) {
	case proposal.Temporary:
		a.Err = Temporary(err)
	case proposal.Blocked:
		a.Err = Blocked(err)
	}
	if in.Result != nil {
		a.Write, a.Value = api.CIBReply{Note: in.Result.Note, Version: cib.VersionOf(in.Result.Doc).String()},
			*in.Result
	} else if in.Version != "" {
		a.Write, a.Value = api.CIBReply{Version: in.Version}, in.Version
	}
	return a
}
