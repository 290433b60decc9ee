package remote

import (
	"maps"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/effect"
	"github.com/holdfast-ha/holdfast/sched/graph"
)

// IsConnectionAction reports whether an action is an operation of a connection resource.
func IsConnectionAction(a *graph.Action) bool {
	r := a.Resource
	return r != nil && a.Kind == graph.Resource && lrm.IsConnectionAgent(r.Class, r.Provider, r.Type)
}

// findNewHost returns the node that an action connects, and from where. Guests are left out: their connections retry
// until the container has booted.
func (t *table) findNewHost(a *graph.Action) (n *node, host string) {
	if !IsConnectionAction(a) {
		return nil, ""
	}
	switch n = t.nodes[a.Resource.ID]; {
	case n == nil || n.Container != "":
	case a.Task == "start":
		return n, a.Node
	case a.Task == "migrate_to":
		return n, a.Meta("migrate_target")
	}
	return nil, ""
}

// Delays reports whether an action has to wait: one on a remote node until that has joined, and the start of a
// connection until its host has reached the node.
func (t *table) Delays(a *graph.Action) bool {
	if n, _ := t.findNewHost(a); n != nil {
		return true
	}
	return t.nodes[a.Node] != nil && !t.Members.Member(a.Node).IsReady()
}

func (m *Machine) delay(now time.Time, in Begin) {
	n, _ := m.findNewHost(in.Action)
	if n == nil {
		n = m.nodes[in.Action.Node]
	}
	n.delayed, m.delaying[n.Name] = append(n.delayed, in), n
	m.supervise(now, n)
}

// dispatchConnections starts a connection whose host has just reached the node. It waits for a fence that is in
// flight, whose confirmation would otherwise delete what has been started since.
func (m *Machine) dispatchConnections(now time.Time, n *node) {
	if len(n.delayed) == 0 || m.Flights.IsFencing(n.Name) || !m.canStoreRecord(n) {
		return
	}
	m.dispatch(n, func(b Begin) bool {
		_, host := m.findNewHost(b.Action)
		return n.probes.hasReached(now, host)
	})
	m.schedule(now.Add(probeInterval), n) // see needsProbes
}

func (n *node) awaitsProbe() bool {
	return slices.ContainsFunc(n.delayed, func(b Begin) bool { return b.Action.Node != n.Name })
}

func (m *Machine) dispatch(n *node, isDue func(Begin) bool) {
	if m.hadQuorum && !m.Cluster.MayRecover() {
		return // the plan is void
	}
	n.delayed = slices.DeleteFunc(n.delayed, func(b Begin) bool {
		due := isDue(b)
		if due {
			m.out.Add(Run(b))
		}
		return due
	})
}

func (m *Machine) release(n *node) {
	for _, b := range n.delayed {
		m.out.Add(effect.Done{Action: b.Action.ID})
	}
	n.delayed = nil
}

func (m *Machine) releaseAll() {
	if len(m.delaying) == 0 {
		return
	}
	for _, name := range slices.Sorted(maps.Keys(m.delaying)) {
		m.release(m.delaying[name])
	}
	m.delaying = make(map[string]*node)
}

// intent is what the last plan does about a node.
type intent struct {
	isCurrent, connects, fences bool
	// connectsGuest says that it starts or moves a guest's connection, and stopsContainer that it stops its container.
	connectsGuest, stopsContainer bool
	// misjudges says that it takes the node for lost only because a cluster node has yet to probe the connection or the
	// container, after a restart of crmd or a refresh.
	misjudges bool
	// hasStalled says that it has ended without its start of the connection, which was blocked or part of a cycle.
	hasStalled bool
	// strands says that it leaves the connection on a host which it knows not to reach the node.
	strands bool
}

func (m *Machine) takePlan(now time.Time, in Planned) {
	for _, n := range m.delaying {
		n.delayed = nil
	}
	m.delaying, m.hadQuorum = make(map[string]*node), m.Cluster.MayRecover()
	if len(m.nodes) == 0 {
		return
	}
	fenced, tasks := in.Graph.FindFenced(), make(map[*node]string)
	for _, s := range in.Graph.Synapses {
		if n, _ := m.findNewHost(s.Action); n != nil {
			tasks[n] = s.Action.Task
		}
	}
	for _, n := range m.nodes {
		isCutOff := n.host != "" && slices.Contains(m.Cluster.StatusOf(n.Name).UnreachableFrom(), n.host)
		// A start may be ordered after an operation in flight on the node, which needs the connection to end.
		n.plan = intent{isCurrent: !in.Outdated, fences: fenced[n.Name], strands: isCutOff && tasks[n] != "migrate_to",
			connects: tasks[n] != "" && len(m.Flights.List(n.Name, "")) == 0}
	}
	for _, s := range in.Graph.Synapses {
		m.readGuestAction(s.Action)
	}
	for _, n := range m.nodes {
		if !n.plan.fences && !m.isAwaitedGuest(n) {
			n.sparedSince = time.Time{}
		}
	}
	for _, p := range m.Histories.Misjudged() {
		if n := m.nodes[m.FindNodeOf(p.Resource)]; n != nil && !m.Has(p.Node) {
			n.plan.misjudges = true
		}
	}
	for _, n := range m.list(func(n *node) bool { return n.plan.fences && n.plan.isCurrent && n.Address != "" }) {
		if !m.isInUse(n) { // either its record or the status is outdated
			n.confirmed = false
			m.markInUse(n)
		}
	}
	for _, n := range m.list(func(n *node) bool {
		return m.lacksHost(n) || m.needsRelay(n) || n.plan.strands || n.plan.fences
	}) {
		m.schedule(now, n)
	}
}
