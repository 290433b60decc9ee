package remote

import (
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/livestatus"
)

// ListUnconfirmed returns the remote nodes on which another DC may have started resources.
func (t *table) ListUnconfirmed() []string {
	return slices.DeleteFunc(t.Attributes.ListConnected(), func(name string) bool {
		return t.nodes[name] != nil && t.nodes[name].confirmed
	})
}

// Doubt is why the last plan may be wrong about what a node runs.
type Doubt int

const (
	// NoDoubt: the status has what the node runs, or the plan fences it first.
	NoDoubt Doubt = iota
	// Awaited: the node will soon either answer or be lost.
	Awaited
	// Unfenced: it does not answer, and the plan does not fence it.
	Unfenced
)

// DoubtOf returns the doubt about a node, NoDoubt for a cluster node.
func (t *table) DoubtOf(name string) Doubt {
	n := t.nodes[name]
	switch {
	case n == nil:
		return NoDoubt
	case n.plan.misjudges, t.isAwaitedGuest(n):
		return Awaited
	case n.isShadowed && t.isInUse(n), t.isUnknownGuest(n):
		return Unfenced
	case n.Container != "" && n.failure.reason != "" && !t.isSettled(n): // the scheduler takes a pending stop for done
		return Unfenced
	case !t.isInUse(n), n.confirmed && (!t.needsRelay(n) || !t.Cluster.MayRecover()):
		return NoDoubt
	case n.Maintenance:
		return Unfenced
	case n.plan.fences && !t.DefersFence(name):
		return NoDoubt
	case n.host != "" && !n.failure.recorded, n.host == "" && n.Container == "" && (n.plan.connects || !t.isLost(n)):
		return Awaited
	case n.Container == "" && t.Cluster.IsFencingEnabled(): // a plan ignores a failure while the connection is stopping
		return Unfenced
	}
	return NoDoubt
}

// ListDoubtful returns the nodes with that doubt, sorted.
func (t *table) ListDoubtful(d Doubt) (names []string) {
	for _, n := range t.list(func(n *node) bool { return t.DoubtOf(n.Name) == d }) {
		names = append(names, n.Name)
	}
	return names
}

// DefersFence reports whether a fence of the last plan lacks evidence. The scheduler also fences a node that is merely
// not connected, which the DC asks instead.
func (t *table) DefersFence(name string) bool {
	n := t.nodes[name]
	if n == nil {
		return false
	}
	isJoined := t.Members.Member(name).IsReady() && !n.Disconnected && n.failure.reason == ""
	switch status := t.Cluster.StatusOf(name); {
	case n.plan.misjudges:
		return true
	case !t.Cluster.MayRecover() && (!isJoined || slices.ContainsFunc(status.Resources(), hasLostResult)):
		return true // it may have joined the other partition, which then gets its results
	case n.Container != "", status.Attribute("terminate") != "":
		return false
	case n.Maintenance:
		return true
	case isJoined: // it has reported a failure
		return false
	default:
		return !t.isLost(n) && !slices.ContainsFunc(status.Resources(), hasFailedStop)
	}
}

// resolveLoss has the next plan recover from the loss of a node without a host, if the status would not make it.
func (m *Machine) resolveLoss(now time.Time, n *node) {
	switch {
	case !m.lacksHost(n) || n.Maintenance || !m.isLost(n):
		return
	case n.failure.reason == "" && m.revertAddress(now, n):
	case !m.Cluster.IsFencingEnabled(), n.unseen && n.isNew && !m.Cluster.Options().StartupFencing:
		m.markDown(n, "unreachable")
	case n.confirmed && !m.isSettled(n):
		n.confirmed = false
	default:
		return
	}
	m.out.Replan("Node failure: " + n.Name)
}

// limitDeferral lets a fence go ahead that the plans keep although the node has joined, as with a reconnect_interval.
// Every start waits for it. The same limit applies to the stop of a container whose guest cannot be connected.
func (m *Machine) limitDeferral(now time.Time, n *node) {
	reason := "its connection has failed, and cannot be recovered without a fence"
	switch {
	case m.isAwaitedGuest(n):
		reason = "it was not connected in time for the stop of its container"
	case !n.plan.fences || n.plan.misjudges || n.Maintenance || !m.Cluster.MayRecover() || !m.DefersFence(n.Name):
		n.sparedSince = time.Time{}
		return
	case !m.Members.Member(n.Name).IsReady():
		return
	}
	if n.sparedSince.IsZero() {
		n.sparedSince = now
	} else if now.Sub(n.sparedSince) >= m.grace {
		n.failure.reason = reason
	}
}

func hasLostResult(r *livestatus.Resource) bool {
	return r.HasOp(func(op lrm.Op) bool { return op.Status == lrm.Timeout && op.CallID < 0 })
}

// hasFailedStop reports whether the node has reported that. A stop without a result may never have reached it.
func hasFailedStop(r *livestatus.Resource) bool {
	op := r.Last()
	return op != nil && op.Task == "stop" && op.Failed() && !r.IsChanging()
}

// isLost reports whether the DC has declared a node failed, or has found that no member reaches it.
func (t *table) isLost(n *node) bool {
	if n.failure.reason != "" {
		return true
	}
	unreachable := t.Cluster.StatusOf(n.Name).UnreachableFrom()
	return n.host == "" && n.probes.isFresh && len(unreachable) > 0 && len(n.probes.find(api.Reachable)) == 0 &&
		!t.Members.HasUnheard() && !slices.ContainsFunc(t.Members.Names(), func(host string) bool {
		x := t.Members.Member(host)
		return x.IsReady() && !x.LacksRemoteNodes && !slices.Contains(unreachable, host)
	})
}
