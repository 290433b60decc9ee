package vsync

import (
	"slices"

	"github.com/holdfast-ha/holdfast/api"
)

// preparation is a ring that this node has agreed to, and that another node may have installed.
type preparation struct {
	id Attempt
	// steps lead from the installed ring to this one. There are several if this node has missed a commit.
	steps []step
}

type step struct {
	Prepare
	quorate bool // of the view in which the step was prepared
}

// maxPrepared bounds the interrupted flushes that a node remembers. Forgetting one is safe: at worst the node is
// reported as left and joined.
const maxPrepared = 32

// report enters a flush. From here on, the node installs no ring of an earlier attempt unless this one says so.
func (m *Machine) report(from api.NodeID, p Propose) {
	if !slices.Equal(Ring{Nodes: p.Nodes}.NodeIDs(), m.view.Members) || !slices.Contains(p.Nodes, m.cfg.Self) {
		return
	}
	m.frozen, m.attempt = true, p.Attempt
	m.broadcastStatus()
	o := &m.order
	r := Report{Attempt: p.Attempt, Ring: m.ring.ID, Highest: max(m.highest, m.view.Seq), Delivered: o.delivered,
		Log: slices.Clone(o.log), Submitted: slices.Clone(o.submitted)}
	for _, prepared := range m.prepared {
		r.Prepared = append(r.Prepared, prepared.id)
	}
	r.Processes, _ = splitProcesses(m.processes, []api.NodeID{m.cfg.Self.ID})
	for _, e := range o.submitted {
		r.Processes = updateProcesses(r.Processes, e.Operation)
	}
	m.send(from, r)
}

func (m *Machine) prepare(from api.NodeID, p Prepare) {
	if !m.frozen || p.Ring.ID != m.attempt || m.attempt == (Attempt{}) {
		return
	}
	var steps []step
	if p.From != m.ring.ID {
		i := slices.IndexFunc(m.prepared, func(earlier preparation) bool { return earlier.id == p.From })
		if i < 0 {
			return
		}
		steps = slices.Clone(m.prepared[i].steps)
	}
	m.prepared = append(m.prepared, preparation{p.Ring.ID, append(steps, step{p, m.view.Quorate})})
	if len(m.prepared) > maxPrepared {
		m.prepared = slices.Delete(m.prepared, 0, 1)
	}
	m.highest = p.Ring.Seq
	m.send(from, Prepared{p.Ring.ID})
}

// installIfCommitted completes the current flush once any node has installed its ring.
func (m *Machine) installIfCommitted(installed Attempt) {
	last := len(m.prepared) - 1
	if last < 0 || m.prepared[last].id != installed || installed != m.attempt {
		return
	}
	steps := m.prepared[last].steps
	steps[len(steps)-1].quorate = m.view.Quorate
	for _, s := range steps {
		m.install(s)
	}
	m.frozen, m.prepared = false, nil
	m.broadcastStatus()
	held := m.held
	m.held = nil
	for _, op := range held {
		m.submit(op)
	}
}

// install emits the events of a ring change in Corosync's order: the rest of the old ring, NodeDown, NodeUp, the ring.
func (m *Machine) install(s step) {
	for _, e := range s.Tail {
		m.apply(e.Operation)
	}
	var lost []Process
	m.processes, lost = splitProcesses(m.processes, s.Stayed)
	m.announce(NodeDown, lost)
	_, gained := splitProcesses(s.Processes, s.Stayed)
	m.processes = append(m.processes, gained...)
	slices.SortFunc(m.processes, compareProcesses)
	m.announce(NodeUp, gained)

	hasStayed := func(id api.NodeID) bool { return slices.Contains(s.Stayed, id) }
	m.out = append(m.out, RingChange{Ring: s.Ring, Quorate: s.quorate,
		Left: slices.DeleteFunc(m.ring.NodeIDs(), hasStayed), Joined: slices.DeleteFunc(s.Ring.NodeIDs(), hasStayed)})
	m.ring, m.quorate = s.Ring, s.quorate
	m.order = order{accepted: map[api.NodeID]uint64{}, acked: map[api.NodeID]uint64{}}
}
