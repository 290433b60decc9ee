package vsync

import (
	"slices"

	"github.com/holdfast-ha/holdfast/api"
)

// flush is the coordinator's state of one attempt.
type flush struct {
	Propose
	reports  map[api.NodeID]Report
	prepared map[api.NodeID]bool
}

// coordinate starts a flush if this node has the lowest id, all members have the same view, and the ring does not
// match it. A ring never omits a member of the view: two such rings could both be quorate.
func (m *Machine) coordinate() {
	nodes := m.agreedNodes()
	if len(nodes) == 0 || nodes[0] != m.cfg.Self {
		m.flush = nil
		return
	}
	if m.flush != nil && slices.Equal(m.flush.Nodes, nodes) || m.IsSettled() {
		return
	}
	m.attempts++
	p := Propose{Attempt{m.cfg.Self, m.attempts}, nodes}
	m.flush = &flush{p, map[api.NodeID]Report{}, map[api.NodeID]bool{}}
	for _, n := range nodes {
		m.send(n.ID, p)
	}
}

// agreedNodes returns the daemons of the view's members, or nil unless all of them have reported the same view.
func (m *Machine) agreedNodes() []Node {
	nodes := make([]Node, 0, len(m.view.Members))
	for _, id := range m.view.Members {
		switch s := m.peers[id]; {
		case id == m.cfg.Self.ID:
			nodes = append(nodes, m.cfg.Self)
		case slices.Equal(s.View, m.view.Members):
			nodes = append(nodes, Node{id, s.Run})
		default:
			return nil
		}
	}
	return nodes
}

// isRingIntact reports whether all nodes of the installed ring are in the view, and still take part in that ring.
func (m *Machine) isRingIntact() bool {
	return !m.frozen && !slices.ContainsFunc(m.ring.Nodes, func(n Node) bool {
		return !slices.Contains(m.view.Members, n.ID) || n != m.cfg.Self && m.peers[n.ID].Attempt != m.ring.ID
	})
}

func (m *Machine) collectReport(from api.NodeID, r Report) {
	f := m.flush
	if f == nil || r.Attempt != f.Attempt {
		return
	}
	if f.reports[from] = r; len(f.reports) < len(f.Nodes) {
		return
	}
	for i, p := range f.plan() {
		m.send(f.Nodes[i].ID, p)
	}
}

func (m *Machine) collectPrepared(from api.NodeID, p Prepared) {
	f := m.flush
	if f == nil || p.Attempt != f.Attempt {
		return
	}
	if f.prepared[from] = true; len(f.prepared) == len(f.Nodes) {
		m.flush = nil
		m.installIfCommitted(f.Attempt)
	}
}

// plan returns the Prepare for each node.
func (f *flush) plan() []Prepare {
	ring := Ring{ID: f.Attempt, Nodes: f.Nodes}
	var processes []Process
	reports := make([]Report, len(f.Nodes))
	for i, n := range f.Nodes {
		reports[i] = f.catchUp(f.reports[n.ID])
		ring.Seq = max(ring.Seq, reports[i].Highest+1)
		processes = append(processes, reports[i].Processes...)
	}
	slices.SortFunc(processes, compareProcesses)

	plans := make([]Prepare, len(f.Nodes))
	for i, r := range reports {
		p := Prepare{Ring: ring, From: r.Ring, Processes: processes}
		var cohort []Report
		for j, other := range reports {
			if other.Ring == r.Ring && r.Ring != (Attempt{}) {
				cohort, p.Stayed = append(cohort, other), append(p.Stayed, f.Nodes[j].ID)
			}
		}
		p.Tail = slices.DeleteFunc(completeLog(cohort), func(e Entry) bool { return e.Seq <= r.Delivered })
		plans[i] = p
	}
	return plans
}

// catchUp moves a node to the latest ring that it has prepared and another node has installed. Without this, a missed
// commit would make a healthy node look as if it had left and joined, and DLM would eject it.
func (f *flush) catchUp(r Report) Report {
	for _, id := range slices.Backward(r.Prepared) {
		if slices.ContainsFunc(f.Nodes, func(n Node) bool { return f.reports[n.ID].Ring == id }) {
			// That ring's tail has the node's submitted entries already.
			return Report{Ring: id, Highest: r.Highest, Processes: r.Processes}
		}
	}
	return r
}

// completeLog returns the end of a ring's order: the longest log, then the entries that were submitted but are not in
// it. Those are not carried into the next ring, where a node that had delivered them could see them again.
func completeLog(cohort []Report) []Entry {
	var longest Report
	for _, r := range cohort {
		if r.Delivered > longest.Delivered {
			longest = r
		}
	}
	log, seq := slices.Clone(longest.Log), longest.Delivered
	ordered := map[api.NodeID]uint64{}
	for _, e := range log {
		ordered[e.Process.Node] = e.Counter
	}
	for _, r := range cohort {
		for _, e := range r.Submitted {
			if e.Counter > ordered[e.Process.Node] {
				seq++
				e.Seq = seq
				log = append(log, e)
			}
		}
	}
	return log
}
