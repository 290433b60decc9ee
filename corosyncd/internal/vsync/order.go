package vsync

import (
	"slices"

	"github.com/holdfast-ha/holdfast/api"
)

// order is the state of the total order within one ring.
type order struct {
	delivered, stable uint64
	log               []Entry // the entries after stable, up to delivered
	logBytes          int
	unackedBytes      int

	counter        uint64
	submitted      []Entry
	submittedBytes int

	// The sequencer's state.
	waiting  []Entry // for room in the log
	accepted map[api.NodeID]uint64
	acked    map[api.NodeID]uint64
}

// acksPerWindow is how often a node acknowledges per window of delivered bytes.
const acksPerWindow = 4

func (m *Machine) sequencer() api.NodeID { return m.ring.ID.Coordinator.ID }

func (m *Machine) isActive(ring Attempt) bool { return !m.frozen && ring == m.ring.ID }

func (m *Machine) submit(op Operation) {
	if m.frozen {
		m.held = append(m.held, op)
		return
	}
	o := &m.order
	o.counter++
	e := Entry{Operation: op, Counter: o.counter}
	o.submitted = append(o.submitted, e)
	o.submittedBytes += e.cost()
	m.send(m.sequencer(), Submit{m.ring.ID, e})
}

// enqueue accepts each node's entries once and in order. Duplicates come from retransmissions.
func (m *Machine) enqueue(from api.NodeID, s Submit) {
	o := &m.order
	if !m.isActive(s.Ring) || s.Entry.Process.Node != from || s.Entry.Counter != o.accepted[from]+1 {
		return
	}
	o.accepted[from]++
	o.waiting = append(o.waiting, s.Entry)
	m.sequenceWaiting()
}

func (m *Machine) sequenceWaiting() {
	o := &m.order
	for len(o.waiting) > 0 && o.logBytes < m.cfg.Window {
		e := o.waiting[0]
		o.waiting = dropFirst(o.waiting)
		e.Seq = o.delivered + 1
		for _, n := range m.ring.Nodes[1:] {
			m.sendOrder(n.ID, e)
		}
		m.deliver(e)
		if len(m.ring.Nodes) == 1 {
			m.trimLog(e.Seq)
		}
	}
}

func (m *Machine) sendOrder(to api.NodeID, e Entry) {
	if e.Process.Node == to {
		e.Data = nil
	}
	m.send(to, Order{m.ring.ID, e, m.order.stable})
}

func (m *Machine) receiveOrder(msg Order) {
	o := &m.order
	if !m.isActive(msg.Ring) || msg.Entry.Seq != o.delivered+1 {
		return
	}
	m.deliver(msg.Entry)
	m.trimLog(msg.Stable)
	if o.unackedBytes*acksPerWindow >= m.cfg.Window {
		o.unackedBytes = 0
		m.send(m.sequencer(), m.status())
	}
}

// deliver applies the next entry, and keeps it for the nodes that may lack it at the next flush.
func (m *Machine) deliver(e Entry) {
	o := &m.order
	if e.Process.Node == m.cfg.Self.ID && len(o.submitted) > 0 {
		e.Data = o.submitted[0].Data
		o.submitted = dropFirst(o.submitted)
		o.submittedBytes -= e.cost()
	}
	o.delivered = e.Seq
	o.log = append(o.log, e)
	o.logBytes += e.cost()
	o.unackedBytes += e.cost()
	m.apply(e.Operation)
}

// acknowledge takes the sequence numbers from a peer's status.
func (m *Machine) acknowledge(from api.NodeID, s Status) {
	if !m.isActive(s.Ring) {
		return
	}
	if m.sequencer() != m.cfg.Self.ID {
		m.trimLog(s.Stable)
		return
	}
	o := &m.order
	o.acked[from] = s.Delivered
	stable := o.delivered
	for _, n := range m.ring.Nodes[1:] {
		stable = min(stable, o.acked[n.ID])
	}
	m.trimLog(stable)
	m.sequenceWaiting()
}

func (m *Machine) trimLog(stable uint64) {
	for o := &m.order; len(o.log) > 0 && o.log[0].Seq <= stable; o.log = dropFirst(o.log) {
		o.stable = o.log[0].Seq
		o.logBytes -= o.log[0].cost()
	}
}

func (m *Machine) retransmit(peer api.NodeID) {
	if m.frozen || !slices.Contains(m.ring.NodeIDs(), peer) {
		return
	}
	switch m.sequencer() {
	case peer:
		for _, e := range m.order.submitted {
			m.send(peer, Submit{m.ring.ID, e})
		}
	case m.cfg.Self.ID:
		for _, e := range m.order.log {
			m.sendOrder(peer, e)
		}
	}
}

// dropFirst removes the head of a queue and releases its data.
func dropFirst(queue []Entry) []Entry {
	queue[0] = Entry{}
	if len(queue) == 1 {
		return queue[:0]
	}
	return queue[1:]
}
