// Package notification sends the post-notifications of clones that no plan contains: those of a transition that was
// superseded, and those that an earlier DC owed. The scheduler only plans notifications for what is still to be done,
// so a database replica would not follow its new primary before the next monitor.
package notification

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/cluster"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/effect"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/inflight"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/join"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/livestatus"
	"github.com/holdfast-ha/holdfast/crmd/transition"
	"github.com/holdfast-ha/holdfast/sched/graph"
)

// Input is an event for the machine.
type Input interface{ input() }

type (
	// Reset forgets everything, because the DC has changed.
	Reset struct{}
	// Joined has the pre-notifications on a node that no post-notification has followed.
	Joined struct {
		Node string
		Open []api.Order
	}
	// Superseded hands over a transition for which another is being planned. Its actions may end before that begins.
	Superseded struct{ Engine *transition.Engine }
	// Done is the result of an action of the last transition.
	Done effect.Done
	// Planned begins a new transition. If it awaits probes, what an earlier DC owed waits for the next one.
	Planned struct {
		Graph        *graph.Graph
		AwaitsProbes bool
	}
)

func (Reset) input()      {}
func (Joined) input()     {}
func (Superseded) input() {}
func (Done) input()       {}
func (Planned) input()    {}

// Machine knows the notifications that are owed.
type Machine struct {
	c          *cluster.State
	members    *join.Machine
	superseded *transition.Engine
	inherited  map[string][]api.Order // by node
	// delegated are inherited notifications that the last plan contains, until it has sent them.
	delegated []delegation
	out       effect.List
}

type delegation struct {
	node   string
	pre    api.Order
	action int // the planned post-notification
}

// New returns a machine that owes nothing.
func New(c *cluster.State, members *join.Machine) *Machine {
	return &Machine{c: c, members: members, inherited: make(map[string][]api.Order)}
}

// Step takes an input and returns what follows from it.
func (m *Machine) Step(now time.Time, in Input) []effect.Output {
	switch in := in.(type) {
	case Reset:
		m.superseded, m.delegated = nil, nil
		clear(m.inherited)
	case Joined: // this DC's own transitions follow up its own notifications
		m.delegated = slices.DeleteFunc(m.delegated, func(d delegation) bool { return d.node == in.Node })
		m.inherited[in.Node] = slices.DeleteFunc(slices.Clone(in.Open), func(o api.Order) bool {
			key, err := lrm.ParseKey(o.Key)
			return err != nil || key.UUID == m.c.UUID
		})
	case Superseded:
		m.superseded = in.Engine
		m.superseded.Yield()
		m.advanceSuperseded(now, transition.Wake{})
	case Done:
		m.endDelegation(in.Action)
		m.advanceSuperseded(now, transition.Done(in))
	case Planned:
		m.keepFenceNotices()
		m.reclaimDelegated()
		if m.superseded = nil; !in.AwaitsProbes {
			m.sendInherited(in.Graph)
		}
	}
	return m.out.Take()
}

func (m *Machine) advanceSuperseded(now time.Time, in transition.Input) {
	if m.superseded == nil {
		return
	}
	for _, o := range m.superseded.Step(now, in) {
		if run, ok := o.(transition.Run); ok && run.Action.Resource != nil && m.members.Member(run.Action.Node) != nil {
			l := inflight.NewLaunch(m.c, run.Action, run.Waited)
			l.Action.Since = now
			m.out.Add(l)
		}
	}
}

// keepFenceNotices takes over the superseded transition's unsent notifications of instances that a fence has stopped.
// Unlike any other stop, a fence does not wait for the pre-notifications, so the next plan may lack both.
func (m *Machine) keepFenceNotices() {
	if m.superseded == nil {
		return
	}
	for _, a := range m.superseded.ListWaiting() {
		if a.Kind != graph.Pseudo && a.Meta("notify_type") == "post" && a.Meta("notify_operation") == "stop" &&
			slices.ContainsFunc(strings.Fields(a.Meta("notify_stop_uname")), m.isDown) {
			m.inherited[a.Node] = append(m.inherited[a.Node], inflight.NewOrder(m.c, a, 0))
		}
	}
}

func (m *Machine) endDelegation(action int) {
	m.delegated = slices.DeleteFunc(m.delegated, func(d delegation) bool { return d.action == action })
}

// reclaimDelegated takes over the notifications that the last plan has not sent. The next one may lack them.
func (m *Machine) reclaimDelegated() {
	if m.superseded != nil {
		for _, a := range m.superseded.Pending() {
			m.endDelegation(a.ID)
		}
	}
	for _, d := range m.delegated {
		if !slices.ContainsFunc(m.inherited[d.node], func(o api.Order) bool {
			return o.Rsc == d.pre.Rsc && o.Meta["notify_operation"] == d.pre.Meta["notify_operation"]
		}) {
			m.inherited[d.node] = append(m.inherited[d.node], d.pre)
		}
	}
	m.delegated = nil
}

// isDown reports whether a node was fenced or has shut down, and has not joined since.
func (m *Machine) isDown(node string) bool {
	return m.c.StatusOf(node).State().Expected == livestatus.Down
}

// outcomes have, for each operation, its name in a post-notification's key, and what a probe answers afterwards.
var outcomes = map[string]struct {
	name  string
	probe lrm.RC
}{
	"start": {"running", lrm.RCOK}, "stop": {"stopped", lrm.RCNotRunning},
	"promote": {"promoted", lrm.RCPromoted}, "demote": {"demoted", lrm.RCOK},
}

func (m *Machine) sendInherited(g *graph.Graph) {
	id := 0
	for _, s := range g.Synapses {
		id = max(id, s.Action.ID)
	}
	owed := m.inherited
	m.inherited = make(map[string][]api.Order)
	for _, node := range slices.Sorted(maps.Keys(owed)) {
		for _, o := range owed[node] {
			if a := findPlanned(g, node, o); a != nil {
				m.delegated = append(m.delegated, delegation{node, o, a.ID})
				continue
			}
			isPerformed, isPending := m.checkOperation(o)
			if isPending {
				m.inherited[node] = append(m.inherited[node], o)
			}
			if !isPerformed || !m.members.Member(node).IsReady() {
				continue
			}
			id++
			task := o.Meta["notify_operation"]
			o.Key, o.Meta = m.c.TransitionKey(&graph.Action{ID: id}).String(), maps.Clone(o.Meta)
			o.Meta["notify_type"], o.Meta["notify_key_type"] = "post", "post"
			o.Meta["notify_key_operation"] = outcomes[task].name
			m.out.Add(inflight.Launch{Action: inflight.Unplanned(node, o),
				Text: lrm.OpKey(o.Rsc, "post_notify_"+task, 0) + " on " + node +
					", a notification that an earlier transition did not send"})
		}
	}
}

// findPlanned returns the post-notification of a plan that follows up a pre-notification, or nil.
func findPlanned(g *graph.Graph, node string, pre api.Order) *graph.Action {
	for _, s := range g.Synapses {
		a := s.Action
		if a.Task == graph.TaskNotify && a.Node == node && a.Resource != nil && a.Resource.ID == pre.Rsc &&
			a.Meta("notify_type") == "post" && a.Meta("notify_operation") == pre.Meta["notify_operation"] {
			return a
		}
	}
	return nil
}

// checkOperation reports whether the announced operation is the last thing that has happened to its instances, or a
// probe has found them as it leaves them. A fence counts as a stop. isPending is set if only results are missing.
func (m *Machine) checkOperation(pre api.Order) (isPerformed, isPending bool) {
	task := pre.Meta["notify_operation"]
	names := strings.Fields(pre.Meta["notify_"+task+"_resource"])
	nodes := strings.Fields(pre.Meta["notify_"+task+"_uname"])
	for i, node := range nodes {
		name := pre.Rsc
		if i < len(names) && livestatus.IsInstance(name) {
			name = names[i]
		}
		last := m.c.StatusOf(node).Resource(name).Last()
		if task == "stop" && last == nil && m.isDown(node) {
			continue
		}
		if last != nil && last.Task == task && last.Status == lrm.Pending {
			isPending = true
		} else if last == nil ||
			!(last.Task == task && last.RC == lrm.RCOK || last.Task == "monitor" && last.RC == outcomes[task].probe) {
			return false, false
		}
	}
	return len(nodes) > 0 && !isPending, isPending
}
