// Package state reads the state of a cluster from a CIB, in the form that hcs shows and prints as JSON.
package state

import (
	"cmp"
	"slices"
	"time"
)

// Cluster is the state of a cluster.
type Cluster struct {
	Name       string `json:"name"`
	DC         string `json:"dc,omitempty"`
	Quorate    bool   `json:"quorate"`
	CIBVersion string `json:"cib_version"`
	// Fencing tells whether fencing is enabled, FenceDevices whether there is a device.
	Fencing      bool `json:"fencing"`
	FenceDevices bool `json:"fence_devices"`
	// DisabledFencers are the fence devices when there are some, but none that is enabled.
	DisabledFencers []string `json:"disabled_fencers,omitempty"`
	Maintenance     bool     `json:"maintenance,omitempty"`
	StopAll         bool     `json:"stop_all,omitempty"`
	// QuorumPolicy is what a partition without quorum does.
	QuorumPolicy string     `json:"no_quorum_policy"`
	Nodes        []Node     `json:"nodes"`
	Resources    []Resource `json:"resources"`
	Failures     []Failure  `json:"failures"`
	Moves        []Move     `json:"moves"`
	Tickets      []Ticket   `json:"tickets,omitempty"`
	// Now is the time for which all this is said.
	Now time.Time `json:"-"`
	// Warnings are what the scheduler finds wrong with the configuration.
	Warnings []string `json:"warnings"`
}

// Node is one node.
type Node struct {
	Name string `json:"name"`
	ID   string `json:"id"`
	Kind string `json:"kind"` // member, remote, guest, bundle
	// State is the word for the following: online, standby, maintenance, pending, offline, unclean.
	State       string `json:"state"`
	Online      bool   `json:"online"`
	Unclean     bool   `json:"unclean,omitempty"`
	Standby     bool   `json:"standby,omitempty"`
	Maintenance bool   `json:"maintenance,omitempty"`
	Shutdown    bool   `json:"shutdown,omitempty"`
	// StandbyOnFail tells that the standby is the doing of a failure (on-fail=standby).
	StandbyOnFail bool `json:"standby_on_fail,omitempty"`
	// Health is red or yellow, "" when it is good or node-health-strategy is none.
	Health string `json:"health,omitempty"`
	// Runs are the resources that are active on the node.
	Runs       []string          `json:"runs"`
	Attributes map[string]string `json:"attributes"`
	// Remote is nil for a cluster node.
	Remote *Remote `json:"remote,omitempty"`
}

// Resource is a resource or a collection of them.
type Resource struct {
	ID   string `json:"id"`
	Kind string `json:"kind"` // primitive, fence, group, clone, bundle
	// Agent is class:provider:type of a primitive.
	Agent       string `json:"agent,omitempty"`
	Promotable  bool   `json:"promotable,omitempty"`
	Unique      bool   `json:"unique,omitempty"`
	Managed     bool   `json:"managed"`
	Maintenance bool   `json:"maintenance,omitempty"`
	Disabled    bool   `json:"disabled,omitempty"`
	// Demoted tells that Disabled only means that it is not promoted.
	Demoted bool `json:"demoted,omitempty"`
	Orphan  bool `json:"orphan,omitempty"`
	Blocked bool `json:"blocked,omitempty"`
	// Lacks is always "": this stack runs every kind of resource.
	Lacks string `json:"lacks,omitempty"`
	// Active are the places where it is or is about to be, one for each instance.
	Active []Place `json:"active"`
	// Members are the parts of a group, the resource in a clone, the replicas of a bundle.
	Members []Resource `json:"members,omitempty"`
	// Image is the container image of a bundle. Parts are its addresses, containers and connections, and its resource.
	Image string     `json:"image,omitempty"`
	Parts []Resource `json:"parts,omitempty"`
	// Replica is set for a member of a bundle.
	Replica *Replica `json:"replica,omitempty"`
}

// ActiveOn reports whether it, or a part of it, is active on a node, "" for any.
func (r *Resource) ActiveOn(node string) bool {
	return slices.ContainsFunc(r.Active, func(p Place) bool { return node == "" || p.Node == node }) ||
		slices.ContainsFunc(slices.Concat(r.Members, r.Parts), func(m Resource) bool { return m.ActiveOn(node) })
}

// Place is an instance of a resource on a node.
type Place struct {
	Node string `json:"node"`
	Role string `json:"role"` // Started, Promoted, Unpromoted, Stopped
	// Instance is the instance's name where instances differ.
	Instance string `json:"instance,omitempty"`
	Failed   bool   `json:"failed,omitempty"`
	// Pending is the operation in progress: start, stop, promote, ...
	Pending string `json:"pending,omitempty"`
	// Unclean tells that the node is lost and nobody knows whether the resource still runs there.
	Unclean bool `json:"unclean,omitempty"`
}

// Failure is a failed operation that has not been cleaned up.
type Failure struct {
	Resource  string `json:"resource"`
	Node      string `json:"node"`
	Operation string `json:"operation"`
	Interval  int64  `json:"interval,omitempty"` // ms
	RC        int    `json:"rc"`
	RCText    string `json:"rc_text"`
	Status    string `json:"status"` // of the execution: complete, Timed Out, ...
	Reason    string `json:"reason,omitempty"`
	At        int64  `json:"at,omitempty"` // Unix seconds
	// Count is the fail count of the resource on the node, INFINITY when it may not start there again.
	Count string `json:"count,omitempty"`
	// Banned tells that the resource may not run on the node, because it has failed too often there or cannot run there at all.
	Banned bool `json:"banned,omitempty"`
	// Expires is when the failure is forgotten (failure-timeout), in Unix seconds; 0 when somebody has to clean it up.
	Expires int64 `json:"expires,omitempty"`
}

// Move is a constraint that moving or banning a resource left.
type Move struct {
	ID       string `json:"id"`
	Resource string `json:"resource"`
	Node     string `json:"node"`
	Ban      bool   `json:"ban,omitempty"`
	// Role is set when the constraint is only about that role: Promoted.
	Role  string `json:"role,omitempty"`
	Until string `json:"until,omitempty"`
	// Over tells that its time is over: it is left, but has no effect.
	Over bool `json:"over,omitempty"`
}

// Ticket is a ticket and whether it is granted.
type Ticket struct {
	ID      string `json:"id"`
	Granted bool   `json:"granted"`
	Standby bool   `json:"standby,omitempty"`
	TicketDetails
}

// Runs reports whether the resource, or anything in it, is active.
func (r *Resource) Runs() bool {
	return slices.ContainsFunc(r.Active, func(p Place) bool { return p.Role != "Stopped" }) ||
		slices.ContainsFunc(slices.Concat(r.Members, r.Parts), func(m Resource) bool { return m.Runs() })
}

// Find returns the resource with that id at any depth, nil when there is none.
func (c *Cluster) Find(id string) *Resource { return find(c.Resources, id) }

func find(list []Resource, id string) *Resource {
	for i := range list {
		if list[i].ID == id {
			return &list[i]
		}
		if r := cmp.Or(find(list[i].Members, id), find(list[i].Parts, id)); r != nil {
			return r
		}
	}
	return nil
}

// Index returns what Find returns for each id, for callers that look up many resources.
func (c *Cluster) Index() map[string]*Resource {
	index := map[string]*Resource{}
	var add func(list []Resource)
	add = func(list []Resource) {
		for i := range list {
			if index[list[i].ID] == nil {
				index[list[i].ID] = &list[i]
			}
			add(list[i].Members)
			add(list[i].Parts)
		}
	}
	add(c.Resources)
	return index
}

// Node returns the node of that name, nil when there is none.
func (c *Cluster) Node(name string) *Node {
	for i := range c.Nodes {
		if c.Nodes[i].Name == name {
			return &c.Nodes[i]
		}
	}
	return nil
}

// Primitives visits the resources that are no collections.
func (c *Cluster) Primitives(visit func(*Resource)) { primitives(c.Resources, visit) }

func primitives(list []Resource, visit func(*Resource)) {
	for i := range list {
		if len(list[i].Members) == 0 {
			visit(&list[i])
		}
		primitives(list[i].Members, visit)
	}
}
