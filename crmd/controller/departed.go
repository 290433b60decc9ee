package controller

import (
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/crmd/incident"
	"github.com/holdfast-ha/holdfast/crmd/status"
)

// markDeparted records in the status section how nodes left the cluster.
func (m *Machine) markDeparted(now time.Time) {
	m.markAbsent(now)
	for _, d := range m.view.Departed {
		node, inOrder := status.NodeOf(d.ID, d.Name), m.inOrder(d)
		n := status.Find(m.status, node)
		delete(m.members, d.Name)
		if inOrder {
			m.fencing.proven[d.Name] = d.Incarnation
		}
		back := m.wasBack(d, n)
		if n.Get("in_ccm") == "false" && !back {
			continue
		}
		st := status.Lost
		st.Origin = "node_lost"
		if n.Get("expected") == "" || back || mayRun(d, n) {
			st.Expected = "member" // nothing says that it was supposed to leave
		}
		if inOrder {
			st = status.Down
			st.Origin = "node_left"
		}
		if inOrder {
			m.happened(incident.Left{Node: d.Name})
			m.trigger(api.CauseNodeLeft, d.Name, d.Name+" has left the cluster")
		} else {
			m.trigger(api.CauseNodeLost, d.Name, d.Name+" was lost")
			m.happened(incident.Lost{Node: d.Name, Reason: d.Reason, LastHeard: d.LastHeard, Resources: m.activeOn(d.Name),
				BrokenPath: d.BrokenPath, Code: classifyLoss(d)})
		}
		m.status = status.SetState(m.status, node, st)
		m.status = status.DropAttrs(m.status, node)
		m.nodeLost(now, d.Name)
		if !m.optionBool("stonith-enabled", true) {
			m.warn("unfenced", d.Name,
				d.Name+" is assumed to be down without confirmation, because fencing is disabled")
			m.emit(Proven{ID: d.ID, Incarnation: d.Incarnation})
		}
		if ev := m.endings.of(d.Name, d.Incarnation); ev != nil && !inOrder {
			m.fencedByOther(now, ev) // while nobody led, or before this node did
			continue
		}
		switch e := m.plan.engine; {
		case !inOrder:
			m.wantAtOnce("Node failure: " + d.Name)
		case e != nil && !e.Needs(d.Name): // the running transition does not need the node
			m.plan.later = "Node left: " + d.Name
		default:
			m.want("Node left: " + d.Name)
		}
	}
}

// mayRun reports whether a lost node may run something although it is expected to be down. That was said of an earlier
// incarnation when the node has come back since, and its crmd has not answered here: it may have led meanwhile, or obeyed
// another DC.
func mayRun(d api.Departed, state *cibxml.Element) bool {
	return d.How == api.DepartureLost && state.Get("in_ccm") == "true" && state.Get("crmd") != "online"
}

// wasBack reports whether a node that had ended has come back since, and was lost again by others than this node. They keep it out
// until it is fenced.
func (m *Machine) wasBack(d api.Departed, state *cibxml.Element) bool {
	last := m.fencing.proven[d.Name]
	if d.How != api.DepartureLost || state.Get("in_ccm") != "false" || state.Get("expected") != "down" || last == d.Incarnation ||
		m.endings.of(d.Name, d.Incarnation) != nil {
		return false
	}
	for k := range m.endings.incarnations {
		if k.node == d.Name {
			return true
		}
	}
	return last != 0
}

// inOrder reports whether the cluster had stopped a node's resources before the node left. A goodbye from its corosyncd
// alone does not prove that: the resources may still be running.
func (m *Machine) inOrder(d api.Departed) bool {
	n := status.Find(m.status, status.NodeOf(d.ID, d.Name))
	return d.How == api.DepartureLeft && (n.Get("expected") == "down" || n.Get("crmd") != "online" && n.Get("expected") != "member")
}

// markAbsent records the loss of nodes of which the view says nothing, because they went while this node's corosyncd did not run. As members
// they could be fenced without quorum, or pass for healthy.
func (m *Machine) markAbsent(now time.Time) {
	for _, n := range m.view.Nodes {
		node := status.NodeOf(n.ID, n.Name)
		departed := slices.ContainsFunc(m.view.Departed, func(d api.Departed) bool { return d.ID == n.ID })
		state := status.Find(m.status, node)
		if m.view.Ring.Seq == 0 || departed || m.view.Has(n.ID) || state.Get("in_ccm") != "true" {
			continue
		}
		st := status.Lost
		st.Origin = "node_lost"
		if mayRun(api.Departed{How: api.DepartureLost}, state) {
			st.Expected = "member"
		}
		m.status = status.DropAttrs(status.SetState(m.status, node, st), node)
		delete(m.members, n.Name)
		m.nodeLost(now, n.Name)
		m.wantAtOnce("Node failure: " + n.Name)
		m.trigger(api.CauseNodeLost, n.Name, n.Name+" is no longer a member")
	}
}
