package controller

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/cib/value"
	"github.com/holdfast-ha/holdfast/crmd/status"
	"github.com/holdfast-ha/holdfast/sched/graph"
)

// historyGone asks for a new plan as soon as the running transition has deleted the history of a resource because its agent
// was changed. The new agent must say on every node whether the resource runs there, before it is started anywhere.
func (m *Machine) historyGone(now time.Time) {
	m.want("Resource history deleted")
	m.tendEngine(now)
}

// forget deletes the history of a resource on a node. What may run there has to be found again.
func (m *Machine) forget(node, rsc string) {
	old := status.Resource(m.status, m.statusNode(node), rsc)
	m.status = status.SetResource(m.status, m.statusNode(node), rsc, nil)
	begun := func(e *cibxml.Element) bool {
		op := lrm.ParseOp(e)
		return op.Status == lrm.Pending && slices.Contains(activates, op.Task)
	}
	if x := m.members[node]; x != nil && old.Get("class") != "stonith" && (active(old) || slices.ContainsFunc(slices.Collect(old.Tags("lrm_rsc_op")), begun)) {
		x.lose(asStarted(old))
	}
}

// asStarted returns the history of a resource that could not be ended as if it had just been started, so that this is tried again.
func asStarted(history *cibxml.Element) *cibxml.Element {
	last := history.Find("lrm_rsc_op", history.ID()+"_last_0")
	if op := lrm.ParseOp(last); op.Task == "stop" {
		op.Key, op.Task, op.Status, op.RC, op.ExitReason = lrm.OpKey(history.ID(), "start", 0), "start", lrm.Done, lrm.RCOK, ""
		op.Transition.TargetRC = lrm.RCOK
		return history.WithChildren([]*cibxml.Element{op.XML()})
	}
	return history
}

// lose remembers what a node may run although the status does not show it.
func (x *member) lose(history ...*cibxml.Element) {
	if len(x.unseen) == 0 {
		x.probedAt = time.Time{}
	}
	for _, e := range history {
		if !slices.ContainsFunc(x.unseen, func(o *cibxml.Element) bool { return o.ID() == e.ID() }) {
			x.unseen = append(x.unseen, e)
		}
	}
}

// found takes what a node says of a resource. What it has only begun to do says nothing.
func (x *member) found(rsc string, history *cibxml.Element) {
	if slices.ContainsFunc(slices.Collect(history.Tags("lrm_rsc_op")), func(op *cibxml.Element) bool { return lrm.ParseOp(op).Status != lrm.Pending }) {
		x.unseen = slices.DeleteFunc(x.unseen, func(e *cibxml.Element) bool { return e.ID() == rsc })
	}
}

// showRemoved puts resources into the status that were removed from the configuration before their node was asked for them.
// They are not probed any more, and would run for ever. All others are.
func (m *Machine) showRemoved() {
	for _, name := range m.memberNames() {
		node := m.statusNode(name)
		for _, e := range m.members[name].unseen {
			if status.Resource(m.status, node, e.ID()) == nil && !m.hasResource(e.ID()) {
				m.status = status.SetResource(m.status, node, e.ID(), e)
				m.note("removed", e.ID(), fmt.Sprintf("%s was started on %s, but is no longer in the configuration",
					e.ID(), name))
			}
		}
	}
}

// probeTime is how long everything else waits for the probes after a crmd has restarted, or a history was deleted. Most end within a second.
const probeTime = 5 * time.Second

// probing returns until when a graph may only probe; zero for a graph that may do everything. After a crmd has restarted, or a history was
// deleted, a plan knows what the node runs only when it is probed. Until then the plan takes these resources for stopped. It would
// restart what depends on them, or what they need, and move others to where there seems to be room.
func (m *Machine) probing(now time.Time, unprobed map[string]bool) (until time.Time) {
	for name := range unprobed {
		x := m.members[name]
		if x.probedAt.IsZero() {
			x.probedAt = now
		}
		if end := x.probedAt.Add(probeTime); now.Before(end) && end.After(until) {
			until = end
		}
	}
	return until
}

// unprobed are the nodes on which a graph probes what may run there although the status does not show it. None of them may leave
// before it has answered: what it runs would be taken for stopped, and started elsewhere.
func (m *Machine) unprobed(g *graph.Graph) map[string]bool {
	out := make(map[string]bool)
	ask := func(node, rsc string) {
		if x := m.members[node]; x != nil && slices.ContainsFunc(x.unseen, func(e *cibxml.Element) bool { return e.ID() == rsc }) {
			out[node] = true
		}
	}
	for _, s := range g.Synapses {
		if asks(s.Action) {
			ask(s.Action.Node, s.Action.Resource.ID)
		}
	}
	for _, f := range m.flights { // a plan does not repeat what is under way
		if f.task == "monitor" && f.order.Interval == 0 {
			ask(f.node, f.order.Rsc)
		}
	}
	return out
}

// probed reports whether a node has answered every probe. A plan does not repeat one that is under way, and the node must not
// leave before it is known what runs there. The answer makes another plan.
func (m *Machine) probed(node string) bool {
	for _, f := range m.flights {
		if f.node == node && f.task == "monitor" && f.order.Interval == 0 {
			return false
		}
	}
	return true
}

// asks reports whether an action is a probe.
func asks(a *graph.Action) bool {
	return a.Resource != nil && a.Task == "monitor" && (a.Meta("interval") == "" || a.Meta("interval") == "0")
}

// hasResource reports whether the configuration contains what the history knows under a name. Only the instances of a unique clone have
// numbers there: what has become one, or is none any more, is not probed under its old name.
func (m *Machine) hasResource(rsc string) bool {
	name, number, _ := strings.Cut(rsc, ":")
	for top := range m.configSection("resources").Tags() {
		switch has := find(top, step{"primitive", name}) != nil; {
		case top.Name == "bundle" && (has || strings.HasPrefix(name, top.ID()+"-")):
			return true
		case !has:
		case !m.unique(top):
			return number == ""
		default:
			n, err := strconv.Atoi(number)
			return err == nil && n < m.instances(top)
		}
	}
	return false
}

// unique reports whether a resource is a clone whose instances differ. Only OCF agents and fence agents can tell theirs apart.
func (m *Machine) unique(top *cibxml.Element) bool {
	if top.Name != "clone" && top.Name != "master" {
		return false
	}
	is := value.IsTrue(cib.CloneMeta(m.config, top)["globally-unique"])
	top.Walk(func(e *cibxml.Element) bool {
		class := strings.ToLower(e.Get("class"))
		is = is && (class == "" || class == "ocf" || class == "stonith")
		return is
	})
	return is
}

// instances is how many a clone has.
func (m *Machine) instances(clone *cibxml.Element) int {
	if n, err := strconv.Atoi(cib.CloneMeta(m.config, clone)["clone-max"]); err == nil {
		return n
	}
	return len(slices.Collect(m.configSection("nodes").Tags("node")))
}

// prolong waits longer for an operation when its node gives it more time than was ordered. That happens when it ends a
// resource that was started with a longer timeout than is configured now.
func (m *Machine) prolong(now time.Time, l api.Longer) {
	if f := m.flights[l.Key]; f != nil {
		f.order.Timeout, f.since = l.Timeout, now
		m.prolongAll()
	}
}

// prolongAll repeats that for a new transition, which knows only the configured timeouts.
func (m *Machine) prolongAll() {
	if m.plan.engine == nil {
		return
	}
	for _, f := range m.flights {
		if f.action != 0 && f.number == m.plan.number {
			m.plan.engine.Prolong(f.action, f.since.Add(time.Duration(f.order.Timeout)*time.Millisecond))
		}
	}
}
