// Package migration sees live migrations through, across transitions and changes of DC. Until the target has reported,
// the resource may be on either node.
package migration

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/cluster"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/effect"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/incarnation"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/inflight"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/join"
	"github.com/holdfast-ha/holdfast/crmd/incident"
	"github.com/holdfast-ha/holdfast/sched/graph"
)

// Input is an event for the machine.
type Input interface{ input() }

type (
	// Reset forgets everything, because the DC has changed.
	Reset struct{}
	// Planned begins a new transition.
	Planned struct{ Graph *graph.Graph }
	// Begin is a migrate_to of the running transition. It is dispatched when the target has acknowledged it: if the DC
	// and the source are lost, only the target can tell the next DC that the resource may be there.
	Begin struct {
		Action *graph.Action
		Waited time.Duration
	}
	// Acknowledged is the target's answer. An older version says that it does not know the order, which will do.
	Acknowledged struct {
		Key string
		// Proceed is false if the transition has ended meanwhile.
		Proceed bool
	}
	// Dispatched is any operation that is about to be sent.
	Dispatched struct{ Action *inflight.Action }
	// Landed is the result of any in-flight operation.
	Landed inflight.Landed
	// Complete dispatches the migrate_from for each migration whose transition has ended. The scheduler would stop the
	// resource only on the source, and stop what it needs on the target.
	Complete struct{}
	// Reprobe has resources probed on the nodes to which they may have migrated.
	Reprobe struct{}
	// Joined is a node's answer to the DC, before its history has replaced the one in the status.
	Joined struct {
		Node   string
		Answer *api.Enlisted
	}
	// Reconnected says that a member may have missed orders.
	Reconnected struct{ Node string }
	// Left is a clean shutdown of a member, both when it is ordered and when it is over.
	Left struct{ Node string }
	// Fenced comes before the node's history is deleted.
	Fenced struct{ Node string }
)

func (Reset) input()        {}
func (Planned) input()      {}
func (Begin) input()        {}
func (Acknowledged) input() {}
func (Dispatched) input()   {}
func (Landed) input()       {}
func (Complete) input()     {}
func (Reprobe) input()      {}
func (Joined) input()       {}
func (Reconnected) input()  {}
func (Left) input()         {}
func (Fenced) input()       {}

// Machine is the DC's record of live migrations.
type Machine struct {
	c            *cluster.State
	incarnations *incarnation.Machine
	members      *join.Machine
	flights      *inflight.Machine
	out          effect.List

	graph     *graph.Graph
	announced map[string]Begin // by the key of the announcement
	// By resource:
	sent     map[string]api.Order // the migrate_to, until the target has reported on the resource
	closing  map[string]string    // the key of a probe or start that the target has got since then
	arrivals map[string]api.Order // the migrate_from that is due
	orphaned map[string]string    // the target of a migration whose source cannot report its result
}

// New returns a machine without migrations.
func New(c *cluster.State, incarnations *incarnation.Machine, members *join.Machine, f *inflight.Machine) *Machine {
	return &Machine{c: c, incarnations: incarnations, members: members, flights: f, announced: make(map[string]Begin),
		sent: make(map[string]api.Order), arrivals: make(map[string]api.Order), orphaned: make(map[string]string),
		closing: make(map[string]string)}
}

// Step takes an input and returns what follows from it.
func (m *Machine) Step(_ time.Time, in Input) []effect.Output {
	switch in := in.(type) {
	case Reset:
		*m = *New(m.c, m.incarnations, m.members, m.flights)
	case Planned:
		m.graph = in.Graph
		clear(m.announced)
	case Begin:
		m.begin(in)
	case Acknowledged:
		if b, known := m.announced[in.Key]; known && in.Proceed {
			m.out.Add(m.newLaunch(b))
		}
		delete(m.announced, in.Key)
	case Dispatched:
		m.noteDispatch(in.Action)
	case Landed:
		m.noteResult(in.Action, in.OK)
	case Complete:
		m.complete()
	case Reprobe:
		m.reprobe()
	case Joined:
		m.findUndelivered(in.Node, in.Answer)
	case Reconnected:
		for _, b := range m.announced {
			if b.Action.Meta("migrate_target") == in.Node {
				m.out.Replan("Node join: " + in.Node)
			}
		}
	case Left:
		m.assumeArrived(in.Node)
	case Fenced:
		m.findInterrupted(in.Node)
	}
	return m.out.Take()
}

// IsAnnouncement reports whether a result is the acknowledgement of a migration.
func (m *Machine) IsAnnouncement(node, key string) bool {
	b, known := m.announced[key]
	return known && b.Action.Meta("migrate_target") == node
}

func (m *Machine) begin(in Begin) {
	target := in.Action.Meta("migrate_target")
	if m.members.Member(target) == nil {
		m.out.Add(m.newLaunch(in))
		return
	}
	key := m.c.TransitionKey(in.Action)
	key.Action += 2 * inflight.KeyRange
	m.announced[key.String()] = in
	o := m.newLaunch(in).Action.Arrival
	m.out.Add(effect.Send{Node: target, Order: api.Order{Kind: api.OrderExpect, Key: key.String(),
		Rsc: in.Action.Resource.ID, Class: o.Class, Provider: o.Provider, Type: o.Type, Params: o.Params, Meta: o.Meta,
		Ends: o.Ends}})
}

func (m *Machine) newLaunch(b Begin) inflight.Launch {
	l := inflight.NewLaunch(m.c, b.Action, b.Waited)
	for _, s := range m.graph.Synapses {
		if a := s.Action; a.Task == "migrate_from" && a.Resource != nil && a.Resource.ID == b.Action.Resource.ID &&
			a.Node == b.Action.Meta("migrate_target") {
			l.Action.Arrival = inflight.NewOrder(m.c, a, 0)
			break
		}
	}
	return l
}

func (m *Machine) noteDispatch(a *inflight.Action) {
	if a.Task != "monitor" {
		delete(m.arrivals, a.Order.Rsc)
	}
	if m.sent[a.Order.Rsc].Meta["migrate_target"] == a.Node && (a.IsProbe() || a.Task == "start") {
		m.closing[a.Order.Rsc] = a.Order.Key
	}
	if m.orphaned[a.Order.Rsc] == a.Node {
		delete(m.orphaned, a.Order.Rsc)
	}
}

func (m *Machine) noteResult(a *inflight.Action, ok bool) {
	switch o := a.Order; {
	case o.Task == "migrate_to":
		m.sent[o.Rsc] = o // even after a failure, the resource may be on either node
		delete(m.closing, o.Rsc)
		if ok {
			m.arrivals[o.Rsc] = a.Arrival
		}
	case ok && (m.endsMigration(a.Node, o) || m.closing[o.Rsc] == o.Key):
		delete(m.closing, o.Rsc)
		delete(m.sent, o.Rsc)
		if a.IsProbe() { // until now, the scheduler has taken the resource for running on the source
			m.out.Replan("The target of a migration was probed")
		}
	}
}

// endsMigration reports whether an order is the first that the target of a migration gets for the resource.
func (m *Machine) endsMigration(node string, o api.Order) bool {
	return (o.Task == "migrate_from" || o.Task == "stop") && m.sent[o.Rsc].Meta["migrate_target"] == node
}

// AdaptOrder gives an order the agent and the parameters with which its resource has migrated. If the configuration has
// changed meanwhile, the target could otherwise never stop it.
func (m *Machine) AdaptOrder(node string, o api.Order) api.Order {
	if sent := m.sent[o.Rsc]; m.endsMigration(node, o) {
		o.Class, o.Provider, o.Type, o.Params = sent.Class, sent.Provider, sent.Type, sent.Params
	}
	return o
}

func (m *Machine) complete() {
	for _, resource := range slices.Sorted(maps.Keys(m.arrivals)) {
		o := m.arrivals[resource]
		node := o.Meta["migrate_target"]
		if x := m.members.Member(node); x != nil && x.HasJoined && !m.incarnations.IsFenced(x.Member) {
			m.out.Add(inflight.Launch{Action: inflight.Unplanned(node, o),
				Text:  fmt.Sprintf("%s on %s, its migration target", lrm.OpKey(resource, o.Task, 0), node),
				Began: &incident.Began{Key: o.Key, Task: o.Task, Resource: resource, Node: node, Changes: true}})
		}
	}
	clear(m.arrivals)
}
