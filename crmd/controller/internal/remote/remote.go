// Package remote follows the remote and guest nodes on the DC: which cluster node hosts each connection, who reaches
// the node, and when it has failed. It writes their states in the status section.
//
// A connection is only started on a host that has just reached its node, and a node has only failed when no member
// reaches it. A node that may be running resources is connected through any member that reaches it, whatever the plan
// says, and is only fenced on evidence.
package remote

import (
	"time"

	"github.com/holdfast-ha/holdfast/crmd/attrs"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/cluster"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/effect"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/election"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/inflight"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/join"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/ophistory"
	"github.com/holdfast-ha/holdfast/internal/deadline"
)

// Parts are the other parts of the controller that the machine reads.
type Parts struct {
	Cluster    *cluster.State
	Role       *election.Machine
	Members    *join.Machine
	Flights    *inflight.Machine
	Histories  *ophistory.Machine
	Attributes *attrs.Attrs
}

// node is what the DC knows of a remote node.
type node struct {
	Config
	host string // of its connection, "" for none
	// confirmed says that no other DC has started anything there since this one has heard from it.
	confirmed bool
	// isNew says that it has not joined since it was last stopped or fenced.
	isNew bool
	// fenced says that it was fenced while it was connected. That connection must end.
	fenced bool
	// unseen says that this DC found no status of it, and that it has not been connected since. It may be booting.
	unseen bool
	// containerFailed says that the monitor of a guest's container has, and that the container has yet to be stopped.
	containerFailed bool
	plan            intent
	relay           relay
	// isShadowed says that it is in use, and that another resource has taken the id of its connection.
	isShadowed bool
	// badAddress is the configured address while Address is the recorded one, "" otherwise.
	badAddress string
	// sparedSince is since when its fence, or the stop of its container, is deferred. See limitDeferral.
	sparedSince time.Time
	failure     failure
	silence     silence
	probes      probes
	delayed     []Begin
	wakeAt      time.Time // zero without a timer
}

// failure is the verdict that a node has failed.
type failure struct {
	reason    string    // "" if there is none
	orderedAt time.Time // when the host was last told to record it
	recorded  bool
	// isInquorate says that only a minority has probed. The verdict ends when members are added.
	isInquorate bool
}

// Machine supervises the remote nodes on the DC. It is empty on other nodes.
type Machine struct {
	table
	// grace is how long a machine that is alive may take to answer, because it stalls or its daemon restarts.
	grace time.Duration
	out   effect.List

	delaying   map[string]*node // the nodes that may have delayed actions
	timers     deadline.Queue[*node]
	hasPlanned bool
	hadQuorum  bool      // when the last plan was made
	round      int       // numbers the rounds of probes, and the operations that no plan contains
	lastSlot   time.Time // see takeProbeSlot
}

// New returns a machine without nodes.
func New(parts Parts, grace time.Duration) *Machine {
	return &Machine{table: table{Parts: parts, nodes: make(map[string]*node), guests: make(map[string]string)},
		grace: grace, delaying: make(map[string]*node)}
}

// Step takes an input and returns what follows from it.
func (m *Machine) Step(now time.Time, in Input) []effect.Output {
	switch in := in.(type) {
	case Reset:
		round := m.round
		*m = *New(m.Parts, m.grace)
		m.round = round
	case Rejoin:
		for _, n := range m.nodes {
			if n.confirmed = false; n.failure.isInquorate {
				n.failure = failure{}
			}
		}
	case HostJoined:
		m.readHost(now, in.Node)
	case HostLost:
		if m.Members.Member(in.Node) == nil && !m.Has(in.Node) {
			m.loseHost(in.Node)
		}
	case Joining:
		m.watchJoin(now, in.Node)
	case Recorded:
		m.readHistory(now, in)
	case Result:
		m.takeResult(now, in)
	case Joined:
		m.markJoined(in)
	case Fenced:
		m.takeFence(now, in.Node)
	case Configured:
		m.configure(now, in.Nodes)
	case Planned:
		m.takePlan(now, in)
	case Begin:
		m.delay(now, in)
	case Finished:
		for _, n := range m.list(func(n *node) bool {
			return n.plan.connects && m.lacksHost(n) || n.plan.connectsGuest && m.isUnknownGuest(n)
		}) {
			n.plan.hasStalled = true
			m.schedule(now, n)
		}
	case Release:
		m.releaseAll()
	case Silence:
		m.takeSilence(now, in)
	case Probed:
		m.takeProbe(now, in)
	case Wake:
		m.expireTimers(now)
	}
	return m.out.Take()
}
