package remote

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/inflight"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/livestatus"
)

// A node that is in use needs a connection, even if the plan gives it none: the connection is disabled, deleted,
// unmanaged, banned or blocked. The DC then starts it by itself, and the next plan drains the node or leaves it alone.

// relay has the DC's own operations of a connection.
type relay struct {
	key      string // of the one in flight
	failures int
	// isParked says that a plan has stopped the connection, and left unmanaged resources running.
	isParked bool
}

const (
	relayTimeout = 5 * time.Second
	// maxRelayFailures is after how many failed starts a node that answers probes counts as failed.
	maxRelayFailures = 3
	// firstRelayAction is above the action numbers of plans and migrations.
	firstRelayAction = 4 * inflight.KeyRange
	reasonInUse      = "may be running resources"
)

func (t *table) lacksHost(n *node) bool {
	return n.Address != "" && n.host == "" && !n.isShadowed && t.isInUse(n)
}

func (t *table) needsRelay(n *node) bool {
	switch {
	case n.Container != "":
		return t.needsGuestRelay(n)
	case !t.lacksHost(n):
		return false
	case n.plan.fences: // a start of the connection waits for that
		return t.DefersFence(n.Name)
	}
	return n.plan.hasStalled || !n.plan.connects && (!n.relay.isParked || !n.confirmed)
}

// needsProbes also holds during a fence, so that the node is asked if it answers before the fence succeeds, and during
// the start or move of its connection, which would otherwise notice the node's death only by its timeout.
func (t *table) needsProbes(n *node) bool {
	return t.needsRelay(n) || t.lacksHost(n) && n.plan.fences || t.findConnectingHost(n) != ""
}

// findConnectingHost returns the member whose last operation in flight opens the connection to a machine.
func (t *table) findConnectingHost(n *node) string {
	if n.Container != "" {
		return ""
	}
	for _, host := range t.Members.Names() {
		if actions := t.Flights.List(host, n.Name); len(actions) > 0 && host != n.host &&
			slices.Contains([]string{"start", "migrate_from"}, actions[len(actions)-1].Order.Task) {
			return host
		}
	}
	return ""
}

// cancelFutileStart stops a connection whose new host has lost the node. No plan would: it waits for a move to end, and
// takes a start for done, so that the stop comes after operations on the node.
func (m *Machine) cancelFutileStart(now time.Time, n *node) {
	host := m.findConnectingHost(n)
	if slices.Contains(n.probes.listFailures(), host) &&
		slices.Contains(m.Cluster.StatusOf(n.Name).UnreachableFrom(), host) {
		m.launch(now, n, "stop", host, "cannot be reached from there")
	}
}

// mayRelay reports whether no other partition and no other operation can be using a connection.
func (t *table) mayRelay(n *node) bool {
	c := t.Cluster
	if !n.plan.isCurrent || n.plan.misjudges || !c.MayRecover() || t.Flights.IsFencing(n.Name) ||
		t.Members.HasUnheard() {
		return false
	}
	return !slices.ContainsFunc(c.View.Nodes, func(x api.ConfiguredNode) bool {
		return c.IsUnclean(x.Name) && c.StatusOf(x.Name).State().Expected != livestatus.Down ||
			len(t.Flights.List(x.Name, n.Name)) > 0
	})
}

// superviseRelay stops a connection that does not work, and starts one on a member that has just reached the node.
func (m *Machine) superviseRelay(now time.Time, n *node) {
	isJoined := n.Address != "" && n.host != "" && m.Members.Member(n.Name).IsReady()
	if isJoined && n.plan.fences && !n.Maintenance && m.DefersFence(n.Name) && m.mayRelay(n) {
		m.launch(now, n, "stop", n.host, reasonInUse) // it has outlived a failure, which the history keeps until then
		return
	}
	reaching := slices.DeleteFunc(n.probes.find(api.Reachable), func(host string) bool {
		return host == n.host || !n.probes.hasReached(now, host) || !m.Members.Member(host).IsReady() ||
			n.Container != "" && !m.Cluster.StatusOf(host).Resource(n.Container).HasActiveResult()
	})
	// After the grace period, a planned move counts as blocked.
	isStranded := (n.plan.strands || n.Container == "" && n.silence.length() >= m.grace) && n.failure.reason == "" &&
		m.isSilent(now, n)
	// No plan fences a lost node while a history shows its connection as active.
	isLost := m.lacksHost(n) && m.isLost(n)
	if len(reaching) == 0 && !isLost || !isStranded && !m.needsRelay(n) || !m.mayRelay(n) {
		return
	}
	for _, x := range m.Cluster.View.Nodes {
		switch status := m.Cluster.StatusOf(x.Name); {
		case x.Name != n.host && !status.Resource(n.Name).HasActiveResult(): // a host stays one after its migrate_to
		case m.Members.Member(x.Name) == nil, status.HasTimedOut():
			status.DeleteResource(n.Name) // a connection cannot be left running
		default:
			m.launch(now, n, "stop", x.Name, reasonInUse)
			return
		}
	}
	if n.host == "" && len(reaching) > 0 {
		n.confirmed = false
		m.launch(now, n, "start", reaching[n.relay.failures%len(reaching)], reasonInUse)
	}
}

func (m *Machine) launch(now time.Time, n *node, task, host, reason string) {
	m.round++
	c := m.Cluster
	key := lrm.Key{Action: firstRelayAction + m.round%inflight.KeyRange, Transition: c.Transition, UUID: c.UUID}
	n.relay.key, n.plan.isCurrent = key.String(), false // the result causes a new plan
	timeout := relayTimeout.Milliseconds()
	meta := map[string]string{"timeout": strconv.FormatInt(timeout, 10)}
	if n.Container != "" {
		meta["container"] = n.Container
	}
	a := inflight.Unplanned(host, api.Order{Kind: api.OrderOp, Key: n.relay.key, Rsc: n.Name, Class: "ocf",
		Provider: "pacemaker", Type: "remote", Task: task, Timeout: timeout, FeatureSet: c.FeatureSet,
		Params: m.readParams(n), Meta: meta})
	a.Since = now
	m.out.Add(inflight.Launch{Action: a, Text: fmt.Sprintf("%s on %s, because %s %s",
		lrm.OpKey(n.Name, task, 0), host, n.Name, reason)})
}

// readParams returns the configured parameters, so that no later plan restarts the connection for a difference.
func (t *table) readParams(n *node) map[string]string {
	if n.Container != "" {
		return n.listGuestParams()
	}
	config, params := t.Cluster.Effective(), make(map[string]string)
	r := config.Resource(n.Name)
	if r == nil || n.badAddress != "" {
		colon := strings.LastIndexByte(n.Address, ':') // a probe has just reached HOST:PORT
		params["server"], params["port"] = strings.Trim(n.Address[:max(colon, 0)], "[]"), n.Address[colon+1:]
		return params
	}
	for _, p := range r.Params(config.DefaultNode()) {
		params[p.Name] = p.Value
	}
	return params
}

func (m *Machine) takeRelayResult(now time.Time, n *node, in Result) {
	if in.Event.Key != n.relay.key || in.OK || in.Event.Cancelled {
		return
	}
	if n.relay.failures++; n.relay.failures >= maxRelayFailures && n.failure.reason == "" {
		n.failure.reason = "it cannot be connected: " + in.Event.Op.ExitReason
		m.schedule(now, n)
	}
}
