package controller

import (
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/attribute"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/effect"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/fence"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/inflight"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/join"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/migration"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/notification"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/ophistory"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/plan"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/remote"
	"github.com/holdfast-ha/holdfast/sched/graph"
)

// routePlan routes the cycle from a change to a transition.
func (m *Machine) routePlan(o effect.Output) bool {
	switch o := o.(type) {
	case plan.Due:
		tell[join.Input](m, m.members, join.Settle{})
	case plan.Superseded:
		tell[notification.Input](m, m.notifications, notification.Superseded(o))
	case plan.Schedule:
		m.enforceLeases()
		tell[migration.Input](m, m.migrations, migration.Reprobe{})
		tell[ophistory.Input](m, m.histories, ophistory.ShowRemoved{})
		m.documents.Count()
		m.emit(Plan{Run: o.Run, Doc: m.buildSchedulerInput(o.NoLiveMigration), IsFollowUp: o.IsFollowUp})
	case plan.Accepted:
		tell[attribute.Input](m, m.attributes, attribute.Planned{Unmanaged: o.Unmanaged, Load: o.Load})
		tell[ophistory.Input](m, m.histories, ophistory.Planned{Graph: o.Graph, Outdated: m.plans.IsPlanning()})
		tell[migration.Input](m, m.migrations, migration.Planned{Graph: o.Graph})
		tell[fence.Input](m, m.fences, fence.Planned{Graph: o.Graph, Load: o.Load, Reasons: o.FenceReasons})
		tell[remote.Input](m, m.remotes, remote.Planned{Graph: o.Graph, Outdated: m.plans.IsPlanning()})
		tell[plan.Input](m, m.plans, plan.Load(o))
		tell[plan.Input](m, m.plans, plan.Filter{})
		tell[notification.Input](m, m.notifications,
			notification.Planned{Graph: o.Graph, AwaitsProbes: len(m.histories.Misjudged()) > 0})
		tell[plan.Input](m, m.plans, plan.Start{})
	case plan.Loaded:
		tell[inflight.Input](m, m.flights, inflight.Adopt{Actions: o.Adopted})
	case plan.Run:
		m.routeAction(o.Action, o.Waited)
	case plan.Expired:
		tell[inflight.Input](m, m.flights, inflight.Expired(o))
	case plan.Finished:
		if tell[plan.Input](m, m.plans, o); !m.plans.IsPlanning() {
			tell[remote.Input](m, m.remotes, remote.Finished{})
			tell[notification.Input](m, m.notifications, notification.Finished{})
		}
	default:
		return false
	}
	return true
}

// buildSchedulerInput returns the CIB as it is, with what the parts know beyond it in an element of its own.
func (m *Machine) buildSchedulerInput(noLiveMigration bool) *cibxml.Element {
	in := lrm.PlanInput{NoLiveMigration: noLiveMigration, InFlight: m.flights.ListForPlan(),
		Unprobed:      m.histories.ListUnprobed(),
		Unconfirmed:   append(m.remotes.ListUnconfirmed(), m.members.ListUnclean()...),
		NoRemoteNodes: len(m.members.ListLackingRemoteNodes()) > 0 && len(m.attributes.Store.ListConnected()) == 0}
	in.MigrateGuestConnections = m.remotes.HasGuests()
	m.migrations.AddToPlanInput(&in)
	doc := m.documents.Get()
	if e, section := in.XML(), doc.Child("status"); e != nil {
		doc = doc.WithChild(section, section.WithChild(nil, e))
	}
	if m.hadQuorum && !m.cluster.View.Quorum.Quorate {
		doc = doc.WithAttr("no-quorum-panic", "1")
	}
	return doc
}

// routeAction has an action of the running transition carried out. waited is how long a job limit has delayed it.
func (m *Machine) routeAction(a *graph.Action, waited time.Duration) {
	switch {
	case a.Task == graph.TaskFence:
		tell[fence.Input](m, m.fences, fence.Begin{Action: a})
	case a.Task == graph.TaskShutdown:
		tell[join.Input](m, m.members, join.ShutDown{Action: a})
	case a.Task == graph.TaskClearFailCount || a.Task == graph.TaskDeleteHistory:
		tell[ophistory.Input](m, m.histories, ophistory.Clear{Action: a})
	case a.Kind == graph.Cluster || a.Resource == nil: // probe_again, maintenance_nodes: no node has to do anything
		m.route(effect.Done{Action: a.ID, OK: true})
	case m.remotes.Delays(a):
		tell[remote.Input](m, m.remotes, remote.Begin{Action: a, Waited: waited})
	default:
		m.dispatch(a, waited)
	}
}

// dispatch sends an operation to its node.
func (m *Machine) dispatch(a *graph.Action, waited time.Duration) {
	if a.Task == "migrate_to" {
		tell[migration.Input](m, m.migrations, migration.Begin{Action: a, Waited: waited})
		return
	}
	launch := inflight.NewLaunch(m.cluster, a, waited)
	launch.Action.Since = m.now
	m.route(launch)
}

// routeActions routes an operation from its dispatch to its result.
func (m *Machine) routeActions(o effect.Output) bool {
	switch o := o.(type) {
	case inflight.Launch:
		o.Action.Order = m.migrations.AdaptOrder(o.Action.Node, o.Action.Order)
		tell[migration.Input](m, m.migrations, migration.Dispatched{Action: &o.Action})
		tell[notification.Input](m, m.notifications,
			notification.Dispatched{Node: o.Action.Node, Order: o.Action.Order})
		tell[inflight.Input](m, m.flights, o)
	case inflight.Input: // the actions of fences
		tell(m, m.flights, o)
	case ophistory.Delete:
		tell[ophistory.Input](m, m.histories, o)
	case ophistory.Recorded:
		tell[remote.Input](m, m.remotes, remote.Recorded{Node: o.Node, Resource: o.Rsc})
		if o.Longer != nil {
			tell[inflight.Input](m, m.flights, inflight.Prolong{Node: o.Node, Longer: *o.Longer})
		}
		if o.Event != nil {
			m.routeResult(o.Node, *o.Event)
		}
		if o.Rsc != "" {
			tell[inflight.Input](m, m.flights, inflight.Reported{Node: o.Node, Resource: o.Rsc})
		}
	case inflight.Prolonged:
		tell[plan.Input](m, m.plans, plan.Prolonged{})
	case inflight.Landed:
		tell[migration.Input](m, m.migrations, migration.Landed(o))
	case inflight.Judged:
		if o.Action.BelongsTo(m.cluster.Transition) {
			tell[notification.Input](m, m.notifications, notification.Done{Action: o.Action.ID, OK: o.OK})
		}
		tell[remote.Input](m, m.remotes, remote.Result(o))
		tell[plan.Input](m, m.plans, plan.Result(o))
	default:
		return false
	}
	return true
}

func (m *Machine) routeResult(node string, ev api.OpEvent) {
	if m.migrations.IsAnnouncement(node, ev.Key) {
		tell[migration.Input](m, m.migrations, migration.Acknowledged{Key: ev.Key, Proceed: m.plans.Engine() != nil})
	} else {
		tell[inflight.Input](m, m.flights, inflight.Result{Node: node, Event: ev})
	}
}
