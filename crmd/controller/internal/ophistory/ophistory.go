// Package ophistory keeps the nodes' operation histories in the status section. It also knows the resources that may be
// running although the status does not show them.
package ophistory

import (
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/cluster"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/effect"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/inflight"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/join"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/livestatus"
	"github.com/holdfast-ha/holdfast/sched/graph"
)

// Input is an event for the machine.
type Input interface{ input() }

type (
	// Added says that everything known of a member's crmd is void.
	Added struct{ Node string }
	// Joined replaces a node's whole history.
	Joined struct {
		Node   string
		Answer *api.Enlisted
	}
	// Left is a clean shutdown of a member.
	Left struct{ Node string }
	// Update changes the history of one resource. Recorded follows, unless it is unreadable.
	Update join.Update
	// Cleanup deletes histories, so that the resources are probed again. Cleaned follows.
	Cleanup struct {
		Ticket  int
		Request api.CleanupRequest
	}
	// Refresh deletes all histories of a node.
	Refresh struct{ Node string }
	// Clear is an action of the running transition that deletes a history or a fail count.
	Clear struct{ Action *graph.Action }
	// ShowRemoved puts unprobed resources into the status that have been removed from the configuration. No plan would
	// probe them, and they would run forever.
	ShowRemoved struct{}
	// Planned begins a new transition.
	Planned struct {
		Graph *graph.Graph
		// Outdated says that something has changed since the plan was made.
		Outdated bool
	}
)

func (Refresh) input()     {}
func (Clear) input()       {}
func (Added) input()       {}
func (Joined) input()      {}
func (Left) input()        {}
func (Update) input()      {}
func (Cleanup) input()     {}
func (ShowRemoved) input() {}
func (Planned) input()     {}

// Recorded says that the status contains an update.
type Recorded join.Update

// Cleaned answers Cleanup.
type Cleaned struct {
	Ticket int
	Reply  api.CleanupReply
}

func (Recorded) Effect() {}
func (Cleaned) Effect()  {}

// Machine owns the operation histories.
type Machine struct {
	c        *cluster.State
	members  *join.Machine
	flights  *inflight.Machine
	unprobed map[string]*unprobed // by node
	// unconfirmed are the resources whose history a node was told to delete, by node.
	unconfirmed map[string]map[string]bool
	// Of the last plan; see Misjudged and HasAssumed.
	misjudged   []lrm.Place
	assumed     bool
	awaitsHosts bool
	out         effect.List
}

// New returns a machine that knows of no unprobed resource.
func New(c *cluster.State, members *join.Machine, flights *inflight.Machine) *Machine {
	return &Machine{c: c, members: members, flights: flights, unprobed: make(map[string]*unprobed),
		unconfirmed: make(map[string]map[string]bool)}
}

// Step takes an input and returns what follows from it.
func (m *Machine) Step(_ time.Time, in Input) []effect.Output {
	switch in := in.(type) {
	case Added:
		delete(m.unprobed, in.Node)
		delete(m.unconfirmed, in.Node)
	case Joined:
		m.replaceHistory(in.Node, in.Answer)
		m.reconcileDeletions(in.Node, in.Answer.Unsent)
	case RetryDeletions:
		m.retryDeletions(in.Node)
	case Left:
		m.abandonProbes(in.Node)
	case Update:
		m.confirmDeletion(in.Node, in.Event)
		m.update(in)
	case Delete:
		m.requestDeletion(in)
	case Cleanup:
		m.out.Add(Cleaned{in.Ticket, m.cleanUp(in.Request)})
	case Refresh:
		m.deleteHistories(api.CleanupRequest{Node: in.Node, Refresh: true}, "")
	case Clear:
		m.clear(in.Action)
	case ShowRemoved:
		m.showRemoved()
	case Planned:
		m.takePlan(in)
	}
	return m.out.Take()
}

func (m *Machine) replaceHistory(node string, a *api.Enlisted) {
	delete(m.unprobed, node)
	for _, r := range m.parse(node, a.Unseen) {
		m.addUnprobed(node, r)
		m.unprobed[node].rolesUnknown = true
	}
	resources, before := m.parse(node, a.History), m.c.Status.Revision()
	n := m.c.EditStatus(node)
	if m.c.Options().ShutdownLock { // the node has forgotten what its clean shutdown has locked to it
		for _, r := range n.Resources() {
			if r.IsLocked() &&
				!slices.ContainsFunc(resources, func(o *livestatus.Resource) bool { return o.ID() == r.ID() }) {
				resources = append(resources, r.WithoutOps())
			}
		}
	}
	if !n.IsRemote() {
		n.Update(livestatus.Joined("enlisted"))
	}
	if !n.IsRemote() || len(resources)+len(n.Resources()) > 0 {
		n.SetResources(resources)
	}
	if m.c.Status.Revision() != before {
		m.out.Replan("Node join: " + node)
	}
}

func (m *Machine) parse(node string, texts []string) (resources []*livestatus.Resource) {
	for _, text := range texts {
		if r, err := livestatus.ParseResource(text); err != nil {
			m.out.Warnf("protocol", node, "cannot read the resource history from %s: %v", node, err)
		} else {
			resources = append(resources, r)
		}
	}
	return resources
}

func (m *Machine) update(in Update) {
	switch old := m.c.StatusOf(in.Node).Resource(in.Rsc); {
	case in.XML != "":
		r, err := livestatus.ParseResource(in.XML)
		if err != nil {
			m.out.Warnf("protocol", in.Node, "cannot read the history of %s from %s: %v", in.Rsc, in.Node, err)
			return
		}
		if in.Event == nil && old.LastFailure() != nil && r.LastFailure() == nil {
			m.out.Replan("Operation history deleted") // the present plan still counts that failure
		}
		m.c.EditStatus(in.Node).SetResource(r)
		m.markProbed(in.Node, r)
	case in.Rsc != "":
		if old != nil && (in.Event == nil || m.flights.Get(in.Event.Key) == nil) {
			// An earlier report has crossed the order to delete the history, and the present plan is based on it.
			m.out.Replan("Resource history deleted")
		}
		m.forget(in.Node, in.Rsc)
	}
	m.out.Add(Recorded(in))
}

// forget deletes the history of a resource on a node. What may be running there has to be found again.
func (m *Machine) forget(node, resource string) {
	n := m.c.EditStatus(node)
	old := n.Resource(resource)
	n.DeleteResource(resource)
	if m.members.Member(node) != nil && !old.IsFenceDevice() && old.IsActive() {
		m.addUnprobed(node, old.AsStarted())
	}
}
