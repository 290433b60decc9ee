package join

import (
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/effect"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/livestatus"
	"github.com/holdfast-ha/holdfast/crmd/incident"
	"github.com/holdfast-ha/holdfast/crmd/status"
	"github.com/holdfast-ha/holdfast/sched/graph"
)

// markDeparted records in the status section how a node has left. It is idempotent.
func (m *Machine) markDeparted(d api.Departed) {
	m.restoreState(status.NodeOf(d.ID, d.Name), d.Incarnation)
	// A member can join again while the order to shut down is on its way, which makes it expected as a member.
	if d.How == api.DepartureLeft && m.members[d.Name].isLeaving() {
		markLeaving(m.c.EditStatus(d.Name))
	}
	key, clean := status.NodeOf(d.ID, d.Name), m.c.LeftCleanly(d)
	was := m.c.Status.Find(key).State()
	delete(m.members, d.Name)
	if clean {
		m.out.Add(Ended{d.Name, d.Incarnation})
	}
	// It counts as down, but has come back since.
	returned := d.How == api.DepartureLost && was.IsStopped() && m.incarnations.HasReturned(d)
	if was.Presence == livestatus.Absent && !returned {
		return
	}
	n := m.c.Status.Ensure(key)
	n.DropAttributes()
	if clean {
		n.Update(livestatus.Stopped("node_left"))
		n.AbandonChanges()
		m.out.Record(incident.Left{Node: d.Name})
		m.out.Trigger(api.CauseNodeLeft, d.Name, d.Name+" has left the cluster")
	} else {
		markLost(n, was.Expected == "" || returned || d.How == api.DepartureLost && isUnaccountedFor(was))
		m.out.Trigger(api.CauseNodeLost, d.Name, d.Name+" was lost")
		m.out.Record(incident.Lost{Node: d.Name, Reason: d.Reason, LastHeard: d.LastHeard, Resources: n.ListActive(),
			BrokenPath: d.BrokenPath, Code: classifyLoss(d)})
	}
	m.out.Add(effect.NodeLost{Node: d.Name})
	if !m.c.IsFencingEnabled() {
		m.out.Warnf("unfenced", d.Name,
			"%s is assumed to be down without confirmation, because fencing is disabled", d.Name)
		m.out.Add(effect.ConfirmedDown{ID: d.ID, Incarnation: d.Incarnation})
	}
	switch fence := m.incarnations.FenceOf(d.Name, d.Incarnation); {
	case clean:
		m.out.Add(LeftCleanly{d.Name})
	case fence != nil:
		m.out.Add(FencedEarlier{*fence})
	default:
		m.out.ReplanNow("Node failure: " + d.Name)
	}
}

// markAbsent records the loss of a node that the status shows as present, and of which the view says nothing. As a
// member it could be fenced without quorum, or pass for healthy.
func (m *Machine) markAbsent(node api.ConfiguredNode) {
	v, key := &m.c.View, status.NodeOf(node.ID, node.Name)
	departed := slices.ContainsFunc(v.Departed, func(d api.Departed) bool { return d.ID == node.ID })
	if v.Ring.Seq == 0 || departed || v.Has(node.ID) {
		return
	}
	if !m.c.Options().StartupFencing { // otherwise a node without a record is fenced, after dc-deadtime
		m.restoreState(key, 0)
	}
	n := m.c.Status.Find(key)
	if n.State().IsStopped() {
		m.out.Add(Ended{Node: node.Name})
	}
	if n.State().Presence != livestatus.Present {
		return
	}
	markLost(n, isUnaccountedFor(n.State()))
	n.DropAttributes()
	delete(m.members, node.Name)
	m.out.Add(effect.NodeLost{Node: node.Name})
	m.out.ReplanNow("Node failure: " + node.Name)
	m.out.Trigger(api.CauseNodeLost, node.Name, node.Name+" is no longer a member")
}

func markLost(n *livestatus.Node, unclean bool) {
	st := livestatus.Lost("node_lost")
	if unclean {
		st.Expected = livestatus.Member
	}
	n.Update(st)
}

// isUnaccountedFor reports whether a node is back and has not joined. Even if its earlier incarnation was expected to
// be down, it may have led meanwhile, or followed another DC.
func isUnaccountedFor(st livestatus.State) bool {
	return st.Presence == livestatus.Present && st.Controller != livestatus.Online
}

// classifyLoss tells a node that this one has stopped hearing from one that the membership has excluded.
func classifyLoss(d api.Departed) api.EvidenceCode {
	switch {
	case d.How == api.DepartureLeft:
		return api.LossUnannounced
	case d.Code != "":
		return d.Code
	// An older corosyncd sends only these texts.
	case strings.Contains(d.Reason, "corosyncd does not run there"):
		return api.LossDaemonDown
	case strings.Contains(d.Reason, "does not hear"), strings.Contains(d.Reason, "has declared this node lost"):
		return api.LossOneWay
	}
	return ""
}

func (x *Member) isLeaving() bool {
	return x != nil && x.leavingSession != "" && x.leavingSession == x.Session
}

func markLeaving(n *livestatus.Node) {
	n.Update(livestatus.State{Expected: livestatus.Down, Join: livestatus.Down, Origin: "shutdown"})
}

// shutDown lets a member leave. From now on its absence is expected.
func (m *Machine) shutDown(a *graph.Action) {
	x := m.members[a.Node]
	ready := x.IsReady()
	if ready {
		x.leavingSession = x.Session
		markLeaving(m.c.EditStatus(a.Node))
		m.out.Notef("shutdown", a.Node, "%s has stopped its resources and is leaving", a.Node)
		m.out.Add(Leaving{a.Node}, effect.Send{Node: a.Node,
			Order: api.Order{Kind: api.OrderShutdown, Key: m.c.TransitionKey(a).String()}})
	}
	m.out.Add(effect.Done{Action: a.ID, OK: ready})
}
