// Package inflight tracks the actions that the DC has dispatched, across transitions, and judges their results.
//
// An action runs once, even if it is sent twice, and never overtakes another one for its resource.
package inflight

import (
	"cmp"
	"iter"
	"maps"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/cluster"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/effect"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/join"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/livestatus"
	"github.com/holdfast-ha/holdfast/crmd/incident"
	"github.com/holdfast-ha/holdfast/crmd/transition"
	"github.com/holdfast-ha/holdfast/sched/graph"
)

// Input is an event for the machine.
type Input interface{ input() }

type (
	// Reset forgets everything. The actions continue, and the next DC finds their results in the history.
	Reset struct{}
	// Launch dispatches an operation. Other parts ask for it as an output.
	Launch struct {
		Action Action
		Text   string          // for the timeline
		Began  *incident.Began // nil if no incident needs it
	}
	// Track records an action that another part carries out: a fence. That part asks for it as an output.
	Track struct{ Action Action }
	// Untrack forgets such an action.
	Untrack struct{ Key string }
	// Adopt makes in-flight actions count for these actions of a new transition, and for no others.
	Adopt struct{ Actions []*graph.Action }
	// Inherit takes over the operations that a node runs for an earlier DC.
	Inherit struct {
		Node    string
		Running []api.Order
	}
	// Resend repeats the orders that a node does not mention after its connection broke. It recognises duplicates.
	Resend struct {
		Node    string
		Running []api.Order
	}
	// Reported says that a node has replaced its history of a resource, or of all if Resource is "". It may have
	// written that before it received an order.
	Reported struct{ Node, Resource string }
	// Prolong says that a node gives an operation more time, because its resource was started with a longer timeout.
	Prolong struct {
		Node string
		api.Longer
	}
	// NodeLost ends what is in flight on a node, except its fence.
	NodeLost struct{ Node string }
	// Stalled restarts all timeouts with the next plan: results may have waited for this node.
	Stalled struct{}
)

func (Reset) input()    {}
func (Launch) input()   {}
func (Track) input()    {}
func (Untrack) input()  {}
func (Adopt) input()    {}
func (Inherit) input()  {}
func (Resend) input()   {}
func (Reported) input() {}
func (Prolong) input()  {}
func (NodeLost) input() {}
func (Stalled) input()  {}

// Prolonged says that an action has a new deadline.
type Prolonged struct{}

func (Launch) Effect()    {}
func (Track) Effect()     {}
func (Untrack) Effect()   {}
func (Prolonged) Effect() {}

// Machine is the table of in-flight actions. The job limits keep it small.
type Machine struct {
	c       *cluster.State
	members *join.Machine
	actions map[string]*Action // by transition key
	index   index
	serial  int
	out     effect.List
}

// New returns an empty table.
func New(c *cluster.State, members *join.Machine) *Machine {
	return &Machine{c: c, members: members, actions: make(map[string]*Action), index: make(index)}
}

// Step takes an input and returns what follows from it.
func (m *Machine) Step(now time.Time, in Input) []effect.Output {
	switch in := in.(type) {
	case Reset:
		clear(m.actions)
		clear(m.index)
	case Launch:
		m.launch(in)
	case Track:
		m.put(&in.Action)
	case Untrack:
		m.remove(in.Key)
	case Adopt:
		m.adopt(now, in.Actions)
	case Inherit:
		m.inherit(in)
	case Resend:
		for _, a := range m.List(in.Node, "") {
			if !slices.ContainsFunc(in.Running, func(o api.Order) bool { return o.Key == a.Order.Key }) {
				a.Since = time.Time{}
				m.out.Add(effect.Send{Node: in.Node, Order: a.retry()})
			}
		}
	case Reported:
		for _, a := range m.List(in.Node, in.Resource) {
			m.markPending(a)
		}
	case Prolong:
		if a := m.actions[in.Key]; a != nil && a.Node == in.Node {
			a.Order.Timeout, a.Since = in.Timeout, now
			m.out.Add(Prolonged{})
		}
	case NodeLost:
		for _, a := range m.List(in.Node, "") {
			m.remove(a.Order.Key)
		}
	case Stalled:
		for _, a := range m.actions {
			a.Since = time.Time{}
		}
	case Result:
		m.judge(now, in)
	case Expired:
		m.expire(now, in.Action)
	}
	return m.out.Take()
}

func (m *Machine) add(a Action) *Action {
	m.serial++
	a.serial = m.serial
	m.put(&a)
	return &a
}

func (m *Machine) launch(in Launch) {
	a := m.add(in.Action)
	if m.members.Member(a.Node) != nil {
		m.markPending(a)
	}
	if len(m.index[a.Node][a.Order.Rsc]) > 1 {
		m.out.Add(Prolonged{})
	}
	m.out.Add(effect.Note{Kind: "op-start", Subject: a.Order.Rsc, Text: in.Text})
	if in.Began != nil {
		m.out.Record(*in.Began)
	}
	m.out.Add(effect.Send{Node: a.Node, Order: a.Order})
}

// markPending records a start before the node reports it. A plan that is made meanwhile must not start the resource
// elsewhere, especially if the node is lost together with the order.
func (m *Machine) markPending(a *Action) {
	if a.Order.Kind != api.OrderOp || !livestatus.Activates(a.Order.Task) {
		return
	}
	key, _ := lrm.ParseKey(a.Order.Key)
	n := m.c.EditStatus(a.Node)
	if r := n.Resource(a.Order.Rsc); !r.HasOp(func(op lrm.Op) bool { return op.Transition == key }) {
		n.SetResource(r.WithPending(a.describe()))
	}
}

func (m *Machine) adopt(now time.Time, planned []*graph.Action) {
	byWork := make(map[transition.Work]*graph.Action, len(planned))
	for _, p := range planned {
		byWork[transition.WorkOf(p)] = p
	}
	for _, a := range m.actions {
		a.ID = 0
		if p := byWork[a.Work]; p != nil {
			a.ID, a.Transition = p.ID, m.c.Transition
			a.Outdated = a.Order.Meta["migrate_target"] != p.Meta("migrate_target")
			// Without quorum a remote node can stay disconnected, with its result, for longer than any timeout.
			x := m.members.Member(a.Node)
			if a.Since.IsZero() || x != nil && x.IsRemote && !x.IsReady() && !isFence(a) {
				a.Since = now
			}
		}
	}
}

// inherit keeps the order of dispatch, because the last operation of a resource says what becomes of it.
func (m *Machine) inherit(in Inherit) {
	transitionOf := func(o api.Order) int { key, _ := lrm.ParseKey(o.Key); return key.Transition }
	byTransition := func(a, b api.Order) int { return cmp.Compare(transitionOf(a), transitionOf(b)) }
	for _, o := range slices.SortedStableFunc(slices.Values(in.Running), byTransition) {
		if m.actions[o.Key] == nil {
			a := Unplanned(in.Node, o)
			key, _ := lrm.ParseKey(o.Key)
			key.Action += KeyRange
			a.Arrival = o
			a.Arrival.Key, a.Arrival.Task = key.String(), "migrate_from"
			m.add(a)
		}
	}
}

// KeyRange is more than the number of actions in any plan. Keys of derived orders are offset by multiples of it.
const KeyRange = 1 << 24

// Get returns the action with a transition key, for reading; nil if there is none.
func (m *Machine) Get(key string) *Action { return m.actions[key] }

// All yields every action for reading, in no particular order.
func (m *Machine) All() iter.Seq[*Action] { return maps.Values(m.actions) }

// Has reports whether any action satisfies a condition.
func (m *Machine) Has(matches func(*Action) bool) bool {
	for _, a := range m.actions {
		if matches(a) {
			return true
		}
	}
	return false
}

// ListUnanswered returns what a node must get again before an order. If a stop overtook a lost start, the resource
// would be started elsewhere, and here as well.
func (m *Machine) ListUnanswered(node string, o api.Order) (earlier []api.Order) {
	if o.Rsc == "" {
		return nil
	}
	for _, a := range m.List(node, o.Rsc) {
		if a.Order.Key == o.Key {
			break
		}
		earlier = append(earlier, a.retry())
	}
	return earlier
}

// stateChanges are the tasks that a new plan must contain while they are in flight, so that their dependents wait.
var stateChanges = []string{"start", "stop", "promote", "demote", "reload", "reload-agent"}

// ChangesState reports whether the action is one of them.
func (a *Action) ChangesState() bool {
	return a.Order.Kind == api.OrderOp && slices.Contains(stateChanges, a.Order.Task)
}

// ListForPlan returns the operations that the scheduler has to know of.
func (m *Machine) ListForPlan() (list []lrm.InFlight) {
	for _, a := range m.List("", "") {
		if a.ChangesState() {
			list = append(list, a.describe())
		}
	}
	return list
}
