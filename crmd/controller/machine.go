package controller

import (
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/crmd/attrs"
	"github.com/holdfast-ha/holdfast/crmd/status"
	"github.com/holdfast-ha/holdfast/internal/deadline"
)

// Config is what New needs to make a controller.
type Config struct {
	Node string
	ID   api.NodeID
	// UUID identifies the transitions of this crmd's session: 36 characters, as Pacemaker writes them.
	UUID    string
	Version string // of this stack, for the property dc-version
	// FeatureSet is recorded with operations and compared by tools: Pacemaker's.
	FeatureSet string
	// Watchdog tells that sbd guards this node, for the property have-watchdog.
	Watchdog bool
	Throttle ThrottleChanged // the settings at the start
	Times    Times
}

// Times are the times for which the controller waits.
type Times struct {
	// CRMGrace is how long a member's crmd may be away (restarting) before the node counts as failed.
	CRMGrace time.Duration
	// EnlistWait is how long a new DC waits for members that do not answer, before it plans without them.
	EnlistWait time.Duration
	// Retry is the pause between two attempts to enlist a node.
	Retry time.Duration
	// AbortWait is how long an aborted transition waits for actions in flight before a new plan is made
	// beside them, so that a slow start does not delay an unrelated recovery.
	AbortWait time.Duration
	// Stagger is the time between the candidacies of several survivors; the one with the lowest id begins.
	Stagger time.Duration
	// Listen is how long a node that has just come waits for a message from a leader before it stands for election.
	Listen time.Duration
	// Patience is how long a raft majority may take to elect a leader. After that an acting DC leads it.
	Patience time.Duration
	// FenceRetry is the longest pause between two attempts to fence a node. The pause begins with a quarter of a second and
	// doubles.
	FenceRetry time.Duration
	// TieMargin is added to the heartbeat interval. The sum is the head start that the preferred side of a cut cluster has.
	TieMargin time.Duration
}

// DefaultTimes are the waits of a production cluster.
func DefaultTimes() Times {
	return Times{CRMGrace: 20 * time.Second, EnlistWait: 2 * time.Second, Retry: 200 * time.Millisecond, AbortWait: time.Second,
		Stagger: 150 * time.Millisecond, Listen: 500 * time.Millisecond, Patience: 2 * time.Second, FenceRetry: 30 * time.Second, TieMargin: 100 * time.Millisecond}
}

// Machine is the controller. One goroutine owns it.
type Machine struct {
	cfg  Config
	view api.View
	raft RaftState

	// config is the committed configuration. head is the configuration as it will be once all proposals are committed.
	config, head *cibxml.Element
	status       *cibxml.Element
	numUpdates   int
	epochSeen    string // the admin_epoch.epoch to which numUpdates belongs
	doc          docCache

	attrs   *attrs.Attrs
	role    role
	members map[string]*member
	met     []Met // before this crmd started
	tickets ticketCopy
	// settledOnce is set once a plan could be made since this node became the DC.
	settledOnce bool
	waitUntil   time.Time // the end of the wait for the other nodes

	throttles ThrottleChanged

	plan    planning
	flights map[string]*flight // by transition key
	// migrated are the orders by which resources were sent to another node that has not taken them over yet, by resource.
	migrated map[string]api.Order
	// arriving are the orders by which those nodes are to take them over, unless the running transition does that.
	arriving map[string]api.Order
	// unheard are nodes to which a resource was sent by a node that cannot say how that went, by resource.
	unheard map[string]string
	// told are the notifications by an earlier DC that were not followed by the ones after the operation, by node.
	told    map[string][]api.Order
	ordered int // number of orders so far

	fencing   fencing
	endings   endings
	earlier   map[string]earlier // by node
	pending   []proposal         // the log has the first one
	proposals int
	effects   []effect  // in the order of the versions that they wait for
	written   string    // what the cluster itself last wrote to the configuration, "" when nothing is missing there
	rewrite   time.Time // when a failed write of that kind may be repeated
	// voteAsked is when a change of a node's vote was last requested.
	voteAsked map[string]time.Time
	voteRetry time.Time // when to check raft's members again; zero when they are as they should be
	out       []Output
}

// New makes a controller.
func New(cfg Config) *Machine {
	return &Machine{cfg: cfg, throttles: cfg.Throttle, attrs: attrs.New(cfg.Node), status: status.Empty(), members: make(map[string]*member),
		flights: make(map[string]*flight), migrated: make(map[string]api.Order), arriving: make(map[string]api.Order), unheard: make(map[string]string), told: make(map[string][]api.Order),
		plan: planning{changed: make(map[string]bool)}, fencing: newFencing(), endings: endings{incarnations: make(map[nodeIncarnation]*api.FenceEvent)},
		earlier: make(map[string]earlier), voteAsked: make(map[string]time.Time)}
}

// Step takes an input and returns what has to be done.
func (m *Machine) Step(now time.Time, in Input) []Output {
	m.out = nil
	switch in := in.(type) {
	case ViewChanged:
		m.viewChanged(now, in.View)
	case RaftChanged:
		m.raft = in.State
	case PeerProgress:
		m.role.progress[in.Node] = in.Progress
	case ConfigChanged:
		m.configChanged(in.Doc)
	case ThrottleChanged:
		m.throttles = in
	case Remembered:
		m.met = in.Met
	case Tickets:
		m.adoptTickets(m.cfg.Node, in)
	case Mirrored:
		m.mirrored(in)
	case EnlistResult:
		m.enlistResult(now, in)
	case NodeReported:
		m.nodeReported(now, in.Updates)
	case CRMGone:
		m.crmGone(now, in)
	case Planned:
		m.planned(now, in)
	case FenceDone:
		m.fenceDone(now, in)
	case FenceHappened:
		m.learnEndings(now, in.Event)
		m.fenceHappened(now, in.Event)
	case FenceHistory:
		m.learnEndings(now, in.Events...)
	case AttrRequest:
		m.attrRequest(now, in)
	case AttrReceived:
		m.attrOutputs(m.attrs.Merge(now, in.Entries))
	case CIBCommand:
		m.cibCommand(now, in)
	case Committed:
		m.committed(now, in)
	case Cleanup:
		m.cleanup(now, in)
	}
	m.reviseTickets(now)
	m.advance(now)
	return m.out
}

// advance does what has become possible by the input or because time has passed.
func (m *Machine) advance(now time.Time) {
	m.decideRole(now)
	m.attrOutputs(m.attrs.Wake(now))
	if m.role.leads && !m.view.Stale { // after a pause, the node must not act on an old view
		m.gather(now)
		m.tendMembers(now)
		m.tendConfiguration(now)
		m.tendEngine(now)
		m.tendPlan(now)
		m.tellIdle()
		m.tendRaft(now)
	}
	m.version()
}

// Deadline is when Step has to be called with Wake; the zero time means never.
func (m *Machine) Deadline() time.Time {
	next := deadline.Earliest(m.attrs.Deadline(), m.role.next)
	if !m.role.leads || m.view.Stale {
		return next // see advance: what is due for longer would wake it again and again
	}
	return deadline.Earliest(next, m.voteRetry, m.rewrite, m.membersDeadline(), m.planDeadline())
}

func (m *Machine) emit(o Output) { m.out = append(m.out, o) }

func (m *Machine) note(kind, subject, text string) {
	m.emit(Note{Kind: kind, Subject: subject, Text: text})
}

func (m *Machine) warn(kind, subject, text string) {
	m.emit(Note{Kind: kind, Subject: subject, Text: text, Loud: true})
}

// nodeID returns the id of a node by its name, 0 when the name is not known.
func (m *Machine) nodeID(name string) api.NodeID {
	for _, n := range m.view.Nodes {
		if n.Name == name {
			return n.ID
		}
	}
	for _, n := range m.view.Members {
		if n.Name == name {
			return n.ID
		}
	}
	return 0
}

// statusNode returns the node as it appears in the status section.
func (m *Machine) statusNode(name string) status.Node {
	if id := m.nodeID(name); id != 0 {
		return status.NodeOf(id, name)
	}
	for n := range m.status.Tags("node_state") {
		if n.Get("uname") == name {
			return status.Node{ID: n.ID(), Name: name}
		}
	}
	return status.Node{ID: name, Name: name}
}
