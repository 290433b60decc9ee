package controller

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/crmd/incident"
	"github.com/holdfast-ha/holdfast/crmd/status"
	"github.com/holdfast-ha/holdfast/crmd/transition"
	"github.com/holdfast-ha/holdfast/sched/graph"
)

// noteMigration remembers with what a resource was sent to another node, until that node has taken it over or stopped it.
func (m *Machine) noteMigration(node string, f *flight, ok bool) {
	switch o := f.order; {
	case o.Task == "migrate_to":
		m.migrated[o.Rsc] = o // also when it has failed, because the resource may be on either node then
		if ok {
			m.arriving[o.Rsc] = f.next
		}
	case ok && m.arrives(node, o):
		delete(m.migrated, o.Rsc)
	}
}

// arrivalOf returns the action by which another node takes over what an action sends to it, nil for any other action.
func (m *Machine) arrivalOf(a *graph.Action) *graph.Action {
	if a.Task != "migrate_to" {
		return nil
	}
	for _, s := range m.plan.graph.Synapses {
		if b := s.Action; b.Task == "migrate_from" && b.Resource != nil && b.Resource.ID == a.Resource.ID && b.Node == a.Meta("migrate_target") {
			return b
		}
	}
	return nil
}

// beyond is more than the number of actions that a plan has.
const beyond = 1 << 24

// arrivalAfter is the order by which a node takes over what another DC has had sent to it.
func arrivalAfter(sent api.Order) api.Order {
	key, _ := lrm.ParseKey(sent.Key)
	key.Action += beyond
	sent.Key, sent.Task = key.String(), "migrate_from"
	return sent
}

// takeOver has nodes take over what was sent to them by a transition that has ended since. The scheduler would have a resource that has
// only been sent stopped where it was, and take what it needs from it where it is.
func (m *Machine) takeOver() {
	if p := &m.plan; p.engine != nil && p.aborted.IsZero() {
		return
	}
	for _, rsc := range slices.Sorted(maps.Keys(m.arriving)) {
		o := m.arriving[rsc]
		delete(m.arriving, rsc)
		node := o.Meta["migrate_target"]
		if x := m.members[node]; x == nil || !x.seen || m.ended(x.Member) {
			continue
		}
		f := &flight{node: node, task: o.Task, work: transition.ResourceWork(node, rsc, o.Task, o.Meta), order: o}
		m.launch(f)
		m.note("op-start", rsc, fmt.Sprintf("%s on %s, its migration target", lrm.OpKey(rsc, o.Task, 0), node))
		m.happened(incident.Began{Key: o.Key, Task: o.Task, Resource: rsc, Node: node, Changes: true})
		m.send(node, f.order)
	}
}

// arrives reports whether an order is the first that a node gets for a resource which was sent to it.
func (m *Machine) arrives(node string, o api.Order) bool {
	return slices.Contains([]string{"migrate_from", "stop"}, o.Task) && m.migrated[o.Rsc].Meta["migrate_target"] == node
}

// asMigrated returns an order with the agent and the parameters that it needs. When the configuration has changed during a migration,
// the resource still runs as it was sent. Its new node has to know that, or it will never be able to stop it.
func (m *Machine) asMigrated(node string, o api.Order) api.Order {
	if sent := m.migrated[o.Rsc]; m.arrives(node, o) {
		o.Class, o.Provider, o.Type, o.Params = sent.Class, sent.Provider, sent.Type, sent.Params
	}
	return o
}

// noteSent remembers what a node was sending away when it was fenced. The running plan may have had it stopped on the other node before it arrived, so
// nothing more of that plan begins.
func (m *Machine) noteSent(now time.Time, node string) {
	maps.DeleteFunc(m.unheard, func(_, target string) bool { return target == node })
	for x := range status.Find(m.status, m.statusNode(node)).Child("lrm").Child("lrm_resources").Tags("lrm_resource") {
		if op := x.Find("lrm_rsc_op", lrm.OpKey(x.ID(), "migrate_to", 0)); op != nil && op.Get("op-status") == strconv.Itoa(int(lrm.Pending)) {
			m.unheard[x.ID()] = op.Get("migrate_target")
			m.wantAtOnce("A migration was interrupted")
			m.tendEngine(now)
		}
	}
}

// noteArrived remembers what was sent to a node that never got the order to take it over. It is there, and the node does not know.
func (m *Machine) noteArrived(a api.Enlisted) {
	for x := range status.Find(m.status, m.statusNode(a.Node)).Child("lrm").Child("lrm_resources").Tags("lrm_resource") {
		op := x.Find("lrm_rsc_op", lrm.OpKey(x.ID(), "migrate_from", 0))
		if op == nil || op.Get("op-status") != strconv.Itoa(int(lrm.Pending)) {
			continue
		}
		key := op.Get("transition-key")
		got := slices.ContainsFunc(a.Running, func(o api.Order) bool { return o.Key == key }) ||
			slices.ContainsFunc(a.History, func(text string) bool { return strings.Contains(text, key) })
		if !got {
			m.unheard[x.ID()] = a.Node
		}
	}
}

// lookThere has resources probed on the nodes to which they may have been sent: what these have said before does not count.
func (m *Machine) lookThere() {
	for _, rsc := range slices.Sorted(maps.Keys(m.unheard)) {
		node := m.unheard[rsc]
		if x := m.members[node]; x == nil || x.state != ready || m.stopping(node, rsc) {
			continue
		}
		delete(m.unheard, rsc)
		if x := status.Resource(m.status, m.statusNode(node), rsc); x != nil && !active(x) && len(m.flightsOf(node, rsc)) == 0 && !m.sending(rsc) {
			m.status = status.SetResource(m.status, m.statusNode(node), rsc, nil)
			m.send(node, api.Order{Kind: api.OrderDelete, Rsc: rsc})
			m.note("sent", rsc, fmt.Sprintf("%s may have migrated to %s; probing it there", rsc, node))
		}
	}
}

// onItsWay reports whether a resource is being sent from one node to another, and the running transition is not about that. Until it is
// known how that went, the resource may be on either node, and a stop on one of them would leave it on the other. The answer makes
// another plan.
func (m *Machine) onItsWay(node, rsc string) bool {
	for _, f := range m.flights {
		if f.order.Rsc == rsc && strings.HasPrefix(f.task, "migrate_") {
			return f.action == 0 || f.outdated
		}
	}
	x := status.Resource(m.status, m.statusNode(node), rsc)
	if x == nil {
		return false
	}
	op := x.Find("lrm_rsc_op", lrm.OpKey(rsc, "migrate_to", 0))
	return op != nil && op.Get("op-status") == strconv.Itoa(int(lrm.Pending))
}

// stopping reports whether a node has been ordered to stop a resource. What arrives after the stop has begun stays.
func (m *Machine) stopping(node, rsc string) bool {
	return slices.ContainsFunc(m.flightsOf(node, rsc), func(f *flight) bool { return f.task == "stop" })
}

// lookFirst keeps a transition from starting a resource of which it is not known yet where it is: a probe or a migration is in flight that
// the transition does not wait for, or it is to be looked for when a stop has ended. The results make another plan.
func (m *Machine) lookFirst() {
	unknown := make(map[string]bool)
	for _, f := range m.flights {
		o := f.order
		switch probe := f.task == "monitor" && o.Interval == 0; {
		case f.action == 0 && (probe || strings.HasPrefix(f.task, "migrate_")):
			unknown[o.Rsc] = true
		case f.task == "stop" && m.unheard[o.Rsc] == f.node:
			unknown[o.Rsc] = true
			if f.action != 0 {
				m.plan.later = "A migration was interrupted"
			}
		}
	}
	m.plan.engine.Leave(func(a *graph.Action) bool { return a.Task == "start" && a.Resource != nil && unknown[a.Resource.ID] })
}

// sending reports whether a resource is being sent away. The result says where it is.
func (m *Machine) sending(rsc string) bool {
	return slices.ContainsFunc(m.flightsOf("", rsc), func(f *flight) bool { return f.task == "migrate_to" })
}

// sentTo reports whether a resource is being sent to a node, which would take it along if it left now. The answer makes another plan.
func (m *Machine) sentTo(node string) bool {
	for _, f := range m.flights {
		if f.task == "migrate_to" && f.order.Meta["migrate_target"] == node {
			return true
		}
	}
	return false
}

// inOrderOfTime returns the status section in which what the new node of a resource has said before the resource was sent to it is older
// than that. The scheduler compares the times of both nodes, whose clocks may differ; it would take the resource for stopped there.
func (m *Machine) inOrderOfTime(section *cibxml.Element) *cibxml.Element {
	for _, rsc := range slices.Sorted(maps.Keys(m.migrated)) {
		o := m.migrated[rsc]
		from := status.Resource(section, m.statusNode(o.Meta["migrate_source"]), rsc)
		to := m.statusNode(o.Meta["migrate_target"])
		there := status.Resource(section, to, rsc)
		if from == nil || there == nil {
			continue
		}
		op := from.Find("lrm_rsc_op", lrm.OpKey(rsc, "migrate_to", 0))
		if op == nil {
			continue
		}
		sent, err := strconv.ParseInt(op.Get("last-rc-change"), 10, 64)
		if err != nil {
			continue
		}
		next := there
		for e := range there.Tags("lrm_rsc_op") {
			if at, err := strconv.ParseInt(e.Get("last-rc-change"), 10, 64); err == nil && at >= sent {
				next = next.WithChild(e, e.WithAttr("last-rc-change", strconv.FormatInt(sent-1, 10)))
			}
		}
		if next != there {
			section = status.SetResource(section, to, rsc, next)
		}
	}
	return section
}
