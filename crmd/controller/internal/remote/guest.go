package remote

import (
	"cmp"
	"maps"
	"regexp"
	"slices"

	"github.com/holdfast-ha/holdfast/crmd/controller/internal/attribute"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/inflight"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/join"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/livestatus"
	"github.com/holdfast-ha/holdfast/crmd/internal/remoteaddr"
	"github.com/holdfast-ha/holdfast/sched/graph"
)

// A container outlives its connection if its host leaves the cluster in maintenance, or if the connection is restarted.
// The guest has then neither failed nor stopped: what it runs is unknown until it has joined again.

// isDetached reports whether a guest's container may be running although no member hosts its connection.
func (t *table) isDetached(n *node) bool {
	return n.Container != "" && n.host == "" && t.isActiveElsewhere(n.Container, "")
}

// isUnknownGuest reports whether a guest may be running resources that the status does not show. Its record cannot
// rule that out, because it does not outlast a stop of the whole cluster.
func (t *table) isUnknownGuest(n *node) bool {
	return (!n.confirmed || t.isInUse(n)) && t.isDetached(n) && len(t.Cluster.StatusOf(n.Name).ListActive()) == 0
}

// needsGuestRelay reports whether the DC has to connect a guest: the plan does not, or stops the container first.
func (t *table) needsGuestRelay(n *node) bool {
	if n.plan.fences || n.plan.connectsGuest && !n.plan.stopsContainer && !n.plan.hasStalled ||
		!t.isUnknownGuest(n) {
		return false
	}
	return !slices.ContainsFunc(t.Members.Names(), func(host string) bool {
		return slices.ContainsFunc(t.Flights.List(host, n.Container), (*inflight.Action).ChangesState)
	})
}

// isAwaitedGuest reports whether the stop of a container waits for its guest, so that the resources in it stop first.
func (t *table) isAwaitedGuest(n *node) bool {
	return n.plan.stopsContainer && n.failure.reason == "" && t.Cluster.MayRecover() && t.needsGuestRelay(n) &&
		slices.ContainsFunc(t.Members.Names(), func(host string) bool {
			return t.Cluster.StatusOf(host).Resource(n.Container).HasActiveResult() &&
				!slices.Contains(n.probes.listFailures(), host)
		})
}

// listGuestParams returns the parameters with which a plan would start the connection of a guest.
func (n *node) listGuestParams() map[string]string {
	params := map[string]string{"addr": n.GuestAddr, "port": n.GuestPort}
	maps.DeleteFunc(params, func(_, value string) bool { return value == "" })
	return params
}

// findProbeAddress returns host:port.
func (n *node) findProbeAddress() string {
	if n.silence.address == "" && n.Container != "" {
		params := n.listGuestParams()
		return remoteaddr.Of(n.Name, func(name string) string { return params[name] })
	}
	return cmp.Or(n.silence.address, n.Address)
}

// reprobeGuest forgets what a detached guest may be running, for which the scheduler would fence it. That includes its
// actions in flight, and histories that a refresh has set aside. It is probed when it has been connected, as after a
// cold start.
func (m *Machine) reprobeGuest(n *node) {
	if n == nil || !m.isDetached(n) || n.failure.reason != "" || m.isActiveElsewhere(n.Name, "") {
		return
	}
	// The stop of a connection may be part of a fence, which only the DC that has planned it can rule out.
	isRestarting := m.hasPlanned && !n.plan.fences
	wasProbed := slices.ContainsFunc(m.Cluster.Status.Nodes(), func(host *livestatus.Node) bool {
		return host.Resource(n.Container).HasActiveResult() && livestatus.IsProbe(host.Resource(n.Name).LastResult())
	})
	if !wasProbed && !isRestarting || m.isIdle(n) {
		return
	}
	n.confirmed, n.isNew = false, true
	status := m.Cluster.EditStatus(n.Name)
	status.SetResources(slices.DeleteFunc(slices.Clone(status.Resources()), (*livestatus.Resource).IsActive))
	m.out.Add(join.Detach{Node: n.Name})
	m.out.Notef("remote", n.Name, "%s runs without a connection; its resources are unknown until it is connected",
		n.Name)
	m.out.Replan("Guest node without a connection: " + n.Name)
}

// takeContainerResult ends a guest's history with its container. A start ends it too, because no stop precedes the
// start of a container that a probe has found dead.
func (m *Machine) takeContainerResult(guest *node, in Result) {
	switch op := in.Event.Op; {
	case !in.Event.Recorded:
	case !in.OK:
		guest.containerFailed = guest.containerFailed || op.IntervalMs > 0
	case in.Action == nil:
	case op.Task == "stop" && !m.isActiveElsewhere(in.Event.Rsc, ""):
		m.markDown(guest, "container_stopped")
		if guest.containerFailed { // which is why its connection has, on whichever hosts were tried
			guest.containerFailed = false
			m.out.Add(attribute.ClearFailures{Resources: regexp.QuoteMeta(guest.Name)})
		}
	case op.Task == "start" && guest.host == "" && !m.isActiveElsewhere(in.Event.Rsc, in.Node):
		m.markDown(guest, "container_started")
		guest.failure = failure{} // that of the previous container
	}
}

// readGuestAction notes what the plan does with a guest's container or connection.
func (t *table) readGuestAction(a *graph.Action) {
	if a.Kind != graph.Resource || a.Resource == nil {
		return
	}
	if n := t.nodes[t.guests[a.Resource.ID]]; n != nil && a.Task == "stop" {
		n.plan.stopsContainer = true
	}
	if n := t.nodes[a.Resource.ID]; n != nil && livestatus.Activates(a.Task) && IsConnectionAction(a) {
		n.plan.connectsGuest = true
	}
}
