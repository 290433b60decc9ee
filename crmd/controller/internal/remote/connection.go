package remote

import (
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/attribute"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/effect"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/join"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/livestatus"
	"github.com/holdfast-ha/holdfast/crmd/incident"
)

// readHistory follows a change in the history of a connection.
func (m *Machine) readHistory(now time.Time, in Recorded) {
	r := m.Cluster.StatusOf(in.Node).Resource(in.Resource)
	if x := m.Members.Member(in.Node); x != nil && !x.IsRemote {
		m.readConnection(in.Node, r)
	}
	m.reprobeGuest(m.nodes[m.FindNodeOf(in.Resource)])
	if n := m.nodes[in.Resource]; n != nil && n.host == in.Node && !endsInFailure(r) {
		n.failure.recorded = false // a cleanup or a later success does not revive the node
	}
	if n := m.nodes[in.Resource]; n != nil && m.isWatched(n) {
		m.schedule(now, n)
	}
}

// endsInFailure reports whether the history of a connection has a failure that is newer than every success.
func endsInFailure(r *livestatus.Resource) bool {
	failedCall, okCall := -1, -1
	for _, op := range r.Ops() {
		if op.Status == lrm.Done && op.RC == lrm.RCOK {
			okCall = max(okCall, op.CallID)
		} else if op.Status != lrm.Pending {
			failedCall = max(failedCall, op.CallID)
		}
	}
	return failedCall > okCall
}

// readHost follows the join of a cluster node. If its crmd has restarted, it has to record its failures again.
func (m *Machine) readHost(now time.Time, host string) {
	for _, r := range m.Cluster.StatusOf(host).Resources() {
		m.readConnection(host, r)
		m.reprobeGuest(m.nodes[r.ID()])
		// A former DC has begun a move. Plans send the node's actions through the source until that has stopped.
		if n := m.nodes[r.ID()]; n != nil && n.host == "" && r.IsConnection() && m.isInUse(n) &&
			r.LastResult().Task == "migrate_to" {
			m.connect(n, host)
		}
	}
	for _, n := range m.list(func(n *node) bool { return n.host == host && n.failure.recorded }) {
		m.readHistory(now, Recorded{Node: host, Resource: n.Name})
	}
}

func (t *table) isActiveElsewhere(resource, node string) bool {
	for _, n := range t.Cluster.Status.Nodes() {
		if n.Key().Name != node && n.Resource(resource).HasActiveResult() {
			return true
		}
	}
	return false
}

// readConnection takes what a cluster node's history says of a connection. A missing history says nothing: a cleanup or
// a restart of crmd leaves the connection open.
func (m *Machine) readConnection(host string, r *livestatus.Resource) {
	if !r.IsConnection() || m.Cluster.NodeID(r.ID()) != 0 {
		return
	}
	n, op := m.ensure(r.ID()), r.LastResult()
	if c := r.Container(); c != "" {
		n.Container, m.guests[c] = c, n.Name
	}
	switch running := op.Status == lrm.Done && op.RC == lrm.RCOK; {
	case op.Task == "", op.Task == "migrate_to": // the source relays until the target has connected
	case op.Task == "stop", op.Task == "monitor" && !running:
		if n.host == host {
			m.disconnect(n, op.Task == "stop")
		}
	case running && (n.host == "" || n.host != host && op.Task != "monitor"):
		m.connect(n, host)
	}
}

func (m *Machine) connect(n *node, host string) {
	if !m.isInUse(n) {
		// If another DC has drained it, the plan may count on resources that have stopped since.
		isEmpty := len(m.Cluster.StatusOf(n.Name).ListActive()) == 0
		n.isNew, n.confirmed = isEmpty, isEmpty
		m.markInUse(n)
	}
	n.host, n.fenced, n.unseen, n.failure, n.silence = host, false, false, failure{}, silence{}
	n.relay.isParked = false
	m.Cluster.EditStatus(n.Name).MarkRemote(livestatus.Present, "connected")
	m.out.Notef("remote", n.Name, "%s is connected through %s", n.Name, host)
	m.out.Add(join.Attach{Node: n.Name, Host: host})
}

// disconnect follows the end of a connection. Unless the cluster has stopped everything on the node first, the node
// counts as running it until it is connected again or fenced.
func (m *Machine) disconnect(n *node, stopped bool) {
	failed, status := n.failure.reason != "", m.Cluster.EditStatus(n.Name)
	// The failure for which a plan fences may end with the connection. One that it has ignored counts from now on.
	if n.plan.fences && m.DefersFence(n.Name) || !n.plan.fences && failed && m.isInUse(n) {
		m.out.Replan("Connection stopped: " + n.Name)
	}
	n.host, n.fenced, n.silence = "", false, silence{}
	n.probes.forgetSuccesses()
	status.MarkRemote(livestatus.Absent, "disconnected")
	// The history of a failed node may be empty only because of a refresh.
	switch idle := n.confirmed && !failed && m.isIdle(n); {
	case !m.isInUse(n):
	case stopped && (idle || !m.Cluster.IsFencingEnabled() && (failed || n.Container != "")):
		if !failed {
			m.out.Notef("remote", n.Name, "%s was disconnected", n.Name)
			m.out.Record(incident.Left{Node: n.Name})
		}
		if status.Attribute("shutdown") != "" { // the next plan waits for the node to come back
			m.out.Replan("Node left: " + n.Name)
		}
		m.forget(n)
	default:
		n.confirmed = stopped && n.confirmed && !failed && m.isSettled(n) && m.Flights.Get(n.relay.key) == nil
		n.relay.isParked = n.confirmed
		m.out.Add(join.Attach{Node: n.Name})
	}
}

// isSettled reports whether the history of a node says what it runs. A stop that is still pending has not stopped
// anything yet, and neither has a refresh.
func (t *table) isSettled(n *node) bool {
	return !t.Histories.HasUnprobed(n.Name) &&
		!slices.ContainsFunc(t.Cluster.StatusOf(n.Name).Resources(), (*livestatus.Resource).IsChanging)
}

// isIdle reports whether nothing runs on a node.
func (t *table) isIdle(n *node) bool {
	return !t.Histories.HasUnprobed(n.Name) &&
		!slices.ContainsFunc(t.Cluster.StatusOf(n.Name).Resources(), (*livestatus.Resource).IsActive)
}

// markDown records that nothing is left of what a node ran.
func (m *Machine) markDown(n *node, origin string) {
	status := m.Cluster.EditStatus(n.Name)
	status.MarkRemote(livestatus.Absent, origin)
	status.DropContents()
	n.fenced = n.host != ""
	m.forget(n)
	for _, nested := range m.listGuestsOn(n.Name) {
		m.markDown(nested, origin)
	}
}

// listGuestsOn leaves out a guest whose container is also active on another node. This history may be outdated.
func (t *table) listGuestsOn(host string) (guests []*node) {
	for _, r := range t.Cluster.StatusOf(host).Resources() {
		n := t.nodes[t.guests[r.ID()]]
		if n != nil && n.Name != host && r.HasActiveResult() && !t.isActiveElsewhere(r.ID(), host) {
			guests = append(guests, n)
		}
	}
	return guests
}

// loseHost leaves the nodes of a lost host as they are, until their connections are started elsewhere.
func (m *Machine) loseHost(host string) {
	for _, n := range m.list(func(n *node) bool { return n.host == host }) {
		n.host, n.fenced, n.silence, n.plan = "", false, silence{}, intent{}
		if m.Members.Member(n.Name) != nil {
			m.out.Add(join.Attach{Node: n.Name})
		}
	}
}

func (m *Machine) takeFence(now time.Time, name string) {
	for _, guest := range m.listGuestsOn(name) {
		m.markDown(guest, "host_fenced")
	}
	if !m.Has(name) && !m.Cluster.StatusOf(name).IsRemote() {
		m.loseHost(name)
	} else {
		n := m.ensure(name)
		m.markDown(n, "fenced")
		m.Cluster.EditStatus(name).SetFenceTime(now)
		m.assumeUnreachable(now, n, "it was fenced")
		if n.host != "" && n.failure.reason == "" {
			n.failure.reason = "it was fenced"
		}
		m.schedule(now, n)
	}
}

// takeResult follows the operations of a guest's container, and the failure of a connection, whoever has caused it. The
// plan does not wait for the actions on a failed node.
func (m *Machine) takeResult(now time.Time, in Result) {
	n, op := m.nodes[in.Event.Rsc], in.Event.Op
	if guest := m.nodes[m.guests[in.Event.Rsc]]; guest != nil {
		m.takeContainerResult(guest, in)
	}
	if n != nil {
		m.takeRelayResult(now, n, in)
	}
	if n == nil || !in.Event.Recorded || n.host == "" || in.Node != n.host || in.OK || livestatus.IsProbe(op) {
		return
	}
	if op.Task == "start" && n.Container == "" { // a refresh has taken it for done; another host may reach the node
		m.disconnect(n, false)
		return
	}
	if n.failure.reason == "" {
		n.failure.reason = "its connection has failed: " + op.ExitReason
	}
	n.failure.recorded = true
	m.release(n)
	m.out.Add(effect.NodeLost{Node: n.Name})
	m.out.ReplanNow("Node failure: " + n.Name)
	m.publishReachability(now, n)
}

// markJoined dispatches the actions that were planned for a new, empty node. Any other may differ from what the plan
// has assumed.
func (m *Machine) markJoined(in Joined) {
	n := m.nodes[in.Node]
	if n == nil {
		return
	}
	wasNew, wasConfirmed := n.isNew, n.confirmed
	n.isNew, n.confirmed, n.failure, n.silence, n.relay = false, true, failure{}, silence{}, relay{}
	lostAttributes := m.recordBoot(n, in.Boot) // probes let its agents set their promotion scores again
	m.out.Add(attribute.Restore{Node: n.Name})
	m.out.Record(incident.Joined{Node: n.Name, Same: in.SameSession})
	switch {
	case (wasNew || lostAttributes) && len(m.Cluster.StatusOf(n.Name).Resources()) > 0:
		m.out.Add(Refresh{n.Name})
	case wasNew:
		m.out.Trigger(api.CauseNodeJoined, n.Name, n.Name+" has joined the cluster")
		m.dispatch(n, func(b Begin) bool { return b.Action.Node == n.Name })
	case !wasConfirmed || len(n.delayed) > 0:
		m.out.Replan("Node join: " + n.Name)
	}
}

// answerShutdown deals with a request to shut down that no plan is going to carry out. A node that has lost its host
// would be fenced instead of connected; it repeats the request through the next one.
func (m *Machine) answerShutdown(n *node, status *livestatus.Node) {
	if at := status.Attribute("shutdown"); at == "" || at == "0" {
		return
	}
	switch {
	case n.Maintenance && m.Members.Member(n.Name).IsReady():
		m.out.Notef("shutdown", n.Name, "%s is leaving, and its resources stay as they are: it is in maintenance",
			n.Name)
		m.out.Add(effect.Send{Node: n.Name, Order: api.Order{Kind: api.OrderShutdown}})
	case m.isInUse(n) && n.host != "":
		return
	}
	m.out.Add(effect.SetAttribute{Update: api.AttrUpdate{Op: "delete", Name: "shutdown", Node: n.Name}})
}
