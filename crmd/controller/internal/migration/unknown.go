package migration

import (
	"maps"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/effect"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/inflight"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/livestatus"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/ophistory"
	"github.com/holdfast-ha/holdfast/sched/graph"
)

func isPending(op *lrm.Op) bool { return op != nil && op.Status == lrm.Pending }

// findInterrupted records what a fenced node was migrating away. The running transition may have stopped it on the
// target before it arrived, so nothing more of that transition begins.
func (m *Machine) findInterrupted(node string) {
	maps.DeleteFunc(m.orphaned, func(_, target string) bool { return target == node })
	for _, r := range m.c.StatusOf(node).Resources() {
		if op := r.MigrateTo(); isPending(op) {
			m.orphaned[r.ID()] = op.MigrateTarget
			m.out.Add(effect.Replan{Reason: "A migration was interrupted", Urgent: true}, effect.Abort{})
		}
	}
}

// assumeArrived counts a resource as running on a migration target that shuts down without stopping it, as in
// maintenance. The scheduler ignores an offline target. A target without a history of the resource was fenced since.
func (m *Machine) assumeArrived(node string) {
	for _, resource := range slices.Sorted(maps.Keys(m.sent)) {
		r := m.c.StatusOf(node).Resource(resource)
		if m.sent[resource].Meta["migrate_target"] == node && r != nil && !r.IsActive() && !r.IsConnection() {
			m.c.EditStatus(node).SetResource(r.AsStarted())
			m.out.Notef("sent", resource, "%s may have migrated to %s: assuming that it is running", resource, node)
		}
	}
}

// findUndelivered records what has migrated to a node that never got its migrate_from, and so does not know.
func (m *Machine) findUndelivered(node string, a *api.Enlisted) {
	for resource, target := range a.Sent {
		if !m.canContinue(resource, target) {
			m.orphaned[resource] = target
		}
	}
	for _, r := range m.c.StatusOf(a.Node).Resources() {
		op := r.MigrateFrom()
		if !isPending(op) {
			continue
		}
		key := op.Transition.String()
		if !slices.ContainsFunc(a.Running, func(o api.Order) bool { return o.Key == key }) &&
			!slices.ContainsFunc(a.History, func(text string) bool { return strings.Contains(text, key) }) {
			m.orphaned[r.ID()] = node
		}
	}
}

// canContinue reports whether a successful migrate_to is the last thing that the source has done. The scheduler then
// plans the migrate_from. After a probe of the target it would restart the resource instead.
func (m *Machine) canContinue(resource, target string) bool {
	meta := m.sent[resource].Meta
	source := m.c.StatusOf(meta["migrate_source"]).Resource(resource)
	sent, last := source.MigrateTo(), source.Last()
	return meta["migrate_target"] == target && sent != nil && !sent.Failed() && !source.IsChanging() &&
		(last == nil || last.CallID < sent.CallID)
}

// findUnrecorded records the open migrations that the scheduler can no longer see, because a cleanup, a fence or a
// restart of crmd has deleted the source's history.
func (m *Machine) findUnrecorded() {
	for resource, o := range m.sent {
		if m.closing[resource] == "" && m.c.StatusOf(o.Meta["migrate_source"]).Resource(resource).MigrateTo() == nil &&
			len(m.flights.List(o.Meta["migrate_target"], resource)) == 0 {
			m.orphaned[resource] = o.Meta["migrate_target"]
		}
	}
}

func (m *Machine) reprobe() {
	m.findUnrecorded()
	for _, resource := range slices.Sorted(maps.Keys(m.orphaned)) {
		node := m.orphaned[resource]
		here := m.flights.List(node, resource)
		if !m.members.Member(node).IsReady() || slices.ContainsFunc(here, mayMissArrival) {
			continue
		}
		delete(m.orphaned, resource)
		n := m.c.StatusOf(node)
		if r := n.Resource(resource); r == nil || r.HasActiveResult() || len(here) > 0 ||
			slices.ContainsFunc(m.flights.List("", resource), isTask("migrate_to")) {
			continue
		}
		n.DeleteResource(resource)
		m.out.Add(ophistory.Delete{Node: node, Resource: resource,
			Meta: map[string]string{"migrate_target": node}}) // the node no longer has to expect the resource
		m.out.Notef("sent", resource, "%s may have migrated to %s; probing it there", resource, node)
	}
}

// mayMissArrival reports whether an action can report "stopped" for a resource that arrives after it has begun.
func mayMissArrival(a *inflight.Action) bool { return a.Task == "stop" || a.IsProbe() }

func isTask(task string) func(*inflight.Action) bool {
	return func(a *inflight.Action) bool { return a.Task == task }
}

// FindTarget returns the target of a migration whose source a plan stops, if neither half is in flight. Either its
// result is unknown, or the resource has arrived and only that stop is missing. Otherwise it returns "".
func (m *Machine) FindTarget(stop *graph.Action) (target string, hasArrived bool) {
	id := stop.Resource.ID
	isActiveOn := func(node string) bool { return m.c.StatusOf(node).Resource(id).HasActiveResult() }
	source := m.c.StatusOf(stop.Node).Resource(id)
	if source == nil && stop.Meta("clone") == "" && slices.ContainsFunc(m.flights.List(stop.Node, id), isTask("stop")) {
		for _, node := range m.members.Names() { // a refresh has deleted the record that names the target
			if isActiveOn(node) {
				return node, true
			}
		}
	}
	sent := source.MigrateTo()
	if sent == nil || slices.ContainsFunc(m.flights.List("", id), (*inflight.Action).IsMigration) {
		return "", false
	}
	if isPending(sent) {
		return sent.MigrateTarget, false
	}
	if last := source.Last(); sent.Failed() || last != nil && last.CallID > sent.CallID ||
		!isActiveOn(sent.MigrateTarget) {
		return "", false
	}
	// The resource may still run on the source, so that stop has to wait for its dependents like any other.
	if arrival := m.c.StatusOf(sent.MigrateTarget).Resource(id).MigrateFrom(); arrival != nil && arrival.Failed() {
		return "", false
	}
	return sent.MigrateTarget, true
}

// IsTarget reports whether a resource is migrating to a node.
func (m *Machine) IsTarget(node string) bool {
	return m.flights.Has(func(a *inflight.Action) bool {
		return a.Task == "migrate_to" && a.Order.Meta["migrate_target"] == node
	})
}

// NeedsProbeAfter reports whether the target of an interrupted migration has to be probed when an action has ended.
func (m *Machine) NeedsProbeAfter(a *inflight.Action) bool {
	resource := a.Order.Rsc
	isEarlyProbe := a.IsProbe() && m.sent[resource].Meta["migrate_target"] == a.Node &&
		m.closing[resource] != a.Order.Key
	return isEarlyProbe || mayMissArrival(a) && m.orphaned[resource] == a.Node
}

// AddToPlanInput adds what the scheduler cannot conclude from the operation history.
func (m *Machine) AddToPlanInput(in *lrm.PlanInput) {
	for _, resource := range slices.Sorted(maps.Keys(m.sent)) {
		meta := m.sent[resource].Meta
		if op := m.c.StatusOf(meta["migrate_source"]).Resource(resource).MigrateTo(); op != nil &&
			op.LastRCChange != 0 {
			in.Migrations = append(in.Migrations,
				lrm.Migration{Target: lrm.Place{Node: meta["migrate_target"], Resource: resource},
					Sent: op.LastRCChange})
		}
	}
	for _, n := range m.c.Status.Nodes() {
		for _, r := range n.Resources() {
			if hasStaleArrival(r) {
				in.StaleArrivals = append(in.StaleArrivals, lrm.Place{Node: n.Key().Name, Resource: r.ID()})
			}
		}
	}
}

func hasStaleArrival(r *livestatus.Resource) bool {
	arrival := r.MigrateFrom()
	if arrival == nil {
		return false
	}
	last := r.Last()
	return last != nil && last.Task == "stop" && last.RC == lrm.RCOK && arrival.CallID < last.CallID
}
