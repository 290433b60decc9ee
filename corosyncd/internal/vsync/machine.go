package vsync

import (
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
)

// Config has the identity and the limits of a machine.
type Config struct {
	Self Node
	// Window bounds, in bytes, a node's undelivered entries, and the entries that not all nodes have acknowledged.
	Window int
	// EvictAfter is how long a silent daemon may block the groups before its node is fenced.
	EvictAfter time.Duration
}

// statusInterval is the time between two periodic Status messages.
const statusInterval = time.Second

// Machine is the protocol state of one node.
type Machine struct {
	cfg   Config
	view  View
	peers map[api.NodeID]Status // the last one on the current connection
	heard map[api.NodeID]time.Time
	tick  time.Time

	ring      Ring
	quorate   bool
	processes []Process // the members of all groups, sorted
	order     order
	held      []Operation // accepted while there was no ring to submit them to

	// frozen lasts from a Report until the next installation, so that the report stays true.
	frozen   bool
	attempt  Attempt
	prepared []preparation
	highest  uint64
	attempts uint64
	flush    *flush // set while this node coordinates one

	out []Output
}

// New returns a machine without a ring.
func New(cfg Config) *Machine {
	return &Machine{cfg: cfg, frozen: true, peers: map[api.NodeID]Status{}, heard: map[api.NodeID]time.Time{}}
}

// Step applies an input. The result is valid until the next call.
func (m *Machine) Step(now time.Time, in Input) []Output {
	clear(m.out)
	m.out = m.out[:0]
	switch in := in.(type) {
	case View:
		m.adoptView(now, in)
	case Operation:
		in.Process.Node = m.cfg.Self.ID
		m.submit(in)
	case Connected:
		m.resume(in.Peer)
	case Disconnected:
		delete(m.peers, in.Peer)
		m.coordinate()
	case Received:
		m.heard[in.From] = now
		m.receive(in.From, in.Message)
	case Tick:
		m.checkSilence(now)
		m.tick = now.Add(statusInterval)
		m.broadcastStatus()
	}
	return m.out
}

// Deadline is when the next Tick is due. It is zero before the first view.
func (m *Machine) Deadline() time.Time { return m.tick }

// Ring returns the installed ring, which has no nodes before the first flush.
func (m *Machine) Ring() Ring { return m.ring }

// Quorate is the verdict that belongs to the installed ring.
func (m *Machine) Quorate() bool { return m.quorate }

// Processes returns the members of all groups, by group, node and pid. The result is valid until the next Step.
func (m *Machine) Processes() []Process { return m.processes }

// Members returns the members of one group. The result is valid until the next Step.
func (m *Machine) Members(g Group) []Process { return membersOf(m.processes, g) }

// CanMulticast reports whether the shell may pass on another multicast. Joins and leaves are always accepted.
func (m *Machine) CanMulticast() bool {
	return !m.frozen && len(m.view.Members) > 0 && m.order.submittedBytes < m.cfg.Window
}

// IsSettled reports whether the installed ring is in operation and has exactly the members of the view.
func (m *Machine) IsSettled() bool {
	return m.isRingIntact() && slices.Equal(m.ring.NodeIDs(), m.view.Members)
}

func (m *Machine) adoptView(now time.Time, v View) {
	old := m.view
	m.view = v
	if m.tick.IsZero() {
		m.tick = now.Add(statusInterval)
	}
	if !slices.Equal(old.Members, v.Members) {
		for _, id := range v.Members {
			if !slices.Contains(old.Members, id) {
				m.heard[id] = now
			}
		}
		if m.frozen {
			m.attempt = Attempt{} // a ring is installed only under the view that it was proposed for
		}
		m.flush = nil
		m.broadcastStatus()
		m.coordinate()
	}
	if !m.frozen && v.Quorate != m.quorate && slices.Equal(m.ring.NodeIDs(), v.Members) {
		m.quorate = v.Quorate
		m.out = append(m.out, QuorumChange{v.Quorate})
	}
}

// resume repeats what the previous connection to a peer may have lost. A flush that involves the peer starts again.
func (m *Machine) resume(peer api.NodeID) {
	delete(m.peers, peer)
	m.send(peer, m.status())
	m.retransmit(peer)
	m.coordinate()
}

func (m *Machine) receive(from api.NodeID, msg Message) {
	switch msg := msg.(type) {
	case Status:
		m.peers[from] = msg
		m.installIfCommitted(msg.Ring)
		m.acknowledge(from, msg)
		m.coordinate()
	case Submit:
		m.enqueue(from, msg)
	case Order:
		m.receiveOrder(msg)
	case Propose:
		m.report(from, msg)
	case Report:
		m.collectReport(from, msg)
	case Prepare:
		m.prepare(from, msg)
	case Prepared:
		m.collectPrepared(from, msg)
	}
}

// send handles messages to this node at once, so that the coordinator and the sequencer are ordinary members too.
func (m *Machine) send(to api.NodeID, msg Message) {
	if to == m.cfg.Self.ID {
		m.receive(to, msg)
		return
	}
	m.out = append(m.out, Send{to, msg})
}

func (m *Machine) status() Status {
	return Status{Run: m.cfg.Self.Run, View: m.view.Members, Attempt: m.attempt, Ring: m.ring.ID,
		Delivered: m.order.delivered, Stable: m.order.stable}
}

// broadcastStatus also reaches peers outside the view: they must not act on an outdated status.
func (m *Machine) broadcastStatus() {
	ids := append(m.ring.NodeIDs(), m.view.Members...)
	for id := range m.heard {
		ids = append(ids, id)
	}
	slices.Sort(ids)
	status := m.status()
	for _, id := range slices.Compact(ids) {
		if id != m.cfg.Self.ID {
			m.send(id, status)
		}
	}
}
