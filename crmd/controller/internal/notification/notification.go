// Package notification sends the post-notifications of clones that no plan contains. The scheduler only plans
// notifications for what is still to be done, and only to instances that it knows to be active, so a database replica
// would not follow its new primary before the next monitor.
//
// An instance that got a pre-notification is owed the post-notification until that is dispatched, or its own stop.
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
	// Dispatched is an order that was sent to a node.
	Dispatched struct {
		Node  string
		Order api.Order
	}
	// Superseded hands over a transition for which another is being planned. Its actions may end before that begins.
	Superseded struct{ Engine *transition.Engine }
	// Done is the result of an action of the last transition.
	Done effect.Done
	// Planned begins a new transition. If it awaits probes, what is owed waits for its end.
	Planned struct {
		Graph        *graph.Graph
		AwaitsProbes bool
	}
	// Finished is the end of a transition that no other follows.
	Finished struct{}
)

func (Reset) input()      {}
func (Joined) input()     {}
func (Dispatched) input() {}
func (Superseded) input() {}
func (Done) input()       {}
func (Planned) input()    {}
func (Finished) input()   {}

// Machine knows the notifications that are owed.
type Machine struct {
	c          *cluster.State
	members    *join.Machine
	superseded *transition.Engine
	owed       map[string][]api.Order // pre-notifications by node, one for each resource and operation
	lastID     int                    // of the actions in the current transition, so that keys are unique
	out        effect.List
}

// New returns a machine that owes nothing.
func New(c *cluster.State, members *join.Machine) *Machine {
	return &Machine{c: c, members: members, owed: make(map[string][]api.Order)}
}

// Step takes an input and returns what follows from it.
func (m *Machine) Step(now time.Time, in Input) []effect.Output {
	switch in := in.(type) {
	case Reset:
		m.superseded = nil
		clear(m.owed)
	case Joined:
		m.owed[in.Node] = slices.Clone(in.Open)
	case Dispatched:
		m.trackOrder(in.Node, in.Order)
	case Superseded:
		m.superseded = in.Engine
		m.superseded.Yield()
		m.advanceSuperseded(now, transition.Wake{})
	case Done:
		m.advanceSuperseded(now, transition.Done(in))
	case Planned:
		m.keepFenceNotices()
		m.superseded, m.lastID = nil, 0
		for _, s := range in.Graph.Synapses {
			m.lastID = max(m.lastID, s.Action.ID)
		}
		if !in.AwaitsProbes {
			m.sendOwed(in.Graph)
		}
	case Finished:
		m.sendOwed(&graph.Graph{})
	}
	return m.out.Take()
}

func (m *Machine) trackOrder(node string, o api.Order) {
	switch {
	case o.Task == "stop":
		m.owed[node] = slices.DeleteFunc(m.owed[node], func(pre api.Order) bool { return pre.Rsc == o.Rsc })
	case o.Task == graph.TaskNotify && o.Meta["notify_type"] == "pre":
		m.addOwed(node, o)
	case o.Task == graph.TaskNotify:
		m.removeOwed(node, o)
	}
}

func (m *Machine) addOwed(node string, o api.Order) {
	m.removeOwed(node, o)
	m.owed[node] = append(m.owed[node], o)
}

func (m *Machine) removeOwed(node string, o api.Order) {
	m.owed[node] = slices.DeleteFunc(m.owed[node], func(pre api.Order) bool {
		return pre.Rsc == o.Rsc && pre.Meta["notify_operation"] == o.Meta["notify_operation"]
	})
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
			m.addOwed(a.Node, inflight.NewOrder(m.c, a, 0))
		}
	}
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

// sendOwed sends the notifications whose operation is over, unless the plan does. It drops those of an operation that
// has not happened once a plan has nothing to do for the resource.
func (m *Machine) sendOwed(g *graph.Graph) {
	posts, resources := indexPlan(g)
	owed := m.owed
	m.owed = make(map[string][]api.Order)
	for _, node := range slices.Sorted(maps.Keys(owed)) {
		for _, o := range owed[node] {
			if posts[postNotification{node, o.Rsc, o.Meta["notify_operation"]}] {
				m.addOwed(node, o)
				continue
			}
			isPerformed, isPending := m.checkOperation(o)
			if isPending || !isPerformed && resources[o.Rsc] {
				m.addOwed(node, o)
			}
			if !isPerformed || !m.members.Member(node).IsReady() {
				continue
			}
			m.lastID++
			task := o.Meta["notify_operation"]
			o.Key, o.Meta = m.c.TransitionKey(&graph.Action{ID: m.lastID}).String(), maps.Clone(o.Meta)
			o.Meta["notify_type"], o.Meta["notify_key_type"] = "post", "post"
			o.Meta["notify_key_operation"] = outcomes[task].name
			m.out.Add(inflight.Launch{Action: inflight.Unplanned(node, o),
				Text: lrm.OpKey(o.Rsc, "post_notify_"+task, 0) + " on " + node +
					", a notification that an earlier transition did not send"})
		}
	}
}

// postNotification identifies a post-notification by its recipient and its operation.
type postNotification struct{ node, resource, operation string }

// indexPlan returns the post-notifications of a plan, and the resources for which it has any action.
func indexPlan(g *graph.Graph) (posts map[postNotification]bool, resources map[string]bool) {
	posts, resources = make(map[postNotification]bool), make(map[string]bool)
	for _, s := range g.Synapses {
		a := s.Action
		if a.Resource == nil {
			continue
		}
		resources[a.Resource.ID] = true
		if a.Task == graph.TaskNotify && a.Meta("notify_type") == "post" {
			posts[postNotification{a.Node, a.Resource.ID, a.Meta("notify_operation")}] = true
		}
	}
	return posts, resources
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
