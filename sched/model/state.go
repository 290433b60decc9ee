package model

import (
	"slices"

	"github.com/holdfast-ha/holdfast/sched/report"
)

// RscState is the part of a resource that changes during a run. Each stage starts with a copy of the state that the one
// before has left.
type RscState struct {
	Role     Role
	NextRole Role

	Managed        bool
	Blocked        bool
	Maintenance    bool
	Failed         bool
	StopRequired   bool // the response to the failure includes a stop
	FailureIgnored bool
	StartPending   bool
	PinnedPromoted bool // see lrm.PlanInput.PinPromotedGroups
	HoldsPromotion bool // see lrm.PlanInput.ReservePromotions
	Repromote      bool // see lrm.PlanInput
	NoMigration    bool // a migration has failed, so that no other one is allowed
	Exclusive      bool // a location constraint says that it is probed only on certain nodes
	// UnexpectedStop: only the surplus active instances are stopped.
	UnexpectedStop bool
	Reload         bool

	Priority       int
	FailureTimeout int64 // seconds; 0 never expires
	// Running are the nodes on which the resource is active, in the order of discovery.
	Running []*Node
	// Healthy are those that multiple-active=stop_unexpected may spare: the node's own history shows the resource
	// active, and neither failed nor stopping.
	Healthy []*Node
	// Dangling are the nodes on which a migration has left something that must be stopped.
	Dangling []*Node
	// Known are the nodes on which the state of the resource is known.
	Known Set
	// PartialSource and PartialTarget belong to a migration that has not been finished.
	PartialSource, PartialTarget *Node
	// Pending is the operation that is in progress on PendingNode; "" when there is none.
	Pending     string
	PendingNode *Node
	// UnderWay: the plan must contain that operation, because the planner is still waiting for its result.
	UnderWay bool
	// Lock is the node to which a shutdown lock binds the resource, since LockTime.
	Lock     *Node
	LockTime int64
	// Order are the children in the order in which they are considered, nil for that of the configuration.
	Order []*Resource
	// Allowed are the nodes that the resource may use, with their scores.
	Allowed Table
}

// State is everything that changes, for all nodes and resources.
type State struct {
	Nodes []NodeState
	Rscs  []RscState
	// Tops are the top-level resources in the order in which they are considered, nil for the model's.
	Tops []*Resource
	// Log receives messages about changes of the state. A copy has none.
	Log *report.Log
}

// Clone copies the state deeply.
func (s *State) Clone() *State {
	c := &State{Nodes: slices.Clone(s.Nodes), Rscs: slices.Clone(s.Rscs)}
	for i := range c.Nodes {
		c.Nodes[i].Running = slices.Clip(c.Nodes[i].Running)
	}
	width := 0
	for i := range c.Rscs {
		width += len(c.Rscs[i].Allowed)
	}
	// one block for all tables, since there are many small ones
	block := make(Table, width)
	for i := range c.Rscs {
		r := &c.Rscs[i]
		n := copy(block, r.Allowed)
		r.Allowed, block = block[:n:n], block[n:]
		r.Running, r.Healthy, r.Dangling = slices.Clip(r.Running), slices.Clip(r.Healthy), slices.Clip(r.Dangling)
		r.Known = slices.Clone(r.Known)
	}
	return c
}

// Node is the state of a node.
func (s *State) Node(n *Node) *NodeState { return &s.Nodes[n.Index] }

// Rsc is the state of a resource.
func (s *State) Rsc(r *Resource) *RscState { return &s.Rscs[r.Index] }

// Usable reports whether a node can run resources at all.
func (s *State) Usable(n *Node) bool { return s.Nodes[n.Index].Usable() }

// Children are the parts of a resource in the order in which they are considered at present.
func (s *State) Children(r *Resource) []*Resource {
	if o := s.Rscs[r.Index].Order; o != nil {
		return o
	}
	return r.Children
}

// Walk visits r and everything below it in the present order.
func (s *State) Walk(r *Resource, visit func(*Resource)) {
	visit(r)
	for _, c := range s.Children(r) {
		s.Walk(c, visit)
	}
}

// TopList are the top-level resources in the order in which they are considered at present.
func (s *State) TopList(m *Model) []*Resource {
	if s.Tops != nil {
		return s.Tops
	}
	return m.Resources
}

// Hold says why the cluster leaves a resource alone.
type Hold uint8

const (
	// NoHold: the cluster manages the resource.
	NoHold Hold = iota
	// HoldBlocked: the resource has failed in a way that only an administrator may repair.
	HoldBlocked
	// HoldMaintenance: the resource or the whole cluster is in maintenance.
	HoldMaintenance
	// HoldUnmanaged: the resource is not managed, because of its own setting or because its node is in maintenance.
	HoldUnmanaged
)

// Hold says whether the cluster leaves a resource alone, and why. A blocked resource is not managed either, but the reason
// is its failure.
func (s *State) Hold(r *Resource) Hold {
	switch st := s.Rsc(r); {
	case st.Blocked:
		return HoldBlocked
	case st.Maintenance:
		return HoldMaintenance
	case !st.Managed:
		return HoldUnmanaged
	}
	return NoHold
}
