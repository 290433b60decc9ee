package evidence

import (
	"slices"

	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/ophistory"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/remote"
	"github.com/holdfast-ha/holdfast/crmd/transition"
	"github.com/holdfast-ha/holdfast/sched/graph"
)

// A live migration lasts from migrate_to until the stop that cleans up its source. The scheduler can continue one
// unchanged, but answers anything else with a restart, and does not know that the target may already need its storage.
// So such a migration ends first, and the next plan decides again.

// migrations are the live migrations that a plan does not continue.
type migrations struct {
	// resources also has those whose migration has to wait for a clone.
	resources map[string]bool
	// ends are their sources and targets.
	ends map[componentOnNode]bool
	// cleanups are the stops that end them, and beforeStops what the resources' stops wait for. Both are by action.
	cleanups, beforeStops map[int]bool
}

type componentOnNode struct{ component, node string }

func newMigrations() migrations {
	return migrations{resources: map[string]bool{}, ends: map[componentOnNode]bool{}, cleanups: map[int]bool{}}
}

// findMigrations also lets the cleanups run at once.
func (d *Doubts) findMigrations() {
	m := &d.migrations
	for a := range d.from.Flights.All() {
		if !a.IsMigration() {
			continue
		}
		planned, target := d.plan.locating[a.Work], a.Order.Meta["migrate_target"]
		d.nodes[a.Node] = true
		if planned == nil || planned.Meta("migrate_target") != target || d.stopsDependency(planned) {
			d.addMigration(a.Order.Rsc, a.Order.Meta["migrate_source"], target)
		}
	}
	var stops []*graph.Action
	for _, s := range d.plan.graph.Synapses {
		a := s.Action
		if a.Task != "stop" || a.Kind != graph.Resource || a.Resource == nil {
			continue
		}
		if !remote.IsConnectionAction(a) {
			stops = append(stops, a)
		}
		target, hasArrived := d.from.Migrations.FindTarget(a)
		if target == "" || hasArrived && (remote.IsConnectionAction(a) || a.Meta("notify") == "true") {
			continue
		}
		d.addMigration(a.Resource.ID, a.Node, target)
		m.cleanups[a.ID] = hasArrived
	}
	m.beforeStops = d.plan.graph.FindPrerequisites(slices.DeleteFunc(stops,
		func(a *graph.Action) bool { return !m.resources[a.Resource.ID] }))
	for id, isCleanup := range m.cleanups {
		if isCleanup {
			s := d.plan.synapses[id]
			s.Inputs, d.resolving[transition.WorkOf(s.Action)] = nil, true
		}
	}
}

// stopsDependency reports whether the plan stops something after a migration, other than a clone on its source. The
// scheduler then takes the cleanup on the source for the stop of the resource, which in fact runs on the target.
func (d *Doubts) stopsDependency(migration *graph.Action) bool {
	var stops []*graph.Action
	for _, s := range d.plan.graph.Synapses {
		a := s.Action
		if a.Resource != nil && a.Resource.ID != migration.Resource.ID && (a.Task == "stop" || a.Task == "demote") &&
			(a.Meta("clone") == "" || a.Node != migration.Meta("migrate_source")) && !remote.IsConnectionAction(a) {
			stops = append(stops, a)
		}
	}
	return !remote.IsConnectionAction(migration) && d.plan.graph.FindPrerequisites(stops)[migration.ID]
}

func (d *Doubts) addMigration(resource, source, target string) {
	d.migrations.resources[resource] = true
	for _, node := range []string{source, target} {
		if !d.from.Remotes.Has(resource) { // a connection needs no clone
			d.migrations.ends[componentOnNode{d.plan.componentOf(resource), node}] = true
		}
		d.add(lrm.Place{Node: node, Resource: resource}, false)
	}
}

// AwaitsMigration reports whether an action concerns a migrating resource, stops a clone that it may need on either
// node, or prepares its stop. Without quorum, only the resource itself waits.
func (d *Doubts) AwaitsMigration(a *graph.Action) bool {
	m := &d.migrations
	if len(m.resources) == 0 || a.Resource == nil || ophistory.IsProbe(a) || m.cleanups[a.ID] {
		return false
	}
	if m.resources[a.Resource.ID] {
		return true
	}
	mayBeNeeded := a.Meta("clone") != "" && m.ends[componentOnNode{d.plan.componentOf(a.Resource.ID), a.Node}]
	return (isStop(a) || a.Task == "stop") && (mayBeNeeded || m.beforeStops[a.ID]) && d.from.Cluster.View.Quorum.Quorate
}
