package controller

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/transition"
)

// Leads reports whether this node is the DC.
func (m *Machine) Leads() bool { return m.role.leads }

// Takes reports whether this node leads and has enlisted that session of a node's crmd. Only then do that crmd's reports
// count.
func (m *Machine) Takes(node, session string) bool {
	x := m.members[node]
	return m.role.leads && x != nil && x.state == ready && x.session == session
}

// Acting reports whether this node leads without a raft majority.
func (m *Machine) Acting() bool { return m.role.leads && m.role.acting }

// Status is the controller's part of the node's status.
func (m *Machine) Status() api.CRMStatus {
	s := api.CRMStatus{State: m.State(), DC: m.DC(), Acting: m.Acting(), ReadOnly: m.ReadOnly(), Transition: m.plan.number,
		Voters: slices.Clone(m.raft.Voters), ClusterEpoch: m.raft.Epoch, Unreachable: make(map[string]string)}
	s.DCID = m.nodeID(s.DC)
	if m.plan.engine != nil {
		c := m.plan.engine.Counts()
		s.Pending = c.Pending + c.Fired + c.Incomplete
	}
	for name, x := range m.members {
		if x.state != ready && x.why != "" {
			s.Unreachable[name] = x.why
		}
	}
	s.Unfenced = m.FenceFailures()
	return s
}

// Throttle shows the limits of each node, and the actions that wait because of them.
func (m *Machine) Throttle(now time.Time) api.ThrottleStatus {
	limits := m.limits()
	out := api.ThrottleStatus{BatchLimit: limits.Total, Exempt: limits.Exempt}
	for _, name := range slices.Sorted(maps.Keys(m.members)) {
		x := m.members[name]
		setting := m.ThrottleOf(name).Mode
		n := api.ThrottleNode{Node: name, Mode: setting.Apply(x.mode).String(), Setting: string(setting),
			Limit: limits.Node[name], Maximum: limits.Maximum[name], Inputs: []api.ThrottleInput{}}
		if e := m.plan.engine; e != nil {
			for _, a := range e.Pending() {
				if a.Node == name {
					n.Running++
				}
			}
			for _, h := range e.Held() {
				if h.Action.Node == name {
					n.Waiting = append(n.Waiting, describeWaiter(now, h, &n, &limits))
				}
			}
		}
		out.Nodes = append(out.Nodes, n)
	}
	return out
}

func describeWaiter(now time.Time, h transition.Held, n *api.ThrottleNode, l *transition.Limits) api.ThrottleWaiter {
	w := api.ThrottleWaiter{Action: h.Action.Key, Task: transition.Class(h.Action), Since: h.Since.UnixMilli(),
		For: now.Sub(h.Since).Milliseconds()}
	if h.Action.Resource != nil {
		w.Resource = h.Action.Resource.ID
	}
	switch h.Limit {
	case transition.BatchLimit:
		w.Reason = fmt.Sprintf("batch-limit is %d", l.Batch)
	case transition.ClusterLimit:
		w.Reason = fmt.Sprintf("a loaded node lowers the job limit of the whole cluster to %d (cluster_limit)", l.Total)
	case transition.MigrationLimit:
		w.Reason = "migration-limit is reached"
	case transition.NodeMaximum:
		w.Reason = fmt.Sprintf("the job limit of %s is %d", n.Node, n.Maximum)
	case transition.NodeLimit:
		w.Reason = fmt.Sprintf("%s is in mode %s, with a job limit of %d", n.Node, n.Mode, n.Limit)
	}
	return w
}
